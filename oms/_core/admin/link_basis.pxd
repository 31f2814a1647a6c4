"""Derives a link's `opened`, `entry_price` and given stop prices, which are called its basis.

A link is a group of linked orders. Its basis is derived when rule version 10 begins, and converted
after a split. oms/reference/admin/link_basis.py has the rule.
"""

from oms._core.admin.split_ratio cimport Split, price_in, valid_in
from oms._core.books.link_table cimport Link, entry_slot, given_stop_of, leg_slots, link_of
from oms._core.books.order_pool cimport ORDER_STOP, Order
from oms._core.books.triggers cimport Stop
from oms._core.checks.link_checks cimport market_of_entry
from oms._core.checks.trailing cimport restarted
from oms._core.layout.types cimport *
from oms._core.state.state cimport State


cdef inline void derive_link_bases(State* state) noexcept nogil:
    """Derive `opened` and the given stop prices for linked orders from rule version 9.

    The function runs just before the upgrade to version 10, while version 9 is still in force.
    """
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t index, entry, i
    cdef Link* link
    for index in range(1, state.links.highest + 1):
        link = &state.links.links[index]
        if link.link_id == 0:
            continue
        count_opened(state, link)
        entry = entry_slot(&state.links, &state.pool, link)
        if entry and state.dormant[link.instrument_id].trailing:
            for i in range(leg_slots(&state.links, &state.pool, link, slots)):
                derive_given_stop(state, slots[i], entry)


cdef inline void derive_given_stop(State* state, uint32_t slot, uint32_t entry) noexcept nogil:
    cdef const Order* leg = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef uint32_t by_trail
    if not leg.flags & ORDER_STOP or stop.trail == 0:
        return
    by_trail = restarted(state, slot, market_of_entry(state, entry).last_price)
    if (stop.price < by_trail) if leg.side == SIDE_BUY else (stop.price > by_trail):
        given_stop_of(&state.links, slot)[0] = stop.price


cdef inline void convert_link_basis(State* state, const Split* split, uint32_t slot) noexcept nogil:
    """Convert a linked order's originally given stop price for a stock split.

    For the link's first leg, also update the link's `opened` quantity and `entry_price`.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef Link* link = link_of(&state.links, &state.pool, order)
    cdef uint32_t* given = given_stop_of(&state.links, slot)
    cdef uint32_t slots[LINK_ORDERS_MAX]
    if given[0]:
        given[0] = <uint32_t>min(
            valid_in(state, split, given[0], order.side != SIDE_BUY), <int64_t>PRICE_MAX
        )
    leg_slots(&state.links, &state.pool, link, slots)
    if slot == slots[0]:
        count_opened(state, link)
        link.entry_price = <uint32_t>price_in(split, link.entry_price)


cdef inline void count_opened(const State* state, Link* link) noexcept nogil:
    cdef uint32_t entry = entry_slot(&state.links, &state.pool, link)
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t i
    if entry:
        link.opened = state.pool.orders[entry].cum
        return
    link.opened = 0
    for i in range(leg_slots(&state.links, &state.pool, link, slots)):
        link.opened = max(link.opened, <int64_t>state.pool.orders[slots[i]].leaves)
