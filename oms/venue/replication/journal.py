"""The Raft log on disk, and at the same time PySyncObj's Journal.

Called by raft_log.py. Promises: what was added before a `sync` that returned is found again after
any crash; what was added after it is found whole or is cut off; anything else that is not as
written is refused (JournalDamagedError), never skipped and never started empty. Append-only: a
truncation is a record like any other, and so is a base (what is before it is in a snapshot);
nothing is rewritten in place. A failing write or sync aborts the process; a full disk is `is_low`.
Layouts: journal_format.py. Why: oms/venue/replication/README.md.
"""

import errno
import os
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn, overload

from oms import bounds
from oms.venue.plane.log import JournalBase
from oms.venue.plane.log_constants import KIND_BASE, KIND_TRUNCATION
from oms.venue.replication import journal_archive
from oms.venue.replication.elections import LogEnd
from oms.venue.replication.errors import (
    JournalDamagedError,
    JournalFullError,
    ReplicationError,
    die,
)
from oms.venue.replication.journal_cache import Entry, EntryCache
from oms.venue.replication.journal_folder import format_folder, lock_folder
from oms.venue.replication.journal_recovery import Recovered, check_start, recover
from oms.venue.replication.journal_writer import JournalWriter
from oms.venue.replication.library import Journal
from oms.venue.replication.segment_maker import SegmentMaker, sync_folder
from oms.venue.replication.vote_file import VoteFile


