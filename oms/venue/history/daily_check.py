"""Compares the tables of the reporting database with their checksums, in the pauses of `history`.

The check runs after each start, after the file has been replaced, and then once a day. It has its
own read-only connection, takes no lock, and reads each table in one transaction. A difference is
recorded in a file beside the database (`damage_mark.py`). `is_overdue` shows that no
result is available when one should be.
"""

import contextlib
import sqlite3
import time
from collections.abc import Callable, Generator
from pathlib import Path
from typing import Final

from oms.runtime.process_log import Log
from oms.venue.history import damage_mark
from oms.venue.history.store import LAYOUT, layout_of, sum_of_rows, summed
from oms.venue.history.writing.pacing import Pacer

PERIOD_S: Final = 24 * 3_600.0
RETRY_S: Final = 60.0
ATTEMPTS: Final = 2  # The check is overdue after this many failures in a row.
GRACE_S: Final = 12 * 3_600.0  # The check is also overdue if it ends this long after it was due.
STEP_ROWS: Final = 128
# These codes show that the check could not run, and say nothing about the data.
_OBSTACLES: Final = (
    sqlite3.SQLITE_BUSY,
    sqlite3.SQLITE_CANTOPEN,
    sqlite3.SQLITE_FULL,
    sqlite3.SQLITE_IOERR,
    sqlite3.SQLITE_PROTOCOL,
    sqlite3.SQLITE_READONLY,
)
_PRIMARY_CODE: Final = 0xFF


class DailyCheck:
    """The check of one database, which continues in each call of `work_until`."""

    def __init__(self, path: Path, log: Log, now_s: Callable[[], float] = time.monotonic) -> None:
        self._path = path
        self._log = log
        self._now_s = now_s
        self._pacer = Pacer()
        self._due_s = 0.0
        self._overdue_s = now_s() + GRACE_S
        self._failures = 0
        self._inode = 0  # This identifies the file of the last or the present check.
        self._steps: Generator[None] | None = None

    @property
    def is_overdue(self) -> bool:
        """Whether the check keeps failing, or has not ended in time."""
        return self._failures >= ATTEMPTS or self._now_s() >= self._overdue_s

    def work_until(self, end_s: float) -> None:
        """Continue the check if it is due, and return at that time or at the check's end."""
        try:
            inode = self._path.stat().st_ino
            if inode != self._inode or (self._steps is None and self._now_s() >= self._due_s):
                self.close()
                self._inode, self._steps = inode, self._check()
            if self._steps is None:
                return
            self._pacer.begin_turn()
            for _ in self._steps:
                self._pacer.rest_if_due()
                if self._now_s() >= end_s:
                    return
            self._due_s = self._now_s() + PERIOD_S
            self._overdue_s, self._failures = self._due_s + GRACE_S, 0
        except FileNotFoundError:  # The first update creates the database.
            self._inode = 0
        except (OSError, sqlite3.Error) as error:
            self._log.warning("checksums_not_verified", reason=str(error))
            self._due_s = self._now_s() + RETRY_S
            self._failures += 1
        self.close()

    def close(self) -> None:
        if self._steps is not None:
            self._steps.close()
            self._steps = None

    def _check(self) -> Generator[None]:
        if layout_of(self._path) != LAYOUT:
            raise sqlite3.NotSupportedError("the database has not been created or migrated yet")
        address = f"{self._path.absolute().as_uri()}?mode=ro"
        with contextlib.closing(sqlite3.connect(address, timeout=0, uri=True)) as db:
            table = yield from _find_damaged_table(db)
        if table:
            self._log.error("database_damaged", table=table, hint=damage_mark.REMEDY)
            damage_mark.write(self._path)
        else:
            damage_mark.clear(self._path)


def _find_damaged_table(db: sqlite3.Connection) -> Generator[None, None, str]:
    """Return the first damaged table, or an empty string. Raises: sqlite3.Error."""
    table = "sums"
    try:
        for table in summed(db):
            db.execute("BEGIN")
            (rest,) = db.execute("SELECT sum FROM sums WHERE name = ?", (table,)).fetchone()
            rows = db.execute(f"SELECT * FROM {table}")  # noqa: S608
            while some := rows.fetchmany(STEP_ROWS):
                rest -= sum_of_rows(some)
                yield
            db.rollback()
            if rest:
                return table
    except sqlite3.DatabaseError as error:
        if getattr(error, "sqlite_errorcode", 0) & _PRIMARY_CODE in _OBSTACLES:
            raise
        return table
    return ""
