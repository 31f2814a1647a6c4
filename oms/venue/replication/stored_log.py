"""Finds and reads all log entries that a node or a backup stores, and names those that it lacks.

Journal segments differ between nodes, in their boundaries and checksums. Entries that come from
another node are therefore stored as excerpts. An excerpt is that node's segment, cut after the last
entry used, and compressed. Its name is `archive/<date>/entries-FIRST-LAST-BEFORE-TERM.packed`, with
its range, the term of the entry before that range, and the term of its last entry. Two ranges are
joined only if they agree on the term where they meet. By Raft's log matching property, every entry
that is joined to a committed entry is then committed too.
"""

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple, Protocol

from oms.venue.plane.log import record_bytes
from oms.venue.plane.log_constants import KIND_BASE, KIND_ENTRY, RECORD_HEADER_BYTES
from oms.venue.replication import journal_format as fmt
from oms.venue.replication.packed_file import PACKED, PackedFile, is_packed, read_file

# This first byte marks an entry with a batch of commands, as opposed to the Raft library's own.
OWN_TYPE: Final = b"\x20"
# This is the first log index that can have commands, because every new journal has an empty entry
# 1.
FIRST_COMMANDS: Final = 2
DAY: Final = re.compile(r"[0-9]{8}")
SEGMENT: Final = re.compile(r"segment-([0-9]{8})(?:\.packed)?")
EXCERPT: Final = re.compile(r"entries-([0-9]+)-([0-9]+)-([0-9]+)-([0-9]+)\.packed")


class SegmentDamaged(OSError):
    """A journal file cannot be read completely. The exception's text names the file."""


@dataclass(frozen=True, slots=True)
class JournalEntry:
    """One entry of the Raft log. `batch` is empty for the Raft library's own entries."""

    log_index: int
    term: int
    batch: bytes
    is_ours: bool
    segment: int
    offset: int


class Position(NamedTuple):
    """Identifies an entry, and by Raft's log matching property all entries before it."""

    log_index: int
    term: int


class Files(Protocol):
    """A node's files, named relative to its directory. All methods can raise OSError."""

    def names(self, directory: str) -> list[str]:
        """Return the sorted names in a directory, or an empty list if the directory is missing."""

    def header(self, name: str) -> bytes:
        """Return the uncompressed header of a segment."""

    def read(self, name: str, until: Position | None = None, /) -> bytes:
        """Return a file's uncompressed content. Records after the entry `until` may be missing."""

    def tail(self, name: str, since: int, after: fmt.SegmentHeader, /) -> bytes | None:
        """Return a shortened segment that has the entries from `since` on, if that saves work."""


class Extent(NamedTuple):
    """Consecutive entries in one file. The extent is empty if `last` is less than `first`."""

    name: str
    first: int
    last: int
    term_before: int
    last_term: int

    @property
    def excerpt_name(self) -> str:
        return f"entries-{self.first}-{self.last}-{self.term_before}-{self.last_term}{PACKED}"


