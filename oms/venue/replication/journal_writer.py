"""The journal's end: the segment that is open, what is appended to it, and when it is on disk.

Called by journal.py. Promises: a record is written whole behind the one before, or the process
ends; a full segment is synced before the next one is begun, and the next one's header before its
first record, so only the last segment can have a torn end. An error of a write or sync is never
tried again.
"""

import os
import time
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import Final, NoReturn

from oms.runtime import system
from oms.venue.plane.log import SYNCS, WriterBase, record_bytes
from oms.venue.plane.log_constants import MARGIN_BYTES
from oms.venue.replication import journal_format as fmt
from oms.venue.replication.errors import JournalFullError
from oms.venue.replication.journal_index import SegmentIndex
from oms.venue.replication.journal_map import LogMap, Span
from oms.venue.replication.journal_recovery import Recovered, index_of
from oms.venue.replication.patient_open import open_patiently
from oms.venue.replication.segment_maker import SegmentMaker, segment_path
from oms.venue.replication.sync_thread import SyncThread

_SMALL_ENTRY_BYTES: Final = 256  # of one command, with its record
_REWRITE_BYTES: Final = 1 << 20  # at a time
_RECENT_S: Final = 0.1  # For this time, a sync of the thread also serves as a measurement.

OnFatal = Callable[[str, str], NoReturn]


