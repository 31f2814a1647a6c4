"""Applies raised capacities, or more room (state/room.pxd), between two entries.

A snapshot has IDs instead of addresses, so the state is written and read again with the new sizes.
That takes time in proportion to the state, and is the stated exception to bounded work. A failed
allocation would abort every node at the same entry, so each node rehearses it first.
"""

from libc.stdlib cimport free
from libc.string cimport memcpy, memset

from oms._core.admin.capacities cimport apply_set_capacity
from oms._core.image.aside cimport end_aside, fork_aside
from oms._core.image.restore cimport read_snapshot
from oms._core.image.snapshot cimport Writer, write_snapshot
from oms._core.layout.types cimport *
from oms._core.state.room cimport Room, names_needed, orders_needed, room_for
from oms._core.state.state cimport (
    Capacities, State, state_clear, state_close, trades_close, trades_open,
)

cdef struct Rebuilding:
    const State* state
    const Capacities* sizes
    uint32_t commands
    Writer writer
    State* fresh


cdef inline void apply_raised(State* state) noexcept nogil:
    cdef Capacities sizes = state.capacities
    cdef const uint32_t* raised = <const uint32_t*>&state.raised
    cdef bint needs_memory = False
    cdef uint32_t table
    rare()
    for table in range(<uint32_t>TABLE_ORDERS, <uint32_t>TABLE_PAYMENT_KEYS + 1):
        if raised[table - 1]:
            (<uint32_t*>&sizes)[table - 1] = raised[table - 1]
            needs_memory |= not TABLE_STOPS <= table <= TABLE_SHOWN_PEGS  # Those are only counts.
    state.currencies_max = max(state.currencies_max, state.raised_currencies_max)
    memset(&state.raised, 0, sizeof(Capacities))
    state.raised_currencies_max = 0
    state.is_raised = 0
    if needs_memory:
        require_memory(rebuild(state, &sizes, 0))
    else:
        state.capacities = sizes


cdef inline bint rebuild(State* state, const Capacities* sizes, uint32_t commands) noexcept nogil:
    """Replace the state by an equal one with those sizes, and with room for so many commands.

    The entry's events stay. Returns False, and changes nothing, if there is not enough memory.
    """
    cdef Rebuilding job
    cdef bint is_built
    memset(&job, 0, sizeof(Rebuilding))
    job.state, job.sizes, job.commands = state, sizes, commands
    is_built = guarded(build_copy, &job)
    free(job.writer.words)
    if is_built:
        job.fresh.buffer, state.buffer = state.buffer, job.fresh.buffer
        state_close(state)
        memcpy(state, job.fresh, sizeof(State))
    elif job.fresh != NULL:
        state_close(job.fresh)
    release_pages(job.fresh, sizeof(State))
    return is_built


cdef inline void build_copy(void* rebuilding) noexcept nogil:
    cdef Rebuilding* job = <Rebuilding*>rebuilding
    cdef bint is_read
    job.fresh = <State*>take_pages(sizeof(State))
    state_clear(job.fresh)
    job.fresh.room = wanted_room(job.state, job.commands)
    write_snapshot(&job.writer, job.state)
    is_read = read_snapshot(
        job.fresh, job.writer.words, job.writer.count * sizeof(uint64_t), job.sizes
    )
    INVARIANT(is_read)


cdef inline Room wanted_room(const State* state, uint32_t commands) noexcept nogil:
    """The room for twice the state's orders and IDs after so many commands."""
    cdef Room room = state.room
    room.orders = room_for(orders_needed(state.pool.highest, commands))
    room.names = room_for(names_needed(state.order_names.highest, commands))
    return room


cdef inline int rehearse_beside(
    State* state, const CapacityRecord* record, int file
) noexcept nogil:
    """Fork a process that applies the command to its copy of the state. Returns its ID, or -1.

    The process writes one byte, the command's RejectReason, if it has got all the memory.
    """
    cdef int process = fork_aside(file)
    cdef uint8_t reason
    if process == 0:
        reason = apply_set_capacity(state, record)
        apply_raised(state)
        if state.next_trades_max:
            trades_close(state)
            trades_open(state, state.next_trades_max)
        end_aside(&reason, 1)
    return process
