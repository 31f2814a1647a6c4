"""Combines the histories of FIX clients, and finds errors that show without the log.

Called by the judge; `fix_witness.py` compares the result with the log. Promises: no MsgSeqNum is
missing on a connection, neither among new nor among repeated messages; an ExecID always has the
same content, at all gateways. The number and time of the Logon's answer tell its stream.
"""

from collections.abc import Iterable
from typing import Final

import msgspec

from oms.check.evidence import NEVER_NS, Owned, by_owner
from oms.check.history import Frame, FrameKind, History
from oms.check.verdict import Kind, Verdict
from oms.wire.fix import SOH, parse

Fields = dict[bytes, bytes]

_LOGOUT: Final = b"5"
_OF_STATUS: Final = b"0"
_LIST: Final = b"E"
_ENTERING: Final = frozenset((b"D", b"G", _LIST))
_REQUESTS: Final = _ENTERING | {b"F", b"q"}
_PER_SENDING: Final = frozenset((b"9", b"10", b"34", b"43", b"52", b"75", b"97", b"122"))


class ReceivedMessage(msgspec.Struct, frozen=True, gc=False):
    """A message of the venue. `following`: the next number, also after a gap fill."""

    number: int
    following: int
    fields: Fields
    told_ns: int  # NEVER_NS: another clock


class Line:
    """A connection with a successful Logon, whose answer has `number` and `time`."""

    def __init__(self, answer: ReceivedMessage, asked: int) -> None:
        self.number = answer.number
        self.asked = asked  # 789 of the Logon: from there on all had to be repeated; 0: nothing
        self.time = answer.fields.get(b"52", b"")
        self.told: list[ReceivedMessage] = []
        self.times: dict[int, int] = {}  # when each new message was received, by number
        self.sent: dict[int, list[bytes]] = {}  # ClOrdIDs by MsgSeqNum
        self.next_new = answer.following
        self.next_again = 0
        self.wishes = {asked}  # numbers from which on messages had to be repeated


class FixEvidence(Owned):
    """All that one session's clients sent and received."""

    def __init__(self, comp_id: str) -> None:
        super().__init__(comp_id)
        self.lines: list[Line] = []
        self.sent: dict[bytes, int] = {}  # ClOrdID of new orders and replaces -> first written
        self.sent_as_linked: dict[bytes, set[bool]] = {}  # whether it was part of a list
        self.answered: set[bytes] = set()  # ClOrdIDs with a report
        self.accepted: set[bytes] = set()


class FixStories:
    """The evidence by session, and the ExecIDs of all sessions."""

    def __init__(self, verdict: Verdict) -> None:
        self.sessions: dict[str, FixEvidence] = {}
        self._verdict = verdict
        self._executions: dict[bytes, bytes] = {}  # content by ExecID
        self._numbers: dict[bytes, bytes] = {}  # Each ExecID's MsgSeqNum without PossResend.

    def add(self, histories: Iterable[History], clock: str) -> None:
        for evidence, is_timed, frames in by_owner(histories, clock, self.sessions, FixEvidence):
            reader = _Reader(self, evidence, is_timed=is_timed)
            for frame in frames:
                reader.take(frame)

    def note(self, kind: Kind, evidence: FixEvidence, text: str, number: int = 1) -> None:
        self._verdict.note(kind, f"{evidence.user} (FIX): {text}", number)

    def note_execution(self, evidence: FixEvidence, fields: Fields) -> None:
        """Check a report: its ExecID always has the same content, except that of a status."""
        exec_id, number = fields.get(b"17", b""), fields.get(b"34", b"")
        if exec_id == _OF_STATUS:
            return
        content = SOH.join([b"%b=%b" % one for one in fields.items() if one[0] not in _PER_SENDING])
        if self._executions.setdefault(exec_id, content) != content:
            text = f"ExecID {exec_id.decode('latin-1')} was received twice, with different content"
            self.note(Kind.CONTRADICTED, evidence, text)
        elif fields.get(b"97") != b"Y" and self._numbers.setdefault(exec_id, number) != number:
            text = f"ExecID {exec_id.decode('latin-1')} was received twice, without PossResend"
            self.note(Kind.CONTRADICTED, evidence, text)