class JournalWriter(WriterBase):
    """Appends records; `map` is the log they make, changed by the caller after each."""

    def __init__(
        self,
        folder: Path,
        found: Recovered,
        maker: SegmentMaker,
        *,
        cluster_id: int,
        node_id: str,
        on_fatal: OnFatal,
    ) -> None:
        """Go on where the last segment ends. Raises: OSError."""
        self._folder = folder
        self._cluster_id = cluster_id
        self._node_id = node_id
        self._on_fatal = on_fatal
        self._maker = maker
        self._thread: SyncThread | None = None
        self._clock: Callable[[], float] = time.monotonic
        self._requested_s = float("-inf")  # When the thread's latest sync began.
        self._thread_took_ns = 0
        self._map: LogMap = found.map
        self.spans: list[Span] = found.spans
        self._full_bytes = sum(span.end for span in found.spans[:-1])
        self.chain, self.records = found.chain, found.records
        self._synced_records = found.records
        self.number, self.offset = found.span.number, found.span.end
        self._crc = found.segment_crc  # of this segment up to `offset`, as it was written
        self.fd = os.open(segment_path(folder, self.number), os.O_RDWR | os.O_CLOEXEC)
        self._put_on_disk()
        self.capacity = os.fstat(self.fd).st_size
        self._plan_next()
        self._mark_fd = os.open(folder / "mark", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        self._write_mark()
        self.is_dirty = False
        self._may_use_reserve = False
        for index in found.unindexed:
            maker.write_index(index)

    @property
    def span(self) -> Span:
        """The segment that is open."""
        return self.spans[-1]

    @property
    def bytes_used(self) -> int:
        """Bytes written to the segments that are here."""
        return self._full_bytes + self.offset

    def forget_spans(self, count: int) -> list[int]:
        """The first segments are here no more; returns their numbers."""
        old = self.spans[:count]
        del self.spans[:count]
        self._full_bytes -= sum(span.end for span in old)
        return [span.number for span in old]

    def has_room(self, length: int) -> bool:
        """Whether an entry of `length` bytes can be added now and leaves the margin for records
        that must always fit. False on a disk without space, before the segment is full: the rest of
        it is the reserve (`allow_reserve`).
        """
        if self.is_low and not self._may_use_reserve:
            return False
        needed = self.offset + record_bytes(length) + MARGIN_BYTES
        return needed <= self.capacity or self._is_next_ready(hurry=True)

    @property
    def is_low(self) -> bool:
        """The disk has no space. Asked all the time, so a disk that fails while it is full is seen
        here: nothing is written then that would show it.
        """
        self._check_maker()
        return self._maker.is_low

    @property
    def has_reserve(self) -> bool:
        """Whether anything is left to write to while the disk has no space."""
        if self._maker.has_reserve or (self._is_next_requested and self._maker.is_ready):
            return True
        return self.offset + _SMALL_ENTRY_BYTES + MARGIN_BYTES <= self.capacity

    def allow_reserve(self, allowed: bool) -> None:  # noqa: FBT001  # a state, not an option
        """Whether the reserve may be used while the disk has no space."""
        if allowed != self._may_use_reserve:
            self._may_use_reserve = allowed
            self._maker.allow_reserve(allowed)

    def start_thread(self, clock: Callable[[], float]) -> int:
        """Return a descriptor that is readable when `finish_sync` must be called."""
        self._thread, self._clock = SyncThread(), clock
        return self._thread.fd

    def finish_sync(self) -> None:
        """Take the thread's result if there is one, and sync what was written meanwhile."""
        is_finished = self._syncing_records and self._collect_sync(wait=False)
        if is_finished and self._synced_records < self.records:
            self._request_sync()

    def _request_sync(self) -> None:
        assert self._thread is not None
        self._syncing_records, self._requested_s = self.records, self._clock()
        try:
            self._thread.start(self.fd)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))

    def _collect_sync(self, *, wait: bool) -> bool:
        assert self._thread is not None
        try:
            took_ns = self._thread.finish(wait=wait)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))
        if took_ns is None:
            return False
        records, self._syncing_records = self._syncing_records, 0
        self._thread_took_ns = took_ns
        self._note_synced(records, took_ns)
        return True

    def syncing_s(self) -> float:
        """Return for how long the thread's sync has been running, or 0."""
        return self._clock() - self._requested_s if self._syncing_records else 0.0

    def measure_sync(self) -> int:
        """Return the nanoseconds of a sync, without waiting for a disk that the thread uses."""
        if self._syncing_records or self._clock() - self._requested_s < _RECENT_S:
            return max(self._thread_took_ns, round(self.syncing_s() * 1e9))
        self._write_mark()
        began_ns = time.monotonic_ns()
        try:
            system.sync_data(self._mark_fd)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))
        took_ns = time.monotonic_ns() - began_ns
        SYNCS.note(took_ns)
        return took_ns

    def close(self, *, clean: bool) -> None:
        """Give the descriptors back; `clean=False` leaves the files as a killed process would."""
        if clean:
            self.sync()
            os.fsync(self._mark_fd)
        if self._thread is not None:
            self._thread.close()
        os.close(self.fd)
        os.close(self._mark_fd)

    def _put_on_disk(self) -> None:
        """Write again what was read back, and sync it, for replies will promise that it is on disk.
        A killed process leaves records that are only in the kernel's memory; and those of a sync
        that failed the kernel takes for written, so that a sync alone would not write them.
        """
        for offset in range(0, self.offset, _REWRITE_BYTES):
            length = min(_REWRITE_BYTES, self.offset - offset)
            os.pwrite(self.fd, os.pread(self.fd, length, offset), offset)
        system.sync_data(self.fd)

    def _plan_next(self) -> None:
        """From where on the next segment is made, and from where on in a hurry: not earlier, for
        filling it competes with the syncs of every node on the same disk.
        """
        self._notify_at = self.capacity // 2
        self._hurry_at = self.capacity * 3 // 4
        self._is_next_requested = False

    def _is_next_ready(self, *, hurry: bool) -> bool:
        """Whether the next segment may be begun; asks for it the first time."""
        if not self._is_next_requested:
            self._is_next_requested = True
            self._maker.request(self.number + 1)
        if hurry:
            self._maker.hurry()
        return self._maker.is_ready

    def _next_segment(self) -> None:
        """Close the full segment durably, then start the prepared one durably: recovery relies
        on every segment but the last being whole and on headers never being torn.
        """
        self._check_maker()
        if not self._is_next_ready(hurry=True):
            raise JournalFullError(self._maker.fault or "the next segment is still being created")
        self.sync()
        full = self._index()
        number, log = self.number + 1, self._map
        header = fmt.SegmentHeader(
            fmt.SEGMENT_VERSION, fmt.DURABILITY_DISK, self._cluster_id, self._node_id, number,
            log.last_index + 1, self.records, self.chain, log.last_term,
        )  # fmt: skip
        packed = fmt.pack_segment_header(header)
        try:
            fd = open_patiently(segment_path(self._folder, number), os.O_RDWR)
            os.pwrite(fd, packed, 0)
            system.sync_data(fd)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))
        os.close(self.fd)
        self._full_bytes += self.span.end
        self.spans.append(Span(number, header.first_index, header.term_before))
        self.fd, self.number = fd, number
        self.offset, self.capacity = fmt.SEGMENT_HEADER_BYTES, os.fstat(fd).st_size
        self._crc = zlib.crc32(packed)
        self._plan_next()
        self._maker.write_index(full)  # not earlier: a segment is full once another was begun

    def _check_maker(self) -> None:
        if self._maker.broken is not None:
            self._on_fatal("journal_io_error", self._maker.broken)

    def _index(self) -> SegmentIndex:
        """Of the segment that is open and full."""
        self.span.end = self.offset
        crc = zlib.crc32(bytes(self.capacity - self.offset), self._crc)
        return index_of(
            self._map, self.span, cluster_id=self._cluster_id, segment=(self.capacity, crc),
            records=self.records, chain=self.chain,
        )  # fmt: skip
