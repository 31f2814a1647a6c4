"""Reads a series of journal segments from beginning to end, with one segment in memory at a time.

`JournalReader` keeps the position of every entry, so its memory grows with the log. This reader has
no random access, and can therefore read an archive of any size.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

from oms.plane.log import record_bytes
from oms.plane.log_constants import KIND_BASE, KIND_ENTRY, RECORD_HEADER_BYTES
from oms.replication import journal_format as fmt
from oms.replication.journal_archive import SEGMENTS
from oms.replication.journal_reader import OWN_TYPE, JournalEntry
from oms.replication.packed_file import PACKED, PackedFile, is_packed, read_file

_Place = tuple[int, int]  # The number of a segment, and an offset in it.


class SegmentDamaged(Exception):
    """A segment cannot be read completely. The text names the file."""


def segments_of(node: Path) -> list[Path]:
    """The used segments in a node's archive and journal, oldest first. Raises: SegmentDamaged."""
    patterns = (f"archive/*/{SEGMENTS}{PACKED}", f"archive/*/{SEGMENTS}", f"journal/{SEGMENTS}")
    found = {_number_of(path): path for pattern in patterns for path in node.glob(pattern)}
    paths = [found[number] for number in sorted(found)]
    while paths and paths[-1].parent.name == "journal" and _read_header(paths[-1]) is None:
        paths.pop()  # The node has prepared this segment, but has not used it yet.
    return paths


def header_of(path: Path) -> fmt.SegmentHeader:
    """Raises: SegmentDamaged."""
    header = _read_header(path)
    if header is None or header.number != _number_of(path):
        raise SegmentDamaged(f"{path} does not begin with its own header")
    return header


def _read_header(path: Path) -> fmt.SegmentHeader | None:
    try:
        with path.open("rb") as file:
            if is_packed(path):
                head = PackedFile(file.fileno()).read(fmt.SEGMENT_HEADER_BYTES, 0)
            else:
                head = file.read(fmt.SEGMENT_HEADER_BYTES)
        return fmt.unpack_segment_header(head)
    except FileNotFoundError:
        raise
    except (OSError, ValueError) as error:
        raise SegmentDamaged(f"{path}: {error}") from error


def _number_of(path: Path) -> int:
    return int(path.name.removesuffix(PACKED).removeprefix("segment-"))


class SegmentSeries:
    """The entries from `base_index + 1` to `last_index`, which have no gaps.

    If a segment is missing, or the node has installed a snapshot, the series begins after that.
    """

    def __init__(self, paths: Sequence[Path]) -> None:
        """Check every record. Only the last segment may be torn. Raises: SegmentDamaged."""
        self._paths = paths
        self._begin: _Place = (0, 0)
        self._truncations: list[tuple[_Place, int]] = []  # Each has the last index that remains.
        self.base_index = self.last_index = 0
        number, chain = -1, 0
        for at, path in enumerate(paths):
            header = header_of(path)
            if header.number != number + 1:
                self._restart((header.number, 0), header.first_index - 1)
            elif (header.chain, header.first_index) != (chain, self.last_index + 1):
                raise SegmentDamaged(f"{paths[at - 1]} is incomplete, or is not from this log")
            number = header.number
            chain = self._scan(path, header, may_be_torn=path == paths[-1])

    def _restart(self, place: _Place, base_index: int) -> None:
        self._begin, self._truncations = place, []
        self.base_index = self.last_index = base_index

    def _scan(self, path: Path, header: fmt.SegmentHeader, *, may_be_torn: bool) -> int:
        """Return the chain value of the segment's last record."""
        data, end, chain = read_file(path), fmt.SEGMENT_HEADER_BYTES, header.chain
        for record in _records(data, header):
            place = header.number, record.offset
            if record.kind == KIND_BASE:
                self._restart(place, record.log_index)
            elif record.kind != KIND_ENTRY:
                self._truncations.append((place, record.log_index))
                self.base_index = min(self.base_index, record.log_index)
            self.last_index = record.log_index
            end, chain = record.offset + record_bytes(record.length), record.chain
        if not may_be_torn and data.count(0, end) != len(data) - end:
            raise SegmentDamaged(f"{path} is damaged at offset {end:,}")
        return chain

    def entries(self, from_index: int = 1, to_index: int | None = None) -> Iterator[JournalEntry]:
        """The entries of a range, both ends included, without those that were truncated."""
        last = self.last_index if to_index is None else to_index
        truncations = self._truncations
        for path in self._paths:
            header = header_of(path)
            if header.number < self._begin[0]:
                continue
            data = read_file(path)
            for record in _records(data, header):
                place, index = (header.number, record.offset), record.log_index
                if record.kind != KIND_ENTRY:
                    truncations = [one for one in truncations if one[0] > place]
                    continue
                if place < self._begin or index < from_index:
                    continue
                if truncations and any(kept < index for _, kept in truncations):
                    continue
                if index > last:
                    return
                start = record.offset + RECORD_HEADER_BYTES
                is_ours = data[start : start + 1] == OWN_TYPE
                batch = data[start + 1 : start + record.length] if is_ours else b""
                yield JournalEntry(index, record.term, batch, is_ours, *place)


def _records(data: bytes, header: fmt.SegmentHeader) -> Iterator[fmt.Record]:
    view, offset, chain = memoryview(data), fmt.SEGMENT_HEADER_BYTES, header.chain
    while (record := fmt.read_record(view, offset, chain)) is not None:
        yield record
        offset, chain = offset + record_bytes(record.length), record.chain


def last_batch(node: Path, log_index: int) -> JournalEntry | None:
    """The last entry with commands up to `log_index`, or None if the node does not have it.

    Only the segments from that entry on are read. Raises: SegmentDamaged.
    """
    paths = segments_of(node)
    earlier = [at for at, path in enumerate(paths) if header_of(path).first_index <= log_index]
    for start in reversed(earlier[-2:]):
        series = SegmentSeries(paths[start:])
        if series.last_index < log_index:
            return None
        found = None
        for entry in series.entries(1, log_index):
            found = entry if entry.is_ours else found
        if found is not None:
            return found
    return None


def first_index(node: Path) -> int:
    """The first index of the consecutive segments that end with the journal."""
    paths = segments_of(node)
    at = len(paths) - 1
    while at > 0 and _number_of(paths[at - 1]) == _number_of(paths[at]) - 1:
        at -= 1
    return header_of(paths[at]).first_index
