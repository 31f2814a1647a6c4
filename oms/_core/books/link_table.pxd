"""Stores the links (groups of linked orders), and their fills and cancels yet to be settled.

A link has an optional entry order and one or two legs, and exists as long as one of its legs is
open. It refers to its orders by slot. An order does not leave its link when it ends, so `slot_at`
checks that a slot still has the same order. Orders without the flag ORDER_LINKED never touch this
memory. A link's index in the table is not part of the replicated state.
"""

from libc.string cimport memset

from oms._core.books.order_pool cimport ORDER_LINKED, Order, OrderPool, slot_of_any
from oms._core.layout.types cimport *

# The layout of the byte that describes an order's role in its group of linked orders
# (oms/messages/links.py).
cdef enum:
    LINK_SHAPE = POLICY_LINK_HAS_ENTRY | POLICY_LINK_REDUCES | POLICY_LINK_PROTECTS
    LINK_PLACE = 3  # Mask of the two bits with the order's number in its link, counted from 1.
    LINK_HAS_THREE = 4

# What orders reserve of an account's cash, exposure and position.
cdef struct Holds:
    int64_t cash
    int64_t exposure
    int64_t open_buy_qty
    int64_t open_sell_qty
    int64_t held_qty

cdef struct LinkChange:
    int64_t entry_lost
    int64_t busted  # The quantity of the entry order's fills that was busted.
    # Each order's filled quantity since the link was last settled, by its index in the link.
    int64_t traded[LINK_ORDERS_MAX]
    uint32_t next  # The table index of the next link with pending changes, or 0.
    uint8_t is_listed
    uint8_t is_entry_canceled
    uint8_t is_leg_canceled
    uint8_t is_by_owner

cdef struct Link:
    uint64_t link_id  # The order ID of the link's first order, or 0 if this record is free.
    # An adjustment that is added to the sum of the legs' own holds (link_holds.pxd).
    Holds correction
    LinkChange change
    # `opened`, `entry_price` and `given_stops` are 0 before rule version 10.
    # `opened` is the entry order's filled quantity, less its busted fills and the fills of the
    # legs.
    int64_t opened
    uint32_t entry_price  # The price of the entry order's last fill.
    # The stop price that the owner specified for each trailing leg, or 0, by index in the link.
    uint32_t given_stops[LINK_ORDERS_MAX]
    uint32_t slots[LINK_ORDERS_MAX]  # Each order's slot in the pool, by its index in the link.
    uint32_t account_id
    uint32_t instrument_id
    # `next` and `prev` are the link's neighbors in the queue of links whose legs are due for
    # release. In a free record, `next` is the next free record.
    uint32_t next
    uint32_t prev
    uint8_t shape  # The link's policy bits, which LINK_SHAPE masks.
    uint8_t closes  # Whether the legs are on the opposite side to the entry order.
    # Whether the link had an open entry order when its changes were last settled.
    uint8_t has_entry
    # Whether the entry order has ended, and the link is queued for the release of its legs.
    uint8_t is_released

cdef struct Member:
    uint64_t link_id
    uint32_t link  # The index of the order's link in `Links.links`.
    uint8_t bits

# Records that one side of a trade was the entry order of a link, so that a bust of the trade can
# find the link.
cdef struct EntryFill:
    uint64_t match_id
    uint64_t link_id
    uint32_t link

cdef struct Links:
    Link* links
    # Each linked order's membership, by order slot. Index 0 is for the incoming order.
    Member* members
    const OrderRecord* request  # The order records of the new link that is being checked, or NULL.
    uint32_t request_count
    uint32_t count
    uint32_t highest
    uint32_t free_head
    uint32_t first_changed
    uint32_t last_changed
    uint32_t orders_max


cdef inline void links_open(Links* links, uint32_t orders_max) noexcept nogil:
    links.orders_max = orders_max
    links.links = <Link*>take_pages((<size_t>orders_max + 1) * sizeof(Link))
    links.members = <Member*>take_pages((<size_t>orders_max + 1) * sizeof(Member))


cdef inline void links_close(Links* links) noexcept nogil:
    release_pages(links.links, (<size_t>links.orders_max + 1) * sizeof(Link))
    release_pages(links.members, (<size_t>links.orders_max + 1) * sizeof(Member))


cdef inline Link* link_take(Links* links) noexcept nogil:
    """Allocate a zeroed `Link` record.

    One is always free, because each link has at least one order and the table is as large as the
    order pool.
    """
    cdef uint32_t index = links.free_head
    if index:
        links.free_head = links.links[index].next
    else:
        links.highest += 1
        index = links.highest
    INVARIANT(index <= links.orders_max)
    links.count += 1
    memset(&links.links[index], 0, sizeof(Link))
    return &links.links[index]


cdef inline uint32_t link_index(const Links* links, const Link* link) noexcept nogil:
    return <uint32_t>(link - <const Link*>links.links)


