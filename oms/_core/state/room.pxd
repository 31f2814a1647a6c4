"""The part of its capacities for which an embedded engine has reserved addresses.

The tables of orders and of client order IDs make up most of an engine's address space. A node
reserves them in full, so that it never pauses to enlarge them. An embedded engine opens them with
smaller sizes, and enlarges them between two entries (embedded.pxi). The room is not state, and it
decides nothing: a table whose size is below its capacity is enlarged before it can appear full.
"""

from oms._core.layout.types cimport *

cdef enum:
    ROOM_MIN = 8192
    ROOM_SPARE = 64  # A command can use a few slots for a moment.

cdef struct Room:
    uint32_t orders
    uint32_t names
    uint8_t is_embedded  # If it is 0, the tables have their full capacities.
    uint8_t is_exceeded  # A snapshot did not fit. The sizes above are those for the next attempt.
    uint8_t is_abandoned  # The engine has released its state, and refuses further use.


cdef inline uint32_t orders_needed(uint32_t highest, uint32_t commands) noexcept nogil:
    """The size that suffices for an entry, in which each command adds at most one order."""
    return highest + commands + ROOM_SPARE


cdef inline uint32_t names_needed(uint32_t highest, uint32_t commands) noexcept nogil:
    """The same for IDs, of which one owner may hold only half of the table (known_names.pxd)."""
    return 2 * (highest + commands + ROOM_SPARE)


cdef inline uint32_t room_for(uint32_t needed) noexcept nogil:
    return max(2 * needed, <uint32_t>ROOM_MIN)


cdef inline uint32_t reserved_size(
    const Room* room, uint32_t size, uint32_t capacity
) noexcept nogil:
    return min(size, capacity) if room.is_embedded else capacity
