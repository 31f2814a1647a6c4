"""Gives live orders of the previous day new public numbers.

Called by START_DAY and at the start of each entry. Book by book, best price first, oldest first, so
that numbers still rise along each queue. They are reserved when the day begins: an order that joins
a queue in the meantime has a higher one. Promises: at most WORK_STEPS_MAX orders an entry; the
place to continue can be found from the numbers alone.
"""

from oms._core.books.level_walk cimport LevelWalk, level_next, level_start_at
from oms._core.books.levels cimport mirrored
from oms._core.books.order_pool cimport Order, public_id_of
from oms._core.events.order_events cimport order_restated
from oms._core.events.quiet_numbers cimport note_quiet
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.trading.reserve cimport shown_of

cdef enum:
    KEY_BEST = 0xFFFFFFFE  # no level's key is above it


cdef inline void start_restating(State* state) noexcept nogil:
    """Reserve numbers for all live orders, to be restated in the next entries."""
    if state.pool.live == 0:
        return
    state.restating.up_to = state.numbers.order_id
    state.restating.last_number = state.numbers.order_id
    state.numbers.order_id += state.pool.live
    restart_restating(state)


cdef inline void restart_restating(State* state) noexcept nogil:
    """Begin with the best price of the first instrument."""
    state.restating.instrument_id = 1
    state.restating.which = 0
    state.restating.key = <uint32_t>KEY_BEST


cdef inline uint64_t public_number(const State* state, const Order* order) noexcept nogil:
    """The number of a displayed order in public data."""
    cdef uint64_t public_id = public_id_of(&state.pool, order)
    return public_id if public_id else order.order_id


cdef inline void restate_step(State* state) noexcept nogil:
    """Restate this entry's share of orders."""
    cdef uint32_t left = WORK_STEPS_MAX
    rare()
    while state.restating.instrument_id <= state.numbers.instrument_count:
        while state.restating.which < 2:
            if not restate_side(state, &left):
                return
            state.restating.which += 1
            state.restating.key = <uint32_t>KEY_BEST
        state.restating.instrument_id += 1
        state.restating.which = 0
    state.restating.up_to = 0
    state.restating.last_number = 0


cdef inline bint restate_side(State* state, uint32_t* left) noexcept nogil:
    """Restate one side of a displayed book; False: the entry's limit was reached."""
    cdef LevelWalk walk
    cdef const Order* order
    cdef uint32_t level, slot
    level_start_at(
        &walk, &state.levels,
        &state.instruments[state.restating.instrument_id].book.ladders[state.restating.which],
        state.restating.key,
    )
    level = level_next(&walk)
    while level:
        slot = state.levels.levels[level].head
        while slot:
            order = &state.pool.orders[slot]
            if public_number(state, order) <= state.restating.up_to:
                if left[0] == 0:
                    state.restating.key = mirrored(
                        state.restating.which, state.levels.levels[level].price
                    )
                    return False
                left[0] -= 1
                state.restating.last_number += 1
                order_restated(
                    state, slot, shown_of(state, slot), state.restating.last_number,
                    RESTATED_DISPLAY,
                )
                note_quiet(state, order.session_id, 1)
            slot = order.next
        level = level_next(&walk)
    return True
