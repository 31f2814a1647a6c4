"""One file of event records, read only: the current day's, or that of a day in the archive.

Called by the snapshot's helper thread, by a start, by replays of older days and by the offline
verbs. Its first record has a number, from which `base` follows, and record n stands at
(n - 1 - base) x 128. No byte is written. Clients get only what `read_checked` returns.
"""

import contextlib
import os
import zlib
from bisect import bisect_left
from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind
from oms.messages.event_records import place_of
from oms.runtime import system
from oms.venue.node.rejections import EventsDamaged
from oms.venue.replication.errors import NO_SPACE
from oms.venue.replication.packed_file import PACKED, PackedFile, is_packed

if TYPE_CHECKING:
    from oms.venue.plane.node import EventChecksums

EVENTS: Final = "events.log"
ARCHIVE: Final = "archive"
CRC_RECORDS: Final = 8_192  # read at a time for the checksum
_SEQ_OFFSET: Final = place_of("event_seq")
_TOPIC_OFFSET: Final = place_of("topic_seq")

Version = tuple[int, int]  # A file's version changes when it is replaced or written.


def version_of(status: os.stat_result) -> Version:
    return status.st_ino, status.st_mtime_ns


def seq_at(data: bytes, offset: int = 0) -> int:
    return int.from_bytes(data[offset + _SEQ_OFFSET : offset + _SEQ_OFFSET + 8], "little")


def topic_seq_at(record: bytes) -> int:
    """topic_seq of a record; 0 when it has none."""
    return int.from_bytes(record[_TOPIC_OFFSET : _TOPIC_OFFSET + 8], "little")


class SyncFailed(OSError):
    """A sync has failed, and not for lack of space. A later sync may succeed without the data."""


