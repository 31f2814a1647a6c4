"""Sums the traded quantity and value of orders without a client order ID, for drop copies.

An order gets the flag ORDER_HAS_SUMS with its first fill, and only while the venue has a drop copy
session, so other orders stay on the fast paths. The ORDER_SUMS records wait in their own buffer
until the end of the log entry (copies.pxd). The sums are only reported, and affect no decision of
the engine.
"""

from oms._core.books.order_index cimport index_find
from oms._core.books.order_pool cimport ORDER_HAS_SUMS, ORDER_NAMED, Order, OrderSums, slot_of_any
from oms._core.layout.event_buffer cimport buffer_add
from oms._core.layout.small_copies cimport zero_small
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport Standing
from oms._core.state.state cimport State
from oms._core.state.trades cimport first_trade, side_place


cdef inline void start_sums(State* state) noexcept nogil:
    """Start summing each order's traded quantity and value, for drop copy reports.

    Earlier fills of open orders are valued at the order's price, because their own prices are
    unknown.
    """
    cdef uint32_t slot
    rare()
    state.copies.keeps_sums = True
    for slot in range(1, state.pool.highest + 1):
        if state.pool.orders[slot].leaves and state.pool.orders[slot].cum:
            begin_sums(state, &state.pool.orders[slot])


cdef inline void begin_sums(State* state, Order* order) noexcept nogil:
    """Start summing the traded quantity and value of an order that is about to be filled.

    Nothing happens if the venue keeps no sums, or the order has sums or a client order ID already.
    """
    cdef OrderSums* sums
    if LIKELY(not state.copies.keeps_sums) or order.flags & (ORDER_NAMED | ORDER_HAS_SUMS):
        return
    order.flags |= ORDER_HAS_SUMS
    sums = &state.pool.sums[slot_of_any(&state.pool, order)]
    zero_small(sums, sizeof(OrderSums))
    sums.traded = order.cum
    sums.value = <uint64_t>order.cum * order.price


cdef inline void sum_event(
    State* state, const EventRecord* event, const Order* order
) noexcept nogil:
    """Update the traded quantity, value and status of an order with ORDER_HAS_SUMS for an event.

    If the order had traded before this event, an ORDER_SUMS record reports the result.
    """
    cdef OrderSums* sums = &state.pool.sums[slot_of_any(&state.pool, order)]
    cdef bint had_traded = sums.traded != 0
    cdef OrderSums* previous
    if event.kind == EVENT_ORDER_EXECUTED:
        previous = sums_at_fill(state, sums.match_id, order.side != SIDE_BUY)
        if previous != NULL:
            previous.to_next = <uint32_t>(event.cl_ord_id[0] - sums.match_id)
        sums.match_id = event.cl_ord_id[0]
        sums.traded += event.qty
        sums.value += <uint64_t>event.price * event.qty
    describe_order(sums, order, event.leaves_qty)
    if event.kind == EVENT_ORDER_CANCELED and event.leaves_qty == 0:
        sums.order_qty += event.qty
        sums.status = ORD_STATUS_CANCELED
        if event.reason == CANCELED_CLOSED or event.reason == CANCELED_TIMEOUT:
            sums.status = ORD_STATUS_EXPIRED
    store_sums(state, sums, order)
    if had_traded:
        report_sums(state, event, sums)


cdef inline void sum_bust(State* state, const EventRecord* event) noexcept nogil:
    """Subtract a busted trade from its order's traded quantity and value, if they are kept."""
    cdef uint32_t which = event.side != SIDE_BUY
    cdef OrderSums* sums = sums_at_fill(state, event.cl_ord_id[0], which)
    cdef uint32_t slot = 0
    while sums != NULL and sums.to_next:
        sums = sums_at_fill(state, sums.match_id + sums.to_next, which)
    if sums == NULL or sums.leaves:
        slot = summed_order(state, event, sums)
        if slot == 0:
            return
        sums = &state.pool.sums[slot]
    sums.traded -= min(event.qty, sums.traded)
    sums.value -= min(<uint64_t>event.price * event.qty, sums.value) if sums.traded else sums.value
    if slot:
        describe_order(sums, &state.pool.orders[slot], state.pool.orders[slot].leaves)
        store_sums(state, sums, &state.pool.orders[slot])
    report_sums(state, event, sums)


