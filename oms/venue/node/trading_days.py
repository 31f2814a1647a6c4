"""The change of the trading day: new files for the new day, the old day's into the archive.

Called by the replica (around an entry that starts a day) and by the loop (`archive_log`). In the
journal and the event log stays everything since the day's start, with the snapshot of the state
just before it, so that a node can make the day's outputs again by itself. Promises: the
same cut on every node, because it follows from the log alone; whatever fails here costs disk, not
the node.
"""

from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Final, Protocol

from oms.bounds import EVENT_BYTES
from oms.messages.directory_parts import SETTINGS
from oms.messages.enums import EventKind
from oms.messages.rule_versions import RULES_COMPRESSED_SNAPSHOTS
from oms.runtime.process_log import Log
from oms.venue.node.engine import Engine
from oms.venue.node.events import day_checksum
from oms.venue.node.events.event_file import ARCHIVE, EVENTS, EventFile
from oms.venue.node.events.event_file import archived as archived_files
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.old_days import OldDays, archived_days
from oms.venue.node.recovery.snapshots import Snapshots, Taken
from oms.venue.replication.snapshot_file import path_of

_DAY_STARTED: Final = int(EventKind.DAY_STARTED)


class Archiving(Protocol):
    """The verb of `ReplicatedLog` that is used here."""

    def archive(self, folder: Path, up_to_index: int) -> list[Path]: ...


@dataclass(frozen=True, slots=True)
class DayEnd:
    """The state before an entry that may start a day."""

    trading_date: int
    taken: Taken


class TradingDays:
    """Which day it is, and what is done when it ends."""

    def __init__(
        self,
        data: Path,
        *,
        engine: Engine,
        event_log: EventLog,
        index: EventIndex,
        snapshots: Snapshots,
        say: Log,
        archive_days: int = 0,
    ) -> None:
        """`data` is the node's folder; the day is that of the restored state. `archive_days` stay
        in the archive; 0: all.
        """
        self._archive = data / ARCHIVE
        self._snapshot_folder = data / "snapshots"
        self.old_days = OldDays(self._archive, archive_days, say)
        self._engine = engine
        self._event_log = event_log
        self._index = index
        self._snapshots = snapshots
        self._say = say
        self.trading_date = (
            engine.directory_part(SETTINGS).trading_date if engine.has_genesis else 0
        )
        self._ended: Path | None = None  # folder of the day that ended last, in this process
        self._is_archived = False
        self._kept_index = 0  # The last day-end snapshot that was put in the archive.
        self._fault = ""  # why the log could not be archived

    def day_end(self) -> DayEnd | None:
        """The state before an entry that may start a day; None before the first day ever."""
        trading_date = (
            self._engine.directory_part(SETTINGS).trading_date if self._engine.has_genesis else 0
        )
        return DayEnd(trading_date, self._snapshots.copy()) if trading_date else None

    def after(self, day_end: DayEnd | None, events: bytes) -> None:
        """Change the day if the entry has started one. Its events are not in the event log yet."""
        if _DAY_STARTED not in events[::EVENT_BYTES]:
            if day_end is not None:
                day_end.taken.drop()
            return
        self.trading_date = self._engine.directory_part(SETTINGS).trading_date
        if day_end is None:
            return
        ended = day_end.taken.snapshot
        base = ended.event_seq
        if ended.events_base < base:  # A start from the day's last snapshot has no such checksum.
            day_checksum.save(
                self._archive.parent, base=ended.events_base, event_seq=base, crc=ended.events_crc
            )
        if self._index.previous.is_damaged:  # The index forgets that day with the next step.
            for path in islice(archived_files(self._archive.parent), 1):
                self.old_days.damaged.note(path)
        self._ended = self._archive / str(day_end.trading_date)
        self._roll_files(base, self._ended / EVENTS)
        self._snapshots.start_day(day_end.taken)
        self._is_archived = False

    def _roll_files(self, base: int, archived: Path) -> None:
        is_empty = self._event_log.event_seq == self._event_log.base
        if is_empty or self._event_log.missing:
            # This start began from the end-of-day snapshot, and the day's file is in the archive
            # since before; or another node's archive has what is missing. An empty file must not go
            # over either.
            self._event_log.begin_at(base)
            self._index.restart()
            return
        self._index.catch_up()
        try:
            self._event_log.roll(archived)
        except OSError as error:
            self._say.error("events_not_archived", reason=str(error))
            return
        try:
            self._index.roll(EventFile.open(archived))
        except OSError as error:  # The index opens the file again when a client needs it.
            self._say.warning("day_before_not_read", reason=str(error))
            self._index.roll(None)

    def archive_log(self, log: Archiving) -> None:
        """Move the log before the day to the archive, once two snapshots make up for it."""
        day_end_index = self._snapshots.day_end_index
        if self._is_archived or not day_end_index:
            return
        folder = self._ended
        if folder is None:  # this process has begun since: the newest day is the one that ended
            folder = max(archived_days(self._archive), default=None)
            if folder is None:
                return
        # The next day may start before the log has moved, so the snapshot does not wait for that.
        if self._kept_index != day_end_index and folder.is_dir():
            self.old_days.keep_snapshot(path_of(self._snapshot_folder, day_end_index), folder)
            self._kept_index = day_end_index
        if not self._snapshots.has_spare(day_end_index):
            return
        try:
            moved = log.archive(folder, day_end_index)
        except OSError as error:
            if str(error) != self._fault:  # tried again in every turn, logged once
                self._say.error("log_not_archived", reason=str(error))
            self._fault = str(error)
            return
        # What an interrupted move left comes with a later one: until nothing moves any more.
        self._is_archived, self._fault = not moved, ""
        if moved:
            self._say.info("log_archived", day=folder.name, segments=len(moved))
        if self._is_archived:
            rule_version = self._engine.directory_part(SETTINGS).rule_version
            self.old_days.compresses_snapshots = rule_version >= RULES_COMPRESSED_SNAPSHOTS
            self.old_days.tidy()