class StoredLog:
    """Reads the log entries that a node or a backup stores, with one file in memory at a time.

    All methods can raise OSError.

    Attributes:
        extents: All entries, oldest first.
        gaps: The ranges of log indexes that are missing, oldest first.
        base_index: The log is complete from the entry after this index to `last_index`.
    """

    def __init__(self, files: Files, since: int = 0, until: Position | None = None) -> None:
        """Find the stored entries. The result is valid only from index `since` to entry `until`.

        The entry `until` must be committed, so that no later record can truncate it.
        """
        self._files = files
        self._until = until
        self._tails: dict[str, bytes] = {}
        self._headers: dict[str, fmt.SegmentHeader] = {}
        self._loaded: tuple[str, bytes, dict[int, fmt.Record]] = "", b"", {}
        segments, excerpts = _list(files)
        own = self._own_extents(segments, since)
        if not own:
            raise SegmentDamaged(f"{files}/journal has no segment")
        self.extents = self._joined(own[-1], [*excerpts, *own[:-1]])
        ends = [0, *(extent.last for extent in self.extents)]
        between = (range(end + 1, one.first) for end, one in zip(ends, self.extents, strict=False))
        self.gaps = [gap for gap in between if gap]
        self.base_index = self.gaps[-1][-1] if self.gaps else 0
        self.last_index = own[-1].last

    def entries(self, from_index: int = 1, to_index: int | None = None) -> Iterator[JournalEntry]:
        """Yield the stored entries of a range, both ends included."""
        last = self.last_index if to_index is None else to_index
        for extent in self.extents:
            match = SEGMENT.search(extent.name)
            number = int(match[1]) if match else 0
            for index in range(max(from_index, extent.first), min(last, extent.last) + 1):
                data, record = self._record(extent.name, index)
                start = record.offset + RECORD_HEADER_BYTES
                is_ours = data[start : start + 1] == OWN_TYPE
                batch = data[start + 1 : start + record.length] if is_ours else b""
                yield JournalEntry(index, record.term, batch, is_ours, number, record.offset)

    def last_batch(self, log_index: int) -> JournalEntry | None:
        """Return the last entry with commands up to `log_index`, or None if it may be missing."""
        for index in range(log_index, 0, -1):
            entry = next(self.entries(index, index), None)
            if entry is None or entry.is_ours:
                return entry
        return None

    def clipped(self, extent: Extent, first: int, last: int) -> Extent:
        """Return the part of an extent from log index `first` to `last`. The two must overlap."""
        first, last = max(first, extent.first), min(last, extent.last)
        terms = self._term_at(extent, first - 1), self._term_at(extent, last)
        return Extent(extent.name, first, last, *terms)

    def excerpt(self, extent: Extent) -> bytes:
        """Return the start of the extent's journal file, up to and including its last entry.

        That entry's term is checked against the extent.
        """
        data, record = self._record(extent.name, extent.last)
        if record.term != extent.last_term:
            raise SegmentDamaged(f"{self._files}/{extent.name} is damaged, or has changed")
        return data[: record.offset + record_bytes(record.length)]

    def _own_extents(self, segments: dict[int, str], since: int) -> list[Extent]:
        headers = {
            number: self._header(name, self._files.header(name))
            for number, name in sorted(segments.items())
        }
        # Start at the last segment that begins at or before `since`. Earlier segments have no
        # surviving entry at or after its first index.
        starts = (number for number, one in headers.items() if one and one.first_index <= since)
        start = max(starts, default=0)
        oldest, after = headers.get(start), headers.get(start + 1)
        # With `until`, the segment is not shortened, because a copy of it needs its beginning.
        if oldest and after and self._until is None:
            headers[start] = self._shorten(segments[start], oldest, since, after)
        extents: list[Extent] = []
        for number, header in headers.items():
            if number < start:
                continue
            if header is None:  # The node has prepared this segment, but has not used it yet.
                continue
            first, term, after = header.first_index, header.term_before, headers.get(number + 1)
            extents.append(Extent(segments[number], first, first - 1, term, term))
            if self._reaches_until(extents[-1]):
                break
            if after and _has_only_entries(header, after):
                last = after.first_index - 1
                extents[-1] = extents[-1]._replace(last=last, last_term=after.term_before)
            else:
                self._scan(segments[number], header, extents)
            if self._reaches_until(extents[-1]):
                break
        return extents

    def _shorten(
        self, name: str, header: fmt.SegmentHeader, since: int, after: fmt.SegmentHeader
    ) -> fmt.SegmentHeader | None:
        """Read only a segment's end, unless nearly all of it is needed.

        Return the header to use.
        """
        if 8 * (since - header.first_index) < after.first_index - header.first_index:
            return header
        if (tail := self._files.tail(name, since, after)) is None:
            return header
        self._tails[name] = tail
        del self._headers[name]
        return self._header(name, tail)

    def _read(self, name: str) -> bytes:
        return self._tails.get(name) or self._files.read(name, self._until)

    def _reaches_until(self, extent: Extent) -> bool:
        until = self._until
        return (
            until is not None and extent.last >= until.log_index and extent.last_term == until.term
        )

    def _scan(self, name: str, header: fmt.SegmentHeader, extents: list[Extent]) -> None:
        """Update `extents`, the known ranges of entries, from all records of one segment."""
        data = self._read(name)
        self._header(name, data)
        for record in records(data, header):
            if self._reaches_until(extents[-1]):
                return
            index, term, newest = record.log_index, record.term, extents[-1]
            if record.kind == KIND_ENTRY:
                extents[-1] = Extent(name, newest.first, index, newest.term_before, term)
                continue
            while extents and extents[-1].first > index + 1:
                extents.pop()
            if extents:
                extents[-1] = self.clipped(extents[-1], 1, index)
                term = term if record.kind == KIND_BASE else extents[-1].last_term
            extents.append(Extent(name, index + 1, index, term, term))

    def _joined(self, newest: Extent, others: Sequence[Extent]) -> list[Extent]:
        """Return the ranges of entries that lead up to `newest`, oldest first.

        Duplicates are left out, and so are a deposed leader's entries that a snapshot has replaced.
        """
        joined = [newest]
        for extent in sorted(others, key=lambda one: one.last, reverse=True):
            wanted = joined[-1].first - 1
            if extent.first <= min(wanted, extent.last):
                part = self.clipped(extent, 1, wanted)
                if part.last < wanted or part.last_term == joined[-1].term_before:
                    joined.append(part)
        return joined[::-1]

    def _term_at(self, extent: Extent, index: int) -> int:
        if index < extent.first:
            return extent.term_before
        if index == extent.last:
            return extent.last_term
        return self._record(extent.name, index)[1].term

    def _record(self, name: str, index: int) -> tuple[bytes, fmt.Record]:
        if self._loaded[0] != name:
            data = self._read(name)
            header = self._header(name, data)
            found = () if header is None else records(data, header)
            by_index = {one.log_index: one for one in found if one.kind == KIND_ENTRY}
            self._loaded = name, data, by_index
        _, data, by_index = self._loaded
        if index not in by_index:
            raise SegmentDamaged(f"{self._files}/{name} is damaged: it lacks log index {index:,}")
        return data, by_index[index]

    def _header(self, name: str, data: bytes) -> fmt.SegmentHeader | None:
        """Parse a segment's header, and raise OSError if it has changed since it was first read.

        That happens when the node has been emptied meanwhile.
        """
        try:
            header = fmt.unpack_segment_header(data)
        except ValueError as error:
            raise SegmentDamaged(f"{self._files}/{name}: {error}") from error
        if header is not None and self._headers.setdefault(name, header) != header:
            raise OSError(f"{self._files}/{name} was replaced")
        return header


