"""Adds the state of the order that already has a client order ID to the rejection of a duplicate.

Requests with a client order ID call this after they have written ORDER_REJECTED and its names. The
record is only written if the user has a right for the order's account. It changes no order.
oms/messages/first_orders.py has the layout, and oms/reference/first_orders.py has the rule.
"""

from libc.string cimport memcpy, memset

from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_HAS_TERMS, Order
from oms._core.events.known_names cimport standing_of
from oms._core.events.order_terms cimport make_room, terms_now
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport NAME_SAYS_TERMS, Standing
from oms._core.state.scale_marks cimport scale_mark_of
from oms._core.state.state cimport State, grant_of

# These are the 64 bytes that the record has instead of a client order ID.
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
    """Insert the order whose ID is at `place` before the last event and that event's terms."""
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
    if not grant_of(state, user_id, standing.account_id)[0] & ENTITLED_ALL:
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
    """`slot` is 0 if the order has ended."""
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
