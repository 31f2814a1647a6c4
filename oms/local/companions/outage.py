"""Decides how the process `history` waits for a disk or for the log, and reports that it waits.

Called by `report_keeper.py`. An error that waiting cannot repair, such as a damaged
database, still ends the process.
"""

import errno
import sqlite3
from typing import Final

from oms.datadir.history_failure import FailureSignal
from oms.runtime.process_log import Log

PAUSE_S: Final = 1.0
PAUSE_MAX_S: Final = 5.0  # Each attempt to write restores the engine first.
WRITE_ATTEMPTS: Final = 2  # So many failures in a row are reported to the health check.
READ_ATTEMPTS: Final = 30  # A restarted node needs time to catch up with the database.
# On a full disk, SQLite's code depends on the file that it was creating or extending.
_SQLITE_CODES: Final = (sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN)
_PRIMARY_CODE: Final = 0xFF


def disk_error(error: BaseException | None) -> BaseException | None:
    """Return the error or its cause, if a full disk can explain it."""
    while error is not None:
        if isinstance(error, OSError) and error.errno in {errno.ENOSPC, errno.EDQUOT}:
            return error
        if getattr(error, "sqlite_errorcode", 0) & _PRIMARY_CODE in _SQLITE_CODES:
            return error
        error = error.__cause__
    return None


class Outage:
    """The failures since the last successful update. Each failure returns a pause in seconds."""

    def __init__(self, signal: FailureSignal, log: Log) -> None:
        self._signal = signal
        self._log = log
        self._failures = 0
        self._reason = ""
        self._is_failing = False
        self._is_check_overdue = False

    def cannot_write(self, reason: str) -> float:
        if reason != self._reason:
            hint = "free space on the disk of the reporting database; the process then resumes"
            self._log.error("cannot_write", reason=reason, hint=hint)
        self._count(reason, WRITE_ATTEMPTS)
        return min(self._failures * PAUSE_S, PAUSE_MAX_S)

    def cannot_read(self, reason: str) -> float:
        if reason != self._reason:
            self._log.warning("waits", reason=reason)
        self._count(reason, READ_ATTEMPTS)
        return PAUSE_S

    def end(self) -> None:
        if self._failures:
            self._failures, self._reason = 0, ""
            self._is_failing = False
            self._update_signal()
            self._log.info("resumed")

    def note_check(self, *, is_overdue: bool) -> None:
        """Signal a failure for as long as the daily check of the checksums is overdue."""
        if is_overdue != self._is_check_overdue:
            self._is_check_overdue = is_overdue
            self._update_signal()
            if is_overdue:
                hint = "see docs/reference/health.md, A failing reporting process"
                self._log.error("checksums_overdue", hint=hint)

    def _count(self, reason: str, attempts: int) -> None:
        self._failures, self._reason = self._failures + 1, reason
        if self._failures >= attempts:
            self._is_failing = True
            self._update_signal()

    def _update_signal(self) -> None:
        if self._is_failing or self._is_check_overdue:
            self._signal.set()
        else:
            self._signal.clear()
