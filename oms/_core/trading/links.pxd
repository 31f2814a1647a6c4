"""Keeps linked orders consistent: a fill or cancel of one reduces or cancels the others.

To *settle* a link is to apply those effects. Links are settled after each command, each step of an
uncross, each order that is triggered or released into the book, each repriced pegged order and each
cancel by the venue. oms/reference/trading/links.py has the rule.
"""

from libc.string cimport memset

from oms._core.books.dormant cimport Dormant, released_add, released_remove
from oms._core.books.link_table cimport (
    Link, LinkChange, change_of, entry_slot, first_leg, leg_slots, link_free, link_of, slot_at,
)
from oms._core.books.order_pool cimport Order
from oms._core.books.triggers cimport set_waiting
from oms._core.checks.link_holds cimport correct_holds
from oms._core.events.order_events cimport Top, order_canceled, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State
from oms._core.trading.removal cimport reduce_in_place, remove_order

cdef enum:
    WHOLE = ORDER_QTY_MAX  # Passed as the quantity to cancel, this value cancels all of any order.


cdef inline void settle_links(State* state) noexcept nogil:
    """Apply the pending fills and cancels of linked orders to the other orders of their groups.

    The groups are processed in the order of their first change.
    """
    while UNLIKELY(state.links.first_changed != 0):
        settle_link(state, &state.links.links[state.links.first_changed])


cdef inline void settle_link(State* state, Link* link) noexcept nogil:
    cdef Dormant* dormant = &state.dormant[link.instrument_id]
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t legs
    rare()
    state.links.first_changed = link.change.next
    pass_on_losses(state, link)
    pass_on_fills(state, link)
    memset(&link.change, 0, sizeof(LinkChange))
    legs = leg_slots(&state.links, &state.pool, link, slots)
    if legs == 0:
        cut_linked(state, entry_slot(&state.links, &state.pool, link), WHOLE)
    if link.has_entry and entry_slot(&state.links, &state.pool, link) == 0:
        link.has_entry = 0
        released_add(dormant, &state.links, link)
        set_waiting(&state.triggers, link.instrument_id)
    correct_holds(state, link)
    if legs:
        return
    if link.is_released:
        released_remove(dormant, &state.links, link)
    link_free(&state.links, link)


cdef inline void pass_on_losses(State* state, Link* link) noexcept nogil:
    """Propagate cancels and busts between a link's entry order and its legs.

    The legs are reduced or canceled if the entry order has lost quantity. An open entry order is
    canceled if one of its legs was canceled.
    """
    cdef LinkChange* change = &link.change
    cdef uint32_t entry = entry_slot(&state.links, &state.pool, link)
    cdef bint protects = link.shape & POLICY_LINK_PROTECTS
    cdef bint is_dropped, is_ended
    cdef uint32_t place, leg
    if entry and change.is_leg_canceled:
        change.entry_lost += state.pool.orders[entry].leaves
        change.is_entry_canceled = 1
        cut_linked(state, entry, WHOLE)
        entry = 0
    is_dropped = link.has_entry and change.entry_lost and entry == 0
    if state.numbers.rule_version >= RULES_GUARANTEES:
        is_dropped = change.is_entry_canceled
        link.opened += (change.traded[0] if link.has_entry else 0) - change.busted
    is_ended = change.is_by_owner or (not protects and (is_dropped or change.is_leg_canceled))
    for place in range(first_leg(link.shape), <uint32_t>LINK_ORDERS_MAX):
        leg = slot_at(&state.links, &state.pool, link, place)
        cut_linked(state, leg, WHOLE if is_ended else excess_of_leg(state, link, entry, leg))


cdef inline int64_t excess_of_leg(
    const State* state, const Link* link, uint32_t entry, uint32_t leg
) noexcept nogil:
    """Return how much of a leg must be canceled because its entry order has lost quantity.

    This is the quantity by which the leg exceeds what the entry order has filled or can still fill.
    """
    cdef int64_t most = link.opened + (state.pool.orders[entry].leaves if entry else 0)
    cdef int64_t excess = max(state.pool.orders[leg].leaves - most, 0)
    if state.numbers.rule_version < RULES_GUARANTEES:
        return link.change.entry_lost + link.change.busted
    if link.closes or link.change.is_entry_canceled or (link.has_entry and most == 0):
        return excess
    # A leg on the same side as the entry order may be larger than that order, so it is reduced by
    # no more than the entry order has lost.
    return min(excess, link.change.entry_lost)


cdef inline void pass_on_fills(State* state, Link* link) noexcept nogil:
    """Reduce each leg of a link by what the other leg has traded, or cancel it.

    The leg is reduced if the link has the policy REDUCES, and is otherwise canceled by any such
    fill.
    """
    cdef uint32_t first = first_leg(link.shape)
    cdef int64_t by_other
    cdef uint32_t i
    for i in range(2):
        by_other = link.change.traded[first + 1 - i]
        link.opened = max(link.opened - by_other, 0)
        if by_other:
            cut_linked(
                state, slot_at(&state.links, &state.pool, link, first + i),
                by_other if link.shape & POLICY_LINK_REDUCES else WHOLE,
            )


cdef inline void cancel_other_leg(State* state, uint32_t triggered) noexcept nogil:
    """Cancel the other leg of a link, before the leg at slot `triggered` enters the book."""
    cdef Link* link = link_of(&state.links, &state.pool, &state.pool.orders[triggered])
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t i
    change_of(&state.links, link)
    for i in range(leg_slots(&state.links, &state.pool, link, slots)):
        if slots[i] != triggered:
            cut_linked(state, slots[i], WHOLE)


cdef inline void cut_linked(State* state, uint32_t slot, int64_t most) noexcept nogil:
    """Cancel up to `most` shares of a linked order, with the reason LINKED.

    Slot 0 means that the order is no longer open, and nothing happens.
    """
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument
    cdef uint32_t qty
    cdef Top before
    if slot == 0 or most == 0:
        return
    instrument = &state.instruments[order.instrument_id]
    qty = <uint32_t>min(most, <int64_t>order.leaves)
    top_of(&before, state, instrument)
    if qty == order.leaves:
        remove_order(state, slot)
    else:
        reduce_in_place(state, order, slot, qty)
    order_canceled(state, order, order.price, qty, order.leaves, CANCELED_LINKED, NULL)
    top_changed(state, instrument, order.instrument_id, &before)
