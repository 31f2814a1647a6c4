"""Reads batches of whole log entries from the reporting database.

Called by `copying.py`. This module never writes to the database, and takes no lock for which its
writer would wait.
"""

import contextlib
import sqlite3
from bisect import bisect_right
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from oms.errors import StorageError
from oms.venue.history import damage_mark
from oms.venue.history.postgres.errors import Unavailable, cannot_export
from oms.venue.history.postgres.lineage import Gap, Lineage, Restore
from oms.venue.history.postgres.rows import BUSTS, FILLS, MOVEMENTS, Rows, read_rows
from oms.venue.history.read_access import CHANGED, ReadAccess
from oms.venue.history.reading.described import changes_rows, stored_description
from oms.venue.history.sqlite_library import require_sqlite
from oms.venue.history.store import LAYOUT

BATCH_ROWS: Final = 20_000  # A batch ends with the entry that has this fill or movement.
_START_HISTORY: Final = "check that the process `history` is running, or run `oms report check`"

_NTH_FILL: Final = """
SELECT log_index FROM entries WHERE event_seq = (
  SELECT event_seq - place FROM fill_rows WHERE event_seq >= ? ORDER BY event_seq LIMIT 1 OFFSET ?
)
"""
_NTH_MOVEMENT: Final = """
SELECT log_index FROM move_rows WHERE log_index > ? ORDER BY log_index LIMIT 1 OFFSET ?
"""
_ENTRY_OF_EVENT: Final = """
SELECT log_index FROM entries WHERE event_seq <= ? ORDER BY event_seq DESC LIMIT 1
"""
_MOVEMENT_BEFORE: Final = "SELECT max(log_index) FROM move_rows WHERE log_index < ?"
_RESTORES: Final = """
SELECT log_index, time_ns, json_extract(fields, '$.history') FROM admin
WHERE command = 'RESTORE' AND result = 'APPLIED' ORDER BY log_index
"""
_GAPS: Final = "SELECT log_index, history, from_date, to_date FROM gaps ORDER BY log_index"
_FILL_TIME: Final = """
SELECT time_ns FROM fill_rows AS f JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.event_seq = ?
"""
_MOVEMENT_TIME: Final = "SELECT time_ns FROM move_rows WHERE (log_index, line) = (?, ?)"
_MOVEMENT_DATE: Final = """
SELECT trading_date FROM move_rows CROSS JOIN days USING (day)
WHERE (log_index, line) >= (?, ?) ORDER BY log_index, line LIMIT 1
"""


class Batch(NamedTuple):
    """The rows of consecutive log entries, up to and including `log_index`."""

    log_index: int
    fills: Rows
    busts: Rows
    movements: Rows
    gaps: list[Gap]


class Source:
    """The reporting database within one read transaction."""

    def __init__(self, db: sqlite3.Connection) -> None:
        """Raises: Unavailable if the database is still empty."""
        self._db = db
        row = db.execute(
            "SELECT cluster_id, log_index, time_ns, event_seq FROM progress"
        ).fetchone()
        if row is None:
            raise cannot_export("the reporting database is empty", _START_HISTORY, Unavailable)
        cluster_id, log_index, time_ns, event_seq = row
        self.event_seq: int = event_seq
        restores = tuple(Restore(*restore) for restore in db.execute(_RESTORES))
        gaps = tuple(Gap(self._last_index_before(gap[0]) + 1, *gap) for gap in db.execute(_GAPS))
        self.lineage = Lineage(cluster_id, log_index, time_ns, restores, gaps)

    def batch_after(self, log_index: int) -> Batch:
        first_seq = self._first_event_after(log_index)
        end = min(
            self._number(_NTH_FILL, first_seq, BATCH_ROWS - 1) or self.lineage.log_index,
            self._number(_NTH_MOVEMENT, log_index, BATCH_ROWS - 1) or self.lineage.log_index,
        )
        return Batch(
            end,
            read_rows(self._db, FILLS, (first_seq, self._first_event_after(end))),
            read_rows(self._db, BUSTS, (log_index, end)),
            read_rows(self._db, MOVEMENTS, (log_index, end)),
            [gap for gap in self.lineage.gaps if log_index < gap.last_index <= end],
        )

    def fill_time_ns(self, event_seq: int) -> int:
        """Returns 0 if there is no such fill."""
        return self._number(_FILL_TIME, event_seq)

    def movement_time_ns(self, key: tuple[int, int]) -> int:
        """Returns 0 if no movement has this log index and line."""
        return self._number(_MOVEMENT_TIME, *key)

    def movement_date(self, key: tuple[int, int]) -> int:
        """The trading date of the first movement from a key on, or 0 if that day has not begun."""
        return self._number(_MOVEMENT_DATE, *key)

    def _first_event_after(self, log_index: int) -> int:
        """The event number that separates the fills of later entries from the others."""
        events = range(self.event_seq + 1)
        return bisect_right(events, log_index, key=lambda seq: self._number(_ENTRY_OF_EVENT, seq))

    def _last_index_before(self, log_index: int) -> int:
        """The last earlier entry that has events of orders, or movements."""
        of_orders = self._number(_ENTRY_OF_EVENT, self._first_event_after(log_index - 1) - 1)
        return max(of_orders, self._number(_MOVEMENT_BEFORE, log_index))

    def _number(self, query: str, *values: int) -> int:
        row = self._db.execute(query, values).fetchone()
        return 0 if row is None else row[0] or 0


@contextlib.contextmanager
def open_source(path: Path) -> Iterator[Source]:
    """Open the file for one batch, because a rebuild replaces it. Raises: QuorateError."""
    require_sqlite()
    access = ReadAccess(path)
    uri = access.read_only_uri
    try:
        inode = path.stat().st_ino
        with contextlib.closing(sqlite3.connect(uri, uri=True, isolation_level=None)) as db:
            db.execute("BEGIN")
            (layout,) = db.execute("PRAGMA user_version").fetchone()
            if path.stat().st_ino != inode:  # SQLite may have opened the other file's journal.
                raise cannot_export(f"{path} was replaced", "repeat the command", Unavailable)
            _check_format(db, layout, path)
            try:
                yield Source(db)
            finally:
                if access.has_changed:
                    why = f"cannot read the reporting database {path}: {CHANGED}"
                    raise cannot_export(why, "repeat the command", Unavailable)
    except (OSError, sqlite3.Error) as error:
        reason = error.strerror if isinstance(error, OSError) else error
        reason, do = access.obstacle() or (reason, _START_HISTORY)
        why = f"cannot read the reporting database {path}: {reason}"
        raise cannot_export(why, do, Unavailable) from error


def _check_format(db: sqlite3.Connection, layout: int, path: Path) -> None:
    if damage_mark.exists(path):
        why = f"{path} is damaged: {damage_mark.WHY}"
        raise cannot_export(why, damage_mark.REMEDY, Unavailable)
    if layout > LAYOUT:
        why = f"{path} was written by a newer release of Quorate"
        raise cannot_export(why, "run the export with that release", StorageError)
    if layout < LAYOUT:
        why = f"{path} is empty, or has not been migrated from an older release yet"
        raise cannot_export(why, _START_HISTORY, Unavailable)
    description = stored_description(db)
    if description.units is not None or changes_rows(description):
        why = f"{path} belongs to a backtest with its own units or contract terms"
        raise cannot_export(why, "use `oms report fills --out FILE` instead", StorageError)
