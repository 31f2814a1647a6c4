"""Stops and allows new orders, for an administrator or for the users themselves.

Called by the dispatcher; risk reads what is set here. Promises: cancels, mass cancels and resting
orders are not affected.
"""

from oms._core.checks.close_only cimport expect_close_only
from oms._core.checks.gate cimport account_gate, instrument_gate, session_gate, venue_gate
from oms._core.checks.numbering cimport use_number
from oms._core.checks.phases cimport published_phase
from oms._core.events.order_events cimport command_ignored, number_in_session, order_rejected
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport clear_trip
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport (
    State, add_event, bad, grant_of, has_account, has_instrument, session_of,
)
from oms._core.trading.phase_change cimport publish_phase


cdef inline void mark_grant(uint8_t* grant, bint is_enabled) noexcept nogil:
    """Stop or allow the user's new orders for an account, if it has any right there."""
    if grant[0]:
        grant[0] = grant[0] & ~GRANT_DISABLED if is_enabled else grant[0] | GRANT_DISABLED


cdef inline void change_entry(
    State* state, Session* session, const OrderRecord* record, bint is_enabled
) noexcept nogil:
    """Stop or allow new orders of the session's user, for one account or all of them."""
    cdef EventRecord* event
    cdef uint32_t account
    cdef uint8_t reason = record.refuse_reason
    if record.user_ref_num <= session.last_user_ref_num:
        command_ignored(state, record)
        return
    use_number(state, session, record.session_id, record.user_ref_num)
    if reason == REJECT_NONE and record.account_id and (
        not has_account(state, record.account_id)
        or grant_of(state, session.user_id, record.account_id)[0] == 0
    ):
        reason = REJECT_NOT_ENTITLED
    if reason:
        order_rejected(state, session, reason, record)
        return
    if record.account_id:
        mark_grant(grant_of(state, session.user_id, record.account_id), is_enabled)
    else:
        for account in range(1, state.numbers.account_count + 1):
            mark_grant(grant_of(state, session.user_id, account), is_enabled)
    event = add_event(state, EVENT_ENTRY_ENABLED if is_enabled else EVENT_ENTRY_DISABLED)
    number_in_session(state, event, record.session_id, record)
    event.side = record.side
    event.account_id = record.account_id
    event.instrument_id = record.instrument_id
    event.user_ref_num = record.user_ref_num
    event.firm = record.firm


cdef inline uint8_t apply_set_kill(State* state, const KillRecord* record) noexcept nogil:
    cdef uint32_t id = record.scope_id
    if record.scope < KILL_VENUE or record.scope > KILL_INSTRUMENT:
        return bad(state, &record.scope)
    if (
        (record.scope == KILL_VENUE and id != 0)
        or (record.scope == KILL_SESSION and session_of(state, id) == NULL)
        or (record.scope == KILL_ACCOUNT and not has_account(state, id))
        or (record.scope == KILL_INSTRUMENT and not has_instrument(state, id))
    ):
        return REJECT_UNKNOWN_ID
    if record.is_killed > 1:
        return bad(state, &record.is_killed)
    if record.is_killed and (record.scope == KILL_SESSION or record.scope == KILL_ACCOUNT):
        if not state.close_only.is_possible:
            expect_close_only(state)
    if record.scope == KILL_VENUE:
        kill_venue(state, record.is_killed)
    elif record.scope == KILL_SESSION:
        state.sessions[id].is_killed = record.is_killed
        state.sessions[id].gate = session_gate(state, id)
    elif record.scope == KILL_ACCOUNT:
        state.accounts[id].is_killed = record.is_killed
        if not record.is_killed:
            clear_trip(&state.day_usage.limits[id])
        state.accounts[id].gate = account_gate(state, id)
    else:
        kill_instrument(state, id, record.is_killed)
    return REJECT_NONE


cdef inline void kill_venue(State* state, uint8_t is_killed) noexcept nogil:
    cdef uint32_t count = state.numbers.instrument_count
    cdef uint8_t* shown = <uint8_t*>take_scratch(count + 1, sizeof(uint8_t))
    cdef uint32_t i
    for i in range(1, count + 1):
        shown[i] = published_phase(state, &state.instruments[i])
    state.numbers.is_killed = is_killed
    state.gate = venue_gate(state)
    for i in range(1, count + 1):
        publish_phase(state, i, shown[i])
    release_scratch(shown)


cdef inline void kill_instrument(State* state, uint32_t id, uint8_t is_killed) noexcept nogil:
    cdef uint8_t shown = published_phase(state, &state.instruments[id])
    state.instruments[id].is_killed = is_killed
    state.instruments[id].gate = instrument_gate(&state.instruments[id])
    publish_phase(state, id, shown)
