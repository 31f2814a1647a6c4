"""Where a session's, an account's or an instrument's records are in the event log.

Called by requests (replay) and egress (last numbers). The loop extends it in short steps with
`catch_up`, never on the path of an order. It covers the event log and the whole previous day, for
clients that were away. Events of older days are in the archive only.
"""

from array import array
from bisect import bisect_left
from collections.abc import Callable
from itertools import chain
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.bounds import EVENT_BYTES
from oms.messages.admin_kinds import Changes, changing
from oms.messages.directory_changes import RecentChanges
from oms.messages.enums import EventFlag, EventKind, LaterKind
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.event_records import lead_of, pick, unpack_event
from oms.venue.node.events.admin_marks import AdminMarks
from oms.venue.node.events.event_file import EventFile, topic_seq_at
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.previous_day import DayIndex, PreviousDay
from oms.venue.node.events.session_streams import (
    FileStreams,
    Run,
    Table,
    read_at,
    read_carried,
    read_continued,
    read_last_stream,
    read_led,
    runs_before,
)
from oms.wire.event_positions import add_positions

CHUNK_RECORDS: Final = 1_024  # The loop indexes them in about 0.1 ms.
_IS_LED: Final = int(EventFlag.HAS_TERMS | EventFlag.HAS_NAME)
_BEGAN_NS: Final = pick("began_ns")  # of SESSION_LOGGED_IN
_CHANGE: Final = pick("kind", "timestamp_ns", "trading_date", "qty")
_CARRIED: Final = bytes((EventKind.CARRIED,))
_FEW: Final = 32  # So many records are read faster one by one than with numpy.
# After these another login may read another topic.
_CHANGES_READERS: Final = (*changing(Changes.FEED_ACCESS), LaterKind.RESTORE)
_Positions = npt.NDArray[np.int64]


class TooOldError(LookupError):
    """A topic's number from before what is kept."""

    def __init__(self, topic_seq: int, first: int) -> None:
        super().__init__(f"topic_seq {topic_seq} is no longer available: the oldest is {first}")
        self.first = first


class Topics:
    """Where the records of all accounts, or of all instruments, are: today's, and those of the day
    before in its own file.
    """

    def __init__(
        self, log: EventLog, previous: PreviousDay, table_of: Callable[[DayIndex], Table]
    ) -> None:
        self._log = log
        self._previous = previous
        self._table_of = table_of
        self.today: Table = {}

    def known(self) -> list[int]:
        """The accounts or instruments that have indexed records, sorted."""
        day = self._previous.ready
        return sorted(self.today.keys() | (self._table_of(day) if day else ()))

    def read(self, owner: int, from_topic_seq: int, count: int) -> bytes:
        """So many records from `from_topic_seq` on, each behind what leads it.
        Raises: TooOldError when that number is from before what is kept; StillIndexingError;
        EventsDamaged.
        """
        today = self.today.get(owner)
        data, first = b"", topic_seq_at(read_at(self._log, today[0])) if today else 0
        day = self._previous.get() if not first or from_topic_seq < first else None
        if day and (before := self._table_of(day).get(owner)):
            file = day.streams.file
            old = topic_seq_at(read_at(file, before[0]))
            _refuse_older(from_topic_seq, old)
            chosen = before[from_topic_seq - old : from_topic_seq - old + count]
            data = b"".join(read_led(file, position) for position in chosen)
            from_topic_seq += len(chosen)
            count -= len(chosen)
        if today and count:
            _refuse_older(from_topic_seq, first)
            if len(today) - (from_topic_seq - first) <= _FEW:
                chosen = today[from_topic_seq - first :][:count]
                return data + b"".join(read_led(self._log, position) for position in chosen)
            positions = _part_of(today, from_topic_seq - first, count)
            data += self._log.gather(_led(self._log, positions)[0])
        return data


