"""Combines the histories of one user: all that was sent, and the stream as it was received.

Called by the judge before it reads the log. Promises: a message has the time of its first receipt,
and an order the earliest at which it may have been sent, so errors of time are real; the venue's
numbering is compared with the clients'. What an incomplete history lacks may have happened.
"""

from array import array
from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import pairwise
from typing import Final, TypeVar

import msgspec

from oms.check.history import Frame, FrameKind, History
from oms.check.verdict import Kind, Verdict
from oms.messages.enums import Protocol
from oms.messages.views import Directory
from oms.wire import ouch_messages as m
from oms.wire import soupbin
from oms.wire.errors import ProtocolError

OUT_SEQ_STEP_MAX: Final = 1 << 22  # a number further ahead is wrong
NEVER_NS: Final = (1 << 63) - 1

_RECEIVED: Final = int(FrameKind.RECEIVED)
_SENT: Final = int(FrameKind.SENT)
_ENTER: Final = bytes((m.EnterOrder.TYPE,))
_REPLACE: Final = bytes((m.ReplaceRequest.TYPE,))
_CANCELS: Final = (bytes((m.CancelRequest.TYPE,)), bytes((m.ModifyRequest.TYPE,)))
_ANSWERS: Final = frozenset((bytes((m.Accepted.TYPE,)), bytes((m.Rejected.TYPE,))))


class Sent(msgspec.Struct, frozen=True, gc=False):
    """An order or a replace: when it was first sent, and its bytes."""

    first_ns: int
    message: bytes


class Day:
    """One day's stream as the user received it, and its requests; out_seq 1 is at index 0."""

    def __init__(self) -> None:
        self.messages: list[bytes | None] = []
        self.times = array("q")  # NEVER_NS: another clock, or not received
        self.sent: dict[int, Sent] = {}  # orders and replaces by UserRefNum
        self.others: dict[int, list[bytes]] = {}  # further messages with the same number
        self.stale: set[int] = set()  # sent after a higher number, or twice: may be ignored
        self.cancels: dict[int, int] = {}  # when its first cancel was sent, by UserRefNum
        self.connections: list[Written] = []
        self.accepted: set[int] = set()  # UserRefNums
        self.rejected: set[int] = set()
        self.before: Day | None = None  # the same user's day before
        self._highest = 0

    def grow_to(self, count: int) -> None:
        missing = count - len(self.messages)
        if missing > 0:
            self.messages.extend([None] * missing)
            self.times.extend([NEVER_NS] * missing)

    def sent_as(self, user_ref_num: int) -> Sent | None:
        """The request with this number; around midnight it may be one of the day before."""
        found = self.sent.get(user_ref_num)
        if found is None and self.before is not None:
            return self.before.sent.get(user_ref_num)
        return found

    def first_cancel(self, user_ref_num: int) -> int:
        """When its first cancel was sent, today or the day before; NEVER_NS: unknown."""
        here = self.cancels.get(user_ref_num, NEVER_NS)
        if self.before is None:
            return here
        return min(here, self.before.cancels.get(user_ref_num, NEVER_NS))

    def sent_under(self, user_ref_num: int, kind: int) -> list[bytes]:
        """All messages of this kind with this number."""
        found = self.sent_as(user_ref_num)
        first = [] if found is None else [found.message]
        others = self.others.get(user_ref_num, [])
        return [message for message in (*first, *others) if message[0] == kind]

    def note_sent(self, message: bytes, now_ns: int, written: "Written") -> None:
        """A message was sent, perhaps not for the first time."""
        kind = message[:1]
        if kind == _ENTER:
            user_ref_num = int.from_bytes(message[1:5], "big")
            written.add(user_ref_num)
        elif kind == _REPLACE:
            user_ref_num = int.from_bytes(message[5:9], "big")
        elif kind in _CANCELS:
            user_ref_num = int.from_bytes(message[1:5], "big")
            self.cancels[user_ref_num] = min(self.cancels.get(user_ref_num, NEVER_NS), now_ns)
            return
        else:
            return
        before = self.sent.get(user_ref_num)
        if before is None:
            self.sent[user_ref_num] = Sent(now_ns, message)
            if user_ref_num < self._highest:
                self.stale.add(user_ref_num)
        else:
            if now_ns < before.first_ns:
                self.sent[user_ref_num] = Sent(now_ns, before.message)
            if message != before.message:
                self.others.setdefault(user_ref_num, []).append(message)
                self.stale.add(user_ref_num)
        self._highest = max(self._highest, user_ref_num)


