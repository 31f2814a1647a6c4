"""Provides the index of the previous trading day's file: its topics and its sessions' streams.

A process that has ended that day already has the index. Any other process builds the index after
rejoining the cluster, or when a client needs the index. The file may still have to be fetched from
another node. A large file is indexed on a thread, which releases the GIL after every chunk.
"""

import contextlib
import errno
import threading
import zlib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind
from oms.runtime import affinity
from oms.venue.node.events import archive_fetch, day_checksum
from oms.venue.node.events.admin_marks import AdminMarks
from oms.venue.node.events.event_file import EventFile, archived, version_of
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.session_streams import FileStreams, Table
from oms.venue.node.rejections import EventsDamaged
from oms.venue.plane.node import EventChecksums
from oms.venue.replication.errors import SCARCE
from oms.wire.event_positions import add_positions

CHUNK_RECORDS: Final = 1_024  # A chunk of this many records is indexed in about 0.1 ms.
# A file with at most this many records is indexed without a thread, which blocks the node's loop
# for a few milliseconds.
INLINE_RECORDS_MAX: Final = 1 << 15
RECHECK_NS: Final = 1_000_000_000
_WHERE: Final = "in the last day of the archive"


class StillIndexingError(Exception):
    """The previous day's file is still being indexed, so the request must be repeated later."""


@dataclass
class DayIndex:
    """The index of one day's event file, which is `streams.file`.

    It has the positions of each session's, account's and instrument's events.
    """

    streams: FileStreams
    accounts: Table = field(default_factory=dict)
    instruments: Table = field(default_factory=dict)
    admin_marks: AdminMarks = field(default_factory=AdminMarks)


