"""Compares what clients have received with the replicated log, to find lost and duplicated events.

Called by the demo (each second with the new events, at the end with all) and by tests that kill
nodes. Pure: two lists of facts per session go in, a finding comes out. One list was recorded by the
client in the order of arrival; the other is the session's stream, as a node replays it. The venue's
own counters are not used.

* lost: the client received it, and the log does not have it.
* duplicated: an order was answered twice, a match executed an order twice, or a fact was delivered
  more often than it happened.
* undelivered: in the log, and never delivered. disordered: delivered in another order.
* unresolved: sent, without an outcome. live_mismatched: open only for the client, or only at the
  venue.

Facts are stored packed, since a demo may run for hours.
"""

import struct
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from oms.messages.enums import EventKind
from oms.messages.event_records import Event
from oms.messages.reasons import (
    OUCH_CANCEL_CODE,
    OUCH_REJECT_CODE,
    CancelReason,
    RejectReason,
    earlier,
)

EXAMPLES_MAX: Final = 5

_ANSWERS: Final = frozenset(
    {EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED, EventKind.ORDER_REJECTED}
)
_ENTERED: Final = frozenset({EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED})
_FAULTS: Final = (
    "lost", "duplicated", "undelivered", "disordered", "unresolved", "live_mismatched",
)  # fmt: skip
_Key = tuple[str, int, int]
_PACKED: Final = struct.Struct("<BIQIqQ")


class Fact(NamedTuple):
    """An event of an order. Shape: plain integers; fields that do not apply are 0.

    `order_id` of an acceptance or replace; `qty` accepted, executed or canceled; `price` of an
    order or execution; `detail` is the match of an execution, OUCH's code of a reject, the reason
    of a cancel, or the replaced order's user_ref_num.
    """

    kind: int
    user_ref_num: int
    order_id: int
    qty: int
    price: int
    detail: int


class FactLog:
    """A growing list of facts, 33 bytes each."""

    def __init__(self, facts: Iterable[Fact] = ()) -> None:
        self._data = bytearray()
        for fact in facts:
            self.append(fact)

    def append(self, fact: Fact) -> None:
        """Add a fact."""
        self._data += _PACKED.pack(*fact)

    def __len__(self) -> int:
        return len(self._data) // _PACKED.size

    def __getitem__(self, position: int) -> Fact:
        if not 0 <= position < len(self):
            raise IndexError(position)
        return Fact._make(_PACKED.unpack_from(self._data, position * _PACKED.size))

    def __iter__(self) -> Iterator[Fact]:
        # A copy, because the log may grow while it is read.
        return map(Fact._make, _PACKED.iter_unpack(bytes(self._data)))


def fact_of_event(event: Event) -> Fact | None:
    """The fact in an event record; None when it is not about an order."""
    kind, urn = event.kind, event.user_ref_num
    match kind:
        case EventKind.ORDER_ACCEPTED:
            return Fact(kind, urn, event.order_id, event.qty, event.price, 0)
        case EventKind.ORDER_REPLACED:
            return Fact(kind, urn, event.order_id, 0, event.price, event.orig_user_ref_num)
        case EventKind.ORDER_EXECUTED:
            return Fact(kind, urn, 0, event.qty, event.price, event.match_id)
        case EventKind.ORDER_CANCELED:
            return Fact(kind, urn, 0, event.qty, 0, OUCH_CANCEL_CODE[CancelReason(event.reason)])
        case EventKind.ORDER_REJECTED:
            return Fact(kind, urn, 0, 0, 0, OUCH_REJECT_CODE[RejectReason(earlier(event.reason))])
        case EventKind.CANCEL_REJECTED:
            return Fact(kind, urn, 0, 0, 0, 0)
        case _:
            return None


def facts_of_events(events: Iterable[Event]) -> list[Fact]:
    """The facts of a stream, in order."""
    return [fact for event in events if (fact := fact_of_event(event)) is not None]


@dataclass(slots=True)
class Finding:
    """The result of a comparison. Results of several sessions can be added."""

    sessions: int = 0
    facts_compared: int = 0
    lost: int = 0
    duplicated: int = 0
    undelivered: int = 0
    disordered: int = 0
    unresolved: int = 0
    live_mismatched: int = 0
    examples: list[str] = field(default_factory=list)

    @property
    def is_clean(self) -> bool:
        """Whether no fault was found."""
        return not any(getattr(self, name) for name in _FAULTS)

    def add(self, other: "Finding") -> None:
        """Add the finding of another session."""
        for name in ("sessions", "facts_compared", *_FAULTS):
            setattr(self, name, getattr(self, name) + getattr(other, name))
        self.examples += other.examples[: max(0, EXAMPLES_MAX - len(self.examples))]

    def note(self, text: str) -> None:
        """Keep an example for the report."""
        if len(self.examples) < EXAMPLES_MAX:
            self.examples.append(text)


