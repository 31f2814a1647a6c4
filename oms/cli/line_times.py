"""Prints the times of a listing in the venue's time zone, and names that zone and each date.

Called by `oms log events` and `oms fix log`. The remarks go to stderr, so that stdout has one line
for each event or message.
"""

import sys
from datetime import date, datetime, tzinfo
from pathlib import Path
from typing import Final

from oms.admin.trading_day import zone
from oms.cli.texts import say
from oms.datadir.folder import open_unchecked
from oms.venue.history.safe_text import time_of_day

_SECOND_END: Final = len("2026-12-22T10:15:03")
_MS_END: Final = len("2026-12-22T10:15:03.250")


def venue_zone(data: Path) -> tzinfo:
    """The time zone of the venue in a data directory. Raises: SettingsError."""
    return zone(open_unchecked(data).venue.time_zone)


class LineTimes:
    """The times of day of consecutive lines."""

    def __init__(self, there: tzinfo) -> None:
        self._zone = there
        self._date: date | None = None
        self._second = self._before_ms = self._after_ms = ""

    def text(self, utc_text: str) -> str:
        """Convert a time in the format of `utc_text`. A new date is announced first."""
        if utc_text[:_SECOND_END] != self._second:
            self._start_second(utc_text)
        return f"{self._before_ms}{utc_text[_SECOND_END:_MS_END]}{self._after_ms}"

    def _start_second(self, utc_text: str) -> None:
        moment = datetime.fromisoformat(utc_text).astimezone(self._zone)
        if moment.date() != self._date:
            self._date = moment.date()
            sys.stdout.flush()  # The remark must follow the earlier lines in a shared pipe.
            say(f"{self._date} ({self._zone})")
        self._second = utc_text[:_SECOND_END]
        text = time_of_day(moment.replace(microsecond=0))
        self._before_ms, _, self._after_ms = text.partition(".000")
