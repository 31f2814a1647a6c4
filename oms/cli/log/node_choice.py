"""Chooses the node whose files a command reads: the one that has the most of what is needed.

Called by `oms log` and `oms fix log`. A node can be down and behind, can have started from a
snapshot, or can have a torn day in its archive. Of equally complete nodes, the first is chosen.
"""

import contextlib
import sys
import time
from pathlib import Path
from typing import Final, NamedTuple

from oms.cli.log.changed_events import has_changed
from oms.cli.log.directory import directory_of, is_unconfirmed, open_log, running_statuses
from oms.cli.texts import say
from oms.config import SettingsError
from oms.errors import InvalidArgument, StorageError
from oms.local.node_folders import chosen_nodes, present_nodes
from oms.messages import link, views
from oms.venue.history.safe_text import date_text
from oms.venue.node.events.event_file import EventFile, archived
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import JournalReader

# A node writes its events within 0.1 s or so. If all take longer, the events written so far are
# printed.
WRITTEN_S: Final = 2.0
_POLL_S: Final = 0.02
_UNCONFIRMED: Final = "no leader responds, so other hosts may have later entries"


class DayFile(NamedTuple):
    """The event file for a trading day. A current file may turn out not to have that day."""

    folder: NodeFolder
    directory: views.Directory
    day: int
    path: Path
    is_torn: bool = False
    behind: int = 0  # Another node has so many further events.
    is_unconfirmed: bool = False  # Other hosts may have further events.

    @property
    def is_archived(self) -> bool:
        return self.path != self.folder.events

    @property
    def faults(self) -> list[str]:
        """The reasons why the file lacks some of the day's events."""
        found = []
        if self.is_torn:
            found.append(f"the archived events of {date_text(self.day)} are incomplete")
        if self.behind:
            found.append(f"the node is {self.behind:,} events behind")
        faults = [f"{text}; try another --node" for text in found]
        return [*faults, _UNCONFIRMED] if self.is_unconfirmed else faults

    def no_day(self) -> SettingsError:
        days = sorted(int(path.parent.name) for path in archived(self.folder.path))
        known = ", ".join(map(date_text, [*days, self.directory.trading_date]))
        return InvalidArgument(
            what=f"{self.folder.node_id} has no events for {date_text(self.day)}",
            why=f"the node has events for {known}",
            do="choose another --day or --node, or move the day's directory back to"
            f" {self.folder.path}/archive",
            read="docs/logs.md, Inspect and verify the log",
        )


def _candidates(data: Path, node_id: str | None) -> list[NodeFolder]:
    return present_nodes(data) if node_id is None else chosen_nodes(data, node_id)


# ---- the log


class LogEnd(NamedTuple):
    """What the running nodes report about the end of the log."""

    applied_index: int
    is_unconfirmed: bool

    def why_later_than(self, index: int) -> str:
        """Return why the log may continue after this entry, or an empty string."""
        if self.applied_index > index:
            return f"the node is {self.applied_index - index:,} entries behind"
        return _UNCONFIRMED if self.is_unconfirmed else ""


def log_end(data: Path) -> LogEnd:
    statuses = running_statuses(data)
    applied_index = max((status.applied_index for status in statuses), default=0)
    return LogEnd(applied_index, is_unconfirmed(data, statuses))


def open_best_log(
    data: Path, node_id: str | None, from_index: int | None = None
) -> tuple[NodeFolder, JournalReader]:
    """Open the named node's log, or the most complete one. Raises: SettingsError.

    The log that reaches furthest is preferred, and then the one that begins earliest. If the caller
    needs the entry `from_index`, only logs that begin early enough count.
    """
    folders = _candidates(data, node_id)
    if len(folders) == 1:
        return folders[0], open_log(folders[0])
    # Running nodes differ in their last entries from one moment to the next.
    applied = max((one.applied_index for one in running_statuses(data)), default=sys.maxsize)
    ends = {folder.node_id: _end_of_log(folder, applied) for folder in folders}
    folders.sort(key=lambda folder: ends[folder.node_id], reverse=True)
    found: list[tuple[tuple[bool, bool, tuple[int, int], int], NodeFolder, JournalReader]] = []
    for folder in folders:
        end = ends[folder.node_id]
        if found and (end < (0, 0) or max(rank for rank, _, _ in found)[:3] > (True, True, end)):
            break  # This log is unreadable, or a usable one reaches further.
        reader = open_log(folder)
        has_start = from_index is None or reader.first_index <= from_index
        is_intact = reader.damage is None
        if is_intact and reader.first_index <= (from_index or 1) and not found:
            return folder, reader
        found.append(((has_start, is_intact, end, -reader.first_index), folder, reader))
    _, folder, reader = max(found, key=lambda one: one[0])
    return folder, reader


