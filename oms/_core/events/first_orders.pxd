"""Adds the state of the order that already has a client order ID to the rejection of a duplicate.

The handlers of requests with a client order ID call this file after they have written
ORDER_REJECTED and its ORDER_NAME records. The extra record is only written if the user has a
permission for the existing order's account. No order changes. oms/messages/first_orders.py has the
layout, and oms/reference/events/first_orders.py has the rule.
"""

from libc.string cimport memcpy, memset

from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_HAS_TERMS, Order
from oms._core.events.known_names cimport standing_of
from oms._core.events.order_readers cimport may_follow_id
from oms._core.events.order_terms cimport make_room, terms_now
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport NAME_SAYS_TERMS, Standing
from oms._core.state.scale_marks cimport scale_mark_of
from oms._core.state.state cimport State

# Describes the existing order when a duplicate client order ID is rejected. An ORDER_NAME record
# with the role FIRST_ORDER has these 64 bytes in its field `client_order_id`.
cdef struct FirstOrder:
    uint32_t account_id
    uint32_t instrument_id
    uint64_t order_id
    uint8_t side
    uint8_t is_dormant
    uint8_t scale_mark
    uint8_t unused[5]
    OrderTerms terms


cdef inline void lead_by_first_order(State* state, uint32_t user_id, uint32_t place) noexcept nogil:
    """Insert a record of the existing order before the rejection of a duplicate client order ID.

    `place` is the ID's index in the table of client order IDs. The rejection must be the last event
    in the buffer, and the record goes before its ORDER_TERMS record if it has one.
    """
    cdef uint64_t at = state.buffer.count - 1
    cdef uint32_t has_terms = state.buffer.events[at].flags & FLAG_HAS_TERMS != 0
    cdef OrderNameEvent* name
    cdef Standing standing
    cdef FirstOrder first
    cdef uint32_t slot
    rare()
    slot = standing_of(state, place, &standing)
    if standing.status == ORD_STATUS_REJECTED or standing.account_id == 0:
        return
    if not may_follow_id(state, user_id, place, standing.account_id):
        return
    describe_first_order(&first, state, &standing, slot)
    name = <OrderNameEvent*>make_room(state, at - has_terms, 1)
    name.role = NAME_ROLE_FIRST_ORDER
    memcpy(name.client_order_id, &first, sizeof(name.client_order_id))
    name.ord_status = standing.status
    name.value = standing.value
    name.traded = standing.traded
    name.order_qty = standing.order_qty
    name.price = standing.price
    name.ord_type = standing.ord_type
    name.time_in_force = standing.time_in_force
    state.buffer.events[at + 1].lead_count += 1


cdef inline void describe_first_order(
    FirstOrder* first, const State* state, const Standing* standing, uint32_t slot
) noexcept nogil:
    """Fill `first` with the description of the order that already has a client order ID.

    `slot` is the order's slot in the pool, or 0 if the order is no longer open.
    """
    cdef const Order* order = &state.pool.orders[slot]
    memset(first, 0, sizeof(FirstOrder))
    first.account_id = standing.account_id
    first.instrument_id = standing.instrument_id
    first.order_id = standing.order_id
    first.side = standing.side
    if slot:
        first.is_dormant = order.flags & ORDER_DORMANT != 0
        if order.flags & ORDER_HAS_TERMS:
            terms_now(&first.terms, state, order)
        return
    first.scale_mark = scale_mark_of(&state.order_names.names[standing.root])
    if state.order_names.names[standing.root].said & NAME_SAYS_TERMS:
        first.terms = state.order_names.terms[standing.root]
