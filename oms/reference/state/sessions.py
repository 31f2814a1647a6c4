"""Admits sessions' commands in order, and logs sessions in and out.

Called by the engine for every record. Promises: a command of a stale connection has no effect and
no answer; each client_seq is processed at most once.
"""

import dataclasses

import msgspec

from oms.messages import records
from oms.messages.delivery import NEWS, Marks
from oms.messages.enums import (
    CommandKind,
    EventKind,
    HeartbeatReason,
    LoginFlag,
    LoginOption,
    LogoutOption,
    LogoutReason,
    Opening,
    Protocol,
    SessionOption,
    SessionSetting,
)
from oms.messages.event_records import pick_within
from oms.messages.rule_versions import (
    RULES_CARRIED_REPORTS,
    RULES_FIX_DAYS,
    RULES_LOGOUT_GRACE,
    RULES_STATED_RESETS,
)
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.records import Head, read
from oms.reference.state import delivery
from oms.reference.state.delivery import Carry, Delivery, LastReports
from oms.reference.state.fix_numbers import Clock, FixNumbers, Logon
from oms.reference.state.state import Session, Venue
from oms.reference.trading import mass_cancel

_MESSAGE = records.pick(
    CommandKind.SESSION_MESSAGE, "msg_type", "reason", "msg_seq", "ref_msg_seq", "ref_tag",
    "ref_msg_type", "text",
)  # fmt: skip
_LOST = records.pick(CommandKind.GATEWAY_LOST, "gateway_id")
_LOGIN = records.pick(CommandKind.LOGIN, "nonce", "gateway_id", "msg_seq", "options")
_LOGOUT = records.pick(CommandKind.LOGOUT, "msg_seq", "options", "grace_ms", *Marks._fields)
_I64_LIMIT = 1 << 63
_SINCE = pick_within("cl_ord_id", "login_out_seq", "began_ns", "gap_after", "gap_last")
_GAP = pick_within("cl_ord_id", "gap_after", "gap_last")
_NS_PER_MS = 1_000_000
_NS_PER_S = 1_000_000_000


def admit(venue: Venue, events: Events, head: Head, timestamp_ns: int) -> Session | None:
    """Note a command's client_seq and return its session; None: it must not be applied."""
    session = _in_force(venue, head)
    if session is None:
        return None
    expected = session.client_seq + 1
    if head.client_seq < expected:
        out_seq = session.window.get(head.client_seq, 0)
        events.answer(EventKind.ALREADY_APPLIED, head, order_id=out_seq)
        return None
    if head.client_seq > expected:
        events.answer(EventKind.GAP, head, order_id=expected)
        return None
    if head.not_after_ns < timestamp_ns:
        events.answer(EventKind.COMMAND_EXPIRED, head, order_id=expected)
        return None
    session.client_seq = head.client_seq
    return session


