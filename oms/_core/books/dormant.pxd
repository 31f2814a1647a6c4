"""An instrument's dormant orders, and the queue of its links whose legs are to be released.

A dormant order is live and has its holds, but it neither trades nor is triggered. It is a leg that
waits for its entry, or an order that waits for its call. The lists are in order of acceptance, and
use the fields `next` and `prev`, which an order in the book uses for its level.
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
    uint32_t first[DORMANT_LISTS]  # Slots, or 0.
    uint32_t last[DORMANT_LISTS]
    uint32_t count
    uint32_t stops  # The stop orders among the legs, which have their places in the Watch already.
    uint32_t trailing  # The trailing ones among those.
    uint32_t first_released  # Indexes of links, or 0.
    uint32_t last_released
    uint32_t released


cdef inline uint32_t dormant_list(uint8_t time_in_force) noexcept nogil:
    if time_in_force == TIF_AT_THE_OPEN:
        return DORMANT_FOR_OPEN
    return DORMANT_FOR_CLOSE if time_in_force == TIF_AT_THE_CLOSE else DORMANT_LEGS


cdef inline uint32_t due_in(const Dormant* dormant, uint8_t phase) noexcept nogil:
    """The slot of the oldest order that waits for the call of this phase, or 0."""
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
    """Remove an order from its list. It keeps its flags for its last event."""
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
