"""Checks the invariants of the dormant orders and of the groups of linked orders.

Like the other parts of the state's consistency check, these functions change only the running
totals in `Sums`, and return 0 or the number of the first broken invariant.
"""

from libc.string cimport memcmp

from oms._core.books.dormant cimport DORMANT_LEGS, DORMANT_LISTS, Dormant, dormant_list
from oms._core.books.link_table cimport Holds, Link, entry_slot, is_leg, leg_slots
from oms._core.books.order_index cimport is_indexed
from oms._core.books.order_pool cimport (
    ORDER_COLD, ORDER_DORMANT, ORDER_MARKET, ORDER_ON_AUCTION, ORDER_STOP, Order, has_time,
)
from oms._core.checks.link_holds cimport add_quantities, correction_of
from oms._core.image.walk_sums cimport Sums, add_to_sums, broken_timer, place_of
from oms._core.layout.types cimport *
from oms._core.state.state cimport State


cdef inline int broken_links(State* state, Sums* sums) noexcept nogil:
    cdef uint64_t members = 0
    cdef uint32_t count = 0
    cdef uint32_t released = 0
    cdef int broken
    cdef uint32_t i
    for i in range(1, state.numbers.instrument_count + 1):
        broken = broken_dormant(state, sums, i)
        if broken:
            return broken
        released += state.dormant[i].released
    for i in range(1, state.links.highest + 1):
        if state.links.links[i].link_id:
            count += 1
            released -= state.links.links[i].is_released
            broken = broken_link(state, sums, &state.links.links[i], &members)
            if broken:
                return broken
    if count != state.links.count or released or state.links.first_changed:
        return 90
    return 0 if members == sums.linked else 91


cdef inline int broken_link(
    const State* state, Sums* sums, const Link* link, uint64_t* members
) noexcept nogil:
    """Check one group of linked orders, and return 0 or the number of the broken invariant.

    Its legs must be dormant exactly until they are released. Its correction of the holds is added
    to `sums`, and its number of open orders to `members`.
    """
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t legs = leg_slots(&state.links, &state.pool, link, slots)
    cdef Holds correction = correction_of(state, link)
    cdef size_t place = place_of(
        state, state.instruments[link.instrument_id].currency_id, link.account_id
    )
    cdef bint is_dormant
    cdef uint32_t i
    if legs == 0 or (entry_slot(&state.links, &state.pool, link) != 0) != link.has_entry:
        return 92
    for i in range(legs):
        is_dormant = state.pool.orders[slots[i]].flags & ORDER_DORMANT != 0
        if is_dormant != (link.has_entry | link.is_released):
            return 93
    if memcmp(&correction, &link.correction, sizeof(Holds)):
        return 94
    members[0] += legs + link.has_entry
    sums.holds[place] += correction.cash
    sums.exposures[place] += correction.exposure
    add_quantities(&sums.positions[state.pool.orders[slots[0]].position], &correction, 1)
    return 0


cdef inline int broken_dormant(State* state, Sums* sums, uint32_t instrument_id) noexcept nogil:
    cdef const Dormant* dormant = &state.dormant[instrument_id]
    cdef const Order* order
    cdef uint32_t count = 0
    cdef uint32_t stops = 0
    cdef uint32_t trailing = 0
    cdef uint32_t which, slot, before
    for which in range(<uint32_t>DORMANT_LISTS):
        slot = dormant.first[which]
        before = 0
        while slot:
            order = &state.pool.orders[slot]
            if (
                order.prev != before or order.leaves == 0 or order.instrument_id != instrument_id
                or dormant_list(order.time_in_force) != which or not is_dormant_good(state, order)
            ):
                return 95
            if not is_indexed(&state.index, state.pool.orders, slot):
                return 96
            if broken_timer(state, order, slot):
                return 97
            count += 1
            if order.flags & ORDER_STOP:
                stops += 1
                trailing += state.triggers.stops[slot].trail != 0
            sums.timers += has_time(order.time_in_force)
            add_to_sums(state, sums, order)
            before = slot
            slot = order.next
        if before != dormant.last[which]:
            return 98
    sums.orders += count
    return 0 if count == dormant.count and stops == dormant.stops and (
        trailing == dormant.trailing
    ) else 99


cdef inline bint is_dormant_good(const State* state, const Order* order) noexcept nogil:
    """Return whether a dormant order has valid flags for a waiting leg or an auction order."""
    cdef uint32_t flags = order.flags & ~<uint32_t>ORDER_COLD
    if dormant_list(order.time_in_force) == DORMANT_LEGS:
        return flags & ~<uint32_t>ORDER_STOP == ORDER_DORMANT and is_leg(
            &state.links, &state.pool, order
        )
    return flags & ~<uint32_t>ORDER_MARKET == ORDER_DORMANT | ORDER_ON_AUCTION
