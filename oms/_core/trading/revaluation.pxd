"""Changes the price at which an open sale counts toward the limits on value and exposure.

oms/reference/trading/revaluation.py has the rule.
"""

from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.link_table cimport count_as_reduction, is_leg, link_of
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_LINKED, ORDER_STOP, Order, counted_price,
)
from oms._core.checks.close_only cimport closable_by
from oms._core.checks.hidden cimport ladder_at
from oms._core.checks.less_risk cimport is_stop_loss
from oms._core.checks.limit_checks cimport exposure_of, is_exposure_waived
from oms._core.checks.link_holds cimport correct_holds
from oms._core.checks.order_value cimport sale_price, valuation_of
from oms._core.events.order_events cimport Top, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.state cimport State, balance_of
from oms._core.trading.call_price cimport find_call_price
from oms._core.trading.limit_cuts cimport cut_for_limit
from oms._core.trading.links cimport settle_links

cdef enum:  # These values select the displayed or the hidden sell side in `ladder_at`.
    DISPLAYED_ASKS = 1
    HIDDEN_ASKS = 3


cdef inline void revalue(State* state, uint32_t slot, uint32_t valuation) noexcept nogil:
    """Set the price at which an open order is valued, and update its account's exposure.

    The order's holds must be in place.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef int64_t before = counted_price(&state.pool, order)
    state.pool.valuations[slot] = valuation
    balance_of(state, order).exposure += (counted_price(&state.pool, order) - before) * order.leaves
    if UNLIKELY(order.flags & ORDER_LINKED):
        correct_holds(state, link_of(&state.links, &state.pool, order))


cdef inline void value_open_sales(State* state) noexcept nogil:
    """Give a valuation to each open sell order, when the venue upgrades to rule version 13.

    A limit leg that still waits for its entry order is skipped, and is valued when it is released.
    """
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


cdef inline bint cancel_undervalued_sale(State* state, uint32_t instrument_id) noexcept nogil:
    """Revalue the resting sell orders at the current price before an auction trades.

    The first order that would then exceed a value or exposure limit is canceled, except for any
    part that is a stop-loss. Returns whether there was such an order.
    """
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef Top before
    cdef int64_t price = reference_of(instrument)
    cdef const Order* order
    cdef uint32_t slot
    if state.numbers.rule_version < RULES_SALE_VALUES:
        return False
    if price == 0:
        price = find_call_price(state, instrument_id).price
    slot = revalue_ladder(state, instrument_id, DISPLAYED_ASKS, price)
    if slot == 0:
        slot = revalue_ladder(state, instrument_id, HIDDEN_ASKS, price)
    if slot == 0:
        return False
    top_of(&before, state, instrument)
    order = &state.pool.orders[slot]
    cut_for_limit(
        state, slot, <uint32_t>covered_by(state, order), limit_broken_at(state, order, price)
    )
    if is_leg(&state.links, &state.pool, order):
        # Treat the cancel as a reduction, so that the link's other leg is not canceled too.
        count_as_reduction(&state.links, &state.pool, order)
    top_changed(state, instrument, instrument_id, &before)
    settle_links(state)
    return True


cdef inline uint32_t revalue_ladder(
    State* state, uint32_t instrument_id, uint32_t ladder, int64_t price
) noexcept nogil:
    """Raise the valuation of the sell orders in one ladder of the book to `price`.

    Stops at the first order that would break a limit at that price and returns its slot, or returns
    0.
    """
    cdef LevelWalk walk
    cdef const Order* order
    cdef uint32_t level, slot
    level_start(&walk, &state.levels, ladder_at(state, instrument_id, ladder))
    level = level_next(&walk)
    while level:
        slot = state.levels.levels[level].head
        while slot:
            order = &state.pool.orders[slot]
            if order.price >= price:
                return 0
            if counted_price(&state.pool, order) < price:
                if limit_broken_at(state, order, price):
                    return slot
                revalue(state, slot, <uint32_t>price)
            slot = order.next
        level = level_next(&walk)
    return 0


cdef inline uint8_t limit_broken_at(
    const State* state, const Order* order, int64_t price
) noexcept nogil:
    cdef int64_t most = state.account_limits[order.account_id].max_exposure
    cdef int64_t added = (price - counted_price(&state.pool, order)) * order.leaves
    cdef uint32_t currency_id = state.instruments[order.instrument_id].currency_id
    if covered_by(state, order) >= order.leaves:
        return REJECT_NONE
    if price * order.leaves > state.accounts[order.account_id].max_order_value:
        return REJECT_VALUE_ABOVE_MAX
    if is_exposure_waived(state, &state.positions.positions[order.position], order.side, 0):
        return REJECT_NONE
    if most and exposure_of(state, order.account_id, currency_id, added) > most:
        return REJECT_EXPOSURE_LIMIT
    return REJECT_NONE


cdef inline int64_t covered_by(const State* state, const Order* order) noexcept nogil:
    """Return the quantity that the order protects as a stop-loss, or 0 if it is not one."""
    return closable_by(state, order) if is_stop_loss(state, order) else 0
