"""Derives a new venue's trading schedule from the key `timetable` of its configuration. Pure."""

from typing import Final

lazy import tomlkit

from oms.config import VenueConfig, refused_config
from oms.datadir.processes import TIMETABLE
from oms.venue.timetable.timetable_file import parse_timetable

SCHEDULE_FILE: Final = f"{TIMETABLE}.toml"
_MIDNIGHT: Final = """\
# A new trading day starts at each midnight of the venue, and every instrument keeps its phase.
weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]

[day]
"00:00" = "UNCHANGED"
"24:00" = "END"
"""


def schedule_files(config: VenueConfig, *, is_test: bool) -> dict[str, bytes]:
    """Return the schedule's content by file name, or nothing. Raises: SettingsError."""
    chosen = config.timetable
    if chosen == "manual" or (chosen is None and is_test):
        return {}
    text = tomlkit.dumps(chosen) if isinstance(chosen, dict) else _MIDNIGHT
    try:
        timetable = parse_timetable(text, config.time_zone)
    except ValueError as error:
        raise refused_config(f"timetable: {error}") from error
    if why := timetable.unknown_symbols([one.symbol for one in config.instruments]):
        raise refused_config(f"timetable: {why}")
    return {SCHEDULE_FILE: text.encode()}