def _end_of_log(folder: NodeFolder, applied_index: int) -> tuple[int, int]:
    """The last term and index, by which Raft compares logs; negative if the log is unreadable."""
    try:
        with open_log(folder, has_archive=False) as reader:
            return reader.last_term, min(reader.last_index, applied_index)
    except SettingsError:
        return -1, -1


# ---- the events


def best_day_file(data: Path, node_id: str | None, day: int) -> DayFile:
    """Find a day's events on the named node, or on the node that has most of them.

    Day 0 is the current or last trading day. A damaged file is never chosen. Raises: SettingsError.
    """
    folders, damaged_seq = _candidates(data, node_id), 0
    found = _fullest_day_file(data, folders, day)
    while has_changed(found.folder, found.path):
        name, date = found.folder.node_id, date_text(found.day)
        folders = [folder for folder in folders if folder.node_id != name]
        if not folders:
            raise StorageError(
                what=f"the events of {date} are damaged on {name}",
                why=f"{found.path} does not match its checksum",
                do="read another node's files, and run `oms log verify` to find the damage",
                read="docs/logs.md, Which node is read",
            )
        say(f"{name}: the events of {date} are damaged, so another node is read")
        damaged_seq = max(damaged_seq, _last_event(found.path))
        found = _fullest_day_file(data, folders, found.day)
    if damaged_seq and (missing := damaged_seq - _last_event(found.path)) > 0:
        return found._replace(behind=max(found.behind, missing))
    return found


def _fullest_day_file(data: Path, folders: list[NodeFolder], day: int) -> DayFile:
    ended = _best_archived(folders, day)
    if ended is not None:
        folder, path, is_torn = ended
        return DayFile(folder, directory_of(data, folder), day, path, is_torn)
    statuses = running_statuses(data)
    folder, behind = _most_current(statuses, folders)
    directory = directory_of(data, folder)
    day = day or directory.trading_date
    if (ended := _best_archived(folders, day)) is not None:  # The day has just been archived.
        return DayFile(ended[0], directory, day, *ended[1:])
    found = DayFile(folder, directory, day, folder.events)._replace(
        behind=behind, is_unconfirmed=is_unconfirmed(data, statuses)
    )
    if not folder.events.exists():
        raise found.no_day()
    return found


def _best_archived(folders: list[NodeFolder], day: int) -> tuple[NodeFolder, Path, bool] | None:
    """The longest intact file of that day, or else the longest torn one, and whether it is torn."""
    files = [
        (folder, path)
        for folder in folders
        for path in archived(folder.path)
        if path.parent.name == str(day)
    ]
    files.sort(key=lambda one: _last_event(one[1]), reverse=True)
    for folder, path in files:
        with contextlib.suppress(OSError), contextlib.closing(EventFile.open(path)) as file:
            if file.is_whole_day(folder.path):
                return folder, path, False
    return (*files[0], True) if files else None


def _most_current(statuses: list[link.Status], folders: list[NodeFolder]) -> tuple[NodeFolder, int]:
    """Wait until a node has written every event of a running node. Count those that it lacks."""
    newest = max((one.event_seq for one in statuses), default=0)
    deadline = time.monotonic() + WRITTEN_S
    while True:
        ends = [min(_last_event(folder.events), newest or sys.maxsize) for folder in folders]
        folder, missing = folders[ends.index(max(ends))], newest - max(ends)
        if missing <= 0 or time.monotonic() > deadline:
            return folder, max(0, missing)
        time.sleep(_POLL_S)


def _last_event(path: Path) -> int:
    try:
        with contextlib.closing(EventFile.open(path)) as file:
            return file.last_in_place()
    except OSError:
        return 0