class _Reader:
    """Adds the frames of one history to its owner's evidence."""

    def __init__(self, stories: FixStories, evidence: FixEvidence, *, is_timed: bool) -> None:
        self._stories = stories
        self._evidence = evidence
        self._is_timed = is_timed
        self._asked: dict[int, int] = {}  # NextExpectedMsgSeqNum of the Logon, by connection
        self._lines: dict[int, Line] = {}

    def take(self, frame: Frame) -> None:
        if frame.kind not in {FrameKind.SENT, FrameKind.RECEIVED}:
            return
        fields = dict(parse(frame.body) or [])
        if frame.kind == FrameKind.SENT:
            self._note_sent(frame, fields)
        else:
            self._note_received(frame, fields)

    def _note_sent(self, frame: Frame, fields: Fields) -> None:
        evidence, msg_type = self._evidence, fields.get(b"35", b"")
        evidence.sent_count += 1
        line = self._lines.get(frame.connection)
        if line is None:
            self._asked[frame.connection] = _number(fields, b"789")
        elif msg_type == b"2":
            line.wishes.add(_number(fields, b"7"))
        elif msg_type in _REQUESTS:
            names = [fields.get(b"11", b"")]
            if msg_type == _LIST:
                names = [value for tag, value in parse(frame.body) or [] if tag == b"11"]
            line.sent[_number(fields, b"34")] = names
            now_ns = frame.monotonic_ns if self._is_timed else 0
            for name in names if msg_type in _ENTERING else ():
                evidence.sent[name] = min(evidence.sent.get(name, NEVER_NS), now_ns)
                evidence.sent_as_linked.setdefault(name, set()).add(msg_type == _LIST)

    def _note_received(self, frame: Frame, fields: Fields) -> None:
        evidence, msg_type, number = self._evidence, fields.get(b"35", b""), frame.out_seq
        following = max(number + 1, _number(fields, b"36") if msg_type == b"4" else 0)
        told_ns = frame.monotonic_ns if self._is_timed else NEVER_NS
        told = ReceivedMessage(number, following, fields, told_ns)
        line = self._lines.get(frame.connection)
        if line is None:
            if msg_type == b"A":
                line = Line(told, self._asked.get(frame.connection, 0))
                self._lines[frame.connection] = line
                evidence.lines.append(line)
            return
        evidence.message_count += 1
        line.told.append(told)
        if fields.get(b"43") == b"Y":
            self._count_again(line, told)
        else:
            self._count_new(line, told)
        if msg_type == b"8":
            self._stories.note_execution(evidence, fields)
        name = fields.get(b"11", b"")
        if name:
            evidence.answered.add(name)
            if fields.get(b"150") in {b"0", b"5"}:
                evidence.accepted.add(name)

    def _count_new(self, line: Line, told: ReceivedMessage) -> None:
        is_first = not line.times and told.fields.get(b"35") != _LOGOUT
        if is_first and 0 < line.asked < line.number != line.next_again:
            text = f"messages {line.asked} to {line.number} were not all resent before new messages"
            self._stories.note(Kind.LOST, self._evidence, text)
        line.times[told.number] = told.told_ns
        if told.number != line.next_new:
            text = f"message {told.number} arrived when {line.next_new} was expected"
            self._stories.note(Kind.LOST, self._evidence, text)
        line.next_new = told.following

    def _count_again(self, line: Line, told: ReceivedMessage) -> None:
        if told.number != line.next_again and told.number not in line.wishes:
            text = f"message {told.number} was resent when {line.next_again} was expected"
            self._stories.note(Kind.LOST, self._evidence, text)
        line.next_again = told.following


def _number(fields: Fields, tag: bytes) -> int:
    text = fields.get(tag, b"")
    return int(text) if text.isdigit() else 0
