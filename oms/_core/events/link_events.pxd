"""Records the fills, cancels and replaces of a linked order as pending changes of its link.

order_events.pxd calls this file only for orders with the flag ORDER_LINKED. trading/links.pxd later
applies the changes to the link's other orders.
"""

from oms._core.books.link_table cimport (
    EntryFill, Member, change_of, count_as_reduction, given_stop_of, is_leg, link_place,
    member_follows, member_of, note_loss,
)
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_STOP, Order, slot_of_any
from oms._core.books.triggers cimport Stop
from oms._core.layout.types cimport *
from oms._core.state.state cimport State, spend_matches
from oms._core.state.trades cimport side_place


cdef inline void join_link(State* state, Order* order) noexcept nogil:
    """Give a new linked order the order ID that its link has reserved for it.

    The order ID that the order has just taken from the venue's counter is given back.
    """
    cdef const Member* member = &state.links.members[0]
    cdef uint32_t slot = <uint32_t>slot_of_any(&state.pool, order)
    order.order_id = member.link_id + link_place(member.bits)
    state.numbers.order_id -= 1
    if slot:
        member_follows(&state.links, slot)


cdef inline void note_link_event(
    State* state, const EventRecord* event, const Order* order
) noexcept nogil:
    cdef const Member* member = member_of(&state.links, &state.pool, order)
    cdef uint64_t match_id = event.cl_ord_id[0]
    if event.kind == EVENT_ORDER_CANCELED and event.reason != CANCELED_LINKED:
        note_loss(
            &state.links, &state.pool, order, event.qty, event.leaves_qty == 0,
            event.reason == CANCELED_USER,
        )
    if event.kind != EVENT_ORDER_EXECUTED:
        return
    change_of(&state.links, &state.links.links[member.link]).traded[link_place(member.bits)] += (
        event.qty
    )
    spend_matches(state, LINKED_MATCH_COST)
    if is_leg(&state.links, &state.pool, order):
        return
    if state.numbers.rule_version >= RULES_GUARANTEES:
        state.links.links[member.link].entry_price = <uint32_t>event.price
    if state.trades_max:
        state.entry_fills[side_place(state, match_id, order.side != SIDE_BUY)] = EntryFill(
            match_id, member.link_id, member.link
        )


cdef inline void note_replace(
    State* state, uint32_t slot, const OrderRecord* record
) noexcept nogil:
    """Record an accepted replace of a linked order as a pending change of its link.

    The change is the quantity that the replace removes. A new stop price for a waiting trailing leg
    is stored as the one that its owner specified.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef uint32_t left = record.order_qty - order.cum if record.order_qty > order.cum else 0
    note_loss(&state.links, &state.pool, order, order.leaves - left, left == 0, True)
    if state.numbers.rule_version < RULES_GUARANTEES:
        return
    count_as_reduction(&state.links, &state.pool, order)
    if order.flags & ORDER_DORMANT and order.flags & ORDER_STOP and stop.trail and (
        record.stop_price != 0 and record.stop_price != stop.price
    ):
        given_stop_of(&state.links, slot)[0] = <uint32_t>record.stop_price
