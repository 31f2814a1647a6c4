"""Finds the day of a recording, and counts its times from that day's midnight.

Called by `recording.py`. Pure but for the tables of time zones. The times are changed in place.
"""

import contextlib
import re
from datetime import date
from typing import Final

import numpy as np

from oms.admin import trading_day
from oms.replay.converted import Converted
from oms.replay.lobster import EPOCH_S, NS
from oms.replay.sending.packets import Integers

# A daily file is cut by the time of arrival, so its first exchange times can precede midnight.
EARLY_NS: Final = NS
_DATES: Final = (  # in file names of LOBSTER, Databento and the exchange
    re.compile(r"(?<!\d)(?P<y>\d{4})-?(?P<m>\d\d)-?(?P<d>\d\d)(?!\d)"),
    re.compile(r"(?<!\d)(?P<m>\d\d)(?P<d>\d\d)(?P<y>\d{4})(?!\d)"),
)
_YEARS: Final = range(1980, 2100)
_QUARTER_S: Final = 900  # Clocks change at a whole quarter of an hour.
_QUARTERS: Final = 2 * 96  # Times of day may continue into a second day.


def count_from_midnight(data: Converted, name: str, time_zone: str) -> int:
    """Returns the midnight according to the times or the file's name, or 0 if it is unknown."""
    first_ns, last_ns = data.messages["time_ns"][[0, -1]].tolist()
    if first_ns < EPOCH_S * NS:
        day = _date_in(name)
        return place_on(day, data, time_zone) if day else 0
    within_ns = min(first_ns + EARLY_NS - 1, max(first_ns, last_ns))
    _, midnight_ns = trading_day.trading_day(within_ns, time_zone)
    for times_ns in _times_of(data):
        times_ns[:] -= midnight_ns
        if first_ns < midnight_ns:
            np.maximum(times_ns, 0, out=times_ns)
    return midnight_ns


def place_on(day: date, data: Converted, time_zone: str) -> int:
    """Convert times of the wall clock to the time since the day's midnight, which is returned.

    The two differ after the clocks change. Data with a time in an hour that the clocks skip cannot
    be in wall-clock time, and is left as it is.
    """
    midnight_ns = trading_day.midnight_ns(day, time_zone)
    quarter_ns = _QUARTER_S * NS
    end_ns = trading_day.wall_ns(day, _QUARTERS * _QUARTER_S, time_zone)
    if end_ns - midnight_ns == _QUARTERS * quarter_ns:
        return midnight_ns
    starts_ns = np.array(
        [trading_day.wall_ns(day, one * _QUARTER_S, time_zone) for one in range(_QUARTERS + 1)]
    )
    is_skipped = np.diff(starts_ns) == 0
    if not is_skipped.take(data.messages["time_ns"] // quarter_ns, mode="clip").any():
        shifts_ns = starts_ns - midnight_ns - np.arange(len(starts_ns)) * quarter_ns
        for times_ns in _times_of(data):
            times_ns[:] += shifts_ns.take(times_ns // quarter_ns, mode="clip")
    return midnight_ns


def _times_of(data: Converted) -> list[Integers]:
    tables = (data.messages, data.best, data.edges, data.flagged_gaps, data.rolls)
    return [one["time_ns"] for one in tables if one is not None]


def _date_in(name: str) -> date | None:
    for form in _DATES:
        for found in form.finditer(name):
            year, month, day = (int(found[part]) for part in "ymd")
            with contextlib.suppress(ValueError):
                if year in _YEARS:
                    return date(year, month, day)
    return None
