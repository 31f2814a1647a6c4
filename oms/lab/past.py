"""Opens a venue's own log as a market, at any moment of it.

Called by `Market.open` and `oms at`. The engine repeats the log, so the digest is that of the
venue's nodes. Snapshots of a long log are kept in a file beside it, from which any moment is
reached soon. If that file is missing, or belongs to another log, it is made again.
"""

import mmap
import re
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Final

import msgspec

from oms._core.engine import Engine, Tape
from oms.admin.suggestions import there_are
from oms.admin.trading_day import zone
from oms.bounds import EVENT_BYTES
from oms.config import SettingsError, VenueConfig
from oms.datadir.folder import load_node, open_folder
from oms.errors import InvalidArgument, StorageError
from oms.lab.broker import broker_for
from oms.lab.day_clock import DayClock
from oms.lab.events import Events
from oms.lab.moments import Moment
from oms.lab.venue import Venue
from oms.local.backup import followed
from oms.local.backup.kept import FILE, damaged, read_backup
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.messages.records import BATCH_MARKER, BATCH_VERSION
from oms.runtime.output_files import replaced_file
from oms.venue.history.log_files import LogFile, numbered
from oms.venue.history.log_header import MAGIC, Description, has_header, unreadable
from oms.venue.history.safe_text import date_text
from oms.venue.node.events.event_file import ARCHIVE
from oms.venue.replication.journal_reader import JournalReader

MOMENTS_MAX: Final = 16
MOMENTS_BYTES_MAX: Final = 1 << 28  # of all snapshots of a log
MOMENT_EVERY_BYTES: Final = 1 << 27  # between two snapshots; a shorter log has none
FOREVER_NS: Final = 1 << 62
_SEARCHED_BYTES: Final = 1 << 20  # of the log, whose events are in memory at once
_DAY_EVENTS: Final = re.compile(
    b"[%b]" % re.escape(bytes((EventKind.DAY_STARTED, EventKind.DAY_ENDED)))
)


class Moments(msgspec.Struct, frozen=True, array_like=True):
    """The content of the file beside a log, which is identified by size and time."""

    size: int
    changed_ns: int
    found: list[Moment]  # the last one is at the log's end


