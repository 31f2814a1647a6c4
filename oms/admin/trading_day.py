"""Computes a trading day's date and midnight in the venue's time zone.

Called by genesis, by the timetable and by commands that start a day. Pure but for the tables of
time zones. Times on the wire are counted from that midnight as from an instant: when clocks are
changed during the day, the count continues evenly, and later times differ from the wall clock's.
"""

import contextlib
import re
from bisect import bisect_left
from datetime import UTC, date, datetime, timedelta, tzinfo
from typing import Final
from zoneinfo import ZoneInfo, available_timezones

NS: Final = 1_000_000_000
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)


def trading_day(now_ns: int, time_zone: str = "UTC") -> tuple[int, int]:
    """(yyyymmdd, midnight_ns) of the day that `now_ns` lies in. Raises: ValueError."""
    now = datetime.fromtimestamp(now_ns // NS, zone(time_zone))
    return int(now.strftime("%Y%m%d")), midnight_ns(now.date(), time_zone)


def next_trading_day(
    now_ns: int, time_zone: str = "UTC", *, last: int = 0, wanted: int | None = None
) -> tuple[int, int]:
    """(yyyymmdd, midnight_ns) of a day that is to start now, after the day `last`.

    Its date is `wanted`, or else today's, but always after `last`. Times are counted from today's
    midnight, whatever the date. Raises: ValueError.
    """
    today, begins_ns = trading_day(now_ns, time_zone)
    if wanted is not None:
        date_of(wanted)
        return wanted, begins_ns
    if today <= last:
        today = int((date_of(last) + timedelta(days=1)).strftime("%Y%m%d"))
    return today, begins_ns


def parse_date(text: str) -> int:
    """Convert 2026-12-22 or 20261222 to the number yyyymmdd. Raises: ValueError."""
    if re.fullmatch(r"[0-9]{4}(-?)[0-9]{2}\1[0-9]{2}", text):
        number = int(text.replace("-", ""))
        with contextlib.suppress(ValueError):
            date_of(number)
            return number
    raise ValueError("a date must be a calendar day in the form 2026-12-22 or 20261222")


def date_of(number: int) -> date:
    try:
        return date(number // 10_000, number // 100 % 100, number % 100)
    except ValueError as error:
        raise ValueError(f"{number} is not a valid date in the form yyyymmdd") from error


def midnight_ns(day: date, time_zone: str = "UTC") -> int:
    """When a day begins in a time zone, also if its first hour is skipped. Raises: ValueError."""
    return wall_ns(day, 0, time_zone)


def wall_ns(day: date, seconds: int, time_zone: str = "UTC") -> int:
    """The first instant at which a time zone's wall clock shows this time of day or a later one: in
    an hour that comes twice the first one, in a skipped hour the change. Raises: ValueError.
    """
    there = zone(time_zone)
    wanted = datetime(day.year, day.month, day.day, tzinfo=there) + timedelta(seconds=seconds)
    second = _second_of(wanted)
    if datetime.fromtimestamp(second, there) != wanted:  # a skipped time: the change is just before
        before = range(_second_of(wanted.replace(fold=1)), second)
        second = before.start + bisect_left(
            before, wanted, key=lambda one: datetime.fromtimestamp(one, there)
        )
    return second * NS


def _second_of(when: datetime) -> int:
    return (when.astimezone(UTC) - _EPOCH) // timedelta(seconds=1)


def second_text(time_s: float, there: tzinfo) -> str:
    """For example "2026-12-22 10:15:03 Europe/Berlin". A repeated hour also has its UTC offset."""
    try:
        moment = datetime.fromtimestamp(time_s, there)
    except OverflowError:  # The last hours of the year 9999 have no date east of Greenwich.
        moment = datetime.fromtimestamp(time_s, UTC)
    is_repeated = moment.replace(fold=0).utcoffset() != moment.replace(fold=1).utcoffset()
    offset = f"{moment:%:z}" if is_repeated else ""
    return f"{moment:%Y-%m-%d %H:%M:%S}{offset} {moment.tzinfo}"


def zone(name: str) -> tzinfo:
    if name == "UTC":  # also on a machine without time zone tables
        return UTC
    try:
        return ZoneInfo(name)
    except (ValueError, OSError, KeyError) as error:
        msg = f"time_zone: {name!r} is not a known time zone, such as America/New_York or UTC"
        if not available_timezones():
            msg = f"time_zone: cannot look up {name!r}; install the Python package tzdata"
        raise ValueError(msg) from error
