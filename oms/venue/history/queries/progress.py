"""Finds how far the reporting database has followed the log, and which days it has."""

import sqlite3
from typing import Final, NamedTuple

_IS_DAY_COMPLETE: Final = """
SELECT trading_date > :date OR (trading_date = 0 AND :date <= (
  SELECT max(trading_date) FROM balances
)) FROM progress
"""
_POSITION: Final = "SELECT cluster_id, log_index, event_seq, trading_date FROM progress"


class Position(NamedTuple):
    """The last log entry in the database."""

    cluster_id: int
    log_index: int
    event_seq: int
    trading_date: int  # The date is 0 between two trading days.


def position(db: sqlite3.Connection) -> Position | None:
    """Returns None if the database is still empty."""
    row = db.execute(_POSITION).fetchone()
    return None if row is None else Position(int(row[0], 16), *row[1:])


def last_event_seq(db: sqlite3.Connection) -> int:
    row = db.execute("SELECT event_seq FROM progress").fetchone()
    return 0 if row is None else int(row[0])


def last_time_ns(db: sqlite3.Connection) -> int:
    return int(db.execute("SELECT coalesce(max(time_ns), 0) FROM progress").fetchone()[0])


def is_day_complete(db: sqlite3.Connection, date: int) -> bool:
    """Whether the database has passed the end of a trading day."""
    row = db.execute(_IS_DAY_COMPLETE, {"date": date}).fetchone()
    return row is not None and bool(row[0])


def covered_dates(db: sqlite3.Connection) -> list[int]:
    """The trading dates that the database has."""
    query = "SELECT trading_date FROM balances UNION SELECT trading_date FROM progress"
    return [date for (date,) in db.execute(query) if date]
