"""Rebuilds the state with larger tables, between two log entries.

This applies raised capacities, or enlarges an embedded engine's tables (state/room.pxd). A snapshot
has IDs instead of addresses, so the state is written and read again with the new sizes. That takes
time in proportion to the state, and is the documented exception to bounded work per entry. A failed
allocation would abort every node at the same entry, so each node first tries the rebuild in a
forked process.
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
            # The capacities for stop orders and pegged orders only limit counts, so raising them
            # needs no memory.
            needs_memory |= not TABLE_STOPS <= table <= TABLE_SHOWN_PEGS
    state.currencies_max = max(state.currencies_max, state.raised_currencies_max)
    memset(&state.raised, 0, sizeof(Capacities))
    state.raised_currencies_max = 0
    state.is_raised = 0
    if needs_memory:
        require_memory(rebuild(state, &sizes, 0))
    else:
        state.capacities = sizes


cdef inline bint rebuild(State* state, const Capacities* sizes, uint32_t commands) noexcept nogil:
    """Replace the state by an equal copy whose tables have the capacities `sizes`.

    If `sizes` is NULL, the capacities stay. An embedded engine's tables also get space for
    `commands` more commands.

    The events of the current log entry are kept. Returns False, and changes nothing, if there is
    not enough memory.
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
    """Return the table sizes for twice the orders and ClOrdIDs needed after `commands` commands."""
    cdef Room room = state.room
    room.orders = room_for(orders_needed(state.pool.highest, commands))
    room.names = room_for(names_needed(state.order_names.highest, commands))
    return room


cdef inline int rehearse_beside(
    State* state, const CapacityRecord* record, int file
) noexcept nogil:
    """Fork a process that tries a SET_CAPACITY command on its copy of the state.

    Returns the process ID, or -1 if the fork failed.

    If all its allocations succeed, the process writes one byte to `file`, which is the command's
    RejectReason.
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
