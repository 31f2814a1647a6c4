"""The ways in which `explain.py` reads a log.

`StreamedLog` applies every entry from the first, and needs no memory for the log. `KeptLog` is for
a market in memory: it searches the events with NumPy, starts at a snapshot, and lets the compiled
loop apply the entries that do not concern the order. `SavedLog` combines both for a file.
All must give the same explanation.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple, Protocol

import numpy as np
import numpy.typing as npt

from oms._core.engine import Engine, Tape
from oms.bounds import BATCH_COMMANDS_MAX, BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.lab.past import Past
from oms.lab.venue import Venue
from oms.lab.why.mentions import end_of_mentions
from oms.messages.decimals import SCALE
from oms.messages.directory_parts import SETTINGS
from oms.messages.enums import EventKind
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.event_records import place_of
from oms.messages.order import ENTERS, OrderState, happened
from oms.messages.reasons import NameReject
from oms.messages.records import BATCH_HEADER
from oms.messages.refusals import refusal_at
from oms.messages.views import Directory
from oms.venue.history.gaps import MissingDays
from oms.venue.history.log_files import LogFile, numbered
from oms.venue.history.replaying import existing_entries

Entries = Callable[[int], Iterator[tuple[int, bytes]]]  # of a log, from an index on
Mask = npt.NDArray[np.bool_]
Selector = Callable[[npt.NDArray[np.void]], Mask]  # selects among event records

LIFE_BYTES_MAX: Final = 1 << 26  # so much of the log is played with other prices
MATCHES_MAX: Final = 7  # of orders with the same ID that a search returns
ENDING_BYTES_MAX: Final = 1 << 29  # of a file whose events are kept in memory
_ENTRY_BYTES_MAX: Final = BATCH_HEADER_BYTES + BATCH_COMMANDS_MAX * COMMAND_BYTES
_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_ENTERED: Final = ENTERS | {_REJECTED}
_DIGITS_MAX: Final = 18  # of a number
_ROWS_MIN: Final = 1 << 8  # of events that are searched at once
_ROWS_MAX: Final = 1 << 15
_LEADING_MAX: Final = 6  # records that precede an event with its names and terms


class OrderQuery(NamedTuple):
    """The order that a person has named."""

    name: str  # An order ID, a client order ID, or a user's UserRefNum.
    user: str = ""
    date: int = 0  # The trading date of the order's entry, or 0 for any date.

    @property
    def is_order_id(self) -> bool:
        return bool(_number_in(self.name)) and not self.user

    @property
    def matches_max(self) -> int:
        """All entries with one order ID are of the same order, so only the latest counts."""
        return 1 if self.is_order_id else MATCHES_MAX


class Found(NamedTuple):
    """An order, and where it was entered."""

    order: OrderState
    time_ns: int  # of the log entry; no two entries have the same time
    event_seq: int  # counted from 1 in the log's events


class Replay(Protocol):
    """An engine that applies a log from some entry on."""

    engine: Engine

    def advance(self, select: Selector | None = None) -> bool:
        """Apply the next entry, or all up to the next one that has a selected event.

        It may stop at other entries, too. Returns False at the end of the log.
        """

    def played(self) -> bytes:
        """The entries so far. What follows the first `LIFE_BYTES_MAX` may be cut off anywhere."""


class Log(Protocol):
    """A log in which orders can be found."""

    def find(self, query: OrderQuery) -> tuple[list[Found], Directory]:
        """The latest orders with this ID, newest first, and the directory at the end of the log."""

    def replay_from(self, time_ns: int) -> Replay:
        """A replay whose next entry is the one of this time."""


def owners_of(directory: Directory) -> dict[int, str]:
    """The name of each session's user."""
    users = {one.user_id: one.name.strip("\0 ") for one in directory.users}
    return {one.session_id: users[one.user_id] for one in directory.sessions}


def _number_in(name: str) -> int:
    return int(name) if name.isascii() and name.isdecimal() and len(name) <= _DIGITS_MAX else 0