class DiskJournal(JournalBase, Journal):  # type: ignore[misc]  # the library has no types
    """Entries base_index + 1 to last_index of one node's log, its term and its vote."""

    def __init__(
        self,
        folder: Path,
        *,
        cluster_id: int,
        node_id: str,
        segment_bytes: int = bounds.JOURNAL_SEGMENT_BYTES,
        memory_bytes_max: int = bounds.JOURNAL_MEMORY_BYTES_MAX,
        on_fatal: Callable[[str, str], NoReturn] = die,
    ) -> None:
        """Open a formatted folder.

        Raises: SettingsError (another cluster's, another node's, in use), JournalDamagedError.
        """
        self._folder = folder
        self._cluster_id = cluster_id
        self._on_fatal = on_fatal
        self._is_archived = False  # nothing that an interrupted move left is here
        self._lock_fd = lock_folder(folder)
        try:
            found = recover(folder, cluster_id=cluster_id, node_id=node_id)
            self._vote = _open_vote(folder, cluster_id, found)
        except BaseException:
            os.close(self._lock_fd)
            raise
        self._map = found.map
        # Of the map, as plain attributes: they are asked for a dozen times an entry.
        self.last_index = found.map.last_index  # of the last entry; the base, or 0: there is none
        self.base_index = found.map.base_index  # behind it the log begins; 0 for a whole log
        self._maker = SegmentMaker(folder, segment_bytes)
        self._writer = JournalWriter(
            folder, found, self._maker, cluster_id=cluster_id, node_id=node_id, on_fatal=on_fatal
        )
        self._cache = EntryCache(folder, self._map, memory_bytes_max, on_fatal=on_fatal)
        self._last = self._cache.warm_up()
        # What the parts do for whoever asks, a dozen times an entry: without a step between.
        self.term_at, self.first_of_term_at = self._map.term_at, self._map.first_of_term_at
        self.has_room, self.allow_reserve = self._writer.has_room, self._writer.allow_reserve
        self.sync = self._writer.sync  # puts everything added so far on disk (group commit)
        self.start_sync, self.finish_sync = self._writer.start_sync, self._writer.finish_sync
        self.start_sync_thread, self.syncing_s = self._writer.start_thread, self._writer.syncing_s

    @staticmethod
    def format(
        folder: Path,
        *,
        cluster_id: int,
        node_id: str,
        segment_bytes: int = bounds.JOURNAL_SEGMENT_BYTES,
        is_joining: bool = False,
        needs_admission: bool = False,
    ) -> None:
        """Make an empty journal; `folder` must not exist or be empty. All or nothing.

        `is_joining`: the node takes the place of another one and does not vote yet.
        `needs_admission`: another disk may have had the node's name before.
        """
        format_folder(
            folder,
            cluster_id=cluster_id,
            node_id=node_id,
            segment_bytes=segment_bytes,
            is_joining=is_joining,
            needs_admission=needs_admission,
        )

    @classmethod
    def open(
        cls,
        folder: Path,
        *,
        cluster_id: int,
        node_id: str,
        start_index: int,
        segment_bytes: int,
        memory_bytes_max: int,
        on_fatal: Callable[[str, str], NoReturn],
    ) -> "DiskJournal":
        """Open `folder`, or format it when it is empty and no snapshot shows that there was a log.

        Raises: as the constructor; JournalDamagedError also unless base_index <= `start_index` <=
        last_index: the caller's snapshot and the log do not meet, so entries are gone.
        """
        is_new = not folder.is_dir() or not any(folder.iterdir())
        if is_new and not start_index:
            cls.format(folder, cluster_id=cluster_id, node_id=node_id, segment_bytes=segment_bytes)
        elif is_new:
            raise JournalDamagedError(
                1,
                f"{folder} is empty, but the snapshot covers index {start_index}; replace "
                "this node (docs/trouble.md)",
            )
        journal = cls(
            folder, cluster_id=cluster_id, node_id=node_id, segment_bytes=segment_bytes,
            memory_bytes_max=memory_bytes_max, on_fatal=on_fatal,
        )  # fmt: skip
        try:
            check_start(journal.base_index, journal.last_index, start_index)
        except BaseException:
            journal.close()
            raise
        return journal

    # --- what PySyncObj calls: positions from 0, of which the base, if there is one, is the first

    def deleteEntriesFrom(self, entryFrom: int) -> None:  # noqa: N802, N803  # the library's names
        """Drop entries from a position to the end."""
        self.truncate_from(self._front + entryFrom)

    def deleteEntriesTo(self, entryTo: int) -> None:  # noqa: N802, N803  # the library's names
        """Refused: the day's log is kept."""
        raise ReplicationError(f"cannot drop the entries up to {entryTo}: the log is kept complete")

    def clear(self) -> None:
        """Refused: a log is never emptied."""
        raise ReplicationError("the log is never emptied")

    @overload
    def __getitem__(self, item: int) -> Entry: ...
    @overload
    def __getitem__(self, item: "slice[int | None, int | None, int | None]") -> list[Entry]: ...
    def __getitem__(
        self, item: "int | slice[int | None, int | None, int | None]"
    ) -> Entry | list[Entry]:
        """By position, as the library asks."""
        if isinstance(item, slice):
            return [self._cache.get(self._front + at) for at in range(*item.indices(len(self)))]
        if item == -1 and self._last is not None:
            return self._last
        if not -len(self) <= item < len(self):
            raise IndexError(item)
        return self._cache.get(self._front + item % len(self))

    def __len__(self) -> int:
        """Entries in the log, the base included if there is one."""
        return self.last_index + 1 - self._front

    @property
    def _front(self) -> int:
        """Log index of position 0."""
        return self.base_index or 1

    def _destroy(self) -> None:
        """Nothing: RaftLog closes the journal it opened."""

    def setRaftCommitIndex(self, raftCommitIndex: int) -> None:  # noqa: N802, N803  # library's
        """Not stored: what is committed is learned again from a leader."""

    def getRaftCommitIndex(self) -> int:  # noqa: N802  # the library's name
        """Committed for certain at a start: entry 1, which is in every log, and the base."""
        return self._front

    def setCurrentTerm(self, term: int, votedForNodeId: str | None) -> None:  # noqa: N802, N803
        """Term and vote, on disk when this returns."""
        try:
            self._vote.store(term, votedForNodeId)
        except OSError as error:
            self._on_fatal("vote_io_error", str(error))

    def getCurrentTerm(self) -> int:  # noqa: N802  # the library's name
        """The stored term."""
        return self._vote.term

    def getVotedForNodeId(self) -> str | None:  # noqa: N802  # the library's name
        """Whom this node voted for in that term."""
        return self._vote.voted_for

    # --- what raft_log.py calls ---

    @property
    def is_joining(self) -> bool:
        """Whether this node must not vote yet: it has not seen what the one before it had."""
        return self._vote.is_joining

    def end_joining(self) -> None:
        """It has: from now on it is a voter like the others. On disk when this returns."""
        self._mark(self._vote.end_joining)

    def begin_joining(self) -> None:
        """Record on disk that this node must catch up before it votes."""
        self._mark(self._vote.begin_joining)

    @property
    def needs_admission(self) -> bool:
        """Whether this node must neither vote nor acknowledge entries yet."""
        return self._vote.needs_admission

    def admit(self) -> None:
        """Record on disk that this node takes part in Raft."""
        self._mark(self._vote.admit)

    def _mark(self, store: Callable[[], None]) -> None:
        try:
            store()
        except OSError as error:
            self._on_fatal("vote_io_error", str(error))

    @property
    def is_fenced(self) -> bool:
        """Whether this node has lost acknowledged entries, and must never take part again."""
        return self._vote.is_fenced

    def fence(self) -> None:
        """Record such a loss. It is on disk when this method returns."""
        self._mark(self._vote.fence)

    @property
    def folder(self) -> Path:
        """The directory of the segments."""
        return self._folder

    def measure_sync(self) -> int:
        """Write to the journal's disk, and return the nanoseconds that the sync takes."""
        return self._writer.measure_sync()

    @property
    def base_term(self) -> int:
        """Term of that entry."""
        return self._map.base_term

    @property
    def first_index(self) -> int:
        """Index of the first entry that is here, or will be."""
        return self.base_index + 1

    @property
    def end(self) -> LogEnd:
        """Term and index of the last entry."""
        return LogEnd(self._map.last_term, self.last_index)

    @property
    def bytes_used(self) -> int:
        """Bytes written to segments that are here."""
        return self._writer.bytes_used

    @property
    def is_dirty(self) -> bool:
        """Whether something was added since the last `sync` or `start_sync`."""
        return self._writer.is_dirty

    @property
    def position(self) -> tuple[int, int]:
        """Segment and offset at which the next record is written."""
        return self._writer.number, self._writer.offset

    @property
    def fault(self) -> str | None:
        """Why no further segment could be made, e.g. a full disk."""
        return self._maker.fault

    @property
    def is_low(self) -> bool:
        """The disk has no space for the next segment or the reserve. Ends by itself."""
        return self._writer.is_low

    @property
    def has_reserve(self) -> bool:
        """Whether, while `is_low`, `allow_reserve` would still give room for something."""
        return self._writer.has_reserve

    def entries(self, from_index: int, count: int, bytes_max: int) -> list[Entry]:
        """Up to `count` entries from `from_index`, at least one if it exists, in all at most
        about `bytes_max` bytes; from memory or else from disk, checked.

        Raises: ReplicationError when `from_index` is not behind the base: only a snapshot has it.
        """
        if from_index <= self.base_index:
            raise ReplicationError(
                f"entry {from_index} was requested, but the log begins after {self.base_index}"
            )
        if from_index == self.last_index and self._last is not None and count > 0:
            return [self._last]
        result: list[Entry] = []
        size = 0
        last = min(from_index + count - 1, self.last_index)
        while from_index <= last:
            for entry in self._cache.run(from_index, last):
                size += len(entry[0])
                if result and size > bytes_max:
                    return result
                result.append(entry)
            from_index = result[-1][1] + 1
        return result

    def truncate_from(self, log_index: int) -> None:
        """Drop `log_index` and everything behind it, by a truncation record."""
        last, log = log_index - 1, self._map
        if not max(1, log.base_index) <= last <= log.last_index:
            self._on_fatal("journal_misuse", f"truncation to {last} of {log.last_index}")
        self._writer.write(b"", log_index=last, term=0, kind=KIND_TRUNCATION)
        self._cache.truncate(last)
        log.truncate(last)
        self.last_index = last
        self._last = self._cache.get(last)

    def rebase(self, log_index: int, term: int) -> None:
        """Begin anew behind an entry that a durable snapshot covers: what is before it and what
        is behind it is dropped. On disk when this returns; term and vote stay as they are.
        """
        if log_index < max(1, self.base_index) or term > self._vote.term:
            self._on_fatal(
                "journal_misuse",
                f"base {log_index} of term {term} in a log that begins after "
                f"{self.base_index}, in term {self._vote.term}",
            )
        self._writer.write(b"", log_index=log_index, term=term, kind=KIND_BASE)
        self._map.rebase(log_index, term)
        self.base_index = self.last_index = log_index
        self._cache.rebase(log_index)
        self._last = self._cache.get(log_index)
        self.sync()

    def archive(self, folder: Path, up_to_index: int) -> list[Path]:
        """Move full segments, every entry of which is at or before `up_to_index`, to `folder`, and
        what an interrupted move left; returns where they are. The caller has a durable snapshot
        at or behind `up_to_index`.

        Raises: OSError when they cannot be moved now; the journal is whole in any case.
        """
        if up_to_index > self.last_index:
            self._on_fatal("journal_misuse", f"archive up to {up_to_index}, beyond the log")
        spans = self._writer.spans
        count = journal_archive.movable(spans, up_to_index)
        if not count and self._is_archived:
            return []
        try:
            journal_archive.make_folder(folder)
            if count:
                journal_archive.begin_with(self._folder, self._cluster_id, spans[count].number)
                self._forget_segments(count)
            moved = journal_archive.move_before(self._folder, spans[0].number, folder)
            sync_folder(folder)
            sync_folder(self._folder)
        except OSError as error:
            if error.errno == errno.EIO:
                self._on_fatal("journal_io_error", str(error))
            raise
        self._is_archived = True
        return moved

    def _forget_segments(self, count: int) -> None:
        """The log begins with a later segment; its number is in the folder's `first` already."""
        self._is_archived = False
        old = self._writer.forget_spans(count)
        first = self._writer.spans[0].first_index
        self.base_index = max(self.base_index, first - 1)
        self._map.forget_to(self.base_index)
        self._cache.forget_to(self.base_index, old)
        sync_folder(self._folder)

    def check_still_linked(self) -> None:
        """End the process if the open segment was deleted, because a restart would not find it."""
        try:
            links = os.fstat(self._writer.fd).st_nlink
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))
        if not links:
            self._on_fatal("journal_deleted", f"segment {self._writer.number} has been deleted")

    def close(self, *, clean: bool = True) -> None:
        """Give everything back; `clean=False` leaves the files as a killed process would."""
        self._maker.close()
        self._writer.close(clean=clean)
        self._vote.close()
        self._cache.close()
        os.close(self._lock_fd)


def _open_vote(folder: Path, cluster_id: int, found: Recovered) -> VoteFile:
    """Term and vote; they were stored before the first entry of their term could be."""
    vote = VoteFile(folder / "vote", cluster_id)
    if vote.term < found.map.last_term:
        vote.close()
        raise JournalDamagedError(
            found.map.first_of_term_at(found.map.last_index),
            f"the stored term {vote.term} is older than the log's",
        )
    return vote


__all__ = ["DiskJournal", "Entry", "JournalDamagedError", "JournalFullError"]
