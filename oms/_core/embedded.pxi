"""Wraps the engine's operations that allocate memory, and handles a failed allocation.

Included by engine.pyx. A node's engine aborts, because the other nodes can repair a dead node. An
embedded engine runs in a user's interpreter, and raises MemoryError. If the memory runs out within
a log entry, that entry is half applied, so the engine releases its state and refuses further use.
"""

from oms._core.image.rebuild cimport rebuild, wanted_room
from oms._core.state.room cimport ROOM_MIN, Room, names_needed, orders_needed

import gc as _gc

from oms.runtime.memory_limit import abandoned_market as _abandoned_market
from oms.runtime.memory_limit import lack_of_memory as _lack_of_memory

cdef struct Applying:
    State* state
    uint64_t log_index
    const uint8_t* data
    uint64_t size

cdef struct Reading:
    State* state
    const uint64_t* words
    uint64_t size
    bint is_read

# The arguments and result of a read-only pass over the state: a snapshot, a digest or a check.
cdef struct Walking:
    State* state
    Writer writer
    uint64_t result


cdef inline int require_state(const State* state) except -1:
    if UNLIKELY(state.room.is_abandoned):
        raise _abandoned_market()
    return 0


cdef void abandon(State* state) noexcept:
    state_close(state)
    state.room.is_embedded = state.room.is_abandoned = True


cdef int fail_for_memory(const State* state) except -1:
    require_memory(state.room.is_embedded)
    raise _lack_of_memory()


cdef inline int apply_to(
    State* state, uint64_t log_index, const uint8_t* data, uint64_t size
) except -1:
    if state.room.is_embedded:
        return apply_embedded(state, log_index, data, size)
    apply_entry(state, log_index, data, size)
    return 0


cdef inline int apply_embedded(
    State* state, uint64_t log_index, const uint8_t* data, uint64_t size
) except -1:
    cdef Applying job = Applying(state, log_index, data, size)
    # The cast can truncate the count only for an oversized log entry, which has no effect anyway.
    cdef uint32_t commands = <uint16_t>(size // COMMAND_BYTES)
    if UNLIKELY(
        orders_needed(state.pool.highest, commands) > state.pool.orders_max
        or names_needed(state.order_names.highest, commands) > state.order_names.counted_max
    ):
        make_room(state, commands)
    if UNLIKELY(not guarded(run_entry, &job)):
        abandon(state)
        fail_for_memory(state)
    return 0


cdef int make_room(State* state, uint32_t commands) except -1:
    """Enlarge an embedded engine's tables of orders and ClOrdIDs before it applies `commands`.

    A table that already has its full capacity is not enlarged.
    """
    cdef uint32_t orders = min(
        orders_needed(state.pool.highest, commands), state.capacities.orders_max
    )
    cdef uint32_t names = min(
        names_needed(state.order_names.highest, commands), state.capacities.client_order_ids_max
    )
    require_state(state)
    if not state.numbers.has_genesis:
        state.room = wanted_room(state, commands)
    elif orders > state.pool.orders_max or names > state.order_names.counted_max:
        if not rebuild(state, NULL, commands):
            # The allocation failed. Collect unreachable `Market` objects, which may still hold
            # their engines' memory, and try again.
            _gc.collect()
            if not rebuild(state, NULL, commands):
                fail_for_memory(state)
    return 0


cdef bint read_into(State* fresh, bytes data, bint is_embedded, bint is_short_lived) except -1:
    """Build a state from a snapshot. Returns False if it is invalid; the caller closes `fresh`."""
    cdef Reading job = Reading(
        fresh, <const uint64_t*>PyBytes_AS_STRING(data), <uint64_t>PyBytes_GET_SIZE(data), False
    )
    cdef Room room = Room(ROOM_MIN, ROOM_MIN, is_embedded, False, False)
    cdef bint may_collect = is_embedded
    cdef bint has_memory
    while True:
        state_clear(fresh)
        fresh.room = room
        avoid_huge_pages(is_short_lived)
        has_memory = guarded(run_reading, &job)
        avoid_huge_pages(False)
        if has_memory and not fresh.room.is_exceeded:
            return job.is_read
        room.orders, room.names = fresh.room.orders, fresh.room.names
        state_close(fresh)
        if not has_memory:
            if not may_collect:
                fresh.room = room
                fail_for_memory(fresh)
            may_collect = False
            _gc.collect()


cdef bytes snapshot_of(State* state):
    cdef Walking job
    job.state, job.writer.words = state, NULL
    require_state(state)
    try:
        if not guarded(run_snapshot, &job):
            fail_for_memory(state)
        return _bytes_of(job.writer.words, <Py_ssize_t>(job.writer.count * sizeof(uint64_t)))
    finally:
        free(job.writer.words)


cdef uint64_t walk_with(State* state, void (*work)(void*) noexcept nogil) except? 0:
    cdef Walking job
    job.state, job.result = state, 0
    require_state(state)
    if not guarded(work, &job):
        fail_for_memory(state)
    return job.result


cdef void run_entry(void* applying) noexcept nogil:
    cdef const Applying* job = <const Applying*>applying
    apply_entry(job.state, job.log_index, job.data, job.size)


cdef void run_reading(void* reading) noexcept nogil:
    cdef Reading* job = <Reading*>reading
    job.is_read = read_snapshot(job.state, job.words, job.size, NULL)


cdef void run_snapshot(void* walking) noexcept nogil:
    write_snapshot(&(<Walking*>walking).writer, (<Walking*>walking).state)


cdef void run_digest(void* walking) noexcept nogil:
    (<Walking*>walking).result = state_digest((<Walking*>walking).state)


cdef void run_checks(void* walking) noexcept nogil:
    (<Walking*>walking).result = broken_promise((<Walking*>walking).state)
