"""Compares each message that FIX clients received with its event in the log.

Called by the witness, which replays the log. MsgSeqNum is the position in the session's stream, so
a message is compared with the event of that number: the order's id and state, its sums, and the
execution. No code of the gateway is used. Only the events of sessions with a history are kept.
"""

from collections.abc import Mapping
from typing import Final

import msgspec

from oms.check.evidence import NEVER_NS, recorded
from oms.check.fix_evidence import Fields, FixEvidence, FixStories, Line, ReceivedMessage
from oms.check.fix_resets import ResetWitness
from oms.check.link_rules import contradiction
from oms.check.real_time import RealTime
from oms.check.verdict import Kind, Verdict
from oms.messages.delivery import FIRST_CARRIED, Marks, marks_at
from oms.messages.enums import EventKind, LaterKind, OrdStatus, Protocol, SessionSetting
from oms.messages.event_records import OrderName, echo_of, names_at, pick, place_of, unpack_event
from oms.messages.first_orders import FirstOrder, first_order_at
from oms.messages.rule_versions import RULES_FIX_DAYS
from oms.messages.scale_marks import marked_scales, marked_scales_at
from oms.messages.views import Directory
from oms.wire.fix_values import write_decimal, write_time

Facts = tuple[bytes, ...]  # MsgType and the fields in `_COMPARED`; empty: not compared

_K = EventKind
RESTARTS: Final = frozenset((_K.DAY_STARTED, _K.ADMIN_APPLIED))  # They can release ClOrdIDs.
_EXEC_TYPES: Final[dict[int, bytes]] = {
    _K.ORDER_ACCEPTED: b"0", _K.ORDER_REPLACED: b"5", _K.ORDER_REJECTED: b"8",
    _K.ORDER_EXECUTED: b"", _K.ORDER_CANCELED: b"", _K.ORDER_STATUS: b"",
}  # fmt: skip
# Tags by MsgType. 150 only if all versions use the same value; 17 only of fills, since other ones
# count events, of which this replay makes fewer.
_COMPARED: Final = {
    b"8": (b"150", b"17", b"11", b"39", b"37", b"14", b"32", b"31"),
    b"9": (b"11", b"41", b"39", b"37"),
}
_SAME_EVERYWHERE: Final = frozenset((b"0", b"5", b"8"))
_ANY: Final[Facts] = ()
_HEAD: Final = pick("side", "timestamp_ns")
_ORDER: Final = pick("instrument_id", "order_id", "price", "qty", "match_id")
_ORD_TYPE_AT: Final = place_of("ord_type")  # 0 in an ORDER_REJECTED: a mass cancel
_NOTHING_KNOWN: Final = b"NONE"
_MEANT: Final = b"41="


class _Stream(msgspec.Struct):
    """A session's events from the log, until its numbers start again."""

    facts: list[Facts] = []  # of message 1, 2 and so on
    logins: dict[int, bytes] = {}  # FIX 52 by number
    names: set[bytes] = set()  # ClOrdIDs with an outcome


class _Session:
    """A session that is in the histories and in the log."""

    def __init__(self, evidence: FixEvidence) -> None:
        self.evidence = evidence
        self.streams = [_Stream()]
        self.accepted: set[bytes] = set()  # Today's ClOrdIDs stay in use through a reset.
        self.resets = ResetWitness()
        self.originals: list[Facts] = []  # Each message that a later stream can carry over.
        self.line: Line | None = None  # the connection of the last login
        self.by_logon = {(line.number, line.time): line for line in evidence.lines}

    def carry(self, count: int, marks: Marks) -> None:
        """Expect the last messages from before the login again, unless they have arrived."""
        if self.line is not None:
            self.resets.note_carried(self.line, count + 1)
        del self.originals[-1:]  # This is the login itself.
        carried = [_ANY] * (count - len(self.originals)) + self.originals[-count:]
        for number, facts in enumerate(carried, FIRST_CARRIED):
            has_arrived = marks.was_sent(number) and number <= marks.confirmed
            self.streams[-1].facts.append(_ANY if has_arrived else facts)


