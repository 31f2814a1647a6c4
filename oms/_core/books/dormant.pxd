"""Lists an instrument's dormant orders, and queues its linked legs that are due for release.

A dormant order is open and holds its cash or shares, but it neither trades nor is triggered. It is
a leg that waits for its entry order, or an order that waits for its auction. The lists are in order
of acceptance, and use the fields `next` and `prev`, which an order in the book uses for its level.
"""

from oms._core.books.link_table cimport Link, Links, link_index
from oms._core.books.order_pool cimport ORDER_STOP, Order
from oms._core.books.triggers cimport Stop
from oms._core.layout.types cimport *

cdef enum:
    DORMANT_LEGS = 0
    DORMANT_FOR_OPEN = 1
    DORMANT_FOR_CLOSE = 2
    DORMANT_LISTS = 3

cdef struct Dormant:
    uint32_t first[DORMANT_LISTS]  # The slot of the first order in each list, or 0 if it is empty.
    uint32_t last[DORMANT_LISTS]
    uint32_t count
    # The number of dormant stop legs. They already count toward the instrument's capacity for stop
    # orders (see `Watch`).
    uint32_t stops
    uint32_t trailing  # The number of dormant legs that are trailing stop orders.
    # The table index of the first link in the queue of links whose legs are due for release, or 0.
    uint32_t first_released
    uint32_t last_released
    uint32_t released


cdef inline uint32_t dormant_list(uint8_t time_in_force) noexcept nogil:
    if time_in_force == TIF_AT_THE_OPEN:
        return DORMANT_FOR_OPEN
    return DORMANT_FOR_CLOSE if time_in_force == TIF_AT_THE_CLOSE else DORMANT_LEGS


cdef inline uint32_t due_in(const Dormant* dormant, uint8_t phase) noexcept nogil:
    """Return the slot of the oldest order that waits for the auction of this phase, or 0."""
    if phase == PHASE_PRE_OPEN or phase == PHASE_OPENING_AUCTION:
        return dormant.first[DORMANT_FOR_OPEN]
    return dormant.first[DORMANT_FOR_CLOSE] if phase == PHASE_CLOSING_AUCTION else 0


cdef inline void dormant_add(
    Dormant* dormant, Order* orders, const Stop* stops, uint32_t slot
) noexcept nogil:
    cdef Order* order = &orders[slot]
    cdef uint32_t which = dormant_list(order.time_in_force)
    order.level = 0
    order.next = 0
    order.prev = dormant.last[which]
    if order.prev:
        orders[order.prev].next = slot
    else:
        dormant.first[which] = slot
    dormant.last[which] = slot
    dormant.count += 1
    if order.flags & ORDER_STOP:
        dormant.stops += 1
        dormant.trailing += stops[slot].trail != 0


cdef inline void dormant_remove(
    Dormant* dormant, Order* orders, const Stop* stops, uint32_t slot
) noexcept nogil:
    """Remove an order from its list of dormant orders, but leave its flags for its last event."""
    cdef const Order* order = &orders[slot]
    cdef uint32_t which = dormant_list(order.time_in_force)
    if order.prev:
        orders[order.prev].next = order.next
    else:
        dormant.first[which] = order.next
    if order.next:
        orders[order.next].prev = order.prev
    else:
        dormant.last[which] = order.prev
    dormant.count -= 1
    if order.flags & ORDER_STOP:
        dormant.stops -= 1
        dormant.trailing -= stops[slot].trail != 0


cdef inline void released_add(Dormant* dormant, Links* links, Link* link) noexcept nogil:
    cdef uint32_t index = link_index(links, link)
    link.is_released = 1
    link.next = 0
    link.prev = dormant.last_released
    if link.prev:
        links.links[link.prev].next = index
    else:
        dormant.first_released = index
    dormant.last_released = index
    dormant.released += 1


cdef inline void released_remove(Dormant* dormant, Links* links, Link* link) noexcept nogil:
    link.is_released = 0
    if link.prev:
        links.links[link.prev].next = link.next
    else:
        dormant.first_released = link.next
    if link.next:
        links.links[link.next].prev = link.prev
    else:
        dormant.last_released = link.prev
    dormant.released -= 1
