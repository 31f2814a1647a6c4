"""Lists the live orders of an instrument, and moves them to new prices.

Commands that change all orders of an instrument while it is not trading, such as a split, use this
file. The orders are listed in the same sequence as by oms/reference/admin/order_list.py.
"""

from libc.stdlib cimport qsort

from oms._core.books.order_book cimport book_link, book_unlink
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_HIDDEN, ORDER_PEG, ORDER_STOP, Order
from oms._core.books.triggers cimport Stop, park, trailing_add, unpark
from oms._core.checks.fees cimport hold_fees
from oms._core.checks.hidden cimport book_of, hidden_left, hidden_link
from oms._core.checks.order_walk cimport IN_BOOK, PARTS, WAITING, OrderWalk, first_order, next_order
from oms._core.events.order_events cimport order_restated
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, price_key
from oms._core.state.ledger cimport ledger_hold
from oms._core.state.state cimport State, balance_of
from oms._core.trading.reserve cimport shown_of, start_reserve, stop_reserve

cdef struct Listed:
    # The sort key. Orders with equal keys are sorted by `place`, the order in which they were
    # found.
    uint64_t turn
    uint32_t place
    uint32_t slot


cdef inline Listed* list_orders(
    const State* state, uint32_t instrument_id, uint32_t* count
) noexcept nogil:
    """Return a sorted array of an instrument's open orders, and store its length in `count`.

    The array has at most MATCHES_MAX + 1 orders. The caller must free it with `release_scratch`.
    """
    cdef Listed* listed = <Listed*>take_scratch(MATCHES_MAX + 1, sizeof(Listed))
    count[0] = find_orders(state, instrument_id, listed)
    return listed


cdef inline int compare_turns(const void* left, const void* right) noexcept nogil:
    cdef uint64_t a = (<const Listed*>left).turn
    cdef uint64_t b = (<const Listed*>right).turn
    if a == b:
        a = (<const Listed*>left).place
        b = (<const Listed*>right).place
    return -1 if a < b else a > b


cdef inline uint32_t find_orders(
    const State* state, uint32_t instrument_id, Listed* found
) noexcept nogil:
    """Write an instrument's open orders to `found`, and return their number.

    The search stops at MATCHES_MAX + 1 orders, which is one more than a command may change. The
    orders are sorted in the sequence in which they will be put back into the book.
    """
    cdef OrderWalk walk
    cdef uint32_t count = 0
    cdef uint32_t slot
    cdef uint64_t part
    for part in range(<uint64_t>PARTS):
        slot = first_order(&walk, state, instrument_id, <uint32_t>part)
        while slot and count <= MATCHES_MAX:
            found[count].slot = slot
            found[count].turn = part << 62 | count
            found[count].place = count
            if state.pool.orders[slot].flags & ORDER_HIDDEN:
                found[count].turn = state.pool.orders[slot].order_id | <uint64_t>1 << 60
                # A hidden order must stay behind the order before it in its price level, even if
                # its own order ID is lower.
                if part == IN_BOOK and state.pool.orders[slot].prev:
                    found[count].turn = max(found[count].turn, found[count - 1].turn)
            elif part == WAITING and not state.triggers.stops[slot].is_elected:
                found[count].turn = state.pool.orders[slot].order_id | <uint64_t>1 << 61
            count += 1
            slot = next_order(&walk, slot)
    qsort(found, count, sizeof(Listed), compare_turns)
    return count


cdef inline void take_out(State* state, uint32_t slot) noexcept nogil:
    """Release an order's holds, and remove it from its price level or list of stop prices.

    A dormant order, a pegged order and a triggered stop order stay in their lists.
    """
    cdef Order* order = &state.pool.orders[slot]
    ledger_hold(
        &state.positions, balance_of(state, order), &state.positions.positions[order.position],
        &state.pool, order, -<int64_t>order.leaves,
    )
    hold_fees(state, order, 0)
    if order.flags & ORDER_DORMANT:
        return
    if order.flags & ORDER_STOP:
        if not state.triggers.stops[slot].is_elected:
            unpark(&state.triggers, state.pool.orders, slot)
    elif not order.flags & ORDER_PEG:
        stop_reserve(state, slot)
        book_unlink(&state.levels, book_of(state, order), state.pool.orders, slot)
        if order.flags & ORDER_HIDDEN:
            hidden_left(state, order)


cdef inline void put_back(State* state, uint32_t slot, uint32_t shown) noexcept nogil:
    """Restore an order's holds and put it back at its present prices, undoing `take_out`.

    `shown` is the displayed quantity of an iceberg order, and 0 for any other order.
    """
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef const Stop* stop = &state.triggers.stops[slot]
    ledger_hold(
        &state.positions, balance_of(state, order), &state.positions.positions[order.position],
        &state.pool, order, order.leaves,
    )
    hold_fees(state, order, order.leaves)
    if order.flags & ORDER_DORMANT:
        pass  # `take_out` has left the dormant order in its list.
    elif order.flags & ORDER_STOP:
        if stop.trail and not stop.is_elected:
            trailing_add(&state.triggers, state.pool.orders, slot)
        elif not stop.is_elected:
            park(&state.triggers, state.pool.orders, slot, price_key(instrument, stop.price))
    elif order.flags & ORDER_HIDDEN:
        hidden_link(state, slot, price_key(instrument, order.price))
    elif not order.flags & ORDER_PEG:
        book_link(
            &state.levels, &instrument.book, state.pool.orders, slot,
            price_key(instrument, order.price),
        )
        if shown:
            start_reserve(state, slot, shown)


cdef inline EventRecord* restate(State* state, uint32_t slot, uint8_t reason) noexcept nogil:
    """Write an order's ORDER_RESTATED event. A displayed order gets a new public order ID."""
    if state.pool.orders[slot].flags & (ORDER_DORMANT | ORDER_STOP | ORDER_HIDDEN | ORDER_PEG):
        return order_restated(state, slot, 0, 0, reason)
    state.numbers.order_id += 1
    return order_restated(state, slot, shown_of(state, slot), state.numbers.order_id, reason)
