"""Matches very large orders in slices: what exceeds one entry's matches continues in the next ones.

Called by the order commands and by elected stop orders after matching. What is left of such an
order waits in its instrument's queue of elected stop orders, and enters like them (stops.pxd).
Promises: it holds the same as a resting order of its price; nothing of it is in the book meanwhile.
"""

from libc.string cimport memset

from oms._core.books.order_index cimport index_add
from oms._core.books.order_pool cimport ORDER_STOP, Order, has_time
from oms._core.books.triggers cimport Stop, queue_add, set_waiting
from oms._core.checks.fees cimport hold_fees
from oms._core.checks.stop_terms cimport is_stop
from oms._core.events.order_events cimport order_restated
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.ledger cimport ledger_hold
from oms._core.state.state cimport State, balance_of
from oms._core.trading.matcher cimport start_timer
from oms._core.trading.removal cimport join_watch


cdef inline void wait_for_slice(
    State* state, uint32_t slot, uint32_t ord_type, int64_t worst, const OrderRecord* record
) noexcept nogil:
    """Append what is left of an order, in its slot, to the queue.

    `ord_type`: LIMIT or MARKET, whose price becomes the worst price at which it may trade.
    """
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef Stop* stop = &state.triggers.stops[slot]
    rare()
    if ord_type != TYPE_LIMIT:
        order.price = <uint32_t>(state.held_limit if instrument.is_held else worst)
    memset(stop, 0, sizeof(Stop))
    stop.price = order.price
    stop.ord_type = <uint8_t>ord_type
    stop.self_trade = record.self_trade
    show_anew(state, slot, 0)
    order.flags |= ORDER_STOP
    ledger_hold(
        &state.positions, balance_of(state, order), &state.positions.positions[order.position],
        &state.pool, order, order.leaves,
    )
    hold_fees(state, order, order.leaves)
    join_watch(state, order.instrument_id)
    queue_add(&state.triggers, state.pool.orders, slot)
    set_waiting(&state.triggers, order.instrument_id)
    index_add(&state.index, state.pool.orders, slot)
    if has_time(order.time_in_force):
        start_timer(state, slot, record)


cdef inline void show_anew(State* state, uint32_t slot, uint32_t shown) noexcept nogil:
    """Write ORDER_RESTATED: nothing of the order is in the book (0), or all that is left."""
    state.numbers.order_id += 1
    order_restated(state, slot, shown, state.numbers.order_id, RESTATED_DISPLAY)


cdef inline bint waits_for_slice(const State* state, uint32_t slot) noexcept nogil:
    """Whether a live order waits for an entry with matches left."""
    return state.pool.orders[slot].flags & ORDER_STOP != 0 and not is_stop(
        state.triggers.stops[slot].ord_type
    )
