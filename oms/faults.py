"""Faults on demand: changes one login's answers in a venue that was made for tests.

Called by gateways (`gateways/provoked.py`) and the lab, which apply them. Pure. Promises: a fault
changes how and when an answer arrives, never the log; each happens once.
"""

import abc
from collections.abc import Callable, Iterable, Iterator
from typing import Final, Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from oms.messages.commands import Named, NewLink, NewOrder, OrderCommand
from oms.messages.reasons import OUCH_REJECT_CODE
from oms.wire import soupbin
from oms.wire.fix import SOH, Field, Framer, encode, parse

MS_MAX: Final = 600_000
SECOND_MS: Final = 1_000  # delay of a late answer, unless given
REASONS: Final = {reason.name: int(reason) for reason in OUCH_REJECT_CODE}
_SESSION_MESSAGES: Final = frozenset((b"0", b"1", b"2", b"4", b"5", b"A"))  # FIX 35
_OF_NO_ORDER: Final = b"SQ"  # OUCH: system events, next user_ref_num
_PENDING: Final = {b"0": b"A", b"5": b"E", b"4": b"6"}  # FIX 150: accepted, replaced, canceled


class Wish(msgspec.Struct, frozen=True):
    """A request for a fault, as sent to a gateway. `is_question`: only ask if it is possible."""

    user: str
    fault: str
    ms: int = 0
    reason: str = ""
    is_question: bool = False
    is_for_all: bool = False  # Only for "none": the pending faults of all users are canceled.
    directory_version: int = 0  # The gateway first waits until it knows this version.


class Reply(msgspec.Struct, frozen=True):
    """A gateway's answer. `does`: what will happen; `why_not`: why nothing will."""

    does: str = ""
    why_not: str = ""
    is_here: bool = False  # the login is connected
    field: str = "fault"  # the argument that `why_not` is about
    is_temporary: bool = False  # The same request can succeed later.


class InvalidWish(ValueError):
    """A request for a fault has an invalid argument."""

    def __init__(self, field: str, text: str) -> None:
        super().__init__(text)
        self.field = field


class Fault(NamedTuple):
    """Shape: when it happens (now: to a present connection); its description for users; the
    protocols that have it; what remains of the answer; whether the connection ends after it; the
    type of a FIX message that the venue sends first.
    """

    when: Literal["answer", "order", "now"]
    does: str
    protocols: tuple[str, ...] = ("binary", "fix", "http")
    leaves: Callable[[bytes], bytes] = bytes
    ends: bool = False
    says: bytes = b""


class Passed(NamedTuple):
    """How to send bytes to a client. Shape: what to send now; for how long to hold all else; what
    to send after that; whether to close the connection at the end.
    """

    now: bytes = b""
    wait_ms: int = 0
    then: bytes = b""
    ends: bool = False


def _again(answer: bytes) -> bytes:
    """The answer twice, the second time marked as a repeat."""
    return answer + _with_fields(answer, {b"43": b"Y", b"122": dict(parse(answer) or [])[b"52"]})


def _garbled(answer: bytes) -> bytes:
    """The answer with a wrong checksum."""
    return b"%b%03d\x01" % (answer[:-4], (int(answer[-4:-1]) + 1) % 256)


def _with_fields(message: bytes, changes: dict[bytes, bytes]) -> bytes:
    """A FIX message with changed fields; those that it does not have follow its header."""
    begin, _length, *fields, _checksum = parse(message) or []
    known = {tag for tag, _ in fields}
    changed: list[Field] = []
    for tag, value in fields:
        changed.append((tag, changes.get(tag, value)))
        if tag == b"56":
            changed += [one for one in changes.items() if one[0] not in known]
    return encode(begin[1], changed)


def _none(_answer: bytes) -> bytes:
    return b""


