"""Applies raised capacities between two entries.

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
from oms._core.state.state cimport (
    Capacities, State, state_clear, state_close, trades_close, trades_open,
)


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
        rebuild(state, &sizes)
    else:
        state.capacities = sizes


cdef inline void rebuild(State* state, const Capacities* sizes) noexcept nogil:
    """Replace the state by an equal one with those sizes. The entry's events stay."""
    cdef State* fresh = <State*>take_pages(sizeof(State))
    cdef Writer writer
    cdef bint is_read
    write_snapshot(&writer, state)
    state_clear(fresh)
    is_read = read_snapshot(fresh, writer.words, writer.count * sizeof(uint64_t), sizes)
    INVARIANT(is_read)
    free(writer.words)
    fresh.buffer, state.buffer = state.buffer, fresh.buffer
    state_close(state)
    memcpy(state, fresh, sizeof(State))
    release_pages(fresh, sizeof(State))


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
