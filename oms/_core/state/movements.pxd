"""Stores recent movements in a ring buffer, so that a bust can replay them with the trades.

A movement changes a position or its valuation without a trade, as a transfer does.
trading/movement_notes.pxd adds movements, and oms/reference/state/movements.py has the rule. A
movement consists only of 64-bit words, so the digest and the snapshot copy it unchanged.
"""

from oms._core.layout.types cimport *

cdef enum:
    MOVEMENT_WORDS = 14

# The sender's or the recipient's position just before a movement of shares was booked.
cdef struct MovementSide:
    uint64_t account_id  # 0 if this side is absent, as the sender of a deposit is.
    uint64_t is_measured
    int64_t qty
    int64_t cost
    int64_t day_cost

# A change of a position or of its valuation that is not a trade, such as a transfer of shares.
# oms/reference/money.py describes the kinds of movement.
cdef struct Movement:
    uint64_t match_id
    uint64_t instrument_id
    int64_t shares
    int64_t amount
    MovementSide sender
    MovementSide recipient

cdef struct Movements:
    Movement* ring
    # The index of the oldest movement in `ring`. It is not part of the replicated state.
    uint32_t oldest
    uint32_t count
    uint64_t recorded_from  # The last match ID before the venue was raised to rule version 11.


cdef inline uint32_t movements_max() noexcept nogil:
    """Return the ring's capacity, which is one more than the movements that a bust may replay.

    The extra entry lets a bust detect that BUST_REPLAY_MAX is exceeded.
    """
    return BUST_REPLAY_MAX + 1


cdef inline void movements_open(Movements* movements) noexcept nogil:
    INVARIANT(sizeof(Movement) == MOVEMENT_WORDS * sizeof(uint64_t))
    movements.ring = <Movement*>take_pages(movements_max() * sizeof(Movement))


cdef inline void movements_close(Movements* movements) noexcept nogil:
    release_pages(movements.ring, movements_max() * sizeof(Movement))


cdef inline Movement* movement_at(const Movements* movements, uint32_t number) noexcept nogil:
    """Return the ring's entry with this `number`, counting from 0 for the oldest movement."""
    return &movements.ring[(movements.oldest + number) % movements_max()]


cdef inline Movement* movements_add(Movements* movements) noexcept nogil:
    """Return the ring's entry for a new movement. In a full ring, it replaces the oldest one."""
    if movements.count == movements_max():
        movements.oldest = (movements.oldest + 1) % movements_max()
    else:
        movements.count += 1
    return movement_at(movements, movements.count - 1)


cdef inline uint32_t movements_before(const Movements* movements, uint64_t match_id) noexcept nogil:
    """Count the recorded movements, such as transfers, that precede the trade `match_id`."""
    cdef uint32_t count = movements.count
    while count and movement_at(movements, count - 1).match_id >= match_id:
        count -= 1
    return count
