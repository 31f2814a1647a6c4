"""Finds the records of sessions' ended message streams, in today's and yesterday's event files.

The event index and `oms fix log` use this module to read the previous day's stream, and the
messages that a CARRIED event has carried over a reset of sequence numbers. A stream consists of
runs, each within one file, because its last records can be in the next day's file. One call reads
at most EVENTS_MAX events.
"""

import contextlib
from array import array
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.messages.delivery import FIRST_CARRIED, NEWS
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, lead_of, pick, pick_within, place_of, unpack_event
from oms.venue.node.events.event_file import EventFile
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.rejections import EventsDamaged

# One call reads at most this many events, because each needs a system call or two.
EVENTS_MAX: Final = 256
_STAND_INS_MAX: Final = 4_096
_OUT_SEQ: Final = pick_within("out_seq", "out_seq")
_TRADING_DATE: Final = pick_within("trading_date", "trading_date")
_STAND_IN: Final = pick("kind", "msg_type", "session_id", "out_seq", "timestamp_ns")
_FOR_SEVERAL: Final = frozenset((EventKind.COPIES, EventKind.CARRIED))

Table = dict[int, "array[int]"]


def read_at(file: EventFile | EventLog, position: int, count: int = 1) -> bytes:
    """Read `count` records from a zero-based position in the file. Raises: EventsDamaged."""
    return file.read_checked(file.base + 1 + position, count)


def read_led(file: EventFile | EventLog, position: int) -> bytes:
    """Read an event's record, together with the preceding records that belong to that event."""
    record = read_at(file, position)
    lead = lead_of(record, 0)
    return read_at(file, position - lead, lead) + record if lead else record


class Run(NamedTuple):
    """A session's events with consecutive sequence numbers. Shape: a file, and positions in it."""

    file: EventFile | EventLog
    positions: array[int]
    trading_date: int = 0  # The trading date is 0 if it is unknown.

    def event(self, place: int) -> Event:
        return unpack_event(read_at(self.file, self.positions[place]))

    @property
    def first_number(self) -> int:
        event = self.event(0)
        return event.out_seq - event.qty + 1 if event.kind in _FOR_SEVERAL else event.out_seq

    @property
    def first_original(self) -> int:
        """The run's first sequence number after the messages that its login has carried over.

        If the login has carried none over a sequence reset, this is `first_number`.
        """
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
    """Shape: a trading date, its midnight, and the file position at which its streams begin."""

    trading_date: int
    midnight_ns: int
    position: int


class FileStreams:
    """The runs (consecutively numbered events) of each session in one event file.

    `add_positions` extends `current` and `ended`.
    """

    def __init__(self, file: EventFile | EventLog) -> None:
        self.file = file
        self.current: Table = {}
        self.ended: dict[int, list[array[int]]] = {}
        self.days: list[DayStart] = []

    def start_day(self, position: int) -> None:
        """Record the start of a trading day, and end each session's run of events from before it.

        `position` is that of the DAY_STARTED event. Later events may already have been indexed.
        """
        started = unpack_event(read_at(self.file, position))
        while position and _starts_stream(unpack_event(read_at(self.file, position - 1))):
            position -= 1
        self.days = [*self.days[-1:], DayStart(started.order_id, started.price, position)]
        for runs in self.ended.values():
            place = bisect_left(runs, position, key=lambda run: run[0])
            if place and (rest := _cut_off(runs[place - 1], position)):
                runs.insert(place, rest)
        for session_id in [key for key, run in self.current.items() if run[0] < position]:
            run = self.current.pop(session_id)
            self.ended.setdefault(session_id, []).append(run)
            if rest := _cut_off(run, position):
                self.current[session_id] = rest
        # The file has several trading days, as in the lab, so runs from before the previous day are
        # dropped.
        if len(self.days) > 1:
            for runs in self.ended.values():
                runs[:] = [run for run in runs if run[0] >= self.days[0].position]

    def runs(self, session_id: int, *, begin: int = 0, end: int | None = None) -> Iterator[Run]:
        """Yield the session's runs of events that start between two positions, the newest first."""
        for run in (self.current.get(session_id), *reversed(self.ended.get(session_id, ()))):
            if run and begin <= run[0] and (end is None or run[0] < end):
                dates = [day.trading_date for day in self.days if day.position <= run[0]]
                yield Run(self.file, run, dates[-1] if dates else 0)

    def drop_empty_run(self, carried: bytes, offset: int) -> None:
        """Forget the session's previous run of events if it has only carried-over messages.

        `carried` has the CARRIED event of the new run at `offset`. A client with old sequence
        numbers leaves such a run at each logon attempt, and every replay would otherwise read them
        all.
        """
        runs = self.ended.get(unpack_event(carried, offset).session_id, [])
        end = unpack_event(carried, offset).event_seq - 2 - self.file.base
        place = bisect_left(runs, end, key=lambda run: run[0]) - 1
        # If the record is damaged, the run is kept, and a replay of it is rejected.
        with contextlib.suppress(EventsDamaged):
            if place >= 0 and Run(self.file, runs[place]).event(-1).kind == EventKind.CARRIED:
                del runs[place]


