"""Brings a venue's history up to date with its log, from a running venue or a file.

Called by `oms report` and by the process that keeps the tables. Promises: killed at any moment, it
continues after the last entry in the tables; a log with another past is refused. Where
entries no longer exist, it continues from the next snapshot.
"""

import contextlib
import sqlite3
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

from oms._core.engine import Engine
from oms.config import SettingsError
from oms.errors import StorageError
from oms.messages.directory_parts import SETTINGS
from oms.venue.history.engine_state import stored_engine
from oms.venue.history.gaps import LogGapError, history_of
from oms.venue.history.store import (
    LAYOUT,
    LAYOUT_OLDEST,
    DamagedStateError,
    Progress,
    Store,
    beside,
    drop_unfinished,
    exclusive,
    hash_of,
    layout_of,
    put_in_place,
)
from oms.venue.history.writing import process_logs
from oms.venue.history.writing.bridging import bridge
from oms.venue.history.writing.names import Names
from oms.venue.history.writing.older_rows import awaits_replay, note_older_rows
from oms.venue.history.writing.older_tables import copy_tables
from oms.venue.history.writing.positions_view import LAYOUT_WITH_TABLE, add_positions_view
from oms.venue.history.writing.projector import Projector
from oms.venue.history.writing.state_migration import LAYOUT_WITH_ONE_ROW, split_state

PIECE_S: Final = 0.2  # a commit at least so often while there is more to read
WHOLE_S: Final = 1.0  # least time between two commits with balances (see Projector.commit)
# A checkpoint syncs SQLite's journal. The default of 1,000 pages delays the nodes' own syncs by
# 5 to 10 ms if they share the disk.
CHECKPOINT_PAGES: Final = 150

Entry = tuple[int, bytes]  # log index and batch; an empty batch was skipped
Entries = Callable[[int], Iterator[Entry]]  # reads the present entries from an index on
OnIndex = Callable[[int], object]


class LogIsBehindError(StorageError):
    """The log ends before the tables do: for good, or until a restarted node has caught up."""


def open_store(path: Path) -> Store:
    """Open the tables; those of an older layout are converted first. Raises: SettingsError."""
    if layout_of(path) == LAYOUT_WITH_TABLE:
        add_positions_view(path)
    if layout_of(path) == LAYOUT_WITH_ONE_ROW:
        split_state(path)
    if LAYOUT_OLDEST <= layout_of(path) < LAYOUT:
        _copy_to_present_layout(path)
    drop_unfinished(path)
    with contextlib.ExitStack() as on_failure:
        store = on_failure.enter_context(contextlib.closing(Store(path)))
        note_older_rows(store.db)
        on_failure.pop_all()
    return store


def _copy_to_present_layout(path: Path) -> None:
    with contextlib.closing(beside(path)) as made:
        made.db.execute("ATTACH ? AS older", (str(path),))
        engine = _restored_engine(path, made.db, "older.state")
        copy_tables(made.db, layout_of(path), Names(engine.directory()).scales)
        made.db.execute("DETACH older")
        put_in_place(made, path)


def open_projector(
    store: Store, cluster_id: str, entries: Entries, *, has_fast_path: bool = True
) -> Projector:
    """Continue where the tables end. Raises: SettingsError if the log is not theirs."""
    progress = _checked_progress(store, cluster_id, entries)
    if progress is None:
        return Projector(Engine(), store, cluster_id, has_fast_path=has_fast_path)
    note_older_rows(store.db)
    engine = _restored_engine(store.path, store.db, "state_rows")
    state_seq = engine.event_seq
    while engine.applied_index < progress.log_index:
        try:
            _replay(engine, store, progress, entries)
        except LogGapError as gap:
            engine.restore(gap.snapshot)
    if engine.applied_index > progress.log_index:
        return _continue_from(engine, store, cluster_id)
    if f"{engine.digest():016x}" != progress.digest:
        raise _other_log(store, "replaying the log produces a different state from the stored one")
    return Projector(engine, store, cluster_id, state_seq=state_seq, has_fast_path=has_fast_path)


def _replay(engine: Engine, store: Store, progress: Progress, entries: Entries) -> None:
    """Apply the entries that the tables already contain. Raises: SettingsError."""
    for log_index, batch in entries(engine.applied_index + 1):
        if log_index > progress.log_index:
            raise _other_log(store, f"the log has no entry at index {progress.log_index:,}")
        if batch:
            engine.apply(log_index, batch)
        else:
            engine.skip_to(log_index)
        if log_index == progress.log_index:
            return
    raise _log_too_short(store, progress)  # Another node responds now.


def _after_gap(projector: Projector, gap: LogGapError) -> Projector:
    """Store what precedes a gap, and return the projector for what follows it."""
    if projector.next_index > 1:
        projector.commit(has_balances=True)
    projector.engine.restore(gap.snapshot)
    return _continue_from(projector.engine, projector.store, projector.cluster_id)


def _continue_from(engine: Engine, store: Store, cluster_id: str) -> Projector:
    """Raises: SettingsError after a restore, which may have discarded entries of the tables."""
    if (
        store.progress() is not None
        and history_of(store.db) != engine.directory_part(SETTINGS).history
    ):
        raise _other_log(store, "the venue was restored from a backup")
    bridge(store, engine, cluster_id)
    return Projector(engine, store, cluster_id, state_seq=engine.event_seq)


def _restored_engine(path: Path, db: sqlite3.Connection, table: str) -> Engine:
    """Raises: DamagedStateError."""
    try:
        return stored_engine(db, table)
    except ValueError as error:
        raise DamagedStateError(
            what=f"cannot use the reporting database {path}",
            why=f"the stored state of the engine cannot be used: {error}",
            do="rebuild the database with `oms report rebuild`",
            read="docs/reports.md",
        ) from error


