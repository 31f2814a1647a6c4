"""Formats times, and makes the texts of users safe for a terminal or a spreadsheet.

The command line and the REST API use the same functions, so both show the same values. Pure.
"""

from datetime import UTC, datetime, tzinfo
from functools import lru_cache
from typing import Final

# An apostrophe is escaped too, so that a reader can remove the one that was added.
_FORMULA: Final = ("=", "+", "-", "@", "'")


def inert(text: str) -> str:
    """A user's text for a cell that no spreadsheet takes for a formula, even if it trims spaces."""
    text = plain(text)
    return f"'{text}" if text.lstrip().startswith(_FORMULA) else text


def plain(text: str) -> str:
    """A user's text without control characters for the terminal."""
    return text if text.isprintable() else text.encode("unicode_escape").decode("ascii")


def date_text(date: int) -> str:
    """Write the date yyyymmdd as 2026-12-22; 0: empty."""
    return f"{date // 10_000}-{date // 100 % 100:02d}-{date % 100:02d}" if date else ""


def utc_text(timestamp_ns: int) -> str:
    seconds, rest = divmod(timestamp_ns, 1_000_000_000)
    return f"{_second_text(seconds)}.{rest:09d}Z"


def local_text(timestamp_ns: int, zone: tzinfo) -> str:
    """For example "2026-12-22 10:15:03.250 Europe/Berlin"."""
    seconds, rest = divmod(timestamp_ns, 1_000_000_000)
    moment = datetime.fromtimestamp(seconds, zone).replace(microsecond=rest // 1_000)
    return f"{moment:%Y-%m-%d} {time_of_day(moment)} {zone}"


def time_of_day(moment: datetime) -> str:
    """The time with milliseconds. In an hour that the clock repeats, the UTC offset follows."""
    text = moment.time().isoformat("milliseconds")
    is_repeated = moment.replace(fold=0).utcoffset() != moment.replace(fold=1).utcoffset()
    return f"{text}{moment:%:z}" if is_repeated else text


@lru_cache(maxsize=64)
def _second_text(seconds: int) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S}"
