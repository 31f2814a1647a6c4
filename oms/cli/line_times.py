"""Prints the times of a listing in the venue's time zone, and names that zone and each date.

Called by `oms log events` and `oms fix log`. The remarks go to stderr, so that stdout has one line
for each event or message.
"""

import sys
from datetime import date, datetime, tzinfo
from pathlib import Path

from oms.admin.trading_day import zone
from oms.cli.texts import say
from oms.datadir.folder import open_unchecked
from oms.history.safe_text import time_of_day


def venue_zone(data: Path) -> tzinfo:
    """The time zone of the venue in a data directory. Raises: SettingsError."""
    return zone(open_unchecked(data).venue.time_zone)


class LineTimes:
    """The times of day of consecutive lines."""

    def __init__(self, there: tzinfo) -> None:
        self._zone = there
        self._date: date | None = None

    def text(self, utc_text: str) -> str:
        """Convert a time in ISO 8601 format. A new date is announced first."""
        moment = datetime.fromisoformat(utc_text).astimezone(self._zone)
        if moment.date() != self._date:
            self._date = moment.date()
            sys.stdout.flush()  # The remark must follow the earlier lines in a shared pipe.
            say(f"{self._date} ({self._zone})")
        return time_of_day(moment)
