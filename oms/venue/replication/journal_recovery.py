"""Reads a journal's files when a node starts: walk, check, and cut a torn tail.

Called by journal.py before anything is appended. Promises: every byte that matters is checked; a
record that was once known to be on disk and is not whole now is damage and is refused with its
index; only what no sync ever covered, at the very end, is cut off (and zeroed, so that nothing
stale is left behind the end). Full segments are checked by one checksum each if they have an index
(journal_index.py), and else record by record, as the last one always is. The log begins with the
lowest segment that is not archived; the figures in its header stand for those before it.
"""

import os
import zlib
from pathlib import Path

from oms.errors import StorageError
from oms.venue.plane.log import pack_position, record_bytes
from oms.venue.plane.log_constants import KIND_BASE, KIND_ENTRY, KIND_TRUNCATION
from oms.venue.replication import journal_format as fmt
from oms.venue.replication import journal_index
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_archive import check_numbers, first_segment
from oms.venue.replication.journal_index import SegmentIndex
from oms.venue.replication.journal_map import LogMap, Span
from oms.venue.replication.segment_maker import (
    remove_unfinished,
    segment_numbers,
    segment_path,
    sync_folder,
)
from oms.venue.replication.wrong_bit import has_wrong_bit


class Recovered:
    """The state of a journal after its last whole record."""

    def __init__(self) -> None:
        self.map = LogMap()
        self.spans: list[Span] = []
        self.chain = 0
        self.records = 0
        self.truncations = 0  # of the segments that were walked
        self.segment_crc = 0  # of the last segment up to its end
        self.unindexed: list[SegmentIndex] = []  # full segments whose index must be written

    @property
    def span(self) -> Span:
        """The segment written last."""
        return self.spans[-1]

    def enter(
        self,
        folder: Path,
        head: bytes,
        number: int,
        owner: tuple[int, str],
        *,
        is_torn: bool = False,
    ) -> bool:
        """Begin the next segment, which begins with `head`; False: it is prepared, and unused.
        `is_torn`: there are bytes behind the last whole record of the one before. Raises:
        SettingsError (`owner` is cluster and node: it is another's), JournalDamagedError.
        """
        try:
            header = fmt.unpack_segment_header(head)
        except ValueError as error:
            raise self.damaged(f"segment {number}: {error}") from None
        if header is None and not self.spans:
            raise self.damaged("the first segment has no header")
        if header is None:
            return False
        _check_owner(folder, header, owner)
        if self.spans and self.span.number != number - 1:
            raise self.damaged(f"segment {number} is in use, but the previous segment is not")
        if header.number != number or (self.spans and (is_torn or not self.is_joined(header))):
            raise self.damaged(
                f"segment {number - 1} does not join segment {number}, whose header has "
                f"number {header.number}: record {self.records + 1} is damaged"
            )
        self.begin(header)
        return True

    def begin(self, header: fmt.SegmentHeader) -> None:
        """Add a segment; the log begins where the first one does."""
        span = Span(header.number, header.first_index, header.term_before)
        if not self.spans:
            self.map.rebase(header.first_index - 1, header.term_before)
            self.records, self.chain = header.records_before, header.chain
        self.spans.append(span)

    def take(self, record: fmt.Record) -> bool:
        """Apply one record; False: it does not follow from those before."""
        log, span = self.map, self.spans[-1]
        if record.kind == KIND_ENTRY:
            if record.log_index != log.last_index + 1:
                return False
            log.append(pack_position(span.number, record.offset), record.term)
        elif record.kind == KIND_TRUNCATION:
            if not max(1, log.base_index) <= record.log_index <= log.last_index:
                return False
            log.truncate(record.log_index)
            span.note_end(record.log_index)
            self.truncations += 1
        elif record.kind == KIND_BASE:
            if record.log_index < log.base_index:
                return False
            log.rebase(record.log_index, record.term)
            span.note_end(record.log_index, record.term)
        else:
            return False
        self.chain = record.chain
        self.records += 1
        return True

    def take_index(self, index: SegmentIndex) -> bool:
        """Apply a whole segment; False: it does not follow from those before."""
        log, span = self.map, self.spans[-1]
        if index.base is not None:
            log.rebase(*index.base)
        elif not log.base_index <= index.kept <= log.last_index:
            return False
        else:
            log.truncate(index.kept)
        log.extend(index.positions, index.runs)
        span.lowest, span.base, span.end = index.lowest, index.base, index.end
        self.records, self.chain = index.records_after, index.chain
        return True

    def walk(self, data: bytes | bytearray) -> None:
        """Take every whole record from where the last walk of this segment ended."""
        view, span = memoryview(data), self.spans[-1]
        while True:
            record = fmt.read_record(view, span.end, self.chain)
            if record is None or not self.take(record):
                return
            span.end += record_bytes(record.length)

    def is_joined(self, header: fmt.SegmentHeader) -> bool:
        """Whether a segment goes on where the last one ends."""
        return (
            header.number, header.first_index, header.records_before, header.chain,
            header.term_before,
        ) == (
            self.span.number + 1, self.map.last_index + 1, self.records, self.chain,
            self.map.last_term,
        )  # fmt: skip

    def damaged(self, reason: str) -> JournalDamagedError:
        """The error for the first entry that is in doubt."""
        return JournalDamagedError(self.map.last_index + 1, reason)


def index_of(
    log: LogMap, span: Span, *, cluster_id: int, segment: tuple[int, int], records: int, chain: int
) -> SegmentIndex:
    """The index of a segment that is full now; `segment` is its size and its checksum."""
    kept = span.base[0] if span.base is not None else min(span.first_index - 1, span.lowest)
    return SegmentIndex(
        cluster_id=cluster_id, number=span.number, segment_bytes=segment[0],
        segment_crc=segment[1], end=span.end, records_after=records, chain=chain,
        lowest=span.lowest, kept=kept, base=span.base, runs=log.runs_behind(kept),
        positions=log.positions_behind(kept),
    )  # fmt: skip