def _order_called(events: bytes, offset: int, query: OrderQuery) -> OrderState | None:
    """The order that the event enters, if it has this ID."""
    if events[offset] not in _ENTERED or _repeats_an_id(events, offset):
        return None
    order = happened(events, offset).order
    called = order.client_order_id, "" if order.is_named else str(order.user_ref_num)
    names = (str(order.order_id),) if query.is_order_id else called
    return order if query.name in names else None


def _repeats_an_id(events: bytes, offset: int) -> bool:
    """Such a rejection must not hide the order that has the ID."""
    if events[offset] != _REJECTED:
        return False
    return refusal_at(events, offset, (SCALE, 0)).reason == NameReject.CLIENT_ORDER_ID_USED.name


class StreamedLog:
    """A log that can only be read from its start, such as that of a running venue."""

    def __init__(self, entries: Entries) -> None:
        self._entries = entries
        self.missing: list[MissingDays] = []  # The gaps that `find` has passed.
        self._indexes: dict[int, int] = {}  # of the entries with a matching order, by time

    def find(self, query: OrderQuery) -> tuple[list[Found], Directory]:
        engine = Engine(is_embedded=True)
        found = defaultdict[int, deque[Found]](lambda: deque(maxlen=MATCHES_MAX))  # by session
        number = _number_in(query.name)
        written = [query.name.encode(), *([number.to_bytes(8, "little")[:4]] if number else [])]
        for log_index, entry in existing_entries(engine, self._entries, self.missing):
            before = engine.event_seq
            engine.apply(log_index, entry)
            events = engine.events()
            if not any(one in events for one in written):  # most entries are about other orders
                continue
            for nth, offset in enumerate(range(0, len(events), EVENT_BYTES), before + 1):
                order = _order_called(events, offset, query)
                if order and query.date in (0, engine.directory_part(SETTINGS).trading_date):
                    found[order.session_id].append(Found(order, engine.last_timestamp_ns, nth))
                    self._indexes[engine.last_timestamp_ns] = log_index
        directory = engine.directory()
        owners = owners_of(directory)
        mine = [one for key in found if query.user in ("", owners[key]) for one in found[key]]
        mine.sort(key=lambda one: one.event_seq, reverse=True)
        return mine[: query.matches_max], directory

    def replay_from(self, time_ns: int) -> Replay:
        engine, first = Engine(is_embedded=True), self._indexes[time_ns]
        for log_index, entry in existing_entries(engine, self._entries, []):
            if log_index == first:
                break
            engine.apply(log_index, entry)
        return _StreamedReplay(engine, self._entries(first))


class _StreamedReplay:
    def __init__(self, engine: Engine, entries: Iterator[tuple[int, bytes]]) -> None:
        self.engine = engine
        self._entries = entries
        self._played = bytearray()

    def advance(self, select: Selector | None = None) -> bool:
        del select  # The events of an entry are not known before it is applied.
        for log_index, entry in self._entries:
            self.engine.apply(log_index, entry)
            if len(self._played) < LIFE_BYTES_MAX:
                self._played += numbered(log_index, entry)
            return True
        return False

    def played(self) -> bytes:
        return bytes(self._played)


class KeptLog:
    """The log of a market in memory, with its events and snapshots."""

    def __init__(self, venue: Venue, skipped: int = 0) -> None:
        """`skipped`: so many events precede those of the venue, and are not searched."""
        venue.check_log()
        self._venue = venue
        self._skipped = skipped

    def find(self, query: OrderQuery) -> tuple[list[Found], Directory]:
        directory = self._venue.engine.directory()
        # While this view exists, any other access to the events would copy all of them.
        records = self._venue.events.records()
        matches = _matches(records, self._skipped, query, _sessions_of(directory, query.user))
        return list(islice(matches, query.matches_max)), directory

    def replay_from(self, time_ns: int) -> Replay:
        return _KeptReplay(self._venue, self._skipped, time_ns)


