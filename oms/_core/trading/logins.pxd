"""Logins and logouts of sessions, and messages that are numbered in their streams.

Called by the dispatcher. Promises: a repeated login changes nothing; a command of a stale
connection has no effect (oms/reference/state/sessions.py).
"""

from libc.string cimport memcpy, memset

from oms._core.events.quiet_numbers cimport fix_days_of, note_quiet
from oms._core.layout.types cimport *
from oms._core.state.delivery cimport (
    Absence, Carry, Delivery, LastReports, assume_sent, carry_over, decide_carry, delivered,
    earlier_positions, last_report, start_delivery_day, take_marks,
)
from oms._core.state.fix_numbers cimport (
    FixNumbers, Logon, decide_opening, end_fix_login, judge_logon, needs_warning, start_fix_day,
)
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
    cdef Delivery* delivery
    cdef Carry carry
    if session == NULL:
        return
    delivery = delivery_of(state, command.session_id)
    memset(&carry, 0, sizeof(Carry))
    carry.restarts = record.options[0] & LOGIN_BEGINS_ANEW != 0
    if record.nonce != session.login_nonce or session.conn_epoch == 0:
        if command.not_after_ns and command.not_after_ns < state.numbers.last_timestamp:
            event = add_event(state, EVENT_COMMAND_EXPIRED)
            event.session_id = command.session_id
            event.client_seq = record.nonce
            return
        if delivery != NULL:
            if not guesses_resets(state) and reject_logon(state, record):
                return
            if session.is_logged_in:
                end_without_marks(state, command.session_id)
            if state.numbers.rule_version >= RULES_FIX_DAYS:
                open_fix_stream(state, record, &carry)
            else:
                decide_carry(&carry, delivery, session.out_seq, repeats(state, command.session_id))
        session.conn_epoch += 1
        session.client_seq = 0
        session_forget(session)
        session.login_nonce = record.nonce
        session.gateway_id = record.gateway_id
        session.is_logged_in = 1
        if carry.restarts:
            begin_stream(session, state.numbers.last_timestamp)
        out_seq = number_login(session, record)
        if not carry.restarts:
            note_quiet(state, command.session_id, 1)
    event = add_event(state, EVENT_SESSION_LOGGED_IN)
    event.flags = LOGGED_IN_BEGAN_ANEW if carry.restarts else 0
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
    write_marks(event, &state.identities.absences[command.session_id].delivery)
    if delivery != NULL:
        event.flags |= LOGGED_IN_HAS_MARKS
        write_opening(event, &state.identities.absences[command.session_id].numbers)
        write_carry(state, command.session_id, &carry)


cdef inline bint guesses_resets(const State* state) noexcept nogil:
    return state.numbers.rule_version < RULES_STATED_RESETS


cdef inline void read_logon(State* state, const LoginRecord* record, Logon* logon) noexcept nogil:
    cdef const Session* session = &state.sessions[record.session_id]
    logon.number = record.msg_seq
    memcpy(&logon.options, record.options, sizeof(logon.options))
    logon.heard = <uint32_t>session.window[MSG_SEQS]
    logon.sent = session.out_seq
    logon.follows_login = session.window[LOGIN_OUT_SEQ] != 0
    logon.now_ns = <uint64_t>state.numbers.last_timestamp
    logon.midnight_ns = <uint64_t>state.numbers.midnight_ns
    logon.is_day_open = state.numbers.is_day_open != 0


cdef inline bint reject_logon(State* state, const LoginRecord* record) noexcept nogil:
    """Return whether the Logon is rejected. Its Logout uses a number, but only once."""
    cdef Session* session = &state.sessions[record.session_id]
    cdef Absence* absence = &state.identities.absences[record.session_id]
    cdef EventRecord* event
    cdef Logon logon
    cdef uint8_t opening
    if record.nonce and record.nonce == absence.rejected_nonce:
        return True
    read_logon(state, record, &logon)
    opening = judge_logon(&absence.numbers, &logon)
    if not opening:
        return False
    absence.rejected_nonce = record.nonce
    session.out_seq += 1
    event = add_event(state, EVENT_LOGON_REJECTED)
    event.reason = opening
    event.session_id = record.session_id
    event.out_seq = session.out_seq
    event.client_seq = record.nonce
    event.order_id = session.out_seq
    event.qty = <uint32_t>logon.heard
    note_quiet(state, record.session_id, 1)
    return True