class Written:
    """The new orders sent on one connection, in order, and how many are done."""

    def __init__(self) -> None:
        self.user_ref_nums = array("Q")
        self.places: dict[int, int] = {}
        self.answered = 0  # so many were sent before one that was answered

    def add(self, user_ref_num: int) -> None:
        self.places.setdefault(user_ref_num, len(self.user_ref_nums))
        self.user_ref_nums.append(user_ref_num)

    def note_answer(self, user_ref_num: int) -> None:
        """The order was answered, so all earlier ones are done."""
        place = self.places.pop(user_ref_num, -1)
        self.answered = max(self.answered, place)

    def passed(self) -> Iterable[int]:
        """The orders that the venue must have processed."""
        return self.user_ref_nums[: self.answered]


class Owned:
    """All that the clients of one user sent and received, by any protocol."""

    def __init__(self, user: str) -> None:
        self.user = user  # or its CompID
        self.is_complete = True
        self.sent_count = self.message_count = 0


class Evidence(Owned):
    """A user's evidence by OUCH."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.base = 0  # messages that are older than the first login of these histories
        self.days: dict[bytes, Day] = {}  # by SoupBinTCP session
        self._is_based = False

    def day_of(self, session: bytes) -> Day:
        found = self.days.get(session)
        if found is None:
            found = Day()
            found.before = self.days.get(max((s for s in self.days if s < session), default=b""))
        return found

    def in_order(self) -> list[tuple[bytes, Day]]:
        """The days in order, each linked to the one before."""
        days = sorted(self.days.items())
        for (_, earlier), (_, later) in pairwise(days):
            later.before = earlier
        return days

    def note_base(self, asked: int, following: int) -> None:
        """The first login gives the end of the past, if it asks for no past messages."""
        if not self._is_based:
            self._is_based = True
            self.base = 0 if asked else following - 1


class _Connection(msgspec.Struct):
    """The state of one connection in a history."""

    asked: int = 0
    day: Day | None = None  # after the login was answered
    session: bytes = b""
    written: Written = msgspec.field(default_factory=Written)


class _Reader:
    """Adds the frames of one history to its owner's evidence."""

    def __init__(self, evidence: Evidence, verdict: Verdict, *, is_timed: bool) -> None:
        self._evidence = evidence
        self._verdict = verdict
        self._is_timed = is_timed
        self._connections: dict[int, _Connection] = {}
        self._heard: dict[bytes, int] = {}  # highest number received on each day

    def take(self, frame: Frame) -> None:
        connection = self._connections.get(frame.connection)
        if connection is None:
            connection = self._connections[frame.connection] = _Connection()
        kind = frame.kind
        if kind == _RECEIVED:
            self._note_received(connection, frame)
        elif kind == _SENT:
            self._note_sent(connection, frame)
        elif kind == FrameKind.ASKED:
            connection.asked = frame.out_seq
        elif kind == FrameKind.LOGIN and frame.body[:1] == b"A":
            self._note_login(connection, frame)

    def _note(self, text: str) -> None:
        self._verdict.note(Kind.CONTRADICTED, f"{self._evidence.user}: {text}")

    def _note_sent(self, connection: _Connection, frame: Frame) -> None:
        self._evidence.sent_count += 1
        if connection.day is not None:  # without a login the venue refuses it
            now_ns = frame.monotonic_ns if self._is_timed else 0
            connection.day.note_sent(frame.body, now_ns, connection.written)

    def _note_login(self, connection: _Connection, frame: Frame) -> None:
        evidence = self._evidence
        try:
            accepted = soupbin.parse_login_accepted(frame.body)
        except ProtocolError as error:
            self._note(f"a login response is malformed: {error}")
            return
        session = accepted.session
        connection.session = session
        connection.day = day = evidence.days.setdefault(session, Day())
        day.connections.append(connection.written)
        asked, heard = connection.asked, self._heard.get(session, 0)
        if asked and accepted.sequence != asked:
            self._note(
                f"the client requested message {asked}, but the venue continued with "
                f"{accepted.sequence}"
            )
        elif not asked and accepted.sequence <= heard:
            self._note(
                f"the next message is {accepted.sequence}, but the client had already "
                f"received {heard}"
            )
        evidence.note_base(asked, accepted.sequence)

    def _note_received(self, connection: _Connection, frame: Frame) -> None:
        evidence, out_seq, day = self._evidence, frame.out_seq, connection.day
        if day is None:
            self._note("a message arrived before the login response")
            return
        if not 0 < out_seq <= len(day.messages) + OUT_SEQ_STEP_MAX:
            self._note(f"a message has the invalid sequence number {out_seq}")
            return
        session, message = connection.session, frame.body
        if out_seq > self._heard.get(session, 0):
            self._heard[session] = out_seq
        now_ns = frame.monotonic_ns if self._is_timed else NEVER_NS
        if out_seq == len(day.messages) + 1:  # nearly every message
            day.messages.append(message)
            day.times.append(now_ns)
            evidence.message_count += 1
        elif not self._store(day, out_seq, message, now_ns):
            return
        if message[:1] in _ANSWERS:
            connection.written.note_answer(int.from_bytes(message[9:13], "big"))

    def _store(self, day: Day, out_seq: int, message: bytes, now_ns: int) -> bool:
        """Store a message under its number; False: another one has it."""
        day.grow_to(out_seq)
        place = out_seq - 1
        before = day.messages[place]
        if before is None:
            day.messages[place] = message
            self._evidence.message_count += 1
        elif before != message:
            self._note(f"message {out_seq} was received twice, with different content")
            return False
        day.times[place] = min(day.times[place], now_ns)
        return True