def runs_before(
    session_id: int, end: int, today: FileStreams, previous: Callable[[], FileStreams | None]
) -> Iterator[Run]:
    """Yield the session's runs of events that start before `end`, the newest first.

    `end` is a position in today's file. The runs in the previous day's file follow today's.
    """
    for run in today.runs(session_id, end=end):
        earlier = None if run.trading_date else previous()
        if earlier is not None and earlier.days:
            yield run._replace(trading_date=earlier.days[-1].trading_date)
        else:
            yield run
    if (earlier := previous()) is not None:
        yield from earlier.runs(session_id)


def _cut_off(run: array[int], position: int) -> array[int]:
    """Remove the positions from `position` on, which belong to the new day, and return them."""
    place = bisect_left(run, position)
    rest = run[place:]
    del run[place:]
    return rest


def _starts_stream(event: Event) -> bool:
    """Return whether the event opens a session's stream for a new day, before DAY_STARTED."""
    return event.kind == EventKind.SYSTEM_EVENT and event.out_seq == 1 and event.reason != ord("E")


def read_last_stream(runs: Iterable[Run], from_number: int) -> tuple[bytes, bool]:
    """Read a session's newest stream from `from_number` on.

    Return the records, and whether they reach the end of the stream.
    """
    for age, run in enumerate(runs):
        if run.first_number <= from_number:
            events = run.read(from_number)
            is_end = not events or _number_of(events[-1]) == run.last_number
            return b"".join(events), is_end and age == 0
    return b"", True


def read_carried(carried: bytes, earlier: Iterable[Run], from_number: int) -> tuple[bytes, int]:
    """Read the messages that a CARRIED event has carried over a reset, with their new numbers.

    `earlier` are the runs before the event's own, the newest first. In the result, the CARRIED
    event precedes the records, with their trading date and no sequence number. If the runs lack the
    messages, the records are placeholders, and the second result is the last missing number.
    Otherwise the second result is 0.
    """
    head, last = _with_number(carried, 0), _number_of(carried)
    for run in earlier:
        shift = last - run.last_number
        if run.first_original + shift <= from_number:
            head, events = _with_date(head, run), run.read(from_number - shift)
            return head + b"".join(_with_number(one, _number_of(one) + shift) for one in events), 0
        last = run.first_original + shift - 1
    return head + _stand_ins(unpack_event(carried), from_number, last, news=FIRST_CARRIED), last


def read_continued(today: Run, earlier: Iterator[Run], from_number: int) -> tuple[bytes, int]:
    """Read the previous day's part of a stream whose sequence numbers continue today.

    The result has the same form as that of `read_carried`.
    """
    head, last = _STAND_IN.pack(EventKind.CARRIED, 0, 0, 0, 0), today.first_number - 1
    for run in earlier:
        if run.first_number < from_number < run.first_original:
            return read_carried(read_at(run.file, run.positions[1]), earlier, from_number)
        if run.first_number <= from_number:
            count = 1 if from_number < run.first_original else EVENTS_MAX
            return _with_date(head, run) + b"".join(run.read(from_number)[:count]), 0
        last = run.first_number - 1
    return head + _stand_ins(today.event(0), from_number, last, news=last), last


def _with_date(head: bytes, run: Run) -> bytes:
    record = bytearray(head)
    _TRADING_DATE.pack_into(record, place_of("trading_date"), run.trading_date)
    return bytes(record)


def _stand_ins(model: Event, first: int, last: int, *, news: int) -> bytes:
    """Return placeholder records for the lost messages from `first` to `last`.

    The message numbered `news` is a News that reports the loss. The others are heartbeats.
    """
    kind, records = EventKind.SESSION_MESSAGE, []
    for number in range(first, last + 1)[:_STAND_INS_MAX]:
        msg_type = NEWS if number == news else ord("0")
        records.append(_STAND_IN.pack(kind, msg_type, model.session_id, number, model.timestamp_ns))
    return b"".join(records)


def _number_of(led: bytes) -> int:
    return int(_OUT_SEQ.unpack_from(led, len(led) - EVENT_BYTES + place_of("out_seq"))[0])


def _with_number(led: bytes, number: int) -> bytes:
    records = bytearray(led)
    _OUT_SEQ.pack_into(records, len(led) - EVENT_BYTES + place_of("out_seq"), number)
    return bytes(records)
