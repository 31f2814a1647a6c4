"""Timetables as operators write them, for tests."""

from datetime import datetime
from pathlib import Path
from zoneinfo import ZoneInfo

from oms.venue.timetable.timetable import Timetable
from oms.venue.timetable.timetable_file import read_timetable

EXCHANGE = """
time_zone = "Europe/Berlin"

[day]
"07:30" = "PRE_OPEN"
"08:50" = "OPENING_AUCTION"
"09:00" = "CONTINUOUS"
"17:30" = "CLOSING_AUCTION"
"17:35" = "CLOSED"
"18:00" = "END"

[half_day]
"07:30" = "PRE_OPEN"
"09:00" = "CONTINUOUS"
"14:00" = "END"

[holidays]
2026-12-25 = "Christmas Day"
2027-01-01 = "New Year's Day"

[half_days]
2026-12-24 = "Christmas Eve"
"""

# It trades while the clocks change: 02:00 to 03:00 is left out in March and comes twice in October.
NIGHT = """
time_zone = "Europe/Berlin"
weekdays = ["Sat", "Sun"]

[day]
"01:30" = "PRE_OPEN"
"02:15" = "OPENING_AUCTION"
"02:30" = "CONTINUOUS"
"03:30" = "CLOSED"
"04:00" = "END"
"""


def written(folder: Path, text: str) -> Path:
    """A timetable's file."""
    path = folder / "timetable.toml"
    path.write_text(text, encoding="utf-8")
    return path


def timetable(folder: Path, text: str) -> Timetable:
    """The timetable of a file with this text."""
    return read_timetable(written(folder, text), "UTC")


def at(*when: int, zone: str = "Europe/Berlin", fold: int = 0) -> int:
    """An instant by the clock on a wall."""
    there = datetime(*when, tzinfo=ZoneInfo(zone), fold=fold)  # type: ignore[misc, arg-type]
    return int(there.timestamp()) * 10**9
