"""Repairs the copy of a stopped node for an offline backup, which needs only an intact journal.

Damaged files outside the journal are removed from the copy. The log is then replayed from its
earliest usable state, and its events replace each event log that differs. The node is only read.
"""

import filecmp
import shutil
from collections.abc import Iterable, Iterator
from contextlib import closing, suppress
from dataclasses import replace
from itertools import chain
from pathlib import Path

from oms.local.backup.rebuilding import EventsMissing, Rebuilder
from oms.local.backup.segments import check_excerpt, check_segments, header_of, segments_of
from oms.venue.node.engine import Engine
from oms.venue.node.events.event_file import (
    ARCHIVE,
    CRC_RECORDS,
    EVENTS,
    AllEvents,
    EventFile,
    archived,
)
from oms.venue.node.events.stored_files import SNAPSHOT, node_files
from oms.venue.node.recovery import restoring, skip_orders
from oms.venue.node.recovery.log_replay import PROGRESS_ENTRIES
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_reader import JournalReader, OnProgress
from oms.venue.replication.packed_file import PACKED
from oms.venue.replication.snapshot_file import Snapshot, SnapshotDamaged
from oms.venue.replication.stored_log import EXCERPT, SEGMENT, LocalFiles, StoredLog


class Salvage:
    """Works on `copy`, whose original has `journal`. The methods raise OSError."""

    def __init__(self, copy: NodeFolder, journal: JournalReader, unread: Iterable[Path]) -> None:
        """`unread` are the files that could not be copied, with their paths in the copy."""
        self._copy = copy
        self._journal = journal
        self._work = NodeFolder(
            copy.path.with_name("salvage"), copy.node_id, copy.cluster_id, copy.engine
        )
        self._replaced = set(unread)
        self._lost_seq = 0  # The day in which the replay begins lacks the events up to this one.
        self._has_day_ended = False

    def run(self, on_progress: OnProgress) -> Engine:
        """Return the state at the journal's end. Raises: EventsMissing, SettingsError."""
        self._remove_damaged_files()
        log, base_index = StoredLog(LocalFiles(self._copy.path)), self._journal.base_index
        self._work.snapshots.mkdir(parents=True)
        for order in skip_orders.load(self._copy.path).values():
            skip_orders.add(self._work.path, order)
        if log.base_index:
            self._prepare_start(log.base_index)
        with closing(Rebuilder(self._work, log.base_index)) as state:
            engine, first = state.engine, state.engine.applied_index + 1
            entries = chain(
                log.entries(first, base_index), self._journal.entries(max(first, base_index + 1))
            )
            for entry in entries:
                if state.apply(entry.log_index, entry.batch):
                    self._take_ended_day()
                if entry.log_index % PROGRESS_ENTRIES == 0:
                    on_progress(entry.log_index - first, self._journal.last_index - first)
            if engine.has_genesis:
                state.finish()
        self._take_current_day()
        shutil.rmtree(self._work.path)
        return engine

    def changes(self) -> Iterator[str]:
        """Describe each file that the copy does not have as the node has it."""
        names = {path.with_name(path.name.removesuffix(PACKED)) for path in self._replaced}
        for path in sorted(names):
            yield f"{path.relative_to(self._copy.path)} was not usable, and is {self._result(path)}"
        if self._lost_seq and self._has_day_ended:
            yield f"an earlier day's events up to {self._lost_seq:,} are lost"
        elif self._lost_seq:
            yield (
                f"the current day's events up to {self._lost_seq:,} are lost; after a restore, end"
                " the day and start the next one before clients log in"
            )

    def _result(self, path: Path) -> str:
        if not path.exists():
            return "omitted"
        if self._lost_seq and path.name == EVENTS:
            with closing(EventFile.open(path)) as file:
                if file.base == self._lost_seq:
                    return f"rebuilt from the log, starting at event {file.base + 1:,}"
        return "rebuilt from the log"

    def _remove(self, path: Path) -> None:
        path.unlink()
        self._replaced.add(path)

    def _remove_damaged_files(self) -> None:
        node = self._copy.path
        for path in node_files(node):
            try:
                if SNAPSHOT.fullmatch(path.name):
                    restoring.read(path, self._copy.cluster_id)
                elif EXCERPT.fullmatch(path.name):
                    check_excerpt(path)
                elif SEGMENT.fullmatch(path.name) and path.parent != self._copy.journal:
                    header_of(path)
            except OSError, SnapshotDamaged:
                self._remove(path)
        *earlier, following = segments_of(node)
        for path in reversed(earlier):
            try:
                if path.parent != self._copy.journal:
                    check_segments([path, following])
                following = path
            except OSError:
                self._remove(path)
        # A file can prove the end of the day before it, so all are checked before any is removed.
        for path in [path for path in archived(node) if not _is_whole_day(path, node)]:
            self._remove(path)

    def _prepare_start(self, base_index: int) -> None:
        """Choose the earliest snapshot whose day's events are intact, or else give those up."""
        paths = [
            path
            for path in sorted(node_files(self._copy.path), key=lambda path: path.name)
            if SNAPSHOT.fullmatch(path.name)
            and base_index <= int(path.stem, 16) <= self._journal.last_index
        ]
        if not paths:
            raise EventsMissing(
                f"the log of {self._copy.node_id} is complete only after index {base_index:,},"
                " and no snapshot at or after that index is intact"
            )
        for at, path in enumerate(paths):
            start = snapshot_file.read(path)
            if self._copy_events_of(start):
                self._remove_days_of(paths[:at])
                break
        else:
            start = snapshot_file.read(paths[0])
            self._remove_days_of(paths)
            self._lost_seq = start.event_seq
            start = replace(start, events_base=start.event_seq, events_crc=0)
        snapshot_file.write(self._work.snapshots, start)

    def _copy_events_of(self, start: Snapshot) -> bool:
        """Copy the day's events before a snapshot. Return False if they are not intact."""
        with closing(AllEvents(self._copy.events)) as events:
            if events.crc(start.events_base, start.event_seq) != start.events_crc:
                return False
            with self._work.events.open("wb") as file:
                for at in range(start.events_base, start.event_seq, CRC_RECORDS):
                    file.write(events.read(at + 1, min(CRC_RECORDS, start.event_seq - at)))
        return True

    def _remove_days_of(self, snapshots: list[Path]) -> None:
        """Remove snapshots that do not match their events, and the archived files of those."""
        bases = {snapshot_file.read(path).events_base for path in snapshots}
        for path in snapshots:
            self._remove(path)
        for path, events in list(_archived_events(self._copy.path)):
            if events.start - 1 in bases:
                self._remove(path)

    def _take_ended_day(self) -> None:
        self._has_day_ended = True
        for made in sorted((self._work.path / ARCHIVE).glob("*/*")):
            target = self._copy.path / made.relative_to(self._work.path)
            if made.name == EVENTS and not _have_same_events(made, target):
                target.with_name(EVENTS + PACKED).unlink(missing_ok=True)
                self._replaced.add(target)
                _move(made, target)
            elif target in self._replaced:
                _move(made, target)
            else:
                made.unlink()
            with suppress(OSError):  # The directory has a further file.
                made.parent.rmdir()

    def _take_current_day(self) -> None:
        work, copy = self._work, self._copy
        if not (copy.events.exists() and filecmp.cmp(work.events, copy.events, shallow=False)):
            self._replaced.add(copy.events)
            _move(work.events, copy.events)
        with closing(EventFile.open(copy.events)) as file:
            first_seq = file.base + 1 if file.event_seq else None
        for path, events in list(_archived_events(copy.path)):
            if first_seq is not None and events.start >= first_seq:  # The log lacks that day's end.
                self._remove(path)
        for made in snapshot_file.newest_first(work.snapshots):
            if not (copy.snapshots / made.name).exists():
                _move(made, copy.snapshots / made.name)


def _is_whole_day(path: Path, node: Path) -> bool:
    with suppress(OSError), closing(EventFile.open(path)) as file:
        return file.is_whole_day(node)
    return False


def _archived_events(node: Path) -> Iterator[tuple[Path, range]]:
    for path in archived(node):
        with closing(EventFile.open(path)) as file:
            events = range(file.base + 1, file.event_seq + 1)
        yield path, events


def _have_same_events(made: Path, stored: Path) -> bool:
    """`stored` may be missing or compressed."""
    with (
        suppress(FileNotFoundError),
        closing(EventFile.open(made)) as new,
        closing(EventFile.open(stored)) as old,
    ):
        return (new.base, new.event_seq) == (old.base, old.event_seq) and all(
            new.read(at + 1, CRC_RECORDS) == old.read(at + 1, CRC_RECORDS)
            for at in range(new.base, new.event_seq, CRC_RECORDS)
        )
    return False


def _move(made: Path, target: Path) -> None:
    target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    made.chmod(0o600)
    made.replace(target)
