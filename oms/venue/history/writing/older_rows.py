"""Records which rows an older release has written, because they lack what only the log has.

Release 0.39.0 uses the same layout, but does not write an order's former states, its parties or all
of its former IDs. It can also write the database again after a rollback. The table `recorded` shows
that, and `migrations` keeps the affected days until `completion.py` or a rebuild replays the log.
"""

import sqlite3
from typing import Final

from oms.venue.history.gaps import MissingDays
from oms.venue.history.writing.summaries import recount_days

_ENTERED_AND_CHANGED: Final = """
FROM order_rows AS o CROSS JOIN days AS d USING (day)
WHERE o.last_seq > :recorded_seq AND o.last_seq > d.last_seq
"""
_DAY_OF_CHANGE: Final = "(SELECT max(day) FROM days WHERE first_seq <= o.last_seq)"
_OVERNIGHT: Final = f"""
INSERT OR IGNORE INTO overnight_rows
SELECT {_DAY_OF_CHANGE}, o.first_seq, o.account_id, o.instrument_id {_ENTERED_AND_CHANGED}
"""
_MIGRATION: Final = f"""
INSERT INTO migrations SELECT (SELECT event_seq FROM progress), coalesce(min(d.trading_date), 0),
  coalesce((SELECT trading_date FROM days WHERE day = (
    SELECT max({_DAY_OF_CHANGE}) - 1 {_ENTERED_AND_CHANGED}
  )), 0), 0
{_ENTERED_AND_CHANGED}
"""  # noqa: S608 - The query contains no value.
_BUSTED_LATER: Final = """
SELECT f.event_seq FROM fill_rows AS f INDEXED BY busted_fills CROSS JOIN days AS d USING (day)
WHERE f.busted_seq IS NOT NULL AND f.busted_seq > max(d.last_seq, :recorded_seq)
"""
_LACKING: Final = """
SELECT DISTINCT from_date, to_date FROM migrations
WHERE (SELECT max(trading_date) FROM days WHERE trading_date BETWEEN ? AND ?)
  BETWEEN max(from_date, 1) AND to_date
"""


def note_older_rows(db: sqlite3.Connection) -> None:
    """Derive what the stored rows allow, and record what they lack. The caller holds the lock."""
    values = {
        "recorded_seq": db.execute("SELECT coalesce(max(event_seq), 0) FROM recorded").fetchone()[0]
    }
    if not db.execute("SELECT 1 FROM progress WHERE event_seq > :recorded_seq", values).fetchone():
        return
    with db:
        db.execute("BEGIN IMMEDIATE")
        db.execute(_OVERNIGHT, values)
        db.execute(_MIGRATION, values)
        recount_days(db, [event_seq for (event_seq,) in db.execute(_BUSTED_LATER, values)])
        db.execute("REPLACE INTO recorded SELECT 1, event_seq FROM progress")


def awaits_replay(db: sqlite3.Connection) -> bool:
    """Whether the log has not been tried yet for the rows of an older release."""
    return db.execute("SELECT 1 FROM migrations WHERE NOT is_tried").fetchone() is not None


def days_without_states(db: sqlite3.Connection, first: int, last: int) -> list[MissingDays]:
    """The days of an older release that lack their orders' states, if a range ends in them."""
    return [MissingDays(*row) for row in db.execute(_LACKING, (first, last))]


def days_without_events(db: sqlite3.Connection, first: int, last: int) -> list[MissingDays]:
    """Likewise for the lists of events, which show an order's IDs and parties at each event."""
    query = """
    SELECT min(trading_date), max(trading_date) FROM days
    WHERE first_seq <= (SELECT max(event_seq) FROM migrations) AND trading_date BETWEEN ? AND ?
    GROUP BY NULL
    """
    return [MissingDays(*row) for row in db.execute(query, (first, last))]
