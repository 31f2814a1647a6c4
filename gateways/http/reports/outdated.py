"""Finds the days that a report lacks because the reporting database is behind the gateway.

Called by `reading.py` within the transaction of a page, so that the notice describes the same state
of the database as the rows.
"""

import sqlite3
from datetime import date, timedelta
from typing import NamedTuple

from oms.venue.history.gaps import MissingDays
from oms.venue.history.queries.progress import Position
from oms.venue.history.reading.reports import ADMIN, PROCESSES, TICKET, Report, default_date


class Present(NamedTuple):
    """How far the venue has come. The dates have the form yyyymmdd."""

    event_seq: int
    trading_date: int  # It is 0 if the gateway has started between two trading days.
    utc_date: int  # The messages of processes are selected by this date.
    has_writer: bool = True  # Without one, messages can be missing although no event is.


def unstored_days(
    db: sqlite3.Connection, stored: Position, report: Report, to_date: int, present: Present
) -> list[MissingDays]:
    """The days that have gone on since the database's last update, unless a request ends earlier.

    `to_date` is 0 for a request that extends to the present.
    """
    event_seq, open_date = stored.event_seq, stored.trading_date
    if event_seq >= present.event_seq and (present.has_writer or report is not PROCESSES):
        return []
    first, last = default_date(db, report), present.utc_date
    if report is not PROCESSES:
        # A finished day does not change, but two reports can extend beyond the last day.
        if first and not open_date and (report not in (ADMIN, TICKET) or 0 < to_date <= first):
            first = _day_after(first)
        last = present.trading_date or max(first, last)
    return [MissingDays(first, last)] if first <= min(to_date or last, last) else []


def _day_after(day: int) -> int:
    return int(f"{date.fromisoformat(str(day)) + timedelta(1):%Y%m%d}")