def login(venue: Venue, events: Events, record: bytes, timestamp_ns: int) -> None:
    """Apply LOGIN. A repeat changes nothing; a new one is refused after its time limit."""
    head = read(record)
    nonce, gateway_id, msg_seq, options = _LOGIN.unpack(record)
    session = venue.session(head.session_id)
    if session is None:
        return
    out_seq, carry = 0, Carry()
    if nonce != session.login_nonce or session.conn_epoch == 0:
        if head.not_after_ns and head.not_after_ns < timestamp_ns:
            head = msgspec.structs.replace(head, conn_epoch=0, client_seq=nonce)
            events.answer(EventKind.COMMAND_EXPIRED, head)
            return
        logon = Logon(
            number=msg_seq,
            options=options,
            heard=session.client_msg_seq,
            sent=session.out_seq,
            follows_login=session.login_out_seq > 0,
        )
        if _has_stated_resets(venue, session) and _reject(venue, events, session, logon, nonce):
            return
        if _has_marks(venue, session):
            carry = _decide_carry(venue, session, logon)
            options |= LoginOption.BEGINS_ANEW if carry.restarts else 0
        session.conn_epoch += 1
        session.client_seq = 0
        session.window.clear()
        session.login_nonce = nonce
        session.gateway_id = gateway_id
        session.is_logged_in = True
        out_seq = _number_login(session, msg_seq, options, timestamp_ns)
        if not carry.restarts:
            note_quiet(venue, session)
    marks = session.delivery.marks
    event = Draft(
        kind=EventKind.SESSION_LOGGED_IN,
        flags=options & LoginFlag.BEGAN_ANEW,
        session_id=session.session_id,
        out_seq=out_seq,
        conn_epoch=session.conn_epoch,
        client_seq=nonce,
        order_id=session.out_seq,
        price=_signed(session.gateway_id),
        user_ref_num=session.last_user_ref_num,
        qty=session.login_msg_seq,
        leaves_qty=marks.confirmed,
        orig_user_ref_num=marks.sent,
        cl_ord_id=_SINCE.pack(
            session.login_out_seq, session.began_ns, marks.gap_after, marks.gap_last
        ),
    )
    if _has_marks(venue, session):
        event.flags |= LoginFlag.HAS_MARKS
        event.reason = session.fix_numbers.opening
        event.firm = (session.fix_numbers.day_ns // _NS_PER_S & 0xFFFF_FFFF).to_bytes(4, "little")
    events.emit(event)
    _write_carry(events, session, carry)


def _reject(venue: Venue, events: Events, session: Session, logon: Logon, nonce: int) -> bool:
    """Return whether the Logon is rejected. Its Logout uses a number, but only once."""
    if nonce and nonce == session.rejected_nonce:
        return True
    opening = session.fix_numbers.judge(logon, _clock(venue))
    if not opening:
        return False
    session.rejected_nonce = nonce
    session.out_seq += 1
    event = Draft(
        kind=EventKind.LOGON_REJECTED,
        reason=opening,
        session_id=session.session_id,
        out_seq=session.out_seq,
        client_seq=nonce,
        order_id=session.out_seq,
        qty=session.client_msg_seq,
    )
    events.emit(event)
    note_quiet(venue, session)
    return True


def _clock(venue: Venue) -> Clock:
    numbers = venue.numbers
    return Clock(numbers.last_timestamp, numbers.midnight_ns, numbers.is_day_open)


def _has_marks(venue: Venue, session: Session) -> bool:
    is_fix = session.protocol == Protocol.FIX and session.options & SessionOption.NUMBERS_LOGINS
    return bool(is_fix) and venue.numbers.rule_version >= RULES_CARRIED_REPORTS


def _repeats(session: Session) -> bool:
    return bool(session.settings & SessionSetting.COMPLETE_REPORTS)


def _has_fix_days(venue: Venue, session: Session) -> bool:
    return _has_marks(venue, session) and venue.numbers.rule_version >= RULES_FIX_DAYS


def _has_stated_resets(venue: Venue, session: Session) -> bool:
    return _has_marks(venue, session) and venue.numbers.rule_version >= RULES_STATED_RESETS


def note_quiet(venue: Venue, session: Session, count: int = 1) -> None:
    """The session's last `count` numbers have no report."""
    if _has_fix_days(venue, session):
        session.reports.note_quiet(session.delivery.earlier + session.out_seq, count)


def _assume_sent(venue: Venue, session: Session) -> None:
    marks = session.delivery
    marks.assume_sent(session.out_seq)
    last = session.reports.last(marks.earlier + session.out_seq)
    if _has_fix_days(venue, session) and last <= marks.confirmed:
        marks.confirmed = marks.sent


def _decide_carry(venue: Venue, session: Session, logon: Logon) -> Carry:
    marks, clock = session.delivery, _clock(venue)
    if session.is_logged_in:
        _assume_sent(venue, session)
    if not _has_fix_days(venue, session):
        resets = bool(logon.options & LoginOption.BEGINS_ANEW)
        return delivery.log_in(marks, session.out_seq, resets=resets, repeats=_repeats(session))
    may_guess = not _has_stated_resets(venue, session)
    needs_warning = not may_guess and session.fix_numbers.needs_warning(logon, clock)
    resets = session.fix_numbers.log_in(logon, clock, may_guess=may_guess)
    carry = delivery.carry_over(
        marks, session.reports, session.out_seq, resets=resets, settings=session.settings
    )
    if carry.count:
        session.fix_numbers.opening |= Opening.HAS_CARRIED
    return dataclasses.replace(carry, is_incomplete=carry.is_incomplete or needs_warning)


def _write_carry(events: Events, session: Session, carry: Carry) -> None:
    if carry.count:
        marks = session.delivery.marks
        session.out_seq += carry.count
        event = Draft(
            kind=EventKind.CARRIED,
            session_id=session.session_id,
            out_seq=session.out_seq,
            qty=carry.count,
            leaves_qty=marks.confirmed if _repeats(session) else marks.sent,
            orig_user_ref_num=marks.sent,
            cl_ord_id=_GAP.pack(marks.gap_after, marks.gap_last),
        )
        events.emit(event)
    if carry.is_incomplete:
        events.session_message(session, NEWS, 0, 0, 0, b"", b"")


def _number_login(session: Session, msg_seq: int, options: int, timestamp_ns: int) -> int:
    """Count a login in the numbers of both directions. Returns its out_seq; 0: it has none."""
    if options & LoginOption.BEGINS_ANEW:
        session.begin_anew(timestamp_ns)
    session.login_msg_seq = session.client_msg_seq
    if msg_seq == session.client_msg_seq + 1:  # else earlier messages of the client are missing
        session.client_msg_seq = msg_seq
    if not session.options & SessionOption.NUMBERS_LOGINS:
        return 0
    session.out_seq += 1
    session.login_out_seq = session.out_seq
    return session.out_seq


def logout(venue: Venue, events: Events, head: Head, record: bytes) -> None:
    session = _in_force(venue, head)
    if session is None:
        return
    msg_seq, options, grace_ms, *marks = _LOGOUT.unpack(record)
    session.hear(msg_seq)
    if _has_fix_days(venue, session) and session.login_out_seq:
        may_guess = not _has_stated_resets(venue, session)
        session.fix_numbers.log_out(options, may_guess=may_guess)
        session.delivery.is_incomplete |= bool(options & LogoutOption.HAS_RESET)
    if not options & LogoutOption.UNUSED:
        _set_grace(venue, session, grace_ms)
        if _has_marks(venue, session) and options & LogoutOption.HAS_MARKS:
            session.delivery.take_marks(Marks(*marks), session.out_seq)
            session.delivery.is_incomplete |= bool(options & LogoutOption.INCOMPLETE)
        elif _has_marks(venue, session):
            _assume_sent(venue, session)
    _log_out(venue, events, session)


def _set_grace(venue: Venue, session: Session, grace_ms: int) -> None:
    numbers = venue.numbers
    has_grace = grace_ms and numbers.rule_version >= RULES_LOGOUT_GRACE
    session.grace_until_ns = 0
    if has_grace and session.options & SessionOption.CANCEL_ON_DISCONNECT:
        session.grace_until_ns = numbers.last_timestamp + grace_ms * _NS_PER_MS


def end_due_graces(venue: Venue) -> None:
    """Queue cancel on disconnect for the sessions that have not returned in time."""
    for session in venue.sessions:
        if 0 < session.grace_until_ns <= venue.numbers.last_timestamp:
            session.grace_until_ns = 0
            if not session.is_logged_in:
                mass_cancel.disconnected(venue, session)


def _in_force(venue: Venue, head: Head) -> Session | None:
    """The session, if this is its present connection."""
    session = venue.session(head.session_id)
    if session is None or not session.is_logged_in or head.conn_epoch != session.conn_epoch:
        return None
    return session


def session_message(venue: Venue, events: Events, session: Session, record: bytes) -> None:
    """Write a gateway's message into its session's stream."""
    msg_type, reason, msg_seq, *fields = _MESSAGE.unpack(record)
    session.hear(msg_seq)
    if msg_type in b"01" and reason == HeartbeatReason.CONFIRMED and _has_marks(venue, session):
        session.delivery.take_marks(Marks(confirmed=fields[0], sent=fields[0]), session.out_seq)
    is_stated = msg_type == ord("5") and reason == LogoutReason.NUMBER_ONE
    if is_stated and session.login_out_seq and _has_stated_resets(venue, session):
        session.fix_numbers.has_reset = True
    events.session_message(session, msg_type, reason, *fields)
    note_quiet(venue, session)


def gateway_lost(venue: Venue, events: Events, record: bytes) -> None:
    """Apply GATEWAY_LOST: log out all sessions of that gateway."""
    (gateway_id,) = _LOST.unpack(record)
    for session in venue.sessions:
        if session.is_logged_in and session.gateway_id == gateway_id:
            lose(venue, events, session)


def restart_fix_numbers(venue: Venue, events: Events) -> None:
    """Restart the sequence numbers of each FIX session that has used them and is logged out."""
    for session in venue.sessions:
        if not session.is_logged_in:
            _forget_delivery(session)
        if session.protocol == Protocol.FIX and session.out_seq and not session.is_logged_in:
            session.begin_anew(venue.numbers.last_timestamp)
            events.emit(Draft(kind=EventKind.SEQUENCE_RESET, session_id=session.session_id))


def begin_marks(venue: Venue) -> None:
    """Count every earlier message as delivered, because the log has no marks for it."""
    for session in venue.sessions:
        if _has_marks(venue, session):
            session.delivery = Delivery(confirmed=session.out_seq, sent=session.out_seq)


def begin_fix_days(venue: Venue) -> None:
    """Count every earlier message as a report, because the state does not say which ones were."""
    for session in venue.sessions:
        session.reports.before_today = session.delivery.day_start
        session.reports.expired = session.delivery.expired
        session.fix_numbers.began_ns = session.began_ns or venue.numbers.last_timestamp


def begin_stated_resets(venue: Venue) -> None:
    """Assume that each session has logged on today, because the state does not say so."""
    for session in venue.sessions:
        session.fix_numbers.has_continued = False


def keep_undelivered(venue: Venue) -> None:
    """Note the lengths of the streams, before a new day restarts them."""
    for session in venue.sessions:
        if not (_has_marks(venue, session) and (venue.numbers.trading_date or session.out_seq)):
            continue
        continues = False
        if _has_fix_days(venue, session):
            session.reports.start_day(session.delivery.earlier + session.out_seq)
            may_guess = not _has_stated_resets(venue, session)
            continues = session.fix_numbers.start_day(session.client_msg_seq, may_guess=may_guess)
            session.fix_numbers.day_ns = venue.numbers.last_timestamp
        session.delivery.start_day(session.out_seq, continues=continues)


def has_continued(venue: Venue, session: Session) -> bool:
    """Whether `keep_undelivered` has decided that the stream continues into the new day."""
    return _has_fix_days(venue, session) and session.fix_numbers.has_continued


def drop_undelivered(venue: Venue, session: Session) -> None:
    """A restored venue carries nothing over. It tells the client if that loses a message."""
    if _has_marks(venue, session):
        old = session.delivery
        end = old.earlier + session.out_seq
        if _has_fix_days(venue, session):
            is_lost = old.delivered(repeats=True) < session.reports.last(end)
        else:
            is_lost = old.delivered(repeats=_repeats(session)) < end
        _forget_delivery(session)
        session.delivery.is_incomplete = is_lost or old.is_incomplete


def _forget_delivery(session: Session) -> None:
    session.delivery, session.reports, session.fix_numbers = Delivery(), LastReports(), FixNumbers()


def lose(venue: Venue, events: Events, session: Session) -> None:
    """Log a session out without its gateway."""
    session.grace_until_ns = 0
    if _has_marks(venue, session):
        _assume_sent(venue, session)
    _log_out(venue, events, session)


def _log_out(venue: Venue, events: Events, session: Session) -> None:
    session.is_logged_in = False
    mass_cancel.disconnected(venue, session)
    event = Draft(
        kind=EventKind.SESSION_LOGGED_OUT,
        session_id=session.session_id,
        conn_epoch=session.conn_epoch,
        price=_signed(session.gateway_id),
    )
    events.emit(event)


def _signed(value: int) -> int:
    """The same 64 bits as a signed number."""
    return value - 2 * _I64_LIMIT if value >= _I64_LIMIT else value