def _checked_progress(store: Store, cluster_id: str, entries: Entries) -> Progress | None:
    """The tables' progress, once the log has the same last entry. Raises: SettingsError."""
    progress = store.progress()
    if progress is None:
        return None
    if progress.cluster_id != cluster_id:
        why = (
            f"the database belongs to the venue {progress.cluster_id}, but this venue is"
            f" {cluster_id}"
        )
        raise _other_log(store, why)
    if not progress.entry_hash:  # The tables end with a snapshot.
        return progress
    try:
        last = next(entries(progress.log_index), None)
    except LogGapError:
        return progress
    if last is None:
        raise _log_too_short(store, progress)
    if last[0] != progress.log_index or hash_of(last[1]) != progress.entry_hash:
        why = f"the log has a different entry at index {progress.log_index:,}"
        raise _other_log(
            store, f"{why}, so it was restored from a backup or belongs to another venue"
        )
    return progress


def follow(projector: Projector, entries: Entries, on_index: OnIndex) -> None:
    """Apply all present entries, and complete what an earlier run has left unfinished."""
    while True:
        try:
            for log_index, batch in entries(projector.next_index):
                projector.apply(log_index, batch)
                if projector.is_full:
                    projector.commit()
                    on_index(log_index)
            break
        except LogGapError as gap:
            projector = _after_gap(projector, gap)
    if not projector.is_whole:
        projector.commit(is_whole=True)
        on_index(projector.next_index - 1)


class Keeper:
    """Keeps tables up to date, piece by piece; other processes may write them in between."""

    def __init__(
        self, path: Path, cluster_id: str, entries: Entries, rest: Callable[[], None] = lambda: None
    ) -> None:
        self._rest = rest
        self._path = path
        self._cluster_id = cluster_id
        self._entries = entries
        self._store: Store | None = None
        self._projector: Projector | None = None
        self._more: Iterator[Entry] | None = None  # entries that the last turn has left
        self._whole_due = 0.0  # monotonic
        self._returned: Progress | None = None  # The latest result of `turn`.
        self.orders_by_path = {"compiled": 0, "general": 0}  # New orders, since the start.

    def turn(self, now_s: Callable[[], float]) -> Progress | None:
        """Apply one piece. At the end of the log, return the progress once it has all balances.

        Raises: SettingsError.
        """
        with exclusive(self._path.parent):
            projector = self._open_projector()
            entries, self._more = self._more or self._entries(projector.next_index), None
            ends_s = now_s() + PIECE_S
            compiled, general = projector.plain.accepted, projector.general_orders
            try:
                for log_index, batch in entries:
                    projector.apply(log_index, batch)
                    self._rest()
                    if projector.is_full or now_s() > ends_s:
                        projector.commit()
                        self._more = entries
                        return None
            except LogGapError as gap:
                self._projector = _after_gap(projector, gap)
                return None
            finally:
                self.orders_by_path["compiled"] += projector.plain.accepted - compiled
                self.orders_by_path["general"] += projector.general_orders - general
            if projector.has_balances:  # A change of day, a gap or another process can do that.
                is_new, self._returned = projector.progress != self._returned, projector.progress
                return self._returned if is_new else None
            if now_s() < self._whole_due:
                if projector.has_uncommitted:
                    projector.commit()
                return None
            projector.commit(is_whole=projector.is_state_due, has_balances=True)
            self._whole_due = now_s() + WHOLE_S
            self._returned = projector.progress
            return self._returned

    def take_lines(self, folder: Path) -> None:
        """Copy new lines of the processes' log files in the folder."""
        if self._store is not None:
            with exclusive(self._path.parent):
                process_logs.take(self._store, folder)

    def shorten_journal(self) -> int:
        """See Store. Excludes other writers: many versions of SQLite may damage a file that is
        written meanwhile (sqlite.org/wal.html, the WAL-reset bug).
        """
        if self._store is None:
            return 0
        with exclusive(self._path.parent):
            return self._store.shorten_journal()

    @property
    def is_behind(self) -> bool:
        """Whether there was more to read when the last turn ended."""
        return self._more is not None

    @property
    def awaits_replay(self) -> bool:
        """Whether `completion.py` has work to do."""
        return self._store is not None and awaits_replay(self._store.db)

    def close(self) -> None:
        if self._store is not None:
            self._store.close()
            self._store = self._projector = None

    def _open_projector(self) -> Projector:
        if self._store is not None and self._store.is_replaced:
            self.close()
        if self._store is None:
            self._store = open_store(self._path)
            self._store.rest = self._rest
            self._store.set_bulk_writing(is_on=True)
            self._store.db.execute(f"PRAGMA wal_autocheckpoint = {CHECKPOINT_PAGES}")
        projector = self._projector
        if projector is None or projector.progress != self._store.progress():
            self._projector = self._more = None  # another process has written the tables
            projector = open_projector(self._store, self._cluster_id, self._entries)
            self._projector = projector
        return projector


def _log_too_short(store: Store, progress: Progress) -> SettingsError:
    return LogIsBehindError(
        what=f"the reporting database {store.path} does not match this log",
        why=f"the log ends before index {progress.log_index:,}; the nodes may still be starting,"
        " or it may have been restored from a backup",
        do="wait until the nodes have started; only after a restore, rebuild the database with"
        " `oms report rebuild`",
        read="docs/reports.md",
    )


def _other_log(store: Store, why: str) -> SettingsError:
    return StorageError(
        what=f"the reporting database {store.path} does not match this log",
        why=why,
        do="rebuild the database with `oms report rebuild`",
        read="docs/reports.md",
    )
