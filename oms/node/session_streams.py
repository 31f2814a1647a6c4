"""Finds the records of sessions' streams that have ended, in the files of today and yesterday.

The event index and `oms fix log` use it to read the previous day's stream, and the messages that a
CARRIED event stands for. A stream consists of runs, because its last records can be in the next
day's file. One call reads at most EVENTS_MAX events.
"""

from array import array
from bisect import bisect_left
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.messages.delivery import FIRST_CARRIED, NEWS
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, lead_of, pick, pick_within, place_of, unpack_event
from oms.node.event_file import EventFile
from oms.node.event_log import EventLog

EVENTS_MAX: Final = 256  # Each needs a system call or two.
_STAND_INS_MAX: Final = 4_096
_OUT_SEQ: Final = pick_within("out_seq", "out_seq")
_STAND_IN: Final = pick("kind", "msg_type", "session_id", "out_seq", "timestamp_ns")
_FOR_SEVERAL: Final = frozenset((EventKind.COPIES, EventKind.CARRIED))

Table = dict[int, "array[int]"]


def read_at(file: EventFile | EventLog, position: int, count: int = 1) -> bytes:
    return file.read(file.base + 1 + position, count)


def read_led(file: EventFile | EventLog, position: int) -> bytes:
    """Read a record together with the records that lead it."""
    record = read_at(file, position)
    lead = lead_of(record, 0)
    return read_at(file, position - lead, lead) + record if lead else record


class Run(NamedTuple):
    """A session's records with consecutive numbers. Shape: a file, and the positions in it."""

    file: EventFile | EventLog
    positions: "array[int]"

    def event(self, place: int) -> Event:
        return unpack_event(read_at(self.file, self.positions[place]))

    @property
    def first_number(self) -> int:
        event = self.event(0)
        return event.out_seq - event.qty + 1 if event.kind in _FOR_SEVERAL else event.out_seq

    @property
    def first_original(self) -> int:
        """The first number after a login that has carried messages over, and after those."""
        if len(self.positions) > 1 and (second := self.event(1)).kind == EventKind.CARRIED:
            return second.out_seq + 1
        return self.first_number

    @property
    def last_number(self) -> int:
        return self.event(-1).out_seq

    def read(self, from_number: int) -> list[bytes]:
        places = range(len(self.positions))
        first = bisect_left(places, from_number, key=lambda place: self.event(place).out_seq)
        return [read_led(self.file, at) for at in self.positions[first : first + EVENTS_MAX]]


class DayStart(NamedTuple):
    """Shape: a trading date, its midnight, and the position at which its streams begin."""

    trading_date: int
    midnight_ns: int
    position: int


class FileStreams:
    """The runs in one file. `add_positions` extends `current` and `ended`."""

    def __init__(self, file: EventFile | EventLog) -> None:
        self.file = file
        self.current: Table = {}
        self.ended: dict[int, list[array[int]]] = {}
        self.days: list[DayStart] = []

    def start_day(self, position: int) -> None:
        """End the earlier streams. `position` is that of DAY_STARTED."""
        started = unpack_event(read_at(self.file, position))
        while position and _starts_stream(unpack_event(read_at(self.file, position - 1))):
            position -= 1
        self.days = [*self.days[-1:], DayStart(started.order_id, started.price, position)]
        for session_id in [key for key, run in self.current.items() if run[0] < position]:
            self.ended.setdefault(session_id, []).append(self.current.pop(session_id))
        if len(self.days) > 1:  # The file has several days, as in the lab.
            for runs in self.ended.values():
                runs[:] = [run for run in runs if run[0] >= self.days[0].position]

    def runs(self, session_id: int, *, begin: int = 0, end: int | None = None) -> Iterator[Run]:
        """Yield the runs that start between two positions, the newest first."""
        for run in (self.current.get(session_id), *reversed(self.ended.get(session_id, ()))):
            if run and begin <= run[0] and (end is None or run[0] < end):
                yield Run(self.file, run)


def _starts_stream(event: Event) -> bool:
    """Whether this is one of the events that precede DAY_STARTED in the new day's streams."""
    return event.kind == EventKind.SYSTEM_EVENT and event.out_seq == 1 and event.reason != ord("E")


def read_last_stream(runs: Iterable[Run], from_number: int) -> tuple[bytes, bool]:
    """Read the newest stream among `runs`. Also return whether these are its last records."""
    for age, run in enumerate(runs):
        if run.first_number <= from_number:
            events = run.read(from_number)
            is_end = not events or _number_of(events[-1]) == run.last_number
            return b"".join(events), is_end and age == 0
    return b"", True


def read_carried(carried: bytes, earlier: Iterable[Run], from_number: int) -> tuple[bytes, int]:
    """Read the records that a CARRIED event stands for, with their new numbers.

    `earlier` are the runs before the event's own, the newest first. The event itself precedes the
    records, without a number. If the runs do not reach back far enough, the records are stand-ins,
    and the second result is the last number that is missing. Otherwise it is 0.
    """
    head, last = _with_number(carried, 0), _number_of(carried)
    for run in earlier:
        shift = last - run.last_number
        if run.first_original + shift <= from_number:
            events = run.read(from_number - shift)
            return head + b"".join(_with_number(one, _number_of(one) + shift) for one in events), 0
        last = run.first_original + shift - 1
    event = unpack_event(carried)
    numbers = range(from_number, last + 1)[:_STAND_INS_MAX]
    return head + b"".join(_stand_in(event, number) for number in numbers), last


def _stand_in(carried: Event, number: int) -> bytes:
    """The first stand-in states that reports are missing. The others are heartbeats."""
    msg_type = NEWS if number == FIRST_CARRIED else ord("0")
    kind = EventKind.SESSION_MESSAGE
    return _STAND_IN.pack(kind, msg_type, carried.session_id, number, carried.timestamp_ns)


def _number_of(led: bytes) -> int:
    return int(_OUT_SEQ.unpack_from(led, len(led) - EVENT_BYTES + place_of("out_seq"))[0])


def _with_number(led: bytes, number: int) -> bytes:
    records = bytearray(led)
    _OUT_SEQ.pack_into(records, len(led) - EVENT_BYTES + place_of("out_seq"), number)
    return bytes(records)