cdef inline void open_fix_stream(
    State* state, const LoginRecord* record, Carry* carry
) noexcept nogil:
    cdef uint32_t session_id = record.session_id
    cdef const Session* session = &state.sessions[session_id]
    cdef Absence* absence = &state.identities.absences[session_id]
    cdef bint may_guess = guesses_resets(state)
    cdef Logon logon
    read_logon(state, record, &logon)
    cdef bint is_warned = not may_guess and needs_warning(&absence.numbers, &logon)
    carry.restarts = decide_opening(&absence.numbers, &logon, may_guess)
    carry_over(carry, absence, session.out_seq, state.identities.sessions[session_id].settings)
    carry.is_incomplete |= is_warned
    if carry.count:
        absence.numbers.opening |= OPENING_HAS_CARRIED


cdef inline void end_without_marks(State* state, uint32_t session_id) noexcept nogil:
    cdef Absence* absence = &state.identities.absences[session_id]
    cdef uint64_t out_seq = state.sessions[session_id].out_seq
    cdef uint64_t end = earlier_positions(&absence.delivery) + out_seq
    assume_sent(&absence.delivery, out_seq)
    if (
        state.numbers.rule_version >= RULES_FIX_DAYS
        and last_report(&absence.reports, end) <= absence.delivery.confirmed
    ):
        absence.delivery.confirmed = absence.delivery.sent


