"""Whether the market is as its timetable has it, seen without the process that follows it."""

from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from oms.admin.requests import NodeRequests
from oms.cli.cluster.market import look_at_market
from oms.local.venue import LocalVenue
from oms.messages.admin_commands import EndDay, SetPhase
from oms.messages.enums import Phase
from oms.venue.timetable.timetable_file import suspension
from tests.support.timetables import EXCHANGE, at, written
from tests.unit.admin.test_session import FakeVenue, session

MONDAY = (2026, 9, 21)  # the venue's first day, which is open and CONTINUOUS


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """The timetable, in Berlin."""
    return written(tmp_path, EXCHANGE)


def look(nodes: FakeVenue, path: Path, *when: int) -> tuple[str, str]:
    """The market's line at that time, and the change that is late."""
    nodes.now_ns = at(*when)
    folder = SimpleNamespace(venue=SimpleNamespace(time_zone="UTC"))
    venue = cast("LocalVenue", SimpleNamespace(timetable=path, folder=folder))
    found = look_at_market(venue, cast("NodeRequests", nodes), nodes.now_ns)
    return found.line, found.late


def test_a_change_that_nobody_gave_is_late(path: Path) -> None:
    """A change is late after 30 seconds, unless an operator has set a phase since it was due."""
    nodes = FakeVenue()
    closing = "CLOSING_AUCTION at 2026-09-21 17:30 (Europe/Berlin)"
    line, late = look(nodes, path, *MONDAY, 17)
    assert (line.partition(" CONTINUOUS; next ")[2], late) == (closing, "")
    assert look(nodes, path, *MONDAY, 17, 30, 29)[1] == ""
    assert (
        look(nodes, path, *MONDAY, 17, 30, 30)[1] == f"{closing} was due, but has not been applied"
    )
    session(nodes).execute(SetPhase(0, 0, 0, 0, 0, Phase.HALTED))
    line, late = look(nodes, path, *MONDAY, 17, 31)
    assert (" HALTED; next CLOSED at " in line, late) == (True, "")


def test_who_has_no_timetable_is_told_day_and_phases(path: Path) -> None:
    """Without a timetable nothing is late. An instrument in a phase of its own is named."""
    nodes = FakeVenue()
    session(nodes).execute(SetPhase(0, 0, 0, 0, 2, Phase.HALTED))
    assert " CONTINUOUS, BIRCH HALTED; next " in look(nodes, path, *MONDAY, 17)[0]
    session(nodes).execute(SetPhase(0, 0, 0, 0, 2, Phase.CONTINUOUS))
    suspension(path).touch()
    line, late = look(nodes, path, *MONDAY, 17, 31)
    assert (line.endswith("CONTINUOUS; the trading schedule is suspended"), late) == (True, "")
    path.unlink()
    line, late = look(nodes, path, *MONDAY, 17, 31)
    assert line.startswith("day 2026-09-21 is open; instruments: ")
    assert (line.endswith(" CONTINUOUS"), late) == (True, "")


def test_the_next_change_is_one_that_will_be_applied(path: Path) -> None:
    """The schedule changes neither a date before the venue's, nor a day that was ended by hand."""
    nodes = FakeVenue()
    friday_before = (2026, 9, 18)
    assert "next PRE_OPEN at 2026-09-21 " in look(nodes, path, *friday_before, 17)[0]
    session(nodes).execute(EndDay(0, 0, 0, 0))
    assert "next PRE_OPEN at 2026-09-22 " in look(nodes, path, *MONDAY, 17)[0]