class FixWitness:
    """The comparison during one pass over a log."""

    def __init__(self, stories: FixStories, verdict: Verdict, real_time: RealTime) -> None:
        self.sessions: dict[int, _Session] = {}  # by session_id
        self._stories = stories
        self._verdict = verdict
        self._real_time = real_time
        self._known: dict[str, int] = {}  # session_id by name
        self._scales: dict[int, tuple[int, int]] = {}
        self._rules_12_since_ns = 0
        self._may_skip: set[int] = set()  # A reset of these sessions can skip reports silently.

    def learn_names(self, directory: Directory) -> None:
        self._rules_12_since_ns = directory.rules_12_since_ns
        self._scales = {
            view.instrument_id: (view.price_scale, view.quantity_scale)
            for view in directory.instruments
        }
        sessions = self._stories.sessions
        for session_id, evidence in recorded(directory, Protocol.FIX, sessions, self._known):
            self.sessions[session_id] = _Session(evidence)
        self._may_skip = {
            view.session_id
            for view in directory.sessions
            if directory.rule_version < RULES_FIX_DAYS
            or view.settings & SessionSetting.NUMBERS_BEGIN_AT_LOGON
        }

    def take_restart(self, events: bytes, offset: int) -> None:
        """Process an event of `RESTARTS`. A test venue's reset also discards unsent reports."""
        event = unpack_event(events, offset)
        is_test_reset = event.kind == _K.ADMIN_APPLIED and event.qty == LaterKind.FORGET_NAMES
        for session in self.sessions.values():
            if is_test_reset or event.kind == _K.DAY_STARTED:
                session.accepted.clear()
            if is_test_reset:
                session.resets = ResetWitness()

    def take(self, events: bytes, offset: int, session_id: int, out_seq: int) -> None:
        """Process a numbered event; its leading records precede `offset`."""
        session = self.sessions[session_id]
        if out_seq == 1 and session.streams[-1].facts:
            session.streams.append(_Stream())
            session.line = None
        stream, evidence = session.streams[-1], session.evidence
        side, timestamp_ns = _HEAD.unpack_from(events, offset)
        kind = events[offset]
        if kind == _K.CARRIED:
            session.carry(out_seq - 1, marks_at(events, offset))
            return
        own, before = names_at(events, offset)
        stream.facts.append(self._facts(events, offset, own, before, side))
        session.originals.append(_ANY if kind == _K.ORDER_STATUS else stream.facts[-1])
        if kind == _K.SESSION_LOGGED_IN:
            time = write_time(timestamp_ns)
            stream.logins[out_seq] = time
            session.line = session.by_logon.get((out_seq, time))
            if session.line is not None:
                session.resets.note_login(session.line)
        elif own is not None:
            self._note_outcome(session, kind, own.client_order_id)
            if kind == _K.ORDER_EXECUTED and session_id not in self._may_skip:
                match_id = _ORDER.unpack_from(events, offset)[-1]
                session.resets.note_fill(b"%d-%d" % (match_id, side))
            sent = evidence.sent_as_linked.get(own.client_order_id, ())
            is_entry = kind == _K.ORDER_ACCEPTED and evidence.is_complete
            if is_entry and (text := contradiction(sent, events, offset)):
                name = own.client_order_id.decode("latin-1")
                self._stories.note(Kind.CONTRADICTED, evidence, f"order {name} {text}")
        if session.line is not None:
            told_ns = session.line.times.get(out_seq, NEVER_NS)
            self._real_time.note_told(told_ns, evidence.user, out_seq)

    def conclude(self) -> None:
        for name in sorted(self._stories.sessions.keys() - self._known):
            self._verdict.note(Kind.CONTRADICTED, f"{name} (FIX): the log has no such session")
        for _, session in sorted(self.sessions.items()):
            streams = {(n, at): one for one in session.streams for n, at in one.logins.items()}
            for line in session.evidence.lines:
                stream = streams.get((line.number, line.time))
                if stream is None:
                    text = f"message {line.number} accepted a Logon that is not in the log"
                    self._stories.note(Kind.LOST, session.evidence, text)
                else:
                    self._compare(session.evidence, line, stream)
            self._conclude_orders(session)

    def _note_outcome(self, session: _Session, kind: int, name: bytes) -> None:
        evidence = session.evidence
        session.streams[-1].names.add(name)
        if kind not in {_K.ORDER_ACCEPTED, _K.ORDER_REPLACED}:
            return
        shown = name.decode("latin-1")
        if name in session.accepted:
            text = f"order {shown} was entered twice"
            self._stories.note(Kind.DUPLICATED, evidence, text)
        session.accepted.add(name)
        sent_ns = evidence.sent.get(name)
        if sent_ns is not None:
            self._real_time.note_sent(sent_ns, "order", shown, evidence.user)
        elif evidence.is_complete:
            text = f"order {shown} is in the log, but no client sent it"
            self._stories.note(Kind.INVENTED, evidence, text)

    def _facts(
        self, events: bytes, offset: int, own: OrderName | None, before: OrderName | None, side: int
    ) -> Facts:
        """The expected fields of the message about this event."""
        kind = events[offset]
        if own is None:
            return _ANY
        instrument_id, order_id, price, qty, match_id = _ORDER.unpack_from(events, offset)
        order = b"%d" % order_id if order_id else _NOTHING_KNOWN
        standing = _status_after_busts(own) if kind == _K.ORDER_STATUS else bytes((own.ord_status,))
        if kind == _K.CANCEL_REJECTED and before is not None:
            shows_busts = 0 < self._rules_12_since_ns < _HEAD.unpack_from(events, offset)[1]
            standing = _status_after_busts(before) if shows_busts else bytes((before.ord_status,))
            called = echo_of(events, offset)  # the id in the cancel, if another one is in force
            meant = called.removeprefix(_MEANT) if called[:3] == _MEANT else before.client_order_id
            return b"9", own.client_order_id, meant, standing, order
        if kind == _K.ORDER_STATUS and before is not None:
            return _ANY  # the request decides which of two ids is returned
        is_mass_cancel = kind == _K.ORDER_REJECTED and not events[offset + _ORD_TYPE_AT]
        if kind not in _EXEC_TYPES or is_mass_cancel:
            return _ANY
        if first := first_order_at(events, offset):
            return self._facts_of_duplicate(own.client_order_id, first)
        scales = marked_scales_at(events, offset) or self._scales.get(instrument_id, (4, 0))
        price_scale, quantity_scale = scales
        is_fill = kind == _K.ORDER_EXECUTED
        return (
            b"8", _EXEC_TYPES[kind], b"%d-%d" % (match_id, side) if is_fill else b"",
            own.client_order_id, standing, order, write_decimal(own.traded, quantity_scale),
            write_decimal(qty, quantity_scale) if is_fill else b"",
            write_decimal(price, price_scale) if is_fill else b"",
        )  # fmt: skip

    def _facts_of_duplicate(self, name: bytes, first: FirstOrder) -> Facts:
        """The rejection of a duplicate ClOrdID has the state of the order that has the ID."""
        scales = marked_scales(first.scale_mark) or self._scales.get(first.instrument_id, (4, 0))
        state, (_, quantity_scale) = first.state, scales
        return (
            b"8", _EXEC_TYPES[_K.ORDER_REJECTED], b"", name, _status_after_busts(state),
            b"%d" % first.order_id, write_decimal(state.traded, quantity_scale), b"", b"",
        )  # fmt: skip

    def _compare(self, evidence: FixEvidence, line: Line, stream: _Stream) -> None:
        facts = stream.facts
        for told in line.told:
            msg_type = told.fields.get(b"35", b"")
            if msg_type == b"5":  # the day's last one has a number that is not repeated
                continue
            if told.following > len(facts) + 1:
                text = f"message {told.number} is not in the log: {_as_text(told)}"
                self._stories.note(Kind.LOST, evidence, text)
            elif msg_type == b"4":
                left_out = [one for one in facts[told.number - 1 : told.following - 1] if one]
                if left_out:
                    text = f"a report is missing after message {told.number - 1}"
                    self._stories.note(Kind.LOST, evidence, text, len(left_out))
            elif (made := facts[told.number - 1]) and made != _facts_told(told.fields):
                text = f"message {told.number} differs from the log: {_as_text(told)}"
                self._stories.note(Kind.LOST, evidence, text)

    def _conclude_orders(self, session: _Session) -> None:
        evidence = session.evidence
        outcomes = set[bytes]().union(*(stream.names for stream in session.streams))
        for line in session.evidence.lines:
            for name in sorted(_passed(line) - outcomes):
                text = f"order {name.decode('latin-1')} has no response, but a later order has one"
                self._stories.note(Kind.LOST, evidence, text)
        for exec_id in session.resets.skipped_fills() if evidence.is_complete else ():
            text = f"a reset has skipped the fill {exec_id.decode()} without REPORTS_MISSING"
            self._stories.note(Kind.LOST, evidence, text)
        waiting = evidence.sent.keys() - evidence.answered
        self._verdict.unanswered += len(waiting)
        self._verdict.unknown_resolved += len(waiting & outcomes)


