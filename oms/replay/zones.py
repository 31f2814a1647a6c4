"""Finds the name of the time zone in which a table states its times.

A fixed offset from UTC needs a name too, because the venue and Polars accept only named zones.
"""

import contextlib
import re
from datetime import datetime, timedelta
from typing import Final

from oms.admin.trading_day import zone

_WITH_OFFSET: Final = re.compile(
    r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)(?:[.,]\d+)? ?([+-]\d\d:?\d\d)", re.ASCII
)
_BETWEEN_HOURS: Final = (
    "Asia/Kolkata", "Asia/Kathmandu", "Asia/Tehran", "Asia/Kabul", "Asia/Yangon",
    "Australia/Darwin", "Australia/Eucla", "Australia/Adelaide", "America/St_Johns",
    "Pacific/Chatham", "Pacific/Marquesas",
)  # fmt: skip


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