cdef inline void link_free(Links* links, Link* link) noexcept nogil:
    link.link_id = 0
    link.next = links.free_head
    links.free_head = link_index(links, link)
    links.count -= 1


# ---- the orders of a link


cdef inline uint8_t link_bits_at(uint32_t policy, uint32_t place, uint32_t size) noexcept nogil:
    """Return the byte that encodes a linked order's index, and its group's size and policy."""
    cdef uint32_t has_three = LINK_HAS_THREE if size == LINK_ORDERS_MAX else 0
    return <uint8_t>(policy & LINK_SHAPE | has_three | place + 1)


cdef inline uint32_t link_place(uint8_t bits) noexcept nogil:
    return (bits & LINK_PLACE) - 1


cdef inline uint32_t first_leg(uint32_t shape) noexcept nogil:
    """Return the index of a link's first leg: 1 if the link has an entry order, and otherwise 0."""
    return shape & POLICY_LINK_HAS_ENTRY != 0


cdef inline const Member* member_of(
    const Links* links, const OrderPool* pool, const Order* order
) noexcept nogil:
    """Return the link membership of an order that has the flag ORDER_LINKED.

    The order must be open, be the incoming order, or have just ended.
    """
    return &links.members[slot_of_any(pool, order)]


cdef inline Link* link_of(
    const Links* links, const OrderPool* pool, const Order* order
) noexcept nogil:
    return &links.links[member_of(links, pool, order).link]


cdef inline bint is_leg(
    const Links* links, const OrderPool* pool, const Order* order
) noexcept nogil:
    cdef uint8_t bits
    if not order.flags & ORDER_LINKED:
        return False
    bits = member_of(links, pool, order).bits
    return link_place(bits) >= first_leg(bits)


cdef inline uint32_t* given_stop_of(const Links* links, uint32_t slot) noexcept nogil:
    cdef const Member* member = &links.members[slot]
    return &links.links[member.link].given_stops[link_place(member.bits)]


cdef inline void member_follows(Links* links, uint32_t slot) noexcept nogil:
    """Copy the incoming order's link membership from slot 0 to the slot that it now occupies."""
    cdef const Member* member = &links.members[0]
    links.members[slot] = member[0]
    links.links[member.link].slots[link_place(member.bits)] = slot


cdef inline uint32_t slot_at(
    const Links* links, const OrderPool* pool, const Link* link, uint32_t place
) noexcept nogil:
    """Return the pool slot of the link's order at index `place`, or 0 if it is no longer open."""
    cdef uint32_t slot = link.slots[place]
    cdef const Member* member = &links.members[slot]
    if (
        slot and pool.orders[slot].leaves and pool.orders[slot].flags & ORDER_LINKED
        and member.link_id == link.link_id and link_place(member.bits) == place
    ):
        return slot
    return 0


cdef inline uint32_t entry_slot(
    const Links* links, const OrderPool* pool, const Link* link
) noexcept nogil:
    """Return the pool slot of the link's entry order, or 0 if it has no open entry order."""
    return slot_at(links, pool, link, 0) if link.has_entry else 0


cdef inline uint32_t leg_slots(
    const Links* links, const OrderPool* pool, const Link* link, uint32_t* slots
) noexcept nogil:
    """Store the slots of the live legs in an array of LINK_ORDERS_MAX. Returns their number."""
    cdef uint32_t count = 0
    cdef uint32_t place
    for place in range(first_leg(link.shape), <uint32_t>LINK_ORDERS_MAX):
        slots[count] = slot_at(links, pool, link, place)
        count += slots[count] != 0
    return count


# ---- fills and cancels that are yet to be settled


cdef inline LinkChange* change_of(Links* links, Link* link) noexcept nogil:
    """Return a link's record of pending fills and cancels, and queue the link for settling.

    Queued links are settled after the present step.
    """
    cdef uint32_t index = link_index(links, link)
    if not link.change.is_listed:
        link.change.is_listed = 1
        if links.first_changed:
            links.links[links.last_changed].change.next = index
        else:
            links.first_changed = index
        links.last_changed = index
    return &link.change


cdef inline void note_loss(
    Links* links, const OrderPool* pool, const Order* order, uint32_t qty, bint is_all,
    bint is_by_owner,
) noexcept nogil:
    """Record that `qty` of a linked order was canceled, other than by the link itself.

    `is_all` is true if nothing of the order is left.
    """
    cdef LinkChange* change = change_of(links, link_of(links, pool, order))
    if not is_leg(links, pool, order):
        change.entry_lost += qty
        change.is_entry_canceled |= is_all
    elif is_all:
        change.is_leg_canceled = 1
        change.is_by_owner |= is_by_owner


cdef inline void count_as_reduction(
    Links* links, const OrderPool* pool, const Order* order
) noexcept nogil:
    """Treat a linked order that has just been canceled as reduced, so that no leg is canceled."""
    cdef LinkChange* change = change_of(links, link_of(links, pool, order))
    change.is_entry_canceled = 0
    change.is_leg_canceled = 0
    change.is_by_owner = 0
