"""Admits sessions' commands in order, and logs sessions in and out.

Called by the engine for every record. Promises: a command of a stale connection has no effect and
no answer; each client_seq is processed at most once.
"""

import msgspec

from oms.messages import records
from oms.messages.enums import (
    CommandKind,
    EventKind,
    LoginFlag,
    LoginOption,
    Protocol,
    SessionOption,
)
from oms.messages.event_records import pick_within
from oms.reference import mass_cancel
from oms.reference.draft import Draft
from oms.reference.order_events import Events
from oms.reference.records import Head, read
from oms.reference.state import Session, Venue

_MESSAGE = records.pick(
    CommandKind.SESSION_MESSAGE, "msg_type", "reason", "msg_seq", "ref_msg_seq", "ref_tag",
    "ref_msg_type", "text",
)  # fmt: skip
_LOST = records.pick(CommandKind.GATEWAY_LOST, "gateway_id")
_LOGIN = records.pick(CommandKind.LOGIN, "nonce", "gateway_id", "msg_seq", "options")
_LOGOUT = records.pick(CommandKind.LOGOUT, "msg_seq")
_I64_LIMIT = 1 << 63
_SINCE = pick_within("cl_ord_id", "login_out_seq", "began_ns")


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
    out_seq = 0
    if nonce != session.login_nonce or session.conn_epoch == 0:
        if head.not_after_ns and head.not_after_ns < timestamp_ns:
            head = msgspec.structs.replace(head, conn_epoch=0, client_seq=nonce)
            events.answer(EventKind.COMMAND_EXPIRED, head)
            return
        session.conn_epoch += 1
        session.client_seq = 0
        session.window.clear()
        session.login_nonce = nonce
        session.gateway_id = gateway_id
        session.is_logged_in = True
        out_seq = _number_login(session, msg_seq, options, timestamp_ns)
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
        cl_ord_id=_SINCE.pack(session.login_out_seq, session.began_ns),
    )
    events.emit(event)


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
    if session is not None:
        session.hear(_LOGOUT.unpack(record)[0])
        log_out(venue, events, session)


def _in_force(venue: Venue, head: Head) -> Session | None:
    """The session, if this is its present connection."""
    session = venue.session(head.session_id)
    if session is None or not session.is_logged_in or head.conn_epoch != session.conn_epoch:
        return None
    return session


def session_message(events: Events, session: Session, record: bytes) -> None:
    """Write a gateway's message into its session's stream."""
    msg_type, reason, msg_seq, *fields = _MESSAGE.unpack(record)
    session.hear(msg_seq)
    events.session_message(session, msg_type, reason, *fields)


def gateway_lost(venue: Venue, events: Events, record: bytes) -> None:
    """Apply GATEWAY_LOST: log out all sessions of that gateway."""
    (gateway_id,) = _LOST.unpack(record)
    for session in venue.sessions:
        if session.is_logged_in and session.gateway_id == gateway_id:
            log_out(venue, events, session)


def restart_fix_numbers(venue: Venue, events: Events) -> None:
    """Restart the sequence numbers of each FIX session that has used them and is logged out."""
    for session in venue.sessions:
        if session.protocol == Protocol.FIX and session.out_seq and not session.is_logged_in:
            session.begin_anew(venue.numbers.last_timestamp)
            events.emit(Draft(kind=EventKind.SEQUENCE_RESET, session_id=session.session_id))


def log_out(venue: Venue, events: Events, session: Session) -> None:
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
