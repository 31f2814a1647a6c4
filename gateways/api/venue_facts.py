"""What an API gateway knows about its venue from files, because the log does not contain it.

A gateway's process and its hooks pass these facts to `Venue`. The defaults describe a production
venue without a timetable.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

from oms.datadir.drill_mark import DrillMark
from oms.datadir.paper_mark import PaperMark
from oms.venue.timetable.timetable import Timetable


class HostFiles(NamedTuple):
    """The facts in the data directory of any venue."""

    timetable: Callable[[], Timetable | None] = lambda: None
    time_zone: str = "UTC"  # The web console shows its times in this zone.
    # This function reads the log's time of a test venue's last reset, or 0 if there was none.
    reset_ns: Callable[[], int] = lambda: 0


class Simulation(NamedTuple):
    """The facts that only a test venue's hooks provide."""

    drill: Callable[[], DrillMark | None] = lambda: None
    paper: PaperMark | None = None
    # This function tells whether a paper venue has no closing auction for an instrument ID.
    never_closes: Callable[[int], bool] = lambda _instrument_id: False
    # The error for an unknown symbol ends with the result of this function.
    symbol_advice: Callable[[], str] = lambda: ""


NO_FILES: Final = HostFiles()
NO_SIMULATION: Final = Simulation()
