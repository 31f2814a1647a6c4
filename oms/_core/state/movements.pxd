"""The movements that a bust books again, in a ring.

trading/movement_notes.pxd adds them, and oms/reference/movements.py has the rule. A movement
consists of words only, so the digest and the snapshot take it as it is.
"""

from oms._core.layout.types cimport *

cdef enum:
    MOVEMENT_WORDS = 14

# The position in which one side of a movement was booked.
cdef struct MovementSide:
    uint64_t account_id  # It is 0 if the movement does not have this side.
    uint64_t is_measured
    int64_t qty
    int64_t cost
    int64_t day_cost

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
    uint32_t oldest  # This place in the ring is not part of the state.
    uint32_t count
    uint64_t recorded_from  # The last match ID before the venue was raised to rule version 11.


cdef inline uint32_t movements_max() noexcept nogil:
    """One more than the bound shows that the bound is exceeded."""
    return BUST_REPLAY_MAX + 1


cdef inline void movements_open(Movements* movements) noexcept nogil:
    INVARIANT(sizeof(Movement) == MOVEMENT_WORDS * sizeof(uint64_t))
    movements.ring = <Movement*>take_pages(movements_max() * sizeof(Movement))


cdef inline void movements_close(Movements* movements) noexcept nogil:
    release_pages(movements.ring, movements_max() * sizeof(Movement))


cdef inline Movement* movement_at(const Movements* movements, uint32_t number) noexcept nogil:
    """Return a movement. The oldest one has the number 0."""
    return &movements.ring[(movements.oldest + number) % movements_max()]


cdef inline Movement* movements_add(Movements* movements) noexcept nogil:
    """Return the place for a new movement, which replaces the oldest one if the ring is full."""
    if movements.count == movements_max():
        movements.oldest = (movements.oldest + 1) % movements_max()
    else:
        movements.count += 1
    return movement_at(movements, movements.count - 1)


cdef inline uint32_t movements_before(const Movements* movements, uint64_t match_id) noexcept nogil:
    """Count the movements that precede a trade."""
    cdef uint32_t count = movements.count
    while count and movement_at(movements, count - 1).match_id >= match_id:
        count -= 1
    return count