def index_day(file: EventFile) -> DayIndex | None:
    """Build the index of one day's event file, or return None if a power cut has torn the file.

    A torn file cannot be used, because records are found by their position.
    """
    streams, position = FileStreams(file), 0
    day = DayIndex(streams)
    tables = day.accounts, day.instruments, streams.current
    while data := file.read_intact(file.base + 1 + position, CHUNK_RECORDS):
        day.admin_marks.note(data)
        for offset in add_positions(data, position, *tables, {}, streams.ended):
            if data[offset] == EventKind.DAY_STARTED:
                streams.start_day(position + offset // EVENT_BYTES)
            elif data[offset] == EventKind.CARRIED:
                streams.drop_empty_run(data, offset)
        position += len(data) // EVENT_BYTES
    return day if file.base + position == file.event_seq else None


class _Indexing:
    """Indexes one event file, on a thread if it is large, and closes the file in the end.

    A file whose last event is not `end_seq` is only checked for damage.
    """

    def __init__(self, file: EventFile, node: Path, end_seq: int) -> None:
        self.day: DayIndex | None = None
        self.is_done = False
        self.is_damaged = True  # `is_damaged` is meaningful only once `is_done` is true.
        self._file = file
        self._node = node
        self._end_seq = end_seq
        if file.event_seq - file.base <= INLINE_RECORDS_MAX:
            self._index()
            return
        try:
            threading.Thread(target=self._run, name="previous day", daemon=True).start()
        except RuntimeError:  # If the system cannot start a thread, index the file on this one.
            self._index()

    def _run(self) -> None:
        affinity.unpin()
        self._index()

    def _index(self) -> None:
        try:
            with contextlib.suppress(OSError, EventsDamaged):
                if self._file.event_seq == self._end_seq:
                    self.day = index_day(self._file) if self._take_checksums() else None
                    self.is_damaged = self.day is None
                else:
                    self.is_damaged = self._is_short() or not self._file.is_whole_day(self._node)
        finally:
            self.is_done = True

    def _is_short(self) -> bool:
        """Return whether the file lacks the last of the previous day's events.

        A DAY_ENDED event does not prove that the file is complete, because events can follow it.
        """
        saved = day_checksum.load(self._node, event_seq=self._end_seq)
        return saved is not None and saved.base < self._file.event_seq < self._end_seq

    def _take_checksums(self) -> bool:
        """Compute each record's checksum for later reads, and return whether the file is unchanged.

        The file is compared with the CRC that was saved when the day ended, if there is one.
        """
        file, crc = self._file, 0
        file.checksums = EventChecksums(file.base)
        for first_seq in range(file.base + 1, file.event_seq + 1, CHUNK_RECORDS):
            crc = zlib.crc32(file.read_checked(first_seq, CHUNK_RECORDS), crc)
        saved = day_checksum.load(self._node, event_seq=file.event_seq)
        return saved is None or saved.base != file.base or saved.crc == crc

    def __del__(self) -> None:
        """Close the file when its last user is gone, because the thread can outlive the day."""
        self._file.close()


class PreviousDay:
    """Provides the index of the previous trading day's event file, and builds it if necessary.

    `known` is that index, if this process built it while the day's events were written.
    """

    def __init__(self, log: EventLog, known: DayIndex | None = None) -> None:
        self._log = log
        self._known = known
        self._indexing: _Indexing | None = None
        # This identifies the version of the file that was last indexed, so that a damaged file is
        # read again only after it has been replaced.
        self._tried = (0, 0)
        self._is_prepared = False
        self._is_unreadable = False
        self._recheck_ns = 0

    def prepare(self) -> None:
        """Begin to build the index, so that the first client does not have to wait for it."""
        if not self._is_prepared:
            self._is_prepared = True
            with contextlib.suppress(StillIndexingError, EventsDamaged):
                self.get()

    @property
    def ready(self) -> DayIndex | None:
        """The previous day's index, or None until it is complete."""
        return self._known if self._indexing is None else self._indexing.day

    @property
    def file(self) -> EventFile | None:
        """The previous day's event file, or None until its index is complete."""
        file = self.ready and self.ready.streams.file
        return file if isinstance(file, EventFile) else None

    @property
    def is_damaged(self) -> bool:
        """Whether the indexing or a later read has found the file damaged."""
        if (file := self.file) is not None:
            return file.damaged_version is not None
        indexing = self._indexing
        return self._is_unreadable or bool(indexing and indexing.is_done and indexing.is_damaged)

    def recheck(self, now_ns: int) -> None:
        """Index a damaged file again if it has been replaced, although no client asks for it."""
        if now_ns < self._recheck_ns or not self.is_damaged:
            return
        self._recheck_ns = now_ns + RECHECK_NS
        with contextlib.suppress(OSError, StillIndexingError, EventsDamaged):
            if (file := self.file) is not None:
                path = next(archived(self._log.folder), None)
                if path is not None and version_of(path.stat()) == file.damaged_version:
                    return
                self._known, self._indexing, self._tried = None, None, (0, 0)
            self.get()

    @property
    def is_being_fetched(self) -> bool:
        """Whether this node lacks the day, and may still get it from another node."""
        is_missing = self._log.base > 0 and self.ready is None
        return is_missing and (self._log.folder / archive_fetch.MARKER).exists()

    def get(self) -> DayIndex | None:
        """Return the previous day's index, or None if this node lacks that day's file.

        Raises: StillIndexingError, EventsDamaged.
        """
        if self._known is not None or not self._log.base:
            return self._known
        if self._indexing is None or (self._indexing.is_done and self._indexing.day is None):
            self._is_unreadable = False
            try:
                self._begin()
            except OSError as error:
                if error.errno in SCARCE:
                    raise StillIndexingError from error
                if error.errno != errno.ENOENT:
                    self._is_unreadable = True
                    raise EventsDamaged(_WHERE) from error
        if self._indexing is None:
            return None
        if not self._indexing.is_done:
            raise StillIndexingError
        # Report damage rather than expired messages, because other nodes still have the messages.
        if self._indexing.is_damaged:
            raise EventsDamaged(_WHERE)
        return self._indexing.day

    def _begin(self) -> None:
        path = next(archived(self._log.folder), None)
        if path is None:
            self._indexing, self._tried = None, (0, 0)
            return
        if (version := version_of(path.stat())) == self._tried:
            return
        self._indexing = _Indexing(EventFile.open(path), self._log.folder, self._log.base)
        self._tried = version
