"""Computes the sizes that an embedded engine allocates for its tables of orders and ClOrdIDs.

The tables of orders and of client order IDs make up most of an engine's address space. A node
reserves them in full, so that it never pauses to enlarge them. An embedded engine opens them with
smaller sizes, called its `Room`, and enlarges them between two log entries (embedded.pxi). These
sizes are not part of the replicated state and affect no decision, because a table whose size is
below its capacity is enlarged before it can appear full.
"""

from oms._core.layout.types cimport *

cdef enum:
    ROOM_MIN = 8192
    ROOM_SPARE = 64  # Spare table slots, because a command can use a few extra slots temporarily.

cdef struct Room:
    uint32_t orders
    uint32_t names
    # Whether the engine runs in a user's process. If not, its tables have their full capacities.
    uint8_t is_embedded
    # Whether a snapshot did not fit the tables. If so, `orders` and `names` are the sizes for the
    # next attempt.
    uint8_t is_exceeded
    # Whether the engine has run out of memory and released its state, so that it cannot be used.
    uint8_t is_abandoned


cdef inline uint32_t orders_needed(uint32_t highest, uint32_t commands) noexcept nogil:
    """Return the order pool size that suffices for a log entry with `commands` commands.

    `highest` is the highest slot used so far. Each command adds at most one order.
    """
    return highest + commands + ROOM_SPARE


cdef inline uint32_t names_needed(uint32_t highest, uint32_t commands) noexcept nogil:
    """Return the size of the client order ID table that suffices for `commands` more commands.

    The size is doubled, because one owner may hold only half of the table (known_names.pxd).
    """
    return 2 * (highest + commands + ROOM_SPARE)


cdef inline uint32_t room_for(uint32_t needed) noexcept nogil:
    return max(2 * needed, <uint32_t>ROOM_MIN)


cdef inline uint32_t reserved_size(
    const Room* room, uint32_t size, uint32_t capacity
) noexcept nogil:
    return min(size, capacity) if room.is_embedded else capacity