cdef inline void write_opening(EventRecord* event, const FixNumbers* numbers) noexcept nogil:
    event.reason = <uint8_t>numbers.opening
    event.firm = <uint32_t>(numbers.day_ns // 1_000_000_000)  # This is the field `day_began_s`.


cdef inline Delivery* delivery_of(State* state, uint32_t session_id) noexcept nogil:
    """Return NULL if the session has no marks."""
    cdef const Session* session = &state.sessions[session_id]
    if (
        session.protocol == PROTOCOL_FIX and session.options & OPTION_NUMBERS_LOGINS
        and state.numbers.rule_version >= RULES_CARRIED_REPORTS
    ):
        return &state.identities.absences[session_id].delivery
    return NULL


cdef inline bint repeats(const State* state, uint32_t session_id) noexcept nogil:
    return state.identities.sessions[session_id].settings & SETTING_COMPLETE_REPORTS != 0


cdef inline void write_marks(EventRecord* event, const Delivery* delivery) noexcept nogil:
    event.leaves_qty = <uint32_t>delivery.confirmed
    event.orig_user_ref_num = <uint32_t>delivery.sent
    event.cl_ord_id[2] = <uint32_t>delivery.gap_after | delivery.gap_last << 32


cdef inline void write_carry(State* state, uint32_t session_id, const Carry* carry) noexcept nogil:
    cdef Session* session = &state.sessions[session_id]
    cdef EventRecord* event
    if carry.count:
        session.out_seq += carry.count
        event = add_event(state, EVENT_CARRIED)
        event.session_id = session_id
        event.out_seq = session.out_seq
        event.qty = <uint32_t>carry.count
        write_marks(event, &state.identities.absences[session_id].delivery)
        if not repeats(state, session_id):
            event.leaves_qty = event.orig_user_ref_num
    if carry.is_incomplete:
        session.out_seq += 1
        event = add_event(state, EVENT_SESSION_MESSAGE)
        (<SessionMessageEvent*>event).msg_type = c"B"
        event.session_id = session_id
        event.out_seq = session.out_seq
        event.conn_epoch = session.conn_epoch


cdef inline uint64_t number_login(Session* session, const LoginRecord* record) noexcept nogil:
    """Count a login in the numbers of both directions. Returns its out_seq; 0: it has none."""
    cdef uint32_t before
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
    cdef const LogoutRecord* record = <const LogoutRecord*>command
    cdef Delivery* delivery
    cdef Absence* absence
    if session == NULL or not session.is_logged_in or session.conn_epoch != command.conn_epoch:
        return
    hear(session, record.msg_seq)
    delivery = delivery_of(state, command.session_id)
    absence = fix_days_of(state, command.session_id)
    if absence != NULL and session.window[LOGIN_OUT_SEQ]:
        end_fix_login(&absence.numbers, record.options[0], guesses_resets(state))
        absence.delivery.is_incomplete |= record.options[0] & LOGOUT_HAS_RESET != 0
    if not record.options[0] & LOGOUT_UNUSED:
        set_grace(state, command.session_id, record.grace_ms)
        if delivery != NULL and record.options[0] & LOGOUT_HAS_MARKS:
            take_marks(
                delivery, record.confirmed, record.sent, record.gap_after, record.gap_last,
                session.out_seq,
            )
            delivery.is_incomplete |= record.options[0] & LOGOUT_INCOMPLETE != 0
        elif delivery != NULL:
            end_without_marks(state, command.session_id)
    log_out(state, command.session_id)


cdef inline void lose_session(State* state, uint32_t session_id) noexcept nogil:
    """Log a session out without its gateway."""
    cdef Delivery* delivery = delivery_of(state, session_id)
    set_grace(state, session_id, 0)
    if delivery != NULL:
        end_without_marks(state, session_id)
    log_out(state, session_id)


cdef inline void set_grace(State* state, uint32_t session_id, uint32_t grace_ms) noexcept nogil:
    cdef Absence* absence = &state.identities.absences[session_id]
    cdef int64_t until_ns = 0
    if (
        grace_ms and state.numbers.rule_version >= RULES_LOGOUT_GRACE
        and state.sessions[session_id].options & OPTION_CANCEL_ON_DISCONNECT
    ):
        until_ns = state.numbers.last_timestamp + <int64_t>grace_ms * 1_000_000
    if until_ns != absence.grace_until_ns:
        absence.grace_until_ns = until_ns
        find_next_grace(state)


cdef inline void find_next_grace(State* state) noexcept nogil:
    cdef int64_t until_ns
    cdef uint32_t i
    state.next_grace_ns = 0
    for i in range(1, state.numbers.session_count + 1):
        until_ns = state.identities.absences[i].grace_until_ns
        if until_ns and (state.next_grace_ns == 0 or until_ns < state.next_grace_ns):
            state.next_grace_ns = until_ns


cdef inline void end_due_graces(State* state) noexcept nogil:
    """Queue cancel on disconnect for the sessions that have not returned in time."""
    cdef uint32_t i
    rare()
    for i in range(1, state.numbers.session_count + 1):
        if 0 < state.identities.absences[i].grace_until_ns <= state.numbers.last_timestamp:
            state.identities.absences[i].grace_until_ns = 0
            if not state.sessions[i].is_logged_in:
                session_disconnected(state, i)
    find_next_grace(state)


cdef inline void begin_marks(State* state) noexcept nogil:
    """Count every earlier message as delivered, because the log has no marks for it."""
    cdef Delivery* delivery
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        delivery = delivery_of(state, i)
        if delivery != NULL:
            delivery.confirmed = state.sessions[i].out_seq
            delivery.sent = state.sessions[i].out_seq


cdef inline void begin_fix_days(State* state) noexcept nogil:
    """Count every earlier message as a report, because the state does not say which ones were."""
    cdef Absence* absence
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        absence = &state.identities.absences[i]
        absence.reports.before_today = absence.delivery.day_start
        absence.reports.expired = absence.delivery.expired
        absence.numbers.began_ns = (
            state.sessions[i].window[BEGAN_NS] or <uint64_t>state.numbers.last_timestamp
        )


cdef inline void begin_stated_resets(State* state) noexcept nogil:
    """Assume that each session has logged on today, because the state does not say so."""
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        state.identities.absences[i].numbers.has_continued = 0


cdef inline void keep_undelivered(State* state) noexcept nogil:
    """Note the lengths of the streams, before a new day restarts them."""
    cdef Delivery* delivery
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        delivery = delivery_of(state, i)
        if delivery != NULL and (state.numbers.trading_date or state.sessions[i].out_seq):
            start_delivery_day(delivery, state.sessions[i].out_seq)
            if state.numbers.rule_version >= RULES_FIX_DAYS:
                keep_reports(state, i)


cdef inline void keep_reports(State* state, uint32_t session_id) noexcept nogil:
    cdef Absence* absence = &state.identities.absences[session_id]
    cdef uint32_t heard = <uint32_t>state.sessions[session_id].window[MSG_SEQS]
    absence.reports.expired = absence.reports.before_today
    absence.reports.before_today = last_report(&absence.reports, absence.delivery.day_start)
    absence.numbers.day_ns = <uint64_t>state.numbers.last_timestamp
    if start_fix_day(&absence.numbers, heard, guesses_resets(state)):
        absence.delivery.is_new_day = 0


cdef inline bint has_continued(State* state, uint32_t session_id) noexcept nogil:
    """Whether `keep_undelivered` has decided that the stream continues into the new day."""
    cdef const Absence* absence = fix_days_of(state, session_id)
    return absence != NULL and absence.numbers.has_continued != 0


cdef inline void forget_delivery(Absence* absence) noexcept nogil:
    memset(&absence.delivery, 0, sizeof(Delivery))
    memset(&absence.reports, 0, sizeof(LastReports))
    memset(&absence.numbers, 0, sizeof(FixNumbers))


cdef inline void drop_undelivered(State* state, uint32_t session_id) noexcept nogil:
    """A restored venue carries nothing over. It tells the client if that loses a message."""
    cdef Delivery* delivery = delivery_of(state, session_id)
    cdef Absence* absence = &state.identities.absences[session_id]
    cdef uint64_t end
    cdef bint is_lost
    if delivery == NULL:
        return
    end = earlier_positions(delivery) + state.sessions[session_id].out_seq
    if state.numbers.rule_version >= RULES_FIX_DAYS:
        is_lost = delivered(delivery, True) < last_report(&absence.reports, end)
    else:
        is_lost = delivered(delivery, repeats(state, session_id)) < end
    is_lost |= delivery.is_incomplete != 0
    forget_delivery(absence)
    delivery.is_incomplete = is_lost


cdef inline void apply_gateway_lost(State* state, const CommandRecord* command) noexcept nogil:
    cdef uint64_t gateway_id = (<const LoginRecord*>command).gateway_id
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        if state.sessions[i].is_logged_in and state.sessions[i].gateway_id == gateway_id:
            lose_session(state, i)


cdef inline void restart_fix_numbers(State* state) noexcept nogil:
    """Restart the sequence numbers of each FIX session that has used them and is logged out."""
    cdef Session* session
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        session = &state.sessions[i]
        if not session.is_logged_in:
            forget_delivery(&state.identities.absences[i])
        if session.protocol == PROTOCOL_FIX and session.out_seq and not session.is_logged_in:
            begin_stream(session, state.numbers.last_timestamp)
            add_event(state, EVENT_SEQUENCE_RESET).session_id = i


cdef inline void write_session_message(
    State* state, Session* session, const SessionMessageRecord* record
) noexcept nogil:
    """Write SESSION_MESSAGE with the next number of the session's stream."""
    cdef SessionMessageEvent* event = <SessionMessageEvent*>add_event(state, EVENT_SESSION_MESSAGE)
    cdef Delivery* delivery = delivery_of(state, (<const CommandRecord*>record).session_id)
    if delivery != NULL and record.msg_type in b"01" and record.reason == HEARTBEAT_CONFIRMED:
        take_marks(delivery, record.ref_msg_seq, record.ref_msg_seq, 0, 0, session.out_seq)
    if (
        delivery != NULL and record.msg_type == c"5" and record.reason == LOGOUT_REASON_NUMBER_ONE
        and session.window[LOGIN_OUT_SEQ] and not guesses_resets(state)
    ):
        state.identities.absences[(<const CommandRecord*>record).session_id].numbers.has_reset = 1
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
    note_quiet(state, event.session_id, 1)