def _passed(line: Line) -> set[bytes]:
    """Requests before the last answered one of the same connection."""
    answers = {told.fields.get(b"11") for told in line.told if b"43" not in told.fields}
    refused = {told.fields.get(b"45") for told in line.told}  # by Reject, or as not supported
    requests = [(number, name) for number, names in line.sent.items() for name in names]
    last = max((number for number, name in requests if name in answers), default=0)
    return {name for number, name in requests if number < last and b"%d" % number not in refused}


def _facts_told(fields: Mapping[bytes, bytes]) -> Facts:
    msg_type = fields.get(b"35", b"")
    said = [fields.get(tag, b"") for tag in _COMPARED.get(msg_type, ())]
    if msg_type == b"8":
        if said[0] not in _SAME_EVERYWHERE:
            said[0] = b""
        if said[-2:] == [b"0", b"0"] and fields[b"8"] == b"FIX.4.2":  # The report is not a fill.
            said[-2:] = b"", b""
        if not said[-2]:
            said[1] = b""
    return msg_type, *said


def _as_text(told: ReceivedMessage) -> str:
    fields: Fields = told.fields
    return "|".join(f"{t.decode('latin-1')}={v.decode('latin-1')}" for t, v in fields.items())


def _status_after_busts(order: OrderName) -> bytes:
    is_busted = order.ord_status == OrdStatus.FILLED and order.traded < order.order_qty
    return bytes((OrdStatus.CANCELED if is_busted else order.ord_status,))
