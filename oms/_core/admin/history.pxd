"""Begins a new history of the venue, after its log has been restored from a backup.

The dispatcher calls `apply_restore` before any other work of an entry whose first command is
RESTORE. Only `oms/local/backup` writes that command, while no node runs, so its work is not limited
by WORK_STEPS_MAX. The rule is explained in oms/reference/admin/history.py.
"""

from oms._core.admin.admin cimport begin_rules
from oms._core.books.calls cimport Call, STAGE_NONE
from oms._core.layout.types cimport *
from oms._core.state.sessions cimport begin_stream
from oms._core.state.state cimport State, add_event
from oms._core.trading.logins cimport drop_undelivered, lose_session
from oms._core.trading.phase_change cimport move_phase, move_step


cdef inline void apply_restore(State* state, const RestoreRecord* record) noexcept nogil:
    """Apply RESTORE, which marks that the venue was restored from a backup.

    Order IDs and match IDs continue above the record's `last_id`, and all sessions are logged out.
    An invalid record has no effect.
    """
    cdef EventRecord* event
    rare()
    if (
        not state.numbers.has_genesis or state.numbers.genesis_left
        or not HISTORY_MIN <= record.history <= HISTORY_MAX
        or record.last_id > <uint64_t>RESTORED_ID_MAX or record.halts > 1
    ):
        return
    begin_rules(state, max(state.numbers.rule_version, <uint32_t>RULES_RESTORE))
    state.numbers.order_id = max(state.numbers.order_id, record.last_id)
    state.numbers.match_id = max(state.numbers.match_id, record.last_id)
    state.day_match_id = state.numbers.match_id
    state.movements.count = 0
    state.history.number = record.history
    state.history.restored_ns = state.numbers.last_timestamp
    if state.history.first_restored_ns == 0:
        state.history.first_restored_ns = state.numbers.last_timestamp
    event = add_event(state, EVENT_DIRECTORY_CHANGED)
    event.qty = LATER_RESTORE
    event.order_id = record.history
    event = add_event(state, EVENT_RESTORED)
    event.order_id = record.history
    end_sessions(state)
    if record.halts:
        halt_market(state)


cdef inline void end_sessions(State* state) noexcept nogil:
    """Log every session out, and reset the sequence numbers of the FIX sessions."""
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        if state.sessions[i].is_logged_in:
            lose_session(state, i)
        if state.sessions[i].protocol == PROTOCOL_FIX:
            drop_undelivered(state, i)
            begin_stream(&state.sessions[i], state.numbers.last_timestamp)
            add_event(state, EVENT_SEQUENCE_RESET).session_id = i


cdef inline void halt_market(State* state) noexcept nogil:
    """Halt every instrument that is not closed. An auction that has begun to trade finishes."""
    cdef const Call* call
    cdef uint32_t i
    cdef uint8_t phase
    if state.moving.command:
        state.moving.steps_left = state.numbers.instrument_count
        move_step(state)
    for i in range(1, state.numbers.instrument_count + 1):
        call = &state.calls.calls[i]
        phase = state.instruments[i].phase if call.stage == STAGE_NONE else call.next_phase
        if phase != PHASE_CLOSED and not call.halt_rank:
            move_phase(state, i, PHASE_HALTED)
