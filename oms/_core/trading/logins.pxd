"""Logins and logouts of sessions, and messages that are numbered in their streams.

Called by the dispatcher. Promises: a repeated login changes nothing; a command of a stale
connection has no effect (oms/reference/sessions.py).
"""

from libc.string cimport memcpy

from oms._core.layout.types cimport *
from oms._core.state.sessions cimport (
    BEGAN_NS, LOGIN_OUT_SEQ, MSG_SEQS, Session, begin_stream, hear, session_forget,
)
from oms._core.state.state cimport State, add_event, session_of
from oms._core.trading.mass_cancel cimport session_disconnected


cdef inline void apply_login(State* state, const CommandRecord* command) noexcept nogil:
    cdef const LoginRecord* record = <const LoginRecord*>command
    cdef Session* session = session_of(state, command.session_id)
    cdef EventRecord* event
    cdef uint64_t out_seq = 0
    if session == NULL:
        return
    if record.nonce != session.login_nonce or session.conn_epoch == 0:
        if command.not_after_ns and command.not_after_ns < state.numbers.last_timestamp:
            event = add_event(state, EVENT_COMMAND_EXPIRED)
            event.session_id = command.session_id
            event.client_seq = record.nonce
            return
        session.conn_epoch += 1
        session.client_seq = 0
        session_forget(session)
        session.login_nonce = record.nonce
        session.gateway_id = record.gateway_id
        session.is_logged_in = 1
        out_seq = number_login(session, record, state.numbers.last_timestamp)
    event = add_event(state, EVENT_SESSION_LOGGED_IN)
    event.flags = LOGGED_IN_BEGAN_ANEW if record.options[0] & LOGIN_BEGINS_ANEW else 0
    event.session_id = command.session_id
    event.out_seq = out_seq
    event.conn_epoch = session.conn_epoch
    event.client_seq = record.nonce
    event.order_id = session.out_seq
    event.price = <int64_t>session.gateway_id
    event.user_ref_num = session.last_user_ref_num
    event.qty = <uint32_t>(session.window[MSG_SEQS] >> 32)
    event.cl_ord_id[0] = session.window[LOGIN_OUT_SEQ]
    event.cl_ord_id[1] = session.window[BEGAN_NS]


cdef inline uint64_t number_login(
    Session* session, const LoginRecord* record, int64_t now_ns
) noexcept nogil:
    """Count a login in the numbers of both directions. Returns its out_seq; 0: it has none."""
    cdef uint32_t before
    if record.options[0] & LOGIN_BEGINS_ANEW:
        begin_stream(session, now_ns)
    before = <uint32_t>session.window[MSG_SEQS]
    session.window[MSG_SEQS] = before | <uint64_t>before << 32
    if record.msg_seq == <uint64_t>before + 1:  # else earlier messages of the client are missing
        session.window[MSG_SEQS] += 1
    if not session.options & OPTION_NUMBERS_LOGINS:
        return 0
    session.out_seq += 1
    session.window[LOGIN_OUT_SEQ] = session.out_seq
    return session.out_seq


cdef inline void log_out(State* state, uint32_t session_id) noexcept nogil:
    cdef Session* session = &state.sessions[session_id]
    cdef EventRecord* event = add_event(state, EVENT_SESSION_LOGGED_OUT)
    session.is_logged_in = 0
    session_disconnected(state, session_id)
    event.session_id = session_id
    event.conn_epoch = session.conn_epoch
    event.price = <int64_t>session.gateway_id


cdef inline void apply_logout(State* state, const CommandRecord* command) noexcept nogil:
    cdef Session* session = session_of(state, command.session_id)
    if session != NULL and session.is_logged_in and session.conn_epoch == command.conn_epoch:
        hear(session, (<const LoginRecord*>command).msg_seq)
        log_out(state, command.session_id)


cdef inline void apply_gateway_lost(State* state, const CommandRecord* command) noexcept nogil:
    cdef uint64_t gateway_id = (<const LoginRecord*>command).gateway_id
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        if state.sessions[i].is_logged_in and state.sessions[i].gateway_id == gateway_id:
            log_out(state, i)


cdef inline void restart_fix_numbers(State* state) noexcept nogil:
    """Restart the sequence numbers of each FIX session that has used them and is logged out."""
    cdef Session* session
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        session = &state.sessions[i]
        if session.protocol == PROTOCOL_FIX and session.out_seq and not session.is_logged_in:
            begin_stream(session, state.numbers.last_timestamp)
            add_event(state, EVENT_SEQUENCE_RESET).session_id = i


cdef inline void write_session_message(
    State* state, Session* session, const SessionMessageRecord* record
) noexcept nogil:
    """Write SESSION_MESSAGE with the next number of the session's stream."""
    cdef SessionMessageEvent* event = <SessionMessageEvent*>add_event(state, EVENT_SESSION_MESSAGE)
    hear(session, record.msg_seq)
    session.out_seq += 1
    event.msg_type = record.msg_type
    event.reason = record.reason
    event.session_id = (<const CommandRecord*>record).session_id
    event.out_seq = session.out_seq
    event.ref_msg_seq = record.ref_msg_seq
    event.ref_tag = record.ref_tag
    event.client_seq = session.client_seq
    event.conn_epoch = session.conn_epoch
    event.ref_msg_type = record.ref_msg_type
    memcpy(event.text, record.text, sizeof(event.text))
