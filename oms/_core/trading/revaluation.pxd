"""Changes the price at which an open sale counts toward the limits on value and exposure.

oms/reference/revaluation.py has the rule.
"""

from oms._core.books.link_table cimport is_leg, link_of
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_LINKED, ORDER_STOP, Order, counted_price,
)
from oms._core.checks.less_risk cimport is_canceled_last
from oms._core.checks.limit_checks cimport exposure_of, is_exposure_waived
from oms._core.checks.link_holds cimport correct_holds
from oms._core.checks.order_value cimport is_unpriced, sale_price, valuation_of
from oms._core.checks.order_walk cimport IN_BOOK, OrderWalk, first_order, next_order
from oms._core.events.order_events cimport Top, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State, balance_of
from oms._core.trading.call_price cimport find_call_price
from oms._core.trading.limit_cuts cimport cut_for_limit
from oms._core.trading.links cimport settle_links


cdef inline void revalue(State* state, uint32_t slot, uint32_t valuation) noexcept nogil:
    """Give a new valuation to an order that has its holds."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef int64_t before = counted_price(&state.pool, order)
    state.pool.valuations[slot] = valuation
    balance_of(state, order).exposure += (counted_price(&state.pool, order) - before) * order.leaves
    if UNLIKELY(order.flags & ORDER_LINKED):
        correct_holds(state, link_of(&state.links, &state.pool, order))


cdef inline void value_open_sales(State* state) noexcept nogil:
    """Value the sales of earlier rule versions. A dormant limit leg is valued at its release."""
    cdef const Order* order
    cdef int64_t price
    cdef uint32_t slot
    rare()
    for slot in range(1, state.pool.highest + 1):
        order = &state.pool.orders[slot]
        if order.leaves == 0 or order.side == SIDE_BUY:
            continue
        if order.flags & ORDER_STOP:
            price = state.triggers.stops[slot].price
        elif order.flags & ORDER_DORMANT and is_leg(&state.links, &state.pool, order):
            continue
        else:
            price = sale_price(state, order.instrument_id, order.price, False)
        revalue(state, slot, valuation_of(state, price, order.price))


cdef inline bint cancel_at_first_price(State* state, uint32_t instrument_id) noexcept nogil:
    """Value the sales at an instrument's first auction price. Returns whether one was canceled."""
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef const Order* order
    cdef OrderWalk walk
    cdef Top before
    cdef int64_t price
    cdef uint32_t slot
    cdef uint8_t reason
    if not is_unpriced(state, instrument):
        return False
    price = find_call_price(state, instrument_id).price
    slot = first_order(&walk, state, instrument_id, IN_BOOK)
    while slot:
        order = &state.pool.orders[slot]
        if order.side != SIDE_BUY and counted_price(&state.pool, order) < price:
            reason = limit_broken_at(state, order, price)
            if reason:
                top_of(&before, state, instrument)
                cut_for_limit(state, slot, 0, reason)
                top_changed(state, instrument, instrument_id, &before)
                settle_links(state)
                return True
            revalue(state, slot, <uint32_t>price)
        slot = next_order(&walk, slot)
    return False


cdef inline uint8_t limit_broken_at(
    const State* state, const Order* order, int64_t price
) noexcept nogil:
    cdef int64_t most = state.account_limits[order.account_id].max_exposure
    cdef int64_t added = (price - counted_price(&state.pool, order)) * order.leaves
    cdef uint32_t currency_id = state.instruments[order.instrument_id].currency_id
    if is_canceled_last(state, order):
        return REJECT_NONE
    if price * order.leaves > state.accounts[order.account_id].max_order_value:
        return REJECT_VALUE_ABOVE_MAX
    if is_exposure_waived(state, &state.positions.positions[order.position], order.side, 0):
        return REJECT_NONE
    if most and exposure_of(state, order.account_id, currency_id, added) > most:
        return REJECT_EXPOSURE_LIMIT
    return REJECT_NONE