def recover(folder: Path, *, cluster_id: int, node_id: str) -> Recovered:
    """Read the journal, and make its end clean. Raises: SettingsError, JournalDamagedError."""
    remove_unfinished(folder)
    sync_folder(folder)  # a killed process may have left a name that only the kernel knows
    found, data, synced = _scan(folder, cluster_id, node_id)
    _cut_torn_tail(found, folder, data, synced)
    found.segment_crc = zlib.crc32(memoryview(data)[: found.span.end])
    return found


def base_of(folder: Path, *, cluster_id: int, node_id: str) -> int:
    """The index behind which the log in `folder` begins; nothing is changed, not even a torn end.
    For what must be known before the journal is opened. Raises: as `recover`.
    """
    return _scan(folder, cluster_id, node_id)[0].map.base_index


def _scan(folder: Path, cluster_id: int, node_id: str) -> tuple[Recovered, bytes, int]:
    """Read all that is whole, the last used segment's bytes, and the number of synced records."""
    found = Recovered()
    first = first_segment(folder, cluster_id)
    numbers = [number for number in segment_numbers(folder) if number >= first]
    check_numbers(folder, numbers, first)
    synced = read_mark(folder, cluster_id)
    heads = [_read_header(folder, number) for number in numbers]
    data = b""
    for number, head, following in zip(numbers, heads, [*heads[1:], b""], strict=True):
        if not found.enter(folder, head, number, (cluster_id, node_id)):
            continue
        if any(following):
            _read_full_segment(found, folder, cluster_id)
        else:
            data = segment_path(folder, number).read_bytes()
            found.walk(data)
    return found, data, synced


def check_start(base_index: int, last_index: int, start_index: int) -> None:
    """A snapshot of `start_index` and the log must meet. Raises: JournalDamagedError."""
    if start_index < base_index:
        raise JournalDamagedError(
            start_index + 1,
            f"the log begins after index {base_index}, but the newest usable snapshot "
            f"covers {start_index}; restore a snapshot of index {base_index} or later "
            "with the events that it requires, or replace this node (docs/trouble.md)",
        )
    if start_index > max(1, last_index):
        raise JournalDamagedError(
            last_index + 1,
            f"the journal ends there, but the snapshot covers index {start_index}, so "
            "acknowledged entries are missing; replace this node (docs/trouble.md)",
        )


def _check_owner(folder: Path, header: fmt.SegmentHeader, owner: tuple[int, str]) -> None:
    """Another node's or cluster's journal is refused. Raises: SettingsError."""
    if (header.cluster_id, header.node_id) != owner:
        raise StorageError(
            what=f"the journal in {folder} belongs to another node",
            why=(
                f"it belongs to node {header.node_id} of cluster "
                f"{header.cluster_id:016x}, but this is node {owner[1]} of cluster "
                f"{owner[0]:016x}"
            ),
            do="use this node's own directory; never copy a journal from one node to another",
            read="docs/trouble.md, Startup errors",
        )


def read_mark(folder: Path, cluster_id: int) -> int:
    """How many records are known to be on disk."""
    path = folder / "mark"
    return fmt.unpack_mark(path.read_bytes(), cluster_id) if path.exists() else 0


def _read_header(folder: Path, number: int) -> bytes:
    with segment_path(folder, number).open("rb") as file:
        return file.read(fmt.SEGMENT_HEADER_BYTES)


def _read_full_segment(found: Recovered, folder: Path, cluster_id: int) -> None:
    """Read a segment that another follows: by its index, or by a walk, which finds the damage."""
    span = found.span
    path = segment_path(folder, span.number)
    data = path.read_bytes()
    crc = zlib.crc32(data)
    index = journal_index.read(path, cluster_id, span.number)
    if index is not None and (index.segment_bytes, index.segment_crc) == (len(data), crc):
        if not found.take_index(index):
            raise found.damaged(f"segment {span.number} does not follow from those before it")
        return
    found.walk(data)
    if fmt.trailing_bytes(data, span.end):
        raise found.damaged(
            f"segment {span.number} does not join segment {span.number + 1}: the record "
            f"at offset {span.end} is damaged"
        )
    found.unindexed.append(
        index_of(
            found.map, span, cluster_id=cluster_id, segment=(len(data), crc),
            records=found.records, chain=found.chain,
        )
    )  # fmt: skip


def check_end(found: Recovered, data: bytes, synced: int) -> bool:
    """Judge what stands behind the last whole record: nothing, a torn tail (True), or damage.
    Raises: JournalDamagedError.
    """
    end = found.span.end
    synced = max(synced, fmt.later_proof_of_sync(data, end))
    is_torn = fmt.trailing_bytes(data, end) > 0
    if synced > found.records:
        why = f"is damaged, although {synced} records had been synced"
    elif is_torn and has_wrong_bit(data, end, found.chain):
        why = "has a flipped bit"
    else:
        return is_torn
    place = f"record {found.records + 1} in segment {found.span.number} at offset {end}"
    raise found.damaged(f"{place} {why}")


def _cut_torn_tail(found: Recovered, folder: Path, data: bytes, synced: int) -> None:
    if check_end(found, data, synced):
        end = found.span.end
        fd = os.open(segment_path(folder, found.span.number), os.O_WRONLY | os.O_CLOEXEC)
        try:
            os.pwrite(fd, bytes(fmt.trailing_bytes(data, end)), end)
            os.fsync(fd)
        finally:
            os.close(fd)
