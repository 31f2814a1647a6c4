"""The trading days of a paper venue, which follow each other at midnight in New York.

`oms up` installs the schedule, and the ordinary schedule process follows it. A change of day takes
several commands. `oms up`, the simulated traders and the HTTP gateway wait for those commands, so
that no order is entered in a day that is already over.
"""

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final

from oms.admin.trading_day import NS, trading_day
from oms.config import SettingsError
from oms.datadir.paper_mark import TIME_ZONE
from oms.datadir.processes import TIMETABLE
from oms.messages.enums import Phase
from oms.runtime.atomic_files import write_whole
from oms.venue.timetable.timetable_file import followed, parse_timetable

WAIT_NS_MAX: Final = 10 * NS  # If the schedule process has stopped, trading continues after this.
_LEAD_NS: Final = NS // 2  # An order that is sent any later might arrive after midnight.
_TEXT: Final = f"""\
# The market is always open, and a new trading day starts at midnight in New York.
time_zone = "{TIME_ZONE}"
weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]

[day]
"00:00" = "CONTINUOUS"
"24:00" = "END"
"""
SCHEDULE: Final = parse_timetable(_TEXT, TIME_ZONE)


def install(data: Path) -> None:
    """Write the schedule, unless the venue already has one."""
    if not _path(data).exists():
        write_whole(_path(data), _TEXT)


def is_followed(data: Path) -> bool:
    """Whether this schedule is in force. The user may have replaced or suspended it."""
    try:
        return followed(_path(data), TIME_ZONE) == SCHEDULE
    except SettingsError:
        return False


def never_closes(data: Path, symbols: Iterable[str]) -> bool:
    """Whether a schedule is in force that has no closing auction for any of these symbols."""
    try:
        schedule = followed(_path(data), TIME_ZONE)
    except SettingsError:
        return False
    if schedule is None:
        return False
    group_of = {one: group for group in schedule.groups.values() for one in group.symbols}
    plans = (group_of.get(symbol, schedule) for symbol in symbols)
    return not any(
        phase is Phase.CLOSING_AUCTION for one in plans for _, phase in (*one.day, *one.half_day)
    )


def due_date(now_ns: int) -> int:
    """The trading date, as yyyymmdd, to which an order that is sent now belongs."""
    return trading_day(now_ns + _LEAD_NS, TIME_ZONE)[0]


def _path(data: Path) -> Path:
    return data / f"{TIMETABLE}.toml"


class DayChange:
    """Decides whether to wait for the next day. `is_scheduled` is called once for each change."""

    def __init__(self, is_scheduled: Callable[[], bool]) -> None:
        self._is_scheduled = is_scheduled
        self._awaited_date = 0
        self._until_ns = 0

    def is_pending(self, now_ns: int, trading_date: int) -> bool:
        """Whether the venue's trading date is over or about to end, and the wait has time left."""
        due = due_date(now_ns)
        if trading_date >= due:
            return False
        if due != self._awaited_date:
            self._awaited_date = due
            self._until_ns = now_ns + WAIT_NS_MAX if self._is_scheduled() else 0
        return now_ns < self._until_ns
