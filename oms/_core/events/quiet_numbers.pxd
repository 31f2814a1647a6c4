"""Tracks which messages of a FIX session are not reports (oms/reference/state/delivery.py)."""

from oms._core.layout.types cimport *
from oms._core.state.delivery cimport Absence, earlier_positions, last_report
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State


cdef inline Absence* fix_days_of(State* state, uint32_t session_id) noexcept nogil:
    """Return a FIX session's delivery state from rule version 13 on, and otherwise NULL."""
    cdef const Session* session = &state.sessions[session_id]
    if (
        session.protocol == PROTOCOL_FIX and session.options & OPTION_NUMBERS_LOGINS
        and state.numbers.rule_version >= RULES_FIX_DAYS
    ):
        return &state.identities.absences[session_id]
    return NULL


cdef inline void note_quiet(State* state, uint32_t session_id, uint32_t count) noexcept nogil:
    """Record that the last `count` messages of a FIX session's stream are not reports."""
    cdef Absence* absence = fix_days_of(state, session_id)
    cdef uint64_t end
    if absence != NULL:
        end = earlier_positions(&absence.delivery) + state.sessions[session_id].out_seq
        absence.reports.before_quiet = last_report(&absence.reports, end - count)
        absence.reports.quiet_end = end
