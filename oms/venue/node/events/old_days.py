"""The archive's older days: packed beside the node's work, and removed where that is asked for.

Called by trading_days.py once a day is in the archive. The day that ended last stays as it is:
clients ask for it. Promises: a helper thread does it, and rests most of the time; what is stopped
in the middle is begun again by the next one; what fails costs disk, not the node.
"""

import contextlib
import os
import threading
import time
from collections.abc import Generator, Iterator
from itertools import pairwise
from pathlib import Path
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.runtime import affinity
from oms.runtime.process_log import Log
from oms.venue.node.events.damaged_days import MARK, DamagedDays, events_of
from oms.venue.node.events.event_file import EVENTS, EventFile
from oms.venue.node.events.old_snapshots import compress_snapshots
from oms.venue.node.events.stored_files import FILE_OF_A_DAY, SNAPSHOT
from oms.venue.replication.journal_archive import SEGMENTS
from oms.venue.replication.packed_file import PACKED, pack_in_steps
from oms.venue.replication.segment_maker import sync_folder
from oms.venue.replication.stored_log import DAY, EXCERPT

REST: Final = 4  # The thread sleeps this many times as long as the last step took.
DAYS_REREAD: Final = 4  # Each run verifies this many compressed days again.
# This file in the node's directory names the compressed day that was verified last.
LAST_REREAD: Final = "archive_verified"
_MAKING: Final = ".making"


def archived_days(archive: Path) -> list[Path]:
    """The directories of trading days, oldest first. Other directories are not the node's."""
    return sorted(path for path in archive.glob("*") if DAY.fullmatch(path.name) and path.is_dir())


class OldDays:
    """One helper thread at a time."""

    def __init__(self, archive: Path, kept: int, say: Log) -> None:
        """`kept`: so many days stay; 0: all of them."""
        self._archive = archive
        self._kept = kept
        self._say = say
        self._thread: threading.Thread | None = None
        self.compresses_snapshots = False  # The previous release cannot read that form.
        self.damaged = DamagedDays()
        self.damaged.load_marks(archived_days(archive))

    def keep_snapshot(self, snapshot: Path, day: Path) -> None:
        """Link the state at a day's end into its directory, so that later days can be replayed."""
        try:
            with contextlib.suppress(FileExistsError):
                os.link(snapshot, day / snapshot.name)
        except OSError as error:
            self._say.warning("snapshot_not_archived", reason=str(error))

    def tidy(self) -> None:
        """Start the helper thread, unless it runs."""
        if self._thread is None or not self._thread.is_alive():
            self._thread = threading.Thread(target=self._run, name="old days", daemon=True)
            try:
                self._thread.start()
            except RuntimeError as error:  # the system has no thread left: tomorrow, then
                self._say.warning("archive_not_tidied", reason=str(error))
                self._thread = None

    def recheck(self) -> None:
        """Verify a damaged file again once the operator has replaced or removed it."""
        if self.damaged.changed():
            self.tidy()

    def _run(self) -> None:
        """Sleep between the steps, so that the loop's thread and the disk are mostly left alone."""
        affinity.unpin()
        began_s = time.monotonic()
        for _ in self.steps():
            time.sleep(REST * (time.monotonic() - began_s))
            began_s = time.monotonic()

    def steps(self) -> Generator[None, None, None]:
        """Remove, compress and verify the old days, and yield after each operation on the disk."""
        days = archived_days(self._archive)
        gone = days[: -self._kept] if self._kept else []
        for before, day in pairwise(days):
            yield from self._link_start(day, before=before)
        compressed = [day for day in days[len(gone) :] if (day / (EVENTS + PACKED)).exists()]
        try:
            for day in self.damaged.changed():
                yield from self._verify(day)
            for day in gone:
                yield from self._remove(day)
            yield from self._reread(compressed)
            for day in days[len(gone) : -1]:
                yield from self._pack(day)
            if self.compresses_snapshots:
                yield from compress_snapshots(days[len(gone) :], self._say)
        except OSError as error:
            self._say.warning("archive_not_tidied", reason=str(error))

    def _link_start(self, day: Path, *, before: Path) -> Iterator[None]:
        """Make a day replayable without the day before it, which may expire or be moved away."""
        if day.is_symlink() or before.is_symlink():  # A hard link cannot reach another disk.
            return
        try:
            for name in _needed_by_next_day(before):
                if not (day / name).exists():
                    os.link(before / name, day / name)
                    sync_folder(day)
                    yield
        except OSError as error:  # Expired days must still be removed from a full disk.
            self._say.warning("snapshot_not_archived", reason=str(error))

    def _remove(self, day: Path) -> Iterator[None]:
        """Remove a day, one file in each step. Files that the node has not written remain."""
        if day.is_symlink():
            raise OSError(f"{day} is a symbolic link and is not removed")
        others: list[str] = []
        for path in sorted(day.iterdir()):
            if path.name == MARK or FILE_OF_A_DAY.fullmatch(path.name.removesuffix(_MAKING)):
                path.unlink()
                yield
            else:
                others.append(path.name)
        if others:
            reason = (
                f"{day} is not removed because it contains {others[0]}, which the node did "
                "not create"
            )
            self._say.warning("archive_not_tidied", reason=reason)
            return
        day.rmdir()
        yield
        self._say.info("day_removed", day=day.name, archive_days=self._kept)

    def _reread(self, days: list[Path]) -> Iterator[None]:
        """Verify the next compressed days in turn, and each one that readers would pass over.

        The turn moves toward older days, so it ends although every day adds a new one.
        """
        cursor, last = self._archive.parent / LAST_REREAD, ""
        with contextlib.suppress(OSError, UnicodeError):
            last = cursor.read_text("ascii")
        turn = sorted(days, key=lambda day: (day.name < last, day.name), reverse=True)
        for number, day in enumerate(turn):
            if number < DAYS_REREAD or not _has_first_event(day):
                yield from self._verify(day)
            if number < DAYS_REREAD < len(days):
                with contextlib.suppress(OSError):  # The same days are then verified again.
                    cursor.write_text(day.name, "ascii")
            yield

    def _verify(self, day: Path) -> Iterator[None]:
        yield from self.damaged.verify(day)
        if day in self.damaged:
            hint = "see docs/trouble.md, The event log of a node is lost or damaged"
            self._say.error("events_damaged", reason=f"{events_of(day)} is damaged", hint=hint)

    def _pack(self, day: Path) -> Iterator[None]:
        if (day / EVENTS).exists():
            yield from self._verify(day)
        plain = [(path, EVENT_BYTES) for path in day.glob(EVENTS) if day not in self.damaged]
        plain += [(path, 1) for path in sorted(day.glob(SEGMENTS))]
        for path, width in plain:
            yield from pack_in_steps(path, width=width)
        if plain:
            self._say.info("day_packed", day=day.name, files=len(plain))


def _has_first_event(day: Path) -> bool:
    with contextlib.suppress(OSError), contextlib.closing(EventFile.open(day / EVENTS)) as file:
        return file.event_seq > file.base
    return False


def _needed_by_next_day(day: Path) -> list[str]:
    """Name the day's last snapshot, and the excerpts that contain entries after that snapshot."""
    names = sorted(path.name for path in day.iterdir())
    snapshot = max(filter(SNAPSHOT.fullmatch, names), default=None)
    if snapshot is None:
        return []
    end_index = int(Path(snapshot).stem, 16)
    excerpts = filter(None, map(EXCERPT.fullmatch, names))
    return [snapshot, *(match[0] for match in excerpts if int(match[2]) > end_index)]