class EventIndex:
    """Positions (0-based record numbers) by session, account and instrument."""

    def __init__(self, event_log: EventLog) -> None:
        self._log = event_log
        self._indexed = event_log.first_present - 1 - event_log.base  # records looked at
        self.trading_date = 0  # of the newest day whose start is in what is indexed
        self._day_start = 0  # position of the first record of that day
        self._day_event_seq = 0
        self._day_start_ns = 0
        self._begin_tables(None)
        self._logins: dict[int, int] = {}  # session_id -> position of its last login
        self._before: EventFile | None = None
        self.admin_marks = AdminMarks()
        self.directory_changes = RecentChanges()
        self.reader_changes = 0  # grows whenever who may read what may have changed

    @property
    def lag(self) -> int:
        """The number of records that are not indexed yet."""
        return self._log.event_seq - self._log.base - self._indexed

    @property
    def day_seq(self) -> int:
        """The event_seq of the day's DAY_STARTED; 0: it is not here."""
        return self._day_event_seq

    def catch_up(self) -> None:
        """Index everything there is. The loop calls it so often that about one chunk is left.

        Raises: EventsDamaged. The loop's own call then ends the process, because permissions also
        depend on the index. It reads each record within a status period of its write.
        """
        log = self._log
        while self.lag and (data := log.read(log.base + 1 + self._indexed, CHUNK_RECORDS)):
            self._add(data, self._indexed)
            self._indexed += len(data) // EVENT_BYTES

    def roll(self, archived: EventFile | None) -> None:
        """Begin a day: the last one's file is in the archive; None: it cannot be read."""
        if self._before is not None:
            self._before.close()
        self._before = archived
        ended = None
        if archived is not None:
            archived.checksums = self._log.previous_checksums
            if self._log.damaged_seq:
                archived.note_damage()
            self._streams.file = archived
            ended = DayIndex(self._streams, self.accounts.today, self.instruments.today)
        self._log.damaged_seq = 0
        self.restart(ended)

    def restart(self, ended: DayIndex | None = None) -> None:
        """Index the event log anew: it has another file, or missing records have come."""
        self._begin_tables(ended)
        self._logins.clear()
        self.reader_changes += 1
        self.trading_date = self._day_start = self._day_event_seq = self._day_start_ns = 0
        self._indexed = self._log.first_present - 1 - self._log.base

    def _begin_tables(self, ended: DayIndex | None) -> None:
        self._streams = FileStreams(self._log)
        self.previous = PreviousDay(self._log, ended)
        self.accounts = Topics(self._log, self.previous, lambda day: day.accounts)
        self.instruments = Topics(self._log, self.previous, lambda day: day.instruments)

    def _add(self, data: bytes, base: int) -> None:
        self.admin_marks.note(data)
        self.directory_changes.note(data)
        tables = self.accounts.today, self.instruments.today, self._streams.current, self._logins
        for offset in add_positions(data, base, *tables, self._streams.ended):
            kind, timestamp_ns, trading_date, command = _CHANGE.unpack_from(data, offset)
            if kind == EventKind.DAY_STARTED:
                self.trading_date = trading_date
                self._start_day(timestamp_ns, base + offset // EVENT_BYTES)
            elif kind == EventKind.CARRIED:
                self._streams.drop_empty_run(data, offset)
            else:
                self.reader_changes += command in _CHANGES_READERS

    def _start_day(self, timestamp_ns: int, position: int) -> None:
        """Drop what is older. The day's first records stand before DAY_STARTED, in the same entry,
        and all records of an entry have one timestamp.
        """
        records = self._log.records()
        times = records["timestamp_ns"]
        day_start = bisect_left(range(position), timestamp_ns, key=lambda at: int(times[at]))
        self._streams.start_day(position)
        for topics in (self.accounts, self.instruments):
            for positions in topics.today.values():
                _drop_below(positions, self._day_start)
        self._day_start, self._day_start_ns = day_start, timestamp_ns
        self._day_event_seq = self._log.base + 1 + position
        self._logins = {key: at for key, at in self._logins.items() if at > position}

    # ---- reading; the caller has called catch_up, and each method may raise EventsDamaged

    def causes(self, account_id: int, *, after_seq: int) -> set[str]:
        """Like `AdminMarks.causes`, for both days. Raises: StillIndexingError."""
        found = self.admin_marks.causes(account_id, after_seq=after_seq)
        if after_seq < self._log.base and (day := self.previous.get()):
            found |= day.admin_marks.causes(account_id, after_seq=after_seq)
        return found

    def began_ns(self, session_id: int) -> int:
        """When the session's numbers began: at its last login, or with the day if later."""
        login = self._logins.get(session_id)
        if login is None:
            return self._day_start_ns
        (began_ns,) = _BEGAN_NS.unpack_from(read_at(self._log, login))
        return int(began_ns)

    def session(self, session_id: int, from_out_seq: int, records_max: int) -> tuple[bytes, bool]:
        """A session's records from `from_out_seq` (at least 1) on, each behind what leads it, and
        whether these are its last. A record may stand for several numbers: it has the last one.
        """
        positions = self._streams.current.get(session_id)
        if not positions:
            return b"", True
        out_seqs = self._log.records()["out_seq"]
        first = bisect_left(positions, from_out_seq, key=lambda at: int(out_seqs[at]))
        if (
            first
        ):  # The search has relied on unchecked records. Both ends of its result are checked.
            read_at(self._log, positions[first - 1])
        chosen, ends = _led(self._log, _part_of(positions, first, records_max))
        count = int(np.searchsorted(ends, records_max, side="right"))  # whole ones that fit
        data = self._log.gather(chosen[: ends[count - 1]]) if count else b""
        if data[EVENT_BYTES : EVENT_BYTES + 1] == _CARRIED:  # It needs a response of its own.
            return data[:EVENT_BYTES], False
        return data, first + count == len(positions)

    def carried(self, session_id: int, from_out_seq: int) -> tuple[bytes, int] | None:
        """Like `read_carried`, or None for any other number. Raises: StillIndexingError."""
        positions = self._streams.current.get(session_id)
        if not positions:
            return None
        run = Run(self._log, positions)
        earlier = runs_before(session_id, positions[0], self._streams, self._previous_streams)
        if from_out_seq < run.first_number and self._has_fix_days(session_id):
            return read_continued(run, earlier, from_out_seq)
        if not run.first_number < from_out_seq < run.first_original:
            return None
        return read_carried(read_at(self._log, positions[1]), earlier, from_out_seq)

    def _has_fix_days(self, session_id: int) -> bool:
        """Whether the last login has an `Opening`. Only such a stream can continue into a day."""
        login = self._logins.get(session_id)
        return login is not None and unpack_event(read_at(self._log, login)).reason != 0

    def _previous_streams(self) -> FileStreams | None:
        previous = self.previous.get()
        return None if previous is None else previous.streams

    def previous_session(
        self, session_id: int, from_out_seq: int, trading_date: int
    ) -> tuple[bytes, bool, int, int] | None:
        """Like `session`, for the previous trading day. Its midnight and last number follow.

        Return None if that day has another date, or if this node lacks it.
        Raises: StillIndexingError.
        """
        if trading_date >= self.trading_date:
            return None
        *days, today = self._streams.days
        runs = self._streams.runs(session_id, end=today.position)
        if not days and (previous := self.previous.get()) is not None and previous.streams.days:
            days = previous.streams.days
            runs = chain(runs, previous.streams.runs(session_id, begin=days[-1].position))
        if not days or days[-1].trading_date != trading_date:
            return None
        found = list(runs)
        last_out_seq = found[0].last_number if found else 0
        return *read_last_stream(found, from_out_seq), days[-1].midnight_ns, last_out_seq


def _led(log: EventLog, positions: _Positions) -> tuple[_Positions, _Positions]:
    """The positions, each after those of its names and terms; how many there are up to each."""
    counts = np.ones(len(positions), np.int64)
    data = log.gather(positions)
    led = np.flatnonzero(np.frombuffer(data, EVENT_DTYPE)["flags"] & _IS_LED)
    if not len(led):
        return positions, np.cumsum(counts)
    counts[led] += [lead_of(data, at * EVENT_BYTES) for at in led.tolist()]
    ends = np.cumsum(counts)
    return np.repeat(positions - ends + 1, counts) + np.arange(ends[-1]), ends


def _refuse_older(from_topic_seq: int, first: int) -> None:
    if from_topic_seq < first:
        raise TooOldError(from_topic_seq, first)


def _drop_below(positions: "array[int]", bound: int) -> None:
    view = np.frombuffer(positions, np.int64)
    count = int(np.searchsorted(view, bound))
    del view  # the array cannot be resized while a view on it exists
    del positions[:count]


def _part_of(positions: "array[int] | None", first: int, count: int) -> _Positions:
    if not positions or first >= len(positions) or count <= 0:
        return np.empty(0, np.int64)
    return np.frombuffer(positions[first : first + count], np.int64)