class Past:
    """A log, and the way to any moment of it."""

    def __init__(self, path: Path) -> None:
        """`path`: a saved log, a venue's data folder, or a backup. Raises: SettingsError."""
        self.data, self.description = _read_folder(path) if path.is_dir() else _map_file(path)
        try:
            zone(self.description.time_zone)
        except ValueError as error:
            raise unreadable(path, str(error), "install or upgrade the package tzdata") from error
        try:
            self._moments = _find_moments(path, self.data)
        except ValueError:
            deque(LogFile(path).entries(), 0)  # its error names the damaged entry
            raise
        self.first_ns = Tape(self.data).next_ns
        self._last = Engine(is_embedded=True)
        self._last.restore(self._moments[-1].state)

    @property
    def config(self) -> VenueConfig:
        """The configuration of a market that is opened from the log. It has only the time zone."""
        time_zone = self.description.time_zone
        return VenueConfig(
            instruments=[], participants=[], accounts=[], users=[], time_zone=time_zone
        )

    def until_ns(self, at: str | None, date: int = 0) -> int:
        """Like `moment_ns`, but without a time it is later than the whole log."""
        return FOREVER_NS if at is None else self.moment_ns(at, date)

    def moment_ns(self, at: str, date: int = 0) -> int:
        """A time of day on a date, or on the last trading date. Raises: SettingsError."""
        directory, time_zone = self._last.directory(), self.description.time_zone
        midnight_ns, last_ns = directory.midnight_ns, self._last.last_timestamp_ns
        if date not in (0, directory.trading_date):
            midnight_ns, ended_ns = self._earlier_day(date)
            evening_ns = DayClock(midnight_ns, time_zone).end_of_date_ns(midnight_ns)
            last_ns = min(last_ns, max(ended_ns, evening_ns))
        return moment_of(at, midnight_ns, (self.first_ns, last_ns), time_zone=time_zone)

    def _earlier_day(self, date: int) -> tuple[int, int]:
        """The midnight of a date, and the end of its trading day or 0. Raises: SettingsError."""
        engine, tape = Engine(is_embedded=True), Tape(self.data)
        midnights = dict[int, int]()
        while tape.at < len(self.data):
            events, tape.end = bytearray(), tape.at + _SEARCHED_BYTES
            engine.play(tape, FOREVER_NS, 0, None, events)
            for found in _DAY_EVENTS.finditer(events[::EVENT_BYTES]):
                event = unpack_event(bytes(events), found.start() * EVENT_BYTES)
                if event.kind == EventKind.DAY_STARTED:
                    midnights[event.order_id] = event.price
                elif event.order_id == date:
                    return midnights[date], event.timestamp_ns
        if before := [one for one in midnights if one < date]:
            clock = DayClock(midnights[before[-1]], self.description.time_zone)
            midnight_ns = clock.midnight_ns(date)
            if midnight_ns <= self._last.last_timestamp_ns:
                return midnight_ns, 0
        raise InvalidArgument(
            what=f"the log has no trading day {date_text(date)}",
            why=there_are(map(date_text, midnights), date_text(date)),
            do="choose a date from the first trading day to the log's last entry",
            read="docs/explaining-orders.md, Inspect a venue at an earlier time",
        )

    def open(self, until_ns: int) -> tuple[Venue, Tape]:
        """The venue at that moment, and the rest of the log."""

        def events_before() -> bytearray:
            events, before = bytearray(), Tape(self.data)
            before.end = tape.at
            Engine(is_embedded=True).play(before, FOREVER_NS, 0, None, events)
            return events

        tape = Tape(self.data)
        venue, near = Venue(0, Events(events_before)), b""
        for moment in self._moments:
            if moment.time_ns <= until_ns:
                near, tape.at = moment.state, moment.end
        if near:
            venue.engine.restore(near)
        venue.engine.play(tape, until_ns)
        venue.moments.found += [one for one in self._moments if one.end <= tape.at]
        venue.go_on(self.data[: tape.at])
        if broker := broker_for(venue.directory):
            venue.use_broker(broker)
        return venue, Tape(self.data, at=tape.at)

    def parts(self) -> list[tuple[Moment, Moment]]:
        """The start and the end of each part of the log between two snapshots, the latest first."""
        return list(pairwise([Moment(0, 0, b""), *self._moments]))[::-1]

    def events_between(self, start: Moment, end: int) -> Iterator[tuple[bytearray, int]]:
        """The events up to the offset `end`, in pieces, each with the number of earlier events."""
        engine, tape = Engine(is_embedded=True), Tape(self.data, at=start.end)
        if start.state:
            engine.restore(start.state)
        while tape.at < end:
            events, skipped = bytearray(), engine.event_seq
            tape.end = min(tape.at + _SEARCHED_BYTES, end)
            engine.play(tape, FOREVER_NS, 0, None, events)
            yield events, skipped

    def endings(self, size_max: int) -> Iterator[tuple[Venue, int]]:
        """The venue at the end of the log, with the events of ever longer endings of the log.

        Each adds one of the `parts`, and comes with the number of earlier events. No ending has
        more than `size_max` bytes.
        """
        venue, events = Venue(0), bytearray()
        venue.engine.restore(self._moments[-1].state)
        venue.moments.found += self._moments
        venue.go_on(self.data)
        for start, end in self.parts():
            if len(self.data) - start.end > size_max:
                return
            engine = Engine(is_embedded=True)
            tape, earlier = Tape(self.data, at=start.end), bytearray()
            if start.state:
                engine.restore(start.state)
            skipped, tape.end = engine.event_seq, end.end
            engine.play(tape, FOREVER_NS, 0, None, earlier)
            earlier += events
            events = earlier
            venue.events = Events(partial(_itself, events), venue.engine.event_seq)
            yield venue, skipped


def _itself(events: bytearray) -> bytearray:
    return events


def moment_of(
    at: object, midnight_ns: int, between: tuple[int, int], recorded_in: str = "", *,
    time_zone: str = "UTC",
) -> int:  # fmt: skip
    """The first instant `between` two others at which the wall clock shows the time `at`.

    `recorded_in` is the time zone of a recording. A log has `time_zone` instead, and only its
    trading day from `midnight_ns` is searched. Raises: SettingsError.
    """
    refusal = partial(_no_such_moment, at, is_recording=bool(recorded_in))
    if not isinstance(at, str):
        raise refusal(f'at= must be a string such as "10:15:03.250", not a {type(at).__name__}')
    wall = DayClock(midnight_ns, recorded_in or time_zone)
    origin_ns = between[0] if recorded_in else midnight_ns
    first_ns, last_ns = max(between[0], origin_ns), between[1]
    try:
        moment_ns = wall.find(at, origin_ns, (first_ns, last_ns))
        if moment_ns is None and between[0] == midnight_ns:
            # Rows just before midnight are moved to it, and "24:10" counts from their own date.
            moment_ns = wall.find(at, midnight_ns - 1, between)
    except ValueError as error:
        raise refusal(str(error)) from None
    if moment_ns is not None:
        return moment_ns
    period = wall.period_text(first_ns, max(first_ns, last_ns))
    if recorded_in:
        raise refusal(f"the recording has entries {period} ({recorded_in})")
    raise refusal(f"on {wall.date_text(midnight_ns)}, the log has entries {period}")