def _has_only_entries(header: fmt.SegmentHeader, after: fmt.SegmentHeader) -> bool:
    """Return whether a segment has only appended entries, judged by its header and the next.

    Such a segment need not be read. A truncation and a base record could cancel out in the count of
    records, but a truncation needs a new term, which the headers would show.
    """
    count = after.records_before - header.records_before
    return (after.first_index, after.term_before) == (
        header.first_index + count,
        header.term_before,
    )


def records(data: bytes, header: fmt.SegmentHeader) -> Iterator[fmt.Record]:
    """Yield a segment's records, up to the first that is not intact."""
    view, offset, chain = memoryview(data), fmt.SEGMENT_HEADER_BYTES, header.chain
    while (record := fmt.read_record(view, offset, chain)) is not None:
        yield record
        offset, chain = offset + record_bytes(record.length), record.chain


def days_of(files: Files) -> list[str]:
    """Return the archived trading dates as YYYYMMDD, oldest first."""
    return [name for name in files.names("archive") if DAY.fullmatch(name)]


def _list(files: Files) -> tuple[dict[int, str], list[Extent]]:
    """Return the segments by number, and the excerpts that were copied from other nodes.

    The journal is listed before the archive, so that a segment that is archived meanwhile is found.
    """
    names = [f"journal/{name}" for name in files.names("journal")]
    for day in days_of(files):
        names += [f"archive/{day}/{name}" for name in files.names(f"archive/{day}")]
    segments, excerpts = {}, []
    for name in names:
        file = name.rpartition("/")[2]
        if match := SEGMENT.fullmatch(file):
            segments[int(match[1])] = name
        elif match := EXCERPT.fullmatch(file):
            excerpts.append(Extent(name, *map(int, match.groups())))
    # If two archived days have the same excerpt, the later day's comes first, because that day is
    # kept longer.
    return segments, excerpts[::-1]


class LocalFiles:
    """The files of a node's directory on this host."""

    def __init__(self, node: Path) -> None:
        self._node = node

    def __str__(self) -> str:
        return str(self._node)

    def names(self, directory: str) -> list[str]:
        try:
            return sorted(os.listdir(f"{self._node}/{directory}"))  # noqa: PTH208 - Paths are slow.
        except FileNotFoundError, NotADirectoryError:
            return []

    def header(self, name: str) -> bytes:
        return read_header(self._find(name))

    def read(self, name: str, _until: Position | None = None, /) -> bytes:
        return read_file(self._find(name))

    def tail(self, _name: str, _since: int, _after: fmt.SegmentHeader, /) -> bytes | None:
        return None

    def _find(self, name: str) -> Path:
        """Return a file's path, even if a running node has since archived or compressed it."""
        path = self._node / name
        if path.exists() or not SEGMENT.fullmatch(path.name):
            return path
        return min(self._node.glob(f"archive/*/{path.name}*"), default=path)


def read_header(segment: Path) -> bytes:
    """Return the uncompressed header of a segment. Raises: OSError."""
    with segment.open("rb") as file:
        if not is_packed(segment):
            return file.read(fmt.SEGMENT_HEADER_BYTES)
        try:
            return PackedFile(file.fileno()).read(fmt.SEGMENT_HEADER_BYTES, 0)
        except OSError as error:
            raise SegmentDamaged(f"{segment}: {error}") from error
