"""Reads a node's journal and changes nothing: for operators, also while the node runs.

Called by the offline verbs over the log (oms/venue/node/recovery/log_replay.py, `oms log`). With
the archive given its segments, of days that are over, and the journal's are one log here. Promises:
no lock is taken and no byte is written; every check of a start is made (journal_recovery.py),
record by record, the first entry in doubt is named, and what stands before it can still be read.
What a running node is writing at the moment is never taken for damage: before anything is called
damaged all is read once more; and what it archives meanwhile is looked for in its new place.
"""

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final, Self

from oms.config import SettingsError
from oms.errors import StorageError
from oms.venue.replication import journal_format as fmt
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_archive import find_segments, has_excerpts
from oms.venue.replication.journal_map import unpack_position
from oms.venue.replication.journal_recovery import Recovered, check_end, read_mark
from oms.venue.replication.packed_file import read_file
from oms.venue.replication.stored_log import (
    OWN_TYPE,
    JournalEntry,
    LocalFiles,
    SegmentDamaged,
    StoredLog,
)

__all__ = ["OWN_TYPE", "JournalEntry", "JournalReader", "OnProgress", "no_progress"]

OnProgress = Callable[[int, int], None]  # done, of how many in all

_ATTEMPTS: Final = 3


def no_progress(_done: int, _total: int) -> None: ...


class JournalReader:
    """The log as it stood when this was made; later entries are not seen."""

    def __init__(
        self,
        folder: Path,
        *,
        cluster_id: int,
        node_id: str,
        archive: Path | None = None,
        on_progress: OnProgress = no_progress,
    ) -> None:
        """Read and check everything; `on_progress` counts bytes, `damage` is what is wrong.
        `archive` holds a folder for each day that is over; without it only the journal is read,
        as a start of the node does.

        Raises: SettingsError (no journal, or another node's).
        """
        self._folder = folder
        self._archive = archive
        self._owner = (cluster_id, node_id)
        self._on_progress = on_progress
        self._segment, self._segment_number = b"", 0
        self._paths: dict[int, Path] = {}
        self._found, self._data = Recovered(), b""  # the segment read last
        self._earlier: StoredLog | None = None  # It has the entries from other nodes.
        self.damage: JournalDamagedError | None = None  # of the first entry that is in doubt
        try:
            self._read_all()
        except JournalDamagedError as error:
            self.damage = error
        except OSError as error:
            raise _unreadable(folder, error.strerror or str(error)) from error

    # ---- what was found

    @property
    def base_index(self) -> int:
        """The log begins after this entry; 0: all of it is here."""
        own = self._found.map.base_index
        return own if self._earlier is None else min(own, self._earlier.base_index)

    @property
    def first_index(self) -> int:
        return self.base_index + 1

    @property
    def last_index(self) -> int:
        """Index of the last entry; the base, or 0, when there is none."""
        return self._found.map.last_index

    @property
    def last_term(self) -> int:
        return self._found.map.last_term

    @property
    def records(self) -> int:
        """Entries, truncations and bases since the first day, those given up included."""
        return self._found.records

    @property
    def segments(self) -> int:
        """Segments in use, archived ones included."""
        return len(self._found.spans)

    @property
    def truncations(self) -> int:
        """How often entries were given up."""
        return self._found.truncations

    @property
    def unfinished_bytes(self) -> int:
        """Bytes after the last whole record that no sync covers: being written, or torn."""
        if not self._found.spans:
            return 0
        return fmt.trailing_bytes(self._data, self._found.span.end)

    def entries(self, from_index: int = 1, to_index: int | None = None) -> Iterator[JournalEntry]:
        """Entries of a range, both ends included, as far as there are any.

        Raises: JournalDamagedError when one is not any more what it was.
        """
        last = self.last_index if to_index is None else min(to_index, self.last_index)
        first, own_base = max(self.first_index, from_index), self._found.map.base_index
        if self._earlier is not None:
            try:
                for entry in self._earlier.entries(first, min(last, own_base)):
                    yield entry
                    first = entry.log_index + 1
            except OSError as error:
                raise JournalDamagedError(first, str(error)) from error
        for log_index in range(first, last + 1):
            yield self._entry(log_index)

    def close(self) -> None:
        """Forget the segment that was read last; reading on reads it again."""
        self._segment, self._segment_number = b"", 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    # ---- the scan

    def _read_all(self) -> None:
        """Read the journal, again if it seems damaged: a running node writes and moves segments."""
        for _ in range(_ATTEMPTS - 1):
            with contextlib.suppress(FileNotFoundError, JournalDamagedError):
                self._read_once()
                return
        self._read_once()

    def _read_once(self) -> None:
        found = self._found = Recovered()
        self._data = b""
        if not self._folder.is_dir():
            raise _unreadable(self._folder, "the directory does not exist")
        synced = read_mark(self._folder, self._owner[0])  # what it tells of is read after it
        self._paths = find_segments(self._folder, self._owner[0], self._archive)
        sizes = [path.stat().st_size for path in self._paths.values()]
        for place, (number, path) in enumerate(self._paths.items()):
            data, is_torn = read_file(path), self.unfinished_bytes > 0
            owner = self._owner if path.parent == self._folder else self._archived_owner(data)
            if found.enter(self._folder, data, number, owner, is_torn=is_torn):
                self._data = data
                found.walk(data)
            self._on_progress(sum(sizes[: place + 1]), sum(sizes))
        check_end(found, self._data, synced)
        if self._archive is not None and found.map.base_index and has_excerpts(self._archive):
            try:
                self._earlier = StoredLog(LocalFiles(self._archive.parent))
            except SegmentDamaged as error:
                raise JournalDamagedError(found.map.base_index, str(error)) from error
        self._on_progress(sum(sizes), sum(sizes))

    def _archived_owner(self, data: bytes) -> tuple[int, str]:
        """A restored archive has the name of the node that was copied.

        The chain of checksums, which continues into the journal, shows that it is part of this log.
        """
        with contextlib.suppress(ValueError):
            if (header := fmt.unpack_segment_header(data)) is not None:
                return self._owner[0], header.node_id
        return self._owner

    # ---- entries

    def _entry(self, log_index: int) -> JournalEntry:
        number, offset = unpack_position(self._found.map.position_of(log_index))
        try:
            if number != self._segment_number:
                if not self._paths[number].exists():  # a running node has archived it since
                    owner = self._owner[0]
                    self._paths |= find_segments(self._folder, owner, self._archive)
                self._segment, self._segment_number = read_file(self._paths[number]), number
        except OSError as error:
            raise _unreadable(self._folder, error.strerror or str(error)) from error
        found = fmt.entry_at(self._segment, offset, log_index)
        if found is None:
            raise JournalDamagedError(
                log_index, f"checksum mismatch in segment {number} at offset {offset}"
            )
        payload, term = found
        is_ours = payload[:1] == OWN_TYPE
        batch = payload[1:] if is_ours else b""
        return JournalEntry(log_index, term, batch, is_ours, number, offset)


def _unreadable(folder: Path, why: str) -> SettingsError:
    return StorageError(
        what=f"cannot read the journal in {folder}",
        why=why,
        do="specify the data directory of a venue and one of its nodes",
        read="docs/logs.md, Inspect and verify the log",
    )
