"""The parts of the log that no longer exist, and the trading days that they affect.

A source of log entries raises `LogGapError`, and its reader continues from the error's snapshot.
The reporting database records each gap in the table `gaps` (`bridging.py`), so that every report
can name the days that it lacks.
"""

import sqlite3
from typing import Final, NamedTuple

from oms.errors import StorageError
from oms.venue.history.safe_text import date_text

GAP: Final = "GAP"  # The name of a movement or an order event that stands for the missing ones.
UNKNOWN: Final = "UNKNOWN"  # The status of an order that ended during a gap.
READ: Final = "docs/reference/report-database.md, Missing days"
_WITHIN: Final = """
SELECT DISTINCT from_date, to_date FROM gaps WHERE to_date >= ? AND from_date <= ? ORDER BY 1, 2
"""
# A later restore can have a lower history number.
_HISTORY: Final = """
SELECT json_extract(fields, '$.history'), log_index FROM admin WHERE command = 'RESTORE'
UNION ALL SELECT history, log_index FROM gaps
UNION ALL SELECT 0, 0
ORDER BY 2 DESC LIMIT 1
"""


class LogGapError(StorageError):
    """The next entry no longer exists. The log continues after the engine state `snapshot`."""

    def __init__(self, from_index: int, snapshot: bytes) -> None:
        super().__init__(
            what=f"no node has the log from index {from_index:,}",
            why="older days were removed, or the nodes started from a snapshot",
            do="move the archived days back",
            read=READ,
        )
        self.snapshot = snapshot


class MissingDays(NamedTuple):
    """A range of missing or incomplete trading days. `from_date` is 0 for the venue's first day."""

    from_date: int
    to_date: int

    def interval(self) -> str:
        """The range as an ISO 8601 interval."""
        return f"{date_text(self.from_date) or '..'}/{date_text(self.to_date)}"

    def sentence(self) -> str:
        first, last = map(date_text, self)
        if first == last:
            return f"the trading day {last} is missing or incomplete"
        start = f"from {first}" if first else "up"
        return f"the trading days {start} to {last} are missing or incomplete"


def missing_days(db: sqlite3.Connection, first: int = 1, last: int = 1 << 32) -> list[MissingDays]:
    """The gaps of the database that overlap a range of dates."""
    return [MissingDays(*row) for row in db.execute(_WITHIN, (first, last))]


def history_of(db: sqlite3.Connection) -> int:
    """The number of the last restore that the database contains, as in `Directory.history`."""
    return int(db.execute(_HISTORY).fetchone()[0])
