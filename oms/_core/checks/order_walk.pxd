"""Walks over all live orders of an instrument, in the order of the canonical state.

Called by digest, snapshot and splits. The order: those in the book (displayed bids, best first and
oldest first, asks, then the hidden ones likewise), waiting stop orders (stop_walk.pxd), suspended
pegs, dormant orders. Nothing may change during a walk.
"""

from libc.stdint cimport uint32_t
from libc.string cimport memset

from oms._core.books.dormant cimport DORMANT_LISTS
from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.peg_list cimport first_suspended, next_suspended
from oms._core.books.stop_walk cimport StopWalk, first_waiting, next_in_place
from oms._core.checks.hidden cimport LADDERS, ladder_at
from oms._core.state.state cimport State

cdef enum:
    IN_BOOK = 0
    WAITING = 1
    SUSPENDED = 2
    DORMANT = 3
    PARTS = 4

cdef struct OrderWalk:
    State* state
    LevelWalk levels
    StopWalk stops
    uint32_t instrument_id
    uint32_t part
    uint32_t ladder  # the present one, or the next list of dormant orders


cdef inline uint32_t first_order(
    OrderWalk* walk, const State* state, uint32_t instrument_id, uint32_t part
) noexcept nogil:
    """Start a walk over one of the parts. Returns the first order's slot; 0: there is none."""
    memset(walk, 0, sizeof(OrderWalk))
    walk.state = <State*>state
    walk.instrument_id = instrument_id
    walk.part = part
    if part == WAITING:
        return first_waiting(&walk.stops, &state.triggers, instrument_id)
    if part == SUSPENDED:
        return first_suspended(&state.pegs, instrument_id)
    if part == DORMANT:
        return next_dormant_list(walk)
    level_start(&walk.levels, &state.levels, ladder_at(walk.state, instrument_id, 0))
    return head_of_next(walk)


cdef inline uint32_t next_order(OrderWalk* walk, uint32_t slot) noexcept nogil:
    """The next order's slot; 0: no more."""
    if walk.part == WAITING:
        return next_in_place(&walk.stops, walk.state.pool.orders, slot)
    if walk.part == SUSPENDED:
        return next_suspended(&walk.state.pegs, slot)
    slot = walk.state.pool.orders[slot].next
    if slot:
        return slot
    return next_dormant_list(walk) if walk.part == DORMANT else head_of_next(walk)


cdef inline uint32_t next_dormant_list(OrderWalk* walk) noexcept nogil:
    cdef uint32_t slot = 0
    while slot == 0 and walk.ladder < DORMANT_LISTS:
        slot = walk.state.dormant[walk.instrument_id].first[walk.ladder]
        walk.ladder += 1
    return slot


cdef inline uint32_t head_of_next(OrderWalk* walk) noexcept nogil:
    cdef uint32_t level = level_next(&walk.levels)
    while level == 0:
        walk.ladder += 1
        if walk.ladder == LADDERS:
            return 0
        level_start(
            &walk.levels, &walk.state.levels,
            ladder_at(walk.state, walk.instrument_id, walk.ladder),
        )
        level = level_next(&walk.levels)
    return walk.state.levels.levels[level].head
