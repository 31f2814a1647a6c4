"""Finds the gaps of the reporting database by time, for lists that have no trading date.

`oms/venue/history/writing/gap_orders.py` gives each gap a row in `entries`, with the time at which
it ends.
"""

import sqlite3
from bisect import bisect_left
from typing import Final

from oms.venue.history.gaps import MissingDays
from oms.venue.history.queries.progress import last_event_seq

_GAPS: Final = "SELECT log_index, from_date, to_date FROM gaps ORDER BY log_index"
_ENTRY: Final = """
SELECT log_index, time_ns FROM entries WHERE event_seq <= ? ORDER BY event_seq DESC LIMIT 1
"""


def first_gap(db: sqlite3.Connection, first_ns: int, last_ns: int) -> MissingDays | None:
    """Return the days of the first gap that may have events between these inclusive times."""

    def entry_at(event_seq: int) -> tuple[int, int]:
        log_index, time_ns = db.execute(_ENTRY, (event_seq,)).fetchone() or (0, 0)
        return log_index, time_ns

    for log_index, from_date, to_date in db.execute(_GAPS).fetchall():
        gap_seq = bisect_left(range(last_event_seq(db)), (log_index, 0), key=entry_at)
        (_, start_ns), (_, end_ns) = entry_at(gap_seq - 1), entry_at(gap_seq)
        if max(first_ns, start_ns) <= min(last_ns, end_ns):
            return MissingDays(from_date, to_date)
    return None
