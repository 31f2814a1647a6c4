"""Walks over the waiting stop orders of an instrument, in the order of the digest.

Called by digest, snapshot and the debug walk, never while trading. The order: by trigger, buys
before sells, the price that is reached first, then age; then the trailing ones likewise, by
order_id; then the elected ones. Nothing may change during a walk.
"""

from libc.stdint cimport uint32_t

from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.order_pool cimport Order
from oms._core.books.triggers cimport Triggers, Watch, waits_for_rise

cdef enum:
    LADDERS_OF_STOPS = 6
    THE_QUEUE = 10

cdef struct StopWalk:
    const Triggers* triggers
    LevelWalk levels
    uint32_t instrument_id
    uint32_t ladder  # ladders begun, then lists of trailing stops, then the queue
    uint32_t at  # in the list


cdef inline uint32_t first_waiting(
    StopWalk* walk, const Triggers* triggers, uint32_t instrument_id
) noexcept nogil:
    """Start a walk. Returns the first order's slot; 0: there is none."""
    walk.triggers = triggers
    walk.instrument_id = instrument_id
    walk.ladder = 0
    walk.at = 0
    if triggers.watches[instrument_id].count == 0:
        return 0
    begin_ladder(walk)
    return next_level(walk)


cdef inline uint32_t next_in_place(
    StopWalk* walk, const Order* orders, uint32_t slot
) noexcept nogil:
    """The next order's slot; 0: no more."""
    if walk.ladder >= LADDERS_OF_STOPS and walk.ladder < THE_QUEUE:
        walk.at += 1
        return next_trailing(walk)
    if orders[slot].next or walk.ladder == THE_QUEUE:
        return orders[slot].next
    return next_level(walk)


cdef inline void begin_ladder(StopWalk* walk) noexcept nogil:
    level_start(
        &walk.levels, &walk.triggers.levels,
        &walk.triggers.watches[walk.instrument_id].books[walk.ladder >> 1].ladders[
            waits_for_rise(not walk.ladder & 1, walk.ladder >> 1)
        ],
    )


cdef inline uint32_t next_level(StopWalk* walk) noexcept nogil:
    cdef uint32_t level = level_next(&walk.levels)
    while level == 0:
        walk.ladder += 1
        if walk.ladder == LADDERS_OF_STOPS:
            return next_trailing(walk)
        begin_ladder(walk)
        level = level_next(&walk.levels)
    return walk.triggers.levels.levels[level].head


cdef inline uint32_t next_trailing(StopWalk* walk) noexcept nogil:
    cdef const Watch* watch = &walk.triggers.watches[walk.instrument_id]
    while walk.at == watch.trailing[walk.ladder - LADDERS_OF_STOPS].count:
        walk.ladder += 1
        walk.at = 0
        if walk.ladder == THE_QUEUE:
            return watch.queue_head
    return watch.trailing[walk.ladder - LADDERS_OF_STOPS].slots[walk.at]