cdef inline uint32_t summed_order(
    State* state, const EventRecord* bust, const OrderSums* last
) noexcept nogil:
    """Return the slot of the busted trade's order if it is open and has traded sums, or else 0.

    An order from an earlier day may no longer be found by its UserRefNum, and is then searched for
    in all slots.
    """
    cdef uint64_t order_id = bust.order_id if last == NULL else last.order_id
    cdef uint32_t number = bust.user_ref_num if last == NULL else last.user_ref_num
    cdef Order* orders = state.pool.orders
    cdef uint32_t slot = 0
    if number:
        slot = index_find(&state.index, orders, bust.session_id, number)[0]
    if last != NULL and (slot == 0 or orders[slot].order_id != order_id):
        slot = state.pool.highest
        while slot and (orders[slot].order_id != order_id or orders[slot].leaves == 0):
            slot -= 1
    return slot if orders[slot].order_id == order_id and orders[slot].flags & ORDER_HAS_SUMS else 0


cdef inline void list_sums(const State* state, uint32_t slot, Standing* standing) noexcept nogil:
    """Update an open order's status in `standing` from its traded sums, for an order list."""
    cdef const OrderSums* sums = &state.pool.sums[slot]
    if state.pool.orders[slot].flags & ORDER_HAS_SUMS:
        standing.traded = sums.traded
        standing.value = sums.value
        standing.order_qty = sums.traded + standing.leaves
        standing.status = status_by_sums(sums, standing.leaves)


cdef inline OrderSums* sums_at_fill(
    const State* state, uint64_t match_id, uint32_t which
) noexcept nogil:
    """Return the order's traded sums that are stored with one side of a trade, or NULL.

    `which` is 0 for the buyer and 1 for the seller. Only trades that can still be busted have sums.
    """
    cdef OrderSums* sums
    if state.trades_max == 0 or match_id < first_trade(state):
        return NULL
    sums = &state.fill_sums[side_place(state, match_id, which)]
    return sums if sums.match_id == match_id else NULL


cdef inline void store_sums(State* state, const OrderSums* sums, const Order* order) noexcept nogil:
    """Store a copy of an order's traded sums with its last fill.

    A bust finds them there even after the order is no longer open.
    """
    if state.trades_max and sums.match_id >= first_trade(state):
        state.fill_sums[side_place(state, sums.match_id, order.side != SIDE_BUY)] = sums[0]


cdef inline void describe_order(
    OrderSums* sums, const Order* order, uint32_t leaves
) noexcept nogil:
    sums.order_id = order.order_id
    sums.user_ref_num = order.user_ref_num
    sums.order_qty = sums.traded + leaves
    sums.leaves = leaves
    sums.status = status_by_sums(sums, leaves)


cdef inline uint8_t status_by_sums(const OrderSums* sums, uint32_t leaves) noexcept nogil:
    if leaves == 0:
        return ORD_STATUS_FILLED
    return ORD_STATUS_PARTIALLY_FILLED if sums.traded else ORD_STATUS_NEW


cdef inline void report_sums(
    State* state, const EventRecord* event, const OrderSums* sums
) noexcept nogil:
    cdef EventRecord* record
    if not state.copies.keeps_sums:
        return
    record = buffer_add(&state.copies.sums)
    record.kind = EVENT_ORDER_SUMS
    record.reason = <uint8_t>sums.status
    record.timestamp_ns = event.timestamp_ns
    record.account_id = event.account_id
    record.user_ref_num = sums.user_ref_num
    record.order_id = sums.order_id
    record.cl_ord_id[0] = event.topic_seq
    record.cl_ord_id[1] = sums.value
    record.cl_ord_id[2] = sums.traded | <uint64_t>sums.order_qty << 32