def gather(histories: Iterable[History], verdict: Verdict, clock: str) -> dict[str, Evidence]:
    """The evidence by user. Times of other clocks are ignored."""
    found: dict[str, Evidence] = {}
    for evidence, is_timed, frames in by_owner(histories, clock, found, Evidence):
        reader = _Reader(evidence, verdict, is_timed=is_timed)
        for frame in frames:
            reader.take(frame)
    return found


_E = TypeVar("_E", bound=Owned)


def by_owner(
    histories: Iterable[History], clock: str, known: dict[str, _E], make: Callable[[str], _E]
) -> Iterator[tuple[_E, bool, Iterator[Frame]]]:
    """The owner's evidence, whether the times are of this clock, and the frames of each history.
    `known`: evidence by the owner's name in capitals; `make` begins another one.
    """
    for history in histories:
        owner = history.owner.user.upper()
        if owner not in known:
            known[owner] = make(owner)
        evidence = known[owner]
        evidence.is_complete = evidence.is_complete and history.is_complete
        yield evidence, history.owner.clock == clock, history.frames()


def recorded(
    directory: Directory, protocol: Protocol, by_user: Mapping[str, _E], known: dict[str, int]
) -> Iterator[tuple[int, _E]]:
    """The sessions, not in `known` before, that have a history: session_id and evidence."""
    users = {view.user_id: view.name for view in directory.users}
    for session in directory.sessions:
        name = (session.name or users[session.user_id]).upper()
        if session.protocol == protocol and name in by_user and name not in known:
            known[name] = session.session_id
            yield session.session_id, by_user[name]
