"""Enters an order later than its command: a triggered stop order, or a released dormant order.

Such an order is checked again (checks/late_checks.pxd). It keeps its slot in the order pool.
"""

from libc.string cimport memset

from oms._core.books.link_table cimport link_of
from oms._core.books.order_index cimport index_remove
from oms._core.books.order_pool cimport ORDER_LINKED, Order, counted_price, has_time, is_lasting
from oms._core.books.timers cimport timer_drop, timer_due
from oms._core.books.triggers cimport Stop
from oms._core.checks.gate cimport gate_of
from oms._core.checks.late_checks cimport entering_price
from oms._core.checks.less_risk cimport passes_kill
from oms._core.checks.link_holds cimport correct_holds
from oms._core.checks.order_value cimport sale_price, valuation_of
from oms._core.checks.restriction cimport check_open_order
from oms._core.checks.risk cimport limit_reach
from oms._core.checks.terms cimport Terms, collar_price
from oms._core.checks.trailing cimport moved_along
from oms._core.events.name_events cimport note_type
from oms._core.events.order_events cimport Top, order_canceled, order_restated, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, price_key
from oms._core.state.state cimport State, balance_of
from oms._core.trading.limit_cuts cimport check_again
from oms._core.trading.matcher cimport (
    cancel_remainder, match_order, needs_another_slice, rest_order,
)
from oms._core.trading.phase_change cimport pause_trading
from oms._core.trading.removal cimport order_freed, release_and_unlink
from oms._core.trading.sliced_orders cimport show_anew, wait_for_slice, waits_for_slice


cdef inline void protect_sale(State* state, uint32_t slot, uint32_t triggered_by) noexcept nogil:
    """Lower a triggered sale's protection price to the collar of the price that triggered it."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Stop* stop = &state.triggers.stops[slot]
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef int64_t price = order.price
    if stop.trail:
        price = moved_along(state, instrument, order, stop)
        stop.first = stop.price
        if state.numbers.rule_version >= RULES_GUARANTEES:
            price = collar_price(state, instrument, False, stop.price)
    price = min(price, collar_price(state, instrument, False, triggered_by))
    balance_of(state, order).exposure -= counted_price(&state.pool, order) * order.leaves
    order.price = <uint32_t>price
    balance_of(state, order).exposure += counted_price(&state.pool, order) * order.leaves
    if order.flags & ORDER_LINKED:
        correct_holds(state, link_of(&state.links, &state.pool, order))


cdef inline bint take_for_entry(State* state, uint32_t slot, OrderRecord* record) noexcept nogil:
    """Remove a waiting order from its list, and fill in the record with which it enters the book.

    The order is checked again first, and `record` gets its new price and its time in force. Returns
    False if a limit has canceled the order.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint32_t price = entering_price(state, slot)
    check_again(state, slot, price)
    if order.leaves == 0:
        return False
    memset(record, 0, sizeof(OrderRecord))
    record.price = price
    record.time_in_force = order.time_in_force
    if has_time(order.time_in_force):
        record.time_in_force = TIF_GTD
        record.expire_ns = timer_due(&state.timers, slot)
    release_and_unlink(state, slot)
    if order.side != SIDE_BUY and not waits_for_slice(state, slot):
        state.pool.valuations[slot] = max(
            state.pool.valuations[slot],
            valuation_of(state, sale_price(state, order.instrument_id, price, False), price),
        )
    index_remove(&state.index, state.pool.orders, slot)
    timer_drop(&state.timers, slot)
    return True


cdef inline uint8_t why_stopped(const State* state, const Order* order) noexcept nogil:
    """Return why a kill switch or restriction forbids a waiting order to enter now, or NONE.

    The order's holds must already be released.
    """
    cdef uint32_t gate = gate_of(
        state, &state.sessions[order.session_id], &state.accounts[order.account_id],
        &state.instruments[order.instrument_id], order.account_id,
    )
    if gate & (GATE_KILLED | GATE_DISABLED) and not passes_kill(state, order):
        return REJECT_ENTRY_OFF
    return check_open_order(state, order, order.leaves) if gate & GATE_RESTRICTED else REJECT_NONE


cdef inline EventRecord* cancel_taken(State* state, uint32_t slot, uint8_t reason) noexcept nogil:
    """Cancel an order that `take_for_entry` has removed from its list, and return the event."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint32_t qty = order.leaves
    order_freed(state, slot)
    return order_canceled(state, order, order.price, qty, 0, reason, NULL)


cdef inline bint cancel_if_stopped(State* state, uint32_t slot) noexcept nogil:
    """Cancel an order about to enter the book if a kill switch or restriction now forbids it.

    `take_for_entry` must already have removed the order from its list. Returns whether the order
    was canceled.
    """
    cdef uint8_t reason = why_stopped(state, &state.pool.orders[slot])
    if reason:
        cancel_taken(state, slot, CANCELED_SYSTEM).reject_reason = reason
    return reason != REJECT_NONE


cdef inline void enter_late(
    State* state, uint32_t slot, OrderRecord* record, bint is_limit, bint was_here
) noexcept nogil:
    """Match a triggered or released order up to its price, and rest or cancel the remainder.

    `was_here` is true if the order has traded before, and has waited for a later log entry to
    continue matching.
    """
    cdef Order* order = &state.pool.orders[slot]
    cdef uint32_t instrument_id = order.instrument_id
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef Top before
    cdef Terms terms
    top_of(&before, state, instrument)
    record.price = order.price
    terms.worst = order.price
    if instrument.gate:
        limit_reach(state, instrument_id, record, order.side == SIDE_BUY, &terms)
    match_order(state, instrument, order, terms.worst, record)
    if (
        order.leaves and not is_limit and not was_here
        and state.numbers.rule_version >= RULES_PROTECT_STOPS
    ):
        is_limit = True
        note_type(state, order, TYPE_LIMIT)
        order_restated(state, slot, order.leaves, 0, RESTATED_PROTECTED)
    if needs_another_slice(state, order, terms.worst):
        wait_for_slice(state, slot, TYPE_LIMIT if is_limit else TYPE_MARKET, terms.worst, record)
    elif order.leaves and is_limit and is_lasting(order.time_in_force):
        if was_here:
            show_anew(state, slot, order.leaves)
        rest_order(state, instrument, slot, price_key(instrument, order.price), record)
    else:
        if order.leaves:
            cancel_remainder(state, instrument, order, not is_limit, record)
        order_freed(state, slot)
    top_changed(state, instrument, instrument_id, &before)
    if UNLIKELY(state.stopped_id != 0):
        pause_trading(state)