def is_log(path: Path) -> bool:
    """Whether it is a venue's log or folder, rather than a recording of another exchange."""
    if not path.is_file():
        return path.is_dir()  # Reading a pipe here would discard the start of its recording.
    with suppress(OSError), path.open("rb") as file:
        start = file.read(len(MAGIC))
        return has_header(start) or start.startswith(bytes((BATCH_MARKER, BATCH_VERSION)))
    return False


def _map_file(path: Path) -> tuple[memoryview, Description]:
    log = LogFile(path)
    with path.open("rb") as file:
        data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
    return memoryview(data)[log.header.size :], log.header.description


def _read_folder(path: Path) -> tuple[memoryview, Description]:
    """The log of one node of a venue, which may be running, or that of a backup."""
    if (path / FILE).exists():
        kept = read_backup(path)
        data, name = kept.node(path).path, kept.node_id
        cluster_id, last, time_zone = kept.cluster_id, kept.log_index, kept.time_zone
        end = followed.read_end(path, kept)
        followed.check_entries(path, kept, end)
        later = [one for one in followed.read_entries(path, kept, end) if one.batch]
    else:
        folder = open_folder(path)
        name = next(one.node_id for one in folder.venue.nodes if not folder.is_lost(one.node_id))
        node = load_node(folder, name)
        data, cluster_id, last = Path(node.data), node.cluster_id, None
        later, time_zone = [], folder.venue.time_zone
    with JournalReader(
        data / "journal", cluster_id=int(cluster_id, 16), node_id=name, archive=data / ARCHIVE
    ) as reader:
        if reader.first_index > 1:
            raise StorageError(
                what=f"the log in {path} does not start at the first entry",
                why=f"the oldest entry on node {name} is {reader.first_index:,}",
                do=(
                    "use the directory of a node that has the complete archive, or a log that "
                    "was exported earlier"
                ),
                read="docs/logs.md, Inspect and verify the log",
            )
        if last is not None and reader.last_index < last:
            raise damaged(path, str(reader.damage or f"its log ends at {reader.last_index:,}"))
        batches = [
            numbered(one.log_index, one.batch) for one in reader.entries(1, last) if one.is_ours
        ]
    batches += (numbered(one.log_index, one.batch) for one in later)
    return memoryview(b"".join(batches)), Description(time_zone)


def _find_moments(path: Path, data: memoryview) -> list[Moment]:
    """The snapshots beside the log, or new ones. Raises: ValueError without a whole entry."""
    kept, changed_ns = path.with_name(f"{path.name}.moments"), path.stat().st_mtime_ns
    with suppress(OSError, ValueError):  # msgspec's errors are ValueErrors
        moments = msgspec.msgpack.decode(kept.read_bytes(), type=Moments)
        Engine(is_embedded=True).restore(moments.found[-1].state)
        if (moments.size, moments.changed_ns) == (len(data), changed_ns):
            return moments.found
    found = _make_moments(data)
    if len(found) > 1 and path.is_file():
        # The snapshots are not kept if they cannot be written, or if another file has their name.
        with suppress(OSError), replaced_file(kept, _has_moments, mode=0o600) as file:
            file.write(msgspec.msgpack.encode(Moments(len(data), changed_ns, found)))
    return found


def _has_moments(path: Path) -> bool:
    try:
        msgspec.msgpack.decode(path.read_bytes(), type=Moments)
    except ValueError:
        return False
    return True


def _make_moments(data: memoryview) -> list[Moment]:
    engine, tape = Engine(is_embedded=True), Tape(data)
    found: list[Moment] = []
    while tape.at < len(data):
        if sum(len(one.state) for one in found) > MOMENTS_BYTES_MAX:
            del found[::2]
        tape.end = tape.at + max(MOMENT_EVERY_BYTES, len(data) // MOMENTS_MAX)
        engine.play(tape, FOREVER_NS)
        found.append(Moment(tape.at, engine.last_timestamp_ns, engine.snapshot()))
    return found


def _no_such_moment(at: object, why: str, *, is_recording: bool) -> SettingsError:
    if is_recording:
        return InvalidArgument(
            what=f"cannot start the recorded day at {at!r}",
            why=why,
            do="give at= a time of day that is within the recording",
            read="docs/reference/backtest-instruments.md, The instrument",
        )
    return InvalidArgument(
        what=f"cannot open the log at the time {at!r}",
        why=why,
        do="specify a time of day that is within that trading day",
        read="docs/lab.md",
    )