class SavedLog:
    """A log file. Its end is searched from the snapshots beside it, and the rest is streamed."""

    _log: Log  # The reader with which `find` has succeeded.

    def __init__(self, path: Path) -> None:
        """Raises: SettingsError if it is not a complete log."""
        self._past = Past(path)
        self._path = path
        self.description = self._past.description

    def find(self, query: OrderQuery) -> tuple[list[Found], Directory]:
        # Only a search of the whole log finds the start of any day.
        if not query.date or len(self._past.data) <= ENDING_BYTES_MAX:
            for count, (venue, skipped) in enumerate(self._past.endings(ENDING_BYTES_MAX), 1):
                if skipped and query.date:
                    continue
                self._log = KeptLog(venue, skipped)
                found, directory = self._log.find(query)
                if found or not skipped:
                    earlier = self._before_ending(count, query, _sessions_of(directory, query.user))
                    return [*found, *islice(earlier, query.matches_max - len(found))], directory
        self._log = StreamedLog(LogFile(self._path).entries)
        return self._log.find(query)

    def _before_ending(self, count: int, query: OrderQuery, sessions: list[int]) -> Iterator[Found]:
        """The matching orders before the last `count` parts of the log, newest first.

        A part is replayed only up to its last command that may have the ID, and usually has none.
        """
        for start, end in self._past.parts()[count:]:
            part = self._past.data[start.end : end.end]
            size = end_of_mentions(part, query.name, _number_in(query.name), sessions)
            if not size:
                continue
            found = deque[Found](maxlen=MATCHES_MAX)
            for events, skipped in self._past.events_between(start, start.end + size):
                matches = _matches(np.frombuffer(events, EVENT_DTYPE), skipped, query, sessions)
                found += list(islice(matches, MATCHES_MAX))[::-1]
            yield from reversed(found)

    def replay_from(self, time_ns: int) -> Replay:
        return self._log.replay_from(time_ns)


def _sessions_of(directory: Directory, user: str) -> list[int]:
    """The sessions of a user, or all sessions if the name is empty."""
    return [one for one, owner in owners_of(directory).items() if user in ("", owner)]


def _matches(
    records: npt.NDArray[np.void], skipped: int, query: OrderQuery, sessions: list[int]
) -> Iterator[Found]:
    """The matching orders in the records, newest first. `skipped` events precede the records."""
    first_row, end_row = _rows_of_day(records, query.date)
    for end in range(end_row, first_row, -_ROWS_MAX):
        start = max(end - _ROWS_MAX, first_row)
        leading = max(start - _LEADING_MAX, 0)
        rows = leading + np.flatnonzero(_may_be_called(records[leading:end], query))
        rows = rows[(rows >= start) & np.isin(records["session_id"][rows], sessions)]
        for row in rows[::-1].tolist():
            data = records[max(row - _LEADING_MAX, 0) : row + 1].view(np.uint8).tobytes()
            if order := _order_called(data, len(data) - EVENT_BYTES, query):
                yield Found(order, int(records["timestamp_ns"][row]), skipped + row + 1)


def _rows_of_day(records: npt.NDArray[np.void], date: int) -> tuple[int, int]:
    """The first event of a trading day, and that of the next day. The date 0 selects all events."""
    if not date:
        return 0, len(records)
    starts = np.flatnonzero(records["kind"] == EventKind.DAY_STARTED)
    first, end = np.searchsorted(records["order_id"][starts], [date, date + 1])
    rows = [*starts.tolist(), len(records)]
    return rows[first], rows[end]


def _may_be_called(records: npt.NDArray[np.void], query: OrderQuery) -> Mask:
    """Select all events for which `_order_called` can return an order, and few others."""
    name, number, kinds = query.name, _number_in(query.name), records["kind"]
    found: Mask
    if query.is_order_id:
        found = records["order_id"] == number
    else:
        found = _begins_with(records, "cl_ord_id", name)
        if 0 < number < 1 << 32:
            found |= records["user_ref_num"] == number
        is_name = (kinds == EventKind.ORDER_NAME) & _begins_with(records, "client_order_id", name)
        for distance in range(1, _LEADING_MAX + 1):
            found[distance:] |= is_name[:-distance]
    found[found] = np.isin(kinds[found], list(_ENTERED))
    return found