class EventFile:
    """Records (base, event_seq] of a file; what is written behind its end later is not seen."""

    def __init__(
        self,
        fd: int,
        base: int | None = None,
        event_seq: int | None = None,
        *,
        packed: PackedFile | None = None,
        node: Path | None = None,
        rolled: deque[Path] | None = None,
    ) -> None:
        """Owns `fd`. Base and end are looked up in the file unless the caller knows them. `node`:
        the folder of the node whose current file it is; `rolled`: its files of days that are over
        and that nobody has synced.
        """
        self._fd = fd
        self._packed = packed
        self._pread = partial(os.pread, fd) if packed is None else packed.read
        self._node = node
        self._rolled = deque[Path]() if rolled is None else rolled
        size = os.fstat(fd).st_size if packed is None else packed.size
        first = self._pread(EVENT_BYTES, 0)
        if base is None and not seq_at(first):
            size = 0  # a hole: what belongs there is being fetched
        self.base = max(0, seq_at(first) - 1) if base is None and first else base or 0
        self.event_seq = self.base + size // EVENT_BYTES if event_seq is None else event_seq
        self.odd_bytes = size % EVENT_BYTES
        self.path: Path | None = None  # Only `open` sets the path.
        self.checksums: EventChecksums | None = None  # Only a running node has them.
        self.damaged_version: Version | None = None  # A read has found this version damaged.

    @classmethod
    def open(cls, path: Path) -> "EventFile":
        """Open a file, packed or not, also if it is packed meanwhile. Raises: OSError."""
        if not (is_packed(path) or path.exists()):
            path = path.with_name(path.name + PACKED)
        fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        try:
            file = cls(fd, packed=PackedFile(fd) if is_packed(path) else None)
        except OSError:
            os.close(fd)
            raise
        file.path = path
        return file

    def has(self, event_seq: int) -> bool:
        """Whether the file reaches to `event_seq` and holds that record in its place."""
        if event_seq == self.base:
            return True
        record = self.read(event_seq, 1)
        return len(record) == EVENT_BYTES and seq_at(record) == event_seq

    def last_in_place(self) -> int:
        """Number of the last record that stands where it belongs, the base if none does: a power
        cut may have left anything behind what was synced.
        """
        end = self.event_seq
        while end > self.base:
            start = max(self.base, end - CRC_RECORDS)
            data = self.read(start + 1, end - start)
            for event_seq in range(start + len(data) // EVENT_BYTES, start, -1):
                if seq_at(data, (event_seq - 1 - start) * EVENT_BYTES) == event_seq:
                    return event_seq
            end = start
        return self.base

    def read(self, from_event_seq: int, count: int) -> bytes:
        """Records from that number on, as far as there are any."""
        count = min(count, self.event_seq - from_event_seq + 1)
        if count <= 0 or from_event_seq <= self.base:
            return b""
        offset = (from_event_seq - 1 - self.base) * EVENT_BYTES
        return self._pread(count * EVENT_BYTES, offset)

    def read_intact(self, from_event_seq: int, count: int) -> bytes:
        """Like `read`, but only up to the first record that a power cut has lost."""
        data = self.read(from_event_seq, count)
        data = data[: len(data) - len(data) % EVENT_BYTES]
        numbers = memoryview(data).cast("Q")[_SEQ_OFFSET // 8 :: EVENT_BYTES // 8].tolist()
        if numbers == list(range(from_event_seq, from_event_seq + len(numbers))):
            return data
        intact = next(at for at, number in enumerate(numbers) if number != from_event_seq + at)
        return data[: intact * EVENT_BYTES]

    def read_checked(self, from_event_seq: int, count: int) -> bytes:
        """Like `read`. Raises: EventsDamaged, unless all of these records are intact."""
        if self.checksums is None:
            data = self.read_intact(from_event_seq, count)
            intact = len(data) // EVENT_BYTES
        else:
            data = self.read(from_event_seq, count)
            intact = self.checksums.count_intact(data, from_event_seq)
        if from_event_seq > self.base and intact < min(count, self.event_seq - from_event_seq + 1):
            self.note_damage()
            raise EventsDamaged(f"at event {from_event_seq + intact} in the archive")
        return data

    def note_damage(self) -> None:
        self.damaged_version = version_of(os.fstat(self._fd))

    def is_whole_day(self, node: Path) -> bool:
        """Whether every record is in its place, and none is missing at the end.

        A file is archived before it is synced. If a power cut tears it, and the node then catches
        up from a snapshot, no replay writes the file again.
        """
        at, has_ended = self.base + 1, False
        while data := self.read_intact(at, CRC_RECORDS):
            kinds = data[::EVENT_BYTES]
            started, ended = kinds.rfind(EventKind.DAY_STARTED), kinds.rfind(EventKind.DAY_ENDED)
            has_ended = has_ended if started == ended else ended > started
            at += len(kinds)
        is_intact = at > self.event_seq and not self.odd_bytes
        return is_intact and (has_ended or self.is_continued(node))

    def is_continued(self, node: Path) -> bool:
        """Whether another file in a node's directory begins right after this one.

        That proves the end of a day without DAY_ENDED. Before release 0.34.1, that event could
        share an entry with the start of the next day, and was then stored in that day's file.
        """
        if self.event_seq == self.base:
            return False
        for path in (node / EVENTS, *archived(node)):
            with _first_usable([path]) as file:
                if file is not None and file.base == self.event_seq:
                    return True
        return False

    def kinds(self, from_event_seq: int) -> bytes:
        """The kinds of the records from that number on, as many as are read at once."""
        if self._packed is None:
            return self.read(from_event_seq, CRC_RECORDS)[::EVENT_BYTES]
        return self._packed.first_bytes(from_event_seq - 1 - self.base)

    def crc(self, after: int, event_seq: int, crc: int = 0) -> int | None:
        """crc32 of the records (after, event_seq], going on from `crc`; None: one is missing."""
        if after < self.base or event_seq > self.event_seq:
            return None
        at = after
        while at < event_seq:
            data = self.read(at + 1, min(CRC_RECORDS, event_seq - at))
            if not data or len(data) % EVENT_BYTES:
                return None
            crc = zlib.crc32(data, crc)
            at += len(data) // EVENT_BYTES
        return crc

    def sync(self) -> None:
        """Put on disk what the file holds. If it is a node's current one, its name too, and the
        files of the days before: all were renamed at a change of day.
        Raises: SyncFailed, or another OSError after which the call may be repeated.
        """
        _sync_descriptor(self._fd, system.sync_data)
        if self._node is None:
            return
        while self._rolled:  # the loop's thread may add one meanwhile
            path = self._rolled[0]
            with contextlib.suppress(FileNotFoundError):  # taken away meanwhile
                _sync(path)
                _sync(path.parent)
                _sync(path.parent.parent)
            self._rolled.popleft()
        _sync(self._node)

    def close(self) -> None:
        os.close(self._fd)


def _sync(path: Path) -> None:
    """Put a file's bytes, or a folder's names, on disk."""
    fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        _sync_descriptor(fd, os.fsync)
    finally:
        os.close(fd)


def _sync_descriptor(fd: int, sync: Callable[[int], None]) -> None:
    try:
        sync(fd)
    except OSError as error:
        if error.errno in NO_SPACE:
            raise
        # The kernel now regards the lost pages as written. The next start must check the disk's.
        drop_pages = getattr(os, "POSIX_FADV_DONTNEED", None)
        if drop_pages is not None and hasattr(os, "posix_fadvise"):
            with contextlib.suppress(OSError):
                os.posix_fadvise(fd, 0, 0, drop_pages)
        raise SyncFailed(error.errno, f"cannot sync the event log: {error.strerror}") from error


def archived(node: Path) -> Iterator[Path]:
    """Event files of days that are over, the newest first; `node` is the node's folder."""
    days = {path.parent: path for path in (node / ARCHIVE).glob(f"*/{EVENTS}{PACKED}")}
    days |= {path.parent: path for path in (node / ARCHIVE).glob(f"*/{EVENTS}")}
    yield from (days[day] for day in sorted(days, reverse=True) if day.name.isdecimal())


def read_archived(node: Path, from_event_seq: int, count: int) -> bytes:
    """Records of days that are over, from one day at a time; empty when no file has them."""
    with contextlib.suppress(OSError), archived_file(node, from_event_seq) as file:
        return b"" if file is None else file.read_intact(from_event_seq, count)
    return b""


def archived_file(
    node: Path, event_seq: int
) -> contextlib.AbstractContextManager[EventFile | None]:
    """Open the newest archived file that begins with this event or earlier. It may end earlier."""
    days = list(archived(node))

    def begins_before(number: int) -> bool:
        with _first_usable(days[number:]) as file:
            return file is None or file.base < event_seq

    return _first_usable(days[bisect_left(range(len(days)), True, key=begins_before) :])


@contextlib.contextmanager
def _first_usable(paths: list[Path]) -> Iterator[EventFile | None]:
    """Open the first file that has a first record. Any other file has no place among the days."""
    for path in paths:
        try:
            file = EventFile.open(path)
        except OSError:
            continue
        with contextlib.closing(file):
            if file.event_seq > file.base:
                yield file
                return
    yield None


class _Day(NamedTuple):
    """A file with the events after `base`, up to `event_seq`."""

    path: Path
    base: int
    event_seq: int


class AllEvents:
    """Every record that a node has kept, of all days, as one: the archive and the current file.

    Records that are appended later are not seen. Only one archived file is open at a time.
    """

    def __init__(self, current: Path) -> None:
        """`current` is the node's events.log, which need not be there. Raises: OSError."""
        self._current = current
        self._days: list[_Day] = []
        self._open: dict[Path, EventFile] = {}
        self.odd_bytes = 0
        for path in (*reversed(list(archived(current.parent))), current):
            try:
                file = self._file_at(path)
            except OSError as error:
                if path == current and not isinstance(error, FileNotFoundError):
                    raise
                continue  # An archived day that cannot be opened counts as missing.
            self._days.append(_Day(path, file.base, file.event_seq))
            self.odd_bytes = file.odd_bytes
        self.event_seq = max((day.event_seq for day in self._days), default=0)
        self._days.sort(key=lambda day: day.base)

    def _file_at(self, path: Path) -> EventFile:
        if path not in self._open:
            for other in self._open.keys() - {self._current}:
                self._open.pop(other).close()
            self._open[path] = EventFile.open(path)
        return self._open[path]

    def file_of(self, event_seq: int) -> tuple[Path, EventFile] | None:
        """The newest file that has a record."""
        count = bisect_left(self._days, event_seq, key=lambda day: day.base)
        for at in reversed(range(count)):
            if event_seq <= (day := self._days[at]).event_seq:
                return day.path, self._file_at(day.path)
        return None

    def kinds(self, from_event_seq: int) -> bytes:
        found = self.file_of(from_event_seq)
        return b"" if found is None else found[1].kinds(from_event_seq)

    def read(self, from_event_seq: int, count: int) -> bytes:
        data = b""
        while count > 0:
            found = self.file_of(from_event_seq)
            if found is None:
                break
            part = found[1].read(from_event_seq, count)
            if not part:
                break
            data += part
            from_event_seq += len(part) // EVENT_BYTES
            count -= len(part) // EVENT_BYTES
        return data

    def place(self, event_seq: int) -> str:
        """A record's place, as text."""
        found = self.file_of(event_seq)
        if found is None:
            return f"event {event_seq}"
        path, file = found
        name = path.relative_to(self._current.parent)
        return f"event {event_seq}, byte {(event_seq - 1 - file.base) * EVENT_BYTES} of {name}"

    def crc(self, after: int, event_seq: int) -> int | None:
        """crc32 of the records (after, event_seq] of one day; None: one is missing."""
        if after == event_seq:
            return 0
        for day in reversed(self._days):
            if day.base <= after and event_seq <= day.event_seq:
                return self._file_at(day.path).crc(after, event_seq)
        return None

    def close(self) -> None:
        while self._open:
            self._open.popitem()[1].close()