def _half(answer: bytes) -> bytes:
    return answer[: len(answer) // 2]


PROTOCOL_NAMES: Final = {"binary": "OUCH", "fix": "FIX", "http": "REST"}
_FIX: Final = ("fix",)
FAULTS: Final = {
    "late": Fault("answer", "the next response and all after it will be delayed by {ms:,} ms"),
    "lost": Fault(
        "answer", "the connection will close before the next response", leaves=_none, ends=True
    ),
    "half": Fault(
        "answer", "the connection will close during the next response", leaves=_half, ends=True
    ),
    "cut": Fault("now", "the connection was closed", ends=True),
    "stall": Fault("now", "the connection will stay open but send nothing for {ms:,} ms"),
    "refuse": Fault("order", "the next order will be rejected with reason {reason}"),
    "unknown": Fault("order", "the next order will be entered but return status 504", ("http",)),
    "gap": Fault("answer", "the next response and its MsgSeqNum will be skipped", _FIX, _none),
    "twice": Fault("answer", "the next response will be sent twice", _FIX, lambda one: one + one),
    "again": Fault(
        "answer", "the next response will be repeated with PossDupFlag (43=Y)", _FIX, _again
    ),
    "garbled": Fault("answer", "the next response will have a wrong CheckSum (10)", _FIX, _garbled),
    "pending": Fault("answer", "a pending report will precede the next response", _FIX, says=b"0"),
    "logout": Fault("now", "the venue sent a Logout", _FIX, says=b"5"),
    "none": Fault("now", "all pending faults were canceled"),
}


def read_wish(wish: Wish, protocol: str, reasons: Iterable[str]) -> Wish:
    """Check a request and add its defaults. Raises: InvalidWish."""
    if wish.fault not in FAULTS:
        raise InvalidWish(
            "fault", f"unknown fault {wish.fault!r}; the faults are {', '.join(FAULTS)}"
        )
    fault = FAULTS[wish.fault]
    if protocol not in fault.protocols:
        protocols = ", ".join(PROTOCOL_NAMES[one] for one in fault.protocols)
        raise InvalidWish("fault", f"the fault {wish.fault} is available only for {protocols}")
    takes_ms, takes_reason = "{ms" in fault.does, "{reason" in fault.does
    if wish.ms and not takes_ms:
        raise InvalidWish(
            "ms", f"ms applies only to the faults late and stall, not to {wish.fault}"
        )
    if not 0 <= wish.ms <= MS_MAX:
        raise InvalidWish("ms", f"ms must be from 1 to {MS_MAX:,}, not {wish.ms}")
    reason = wish.reason.upper()
    if reason and not takes_reason:
        raise InvalidWish("reason", f"reason applies only to the fault refuse, not to {wish.fault}")
    if takes_reason and reason not in reasons:
        raise InvalidWish("reason", f"reason must be one of {', '.join(reasons)}, not {reason!r}")
    ms = wish.ms or SECOND_MS * takes_ms
    return Wish(wish.user.strip().upper(), wish.fault, ms, reason, wish.is_question)


# ---- a client's answers and commands


def pass_on(wish: Wish, protocol: str, data: bytes) -> Passed | None:
    """Apply a fault to whole messages for a client; None: none is an answer, so the fault waits."""
    fault, at = FAULTS[wish.fault], 0
    for answer, is_answer in _MESSAGES[protocol](data):
        end = at + len(answer)
        if is_answer:
            left = fault.leaves(answer)
            if wish.ms:
                return Passed(data[:at], wish.ms, left + data[end:])
            return Passed(data[:at] + left + (b"" if fault.ends else data[end:]), ends=fault.ends)
        at = end
    return None


def _soup_messages(data: bytes) -> Iterator[tuple[bytes, bool]]:
    """Each message, and whether it answers something about an order."""
    for frame in soupbin.FrameSplitter(soupbin.FRAME_BYTES_MAX).feed(data):
        is_of_orders = frame[0] == soupbin.SEQUENCED and frame[1] not in _OF_NO_ORDER
        yield len(frame).to_bytes(2, "big") + frame, is_of_orders


def _fix_messages(data: bytes) -> Iterator[tuple[bytes, bool]]:
    """Each message, and whether it is of the application."""
    for message in Framer(len(data)).receive(data):
        yield message, type_of(message) not in _SESSION_MESSAGES


def _http_messages(data: bytes) -> Iterator[tuple[bytes, bool]]:
    """Each write is one answer, except for the data of a stream and its opening."""
    yield data, data.startswith(b"HTTP/1.1 ") and not data.startswith(b"HTTP/1.1 101")


_MESSAGES: Final = {"binary": _soup_messages, "fix": _fix_messages, "http": _http_messages}


def type_of(message: bytes) -> bytes:
    """FIX 35."""
    return message.partition(b"\x0135=")[2].partition(SOH)[0]


def with_pending(spare: bytes, data: bytes) -> tuple[bytes, bytes, bool]:
    """Insert a pending state before the first FIX message that can have one. `spare`: a heartbeat
    held back, whose number the state takes, as a client that asks for that number again gets a gap
    fill. Returns the heartbeat now held back, the data to send, whether a state was inserted.
    """
    left, at = b"", 0
    for message, _ in _fix_messages(data):
        at += len(message)
        before = _pending(spare, message) if spare else b""
        if before:
            return b"", left + before + message + data[at:], True
        left += spare
        is_spare = type_of(message) == b"0" and b"\x01112=" not in message
        spare, left = (message, left) if is_spare else (b"", left + message)
    return spare, left, False


def _pending(heartbeat: bytes, answer: bytes) -> bytes:
    """An ExecutionReport with the pending state (150=A, E, 6) before `answer`, if it has one."""
    number, fields = (dict(parse(one) or []) for one in (heartbeat, answer))
    state = _PENDING.get(fields.get(b"150", b""))
    if state is None:
        return b""
    known = {b"34": number[b"34"], b"17": b"P" + fields[b"17"], b"150": state, b"39": state}
    return _with_fields(answer, known)


def _refuse(commands: list[OrderCommand], reason: int) -> bool:
    """Make the log refuse the first new order of these; returns whether there is one."""
    for at, command in enumerate(commands):
        if isinstance(command, NewOrder):
            commands[at] = replace(command, refuse_reason=reason)
        elif isinstance(command, Named) and isinstance(command.request, NewOrder):
            request = replace(command.request, refuse_reason=reason)
            commands[at] = replace(command, request=request)
        elif isinstance(command, NewLink):
            first, *others = command.orders
            commands[at] = replace(command, orders=(replace(first, refuse_reason=reason), *others))
        else:
            continue
        return True
    return False


# ---- the faults that are waiting


class Way(abc.ABC):
    """One client's connection, for faults."""

    spare = b""  # a heartbeat of FIX whose number a pending state takes

    def __init__(self, say: Callable[[bytes], None] = lambda _type: None) -> None:
        self.say = say  # sends a FIX message of this type

    @property
    @abc.abstractmethod
    def user(self) -> str:
        """The login's name, in capitals."""

    @abc.abstractmethod
    def do(self, passed: Passed) -> None:
        """Send and hold data as `passed` has it."""


class Wishes:
    """The faults requested for one gateway's clients, until they have happened."""

    def __init__(self, protocol: str) -> None:
        self.reasons: Iterable[str] = REASONS  # for which an order can be refused here
        self._protocol = protocol
        self._waiting: dict[tuple[str, str], Wish] = {}

    def hear(self, asked: Wish, ways: Iterable[Way]) -> Reply:
        """Accept or refuse a request. `ways`: all connections."""
        try:
            wish = read_wish(asked, self._protocol, self.reasons)
        except InvalidWish as error:
            return Reply(why_not=str(error), field=error.field)
        fault, theirs = FAULTS[wish.fault], [way for way in ways if way.user == wish.user]
        if not wish.is_question:
            if fault.when == "now" and not theirs and wish.fault != "none":
                why_not = f"user {wish.user} is not connected"
                return Reply(why_not=why_not, field="user", is_temporary=True)
            self._begin_or_keep(wish, theirs)
        return Reply(does=fault.does.format(ms=wish.ms, reason=wish.reason), is_here=bool(theirs))

    def cancel_all(self) -> None:
        self._waiting.clear()

    def _begin_or_keep(self, wish: Wish, ways: list[Way]) -> None:
        fault = FAULTS[wish.fault]
        if wish.fault == "none":
            self._waiting = {at: one for at, one in self._waiting.items() if at[0] != wish.user}
        elif fault.when != "now":
            self._waiting[wish.user, fault.when] = wish
        for way in ways:
            if fault.says:
                way.say(fault.says)
            elif fault.when == "now":
                way.do(Passed(wait_ms=wish.ms, ends=fault.ends))

    def pass_on(self, way: Way, data: bytes) -> Passed:
        """Apply a waiting fault to whole messages for a client."""
        if not self._waiting and not way.spare:
            return Passed(data)
        place = way.user, "answer"
        wish = self._waiting.get(place)
        if wish is not None and wish.fault == "pending":
            way.spare, data, is_done = with_pending(way.spare, data)
            passed = Passed(data) if is_done else None
            if not is_done and not way.spare:
                way.say(FAULTS["pending"].says)
        else:
            data, way.spare = way.spare + data, b""
            passed = None if wish is None else pass_on(wish, self._protocol, data)
        if passed is None:
            return Passed(data)
        del self._waiting[place]
        return passed

    def submit(self, user: str, commands: list[OrderCommand]) -> None:
        """Apply a waiting refusal to a client's commands on their way to the log."""
        wish = self._waiting.get((user.upper(), "order")) if self._waiting else None
        if wish is not None and _refuse(commands, REASONS[wish.reason]):
            self.take_order(user)

    def take_order(self, user: str) -> Wish | None:
        """Remove and return the fault that waits for this user's next order."""
        return self._waiting.pop((user.upper(), "order"), None)