def _begins_with(records: npt.NDArray[np.void], field: str, text: str) -> Mask:
    """Compare up to eight bytes of a text field as one word."""
    start = text.encode()[:8]
    words = records.view("<u8")[place_of(field) // 8 :: EVENT_BYTES // 8]
    used = np.uint64((1 << 8 * len(start)) - 1)
    found: Mask = words & used == np.uint64(int.from_bytes(start, "little"))
    return found


class _KeptReplay:
    """Its positions count the bytes of `Venue.before` and `Venue.log` together."""

    def __init__(self, venue: Venue, skipped: int, time_ns: int) -> None:
        self.engine = Engine(is_embedded=True)
        self._skipped = skipped
        self._venue = venue
        self._at = 0
        self._end = len(venue.before) + len(venue.log)
        self._go_before(time_ns)
        self._first = self._at

    def advance(self, select: Selector | None = None) -> bool:
        if select is not None:
            time_ns = self._next_selected_ns(select)
            if time_ns is None:
                self._at = self._end
            else:
                self._go_before(time_ns)
        if self._at == self._end:
            return False
        self._apply_next()
        return True

    def played(self) -> bytes:
        end = min(self._at, self._first + LIFE_BYTES_MAX + _ENTRY_BYTES_MAX)
        return self._read(self._first, end)

    def _next_selected_ns(self, select: Selector) -> int | None:
        records = self._venue.events.records()
        start, count = self.engine.event_seq - self._skipped, _ROWS_MIN
        while self._at < self._end and start < len(records):
            rows = np.flatnonzero(select(records[start : start + count]))
            if len(rows):
                return int(records["timestamp_ns"][start + rows[0]])
            start, count = start + count, min(2 * count, _ROWS_MAX)
        return None

    def _go_before(self, time_ns: int) -> None:
        """Apply all entries that are earlier than this time."""
        moments = self._venue.moments
        near = moments.last_before(time_ns)
        if near is not None and near.end > self._at:
            near.restore(self.engine)
            self._at = near.end
        # The engine moves an entry to 1 ns after the one before if it is not later. The time in a
        # header can therefore be too early, by at most 1 ns for each entry of the log.
        certain_ns = time_ns - self._venue.engine.applied_index - 1
        while self._play(certain_ns, 2 * moments.every_bytes):
            moments.keep(self.engine, self._at)
        while self._at < self._end and self._next_ns() < time_ns:
            self._apply_next()

    def _play(self, until_ns: int, size: int) -> bool:
        """Play up to a time. Returns True if it stopped after `size` bytes or `before` instead."""
        before = self._venue.before
        data, base = (before, 0) if self._at < len(before) else (self._venue.log, len(before))
        tape = Tape(data, at=self._at - base)
        try:
            tape.end = min(tape.end, tape.at + size)
            self.engine.play(tape, until_ns)
            self._at = base + tape.at
            return tape.is_over and self._at < self._end
        finally:
            del tape  # The log cannot grow while a traceback keeps a tape of it.

    def _next_ns(self) -> int:
        head = BATCH_HEADER.unpack(self._read(self._at, self._at + BATCH_HEADER_BYTES))
        return max(int(head[4]), self.engine.last_timestamp_ns + 1)

    def _apply_next(self) -> None:
        head = BATCH_HEADER.unpack(self._read(self._at, self._at + BATCH_HEADER_BYTES))
        end = self._at + BATCH_HEADER_BYTES + head[2] * COMMAND_BYTES
        log_index = head[5] or self.engine.applied_index + 1
        self.engine.apply(log_index, numbered(0, self._read(self._at, end)))
        self._at = end

    def _read(self, start: int, end: int) -> bytes:
        before, log = self._venue.before, self._venue.log
        later = log[max(start - len(before), 0) : max(end - len(before), 0)]
        return bytes(before[start:end]) + later