def compare(name: str, seen: Sequence[Fact], stream: Sequence[Fact]) -> Finding:
    """Compare a session's whole record with its whole stream, when nothing is under way."""
    finding = Finding(sessions=1, facts_compared=max(len(seen), len(stream)))
    seen_counts, stream_counts = Counter(seen), Counter(stream)
    known: set[_Key] = set()
    for fact in stream:
        if _is_repeat(fact, known):
            finding.duplicated += 1
            finding.note(f"{name}: the log contains an event twice: {fact}")
    _compare_counts(finding, name, seen_counts, stream_counts, known)
    in_both = seen_counts & stream_counts
    if _restricted(seen, in_both) != _restricted(stream, in_both):
        finding.disordered += 1
        finding.note(
            f"{name}: the client received the events in a different order than the log has them"
        )
    return finding


def compare_live(name: str, believed: dict[int, int], live: dict[int, int]) -> Finding:
    """Compare the open quantities by user_ref_num of the client and of the venue."""
    finding = Finding()
    for user_ref_num in sorted(believed.keys() | live.keys()):
        ours, theirs = believed.get(user_ref_num, 0), live.get(user_ref_num, 0)
        if ours != theirs:
            finding.live_mismatched += 1
            finding.note(
                f"{name}: order {user_ref_num} has {ours} open at the client, but {theirs} at "
                "the venue"
            )
    return finding


def compare_sent(name: str, sent: Iterable[int], stream: Iterable[Fact]) -> Finding:
    """Check that every new order was accepted or rejected in the log."""
    finding = Finding()
    answered = {fact.user_ref_num for fact in stream if fact.kind in _ANSWERS}
    for user_ref_num in sent:
        if user_ref_num not in answered:
            finding.unresolved += 1
            finding.note(f"{name}: order {user_ref_num} was sent but has no outcome in the log")
    return finding


def _compare_counts(
    finding: Finding, name: str, seen: Counter[Fact], stream: Counter[Fact], known: set[_Key]
) -> None:
    for fact, count in seen.items():
        happened = stream[fact]
        if happened == 0:
            finding.lost += count
            finding.note(
                f"{name}: an event was received by the client, but is not in the log: {fact}"
            )
            # The log has this order or match with other numbers: it happened twice.
            finding.duplicated += _is_repeat(fact, known)
        elif count > happened:
            finding.duplicated += count - happened
            finding.note(
                f"{name}: an event was delivered {count} times, but logged {happened} times: {fact}"
            )
    for fact, count in stream.items():
        missing = count - seen[fact]
        if missing > 0:
            finding.undelivered += missing
            finding.note(f"{name}: an event is in the log, but was not delivered: {fact}")


def _is_repeat(fact: Fact, known: set[_Key]) -> bool:
    """Whether the order's answer, order id or match was seen before. Remembers it."""
    keys: list[_Key] = []
    if fact.kind == EventKind.ORDER_EXECUTED:
        keys.append(("match", fact.user_ref_num, fact.detail))
    if fact.kind in _ANSWERS:
        keys.append(("answer", fact.user_ref_num, 0))
    if fact.kind in _ENTERED:
        keys.append(("order", fact.order_id, 0))
    is_known = any(key in known for key in keys)
    known.update(keys)
    return is_known


def _restricted(facts: Sequence[Fact], kept: Counter[Fact]) -> list[Fact]:
    left = kept.copy()
    chosen = []
    for fact in facts:
        if left[fact] > 0:
            left[fact] -= 1
            chosen.append(fact)
    return chosen


class RunningAudit:
    """A cheap comparison during a session: fact n of the client must be fact n of the stream.

    Answered UserRefNums and new order ids must rise in the log; a repeated one is a duplicate.
    `mismatches` only shows that something is wrong; `compare` finds out what.
    """

    def __init__(self, seen: FactLog | Sequence[Fact]) -> None:
        self._seen = seen  # the client adds facts at the same time
        self._seen_before = 0  # its length at the last check
        self._checked = 0
        self._waiting: deque[Fact] = deque()  # in the log, not received yet
        self._answered = 0
        self._order_id = 0
        self.out_seq = 0  # number of the last event read
        self.mismatches = 0
        self.duplicated = 0
        self.overdue = 0

    def extend(self, events: Iterable[Event]) -> None:
        """Add events of the stream. Raises: ValueError when a number is missing."""
        for event in events:
            if event.out_seq != self.out_seq + 1:
                raise ValueError(f"the stream jumps from {self.out_seq} to {event.out_seq}")
            self.out_seq = event.out_seq
            fact = fact_of_event(event)
            if fact is not None:
                self._waiting.append(fact)
                self._check_rising(fact)

    def check(self, *, is_complete: bool) -> None:
        """Compare the facts that both sides have. `is_complete`: the node had applied everything
        that was committed at the last check. Only then is a missing fact an error.
        """
        seen_now = len(self._seen)
        while self._waiting and self._checked < seen_now:
            if self._seen[self._checked] != self._waiting.popleft():
                self.mismatches += 1
            self._checked += 1
        if is_complete:
            # Received before the last check and still not in the log: it is lost.
            self.overdue = max(0, self._seen_before - self._checked)
        self._seen_before = seen_now

    def _check_rising(self, fact: Fact) -> None:
        if fact.kind in _ANSWERS:
            self.duplicated += fact.user_ref_num <= self._answered
            self._answered = max(self._answered, fact.user_ref_num)
        if fact.kind in _ENTERED:
            self.duplicated += fact.order_id <= self._order_id
            self._order_id = max(self._order_id, fact.order_id)
