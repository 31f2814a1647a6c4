"""Finds the name of the time zone in which a table states its times, and a zone's offsets.

A fixed offset from UTC needs a name too, because the venue and Polars accept only named zones.
"""

import contextlib
import re
from datetime import UTC, datetime, timedelta
from typing import Final

import numpy as np

from oms.admin.trading_day import NS, zone
from oms.replay.sending.packets import Integers

UNDEFINED: Final = -1  # No offset from UTC is a nanosecond.
_QUARTER_NS: Final = 900 * NS  # Clocks change at a whole quarter of an hour.
_WITH_OFFSET: Final = re.compile(
    r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)(?:[.,]\d+)? ?([+-]\d\d:?\d\d)", re.ASCII
)
_BETWEEN_HOURS: Final = (
    "Asia/Kolkata", "Asia/Kathmandu", "Asia/Tehran", "Asia/Kabul", "Asia/Yangon",
    "Australia/Darwin", "Australia/Eucla", "Australia/Adelaide", "America/St_Johns",
    "Pacific/Chatham", "Pacific/Marquesas",
)  # fmt: skip


def utc_offsets(clock_ns: Integers, time_zone: str) -> Integers:
    """The zone's offset in nanoseconds at each reading of its clock, which counts from 1970.

    The offset is UNDEFINED in an hour that the clock skips or repeats.
    """
    quarters = clock_ns // _QUARTER_NS
    starts = np.flatnonzero(np.diff(quarters, prepend=-1))
    distinct, places = np.unique(quarters[starts], return_inverse=True)
    offsets_ns = np.array([_offset_ns(one, time_zone) for one in distinct.tolist()], np.int64)
    return np.repeat(offsets_ns[places], np.diff(starts, append=len(quarters)))


def _offset_ns(quarter: int, time_zone: str) -> int:
    clock = datetime.fromtimestamp(quarter * _QUARTER_NS // NS, UTC).replace(tzinfo=zone(time_zone))
    offset = clock.utcoffset()
    if offset is None or offset != clock.replace(fold=1).utcoffset():
        return UNDEFINED
    return offset // timedelta(seconds=1) * NS


def zone_of_time(time: object) -> str:
    """The zone of a datetime or of a text in ISO 8601. It is UTC if there is no other."""
    own = getattr(time, "tzinfo", None)
    if name := getattr(own, "key", None) or getattr(own, "zone", None):  # zoneinfo or pytz
        return str(name)
    found = _WITH_OFFSET.fullmatch(str(time).strip())
    try:
        moment = datetime.fromisoformat(found[1] + found[2]) if found else None
    except ValueError:  # The reader of the column reports it.
        moment = None
    if moment is None or not (offset := moment.utcoffset()):
        return "UTC"
    # The sign in the names of these zones is the opposite of the offset's.
    for name in (f"Etc/GMT{-(offset // timedelta(hours=1)):+}", *_BETWEEN_HOURS):
        with contextlib.suppress(ValueError):
            if moment.astimezone(zone(name)).utcoffset() == offset:
                return name
    return "UTC"
