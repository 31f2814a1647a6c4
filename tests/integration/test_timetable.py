"""A venue that follows its timetable over both changes of the clocks, while its processes die.

Real processes with one clock, which the test sets from change to change.
"""

import json
import random
import time
from datetime import UTC, date, datetime, timedelta

import pytest

from oms.cli.admin import timetable as verbs
from oms.cli.admin.administrator import typed
from oms.config import SettingsError
from oms.datadir.processes import TIMETABLE
from oms.datadir.programs import PROGRAMS
from oms.messages import link, views
from oms.messages.enums import CommandKind, EventKind, Phase
from oms.messages.event_records import unpack_events
from oms.venue.timetable.timetable import Change
from tests.integration.test_day_roll import replay_from, wait
from tests.support.crash_load import new_seed
from tests.support.node_rig import TIMEOUT_S, node_venue
from tests.support.process_logs import logged
from tests.support.timetables import NIGHT, at, timetable, written
from tests.support.troubles import MODULE, TIMETABLE_LOOK_S, clock_file, set_skew

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]
AHEAD_NS = 5 * round(TIMETABLE_LOOK_S * 1e9)  # the process waits for the very moment


@pytest.fixture
def venue(tmp_path, monkeypatch):
    """Three nodes and a timetable's process, not started; `clock` in the data folder is theirs."""
    monkeypatch.setitem(PROGRAMS, TIMETABLE, MODULE)
    with node_venue(tmp_path, node_module=MODULE, is_test=True) as made:
        written(made.folder.path, NIGHT)
        set_skew(clock_file(made.timetable), 0)
        for node in made.nodes:
            clock_file(made.folder.node_settings(node.node_id)).symlink_to(
                clock_file(made.timetable)
            )
        yield made


def last_sunday(year, month):
    """When the clocks change in Berlin."""
    last = date(year, month, 31)
    return last - timedelta(days=(last.weekday() + 1) % 7)


def set_clock(venue, now_ns):
    """It goes on from there."""
    set_skew(clock_file(venue.timetable), now_ns - time.time_ns())


def is_in(venue, change):
    """Whether the leader's state is what a change makes it."""
    leader = venue.leader()
    if leader is None:
        return False
    found = venue.requests().ask(leader, link.GetDirectory(), views.Directory, TIMEOUT_S)
    if change.phase is None:
        return not found.is_day_open
    is_there = {one.phase for one in found.instruments} == {change.phase}
    return is_there and found.trading_date == change.trading_date


def given(venue):
    """What administrators' commands did, and the phases of the first instrument, by the log."""
    told: list[str] = []
    for event in unpack_events(replay_from(venue, venue.nodes[0].node_id, 0)):
        if event.kind == EventKind.ADMIN_APPLIED:
            told.append(CommandKind(event.qty).name)
        elif event.kind == EventKind.PHASE_CHANGED and event.instrument_id == 1:
            told.append(Phase(event.reason).name)
    return told


def test_each_change_is_given_once_whichever_process_dies(venue, tmp_path):
    """Leader and timetable's process are killed at each; both are started again."""
    draw = random.Random(new_seed())
    year = datetime.now(UTC).year + 1
    sundays = [last_sunday(year, 3), last_sunday(year, 10)]
    plan = timetable(tmp_path, NIGHT)
    set_clock(venue, at(year, 3, sundays[0].day, 1))
    venue.start(TIMEOUT_S)
    wait(lambda: is_in(venue, Change(0, 0, None)), "the end of the day that the venue began with")
    for sunday in sundays:
        for moment in sorted({change.at_ns for change in plan.changes_of(sunday)}):
            change = plan.latest(moment)
            assert change is not None
            set_clock(venue, moment - AHEAD_NS)
            leader = venue.leader()
            time.sleep(AHEAD_NS / 1e9 + draw.random() * 0.02)
            for name in draw.sample([leader, TIMETABLE], 2):
                venue.kill(name)
                time.sleep(draw.random() * 0.01)
            for name in (leader, TIMETABLE):
                assert venue.wait_gone(name, TIMEOUT_S)
                venue.start_node(name)
            wait(lambda: is_in(venue, change), str(change))  # noqa: B023
            venue.wait_equal(TIMEOUT_S)
    day = ["PRE_OPEN", "START_DAY", "OPENING_AUCTION", "SET_PHASE", "CONTINUOUS", "SET_PHASE"]
    day += ["CLOSED", "SET_PHASE", "END_DAY"]
    without_an_hour = [*day[:2], *day[4:]]  # the auction lies in it
    assert given(venue) == ["CLOSED", "END_DAY", *without_an_hour, *day]


def test_operator_sets_shows_suspends_and_resumes(tmp_path, capsys):
    """The process comes with the timetable and goes with the venue."""
    file = tmp_path / "always.toml"
    file.write_text(ALWAYS_HALTED)
    with node_venue(tmp_path) as venue:
        data = venue.folder.path
        with pytest.raises(SettingsError, match="has no trading schedule"):
            verbs.show(data, None, as_json=False)
        venue.start(TIMEOUT_S)
        verbs.set_timetable(data, file)
        said = capsys.readouterr().out
        assert "24:00" not in said
        assert "00:00:00" in said
        wait(lambda: phases(venue) == {Phase.HALTED}, "what should be by now")
        verbs.suspend(data)
        wait(lambda: followed(venue) == [True, False], "the process follows none")
        verbs.show(data, "2020-12-25", as_json=False)
        said = capsys.readouterr().out
        assert "the trading schedule is suspended" in said
        assert "2020-12-25: no trading (Christmas Day)" in said
        verbs.resume(data)
        wait(lambda: followed(venue) == [True, False, True], "it goes on")
        bad = tmp_path / "bad.toml"
        bad.write_text(ALWAYS_HALTED.replace("HALTED", "OPEN"))
        with pytest.raises(SettingsError, match="'OPEN' is not one of PRE_OPEN"):
            verbs.set_timetable(data, bad)
        bad.write_text(ALWAYS_HALTED + '[groups.rare]\nsymbols = ["ALDRE"]\nday = {}')
        with pytest.raises(SettingsError, match="the venue has no instrument ALDRE"):
            verbs.set_timetable(data, bad)
        assert venue.timetable.read_text() == ALWAYS_HALTED
        symbol = venue.administrator.directory().instruments[0].symbol.strip()
        venue.administrator.set_phase(symbol, "CANCEL_ONLY")
        file.write_text(ALWAYS_HALTED.replace("HALTED", "CONTINUOUS"))
        verbs.set_timetable(data, file)
        assert f"still halted in {symbol};" in capsys.readouterr().out
        assert phases(venue) == {Phase.CANCEL_ONLY, Phase.CONTINUOUS}
        file.write_text(f'{file.read_text()}[groups.rare]\nsymbols = ["{symbol}"]\nday = {{}}')
        verbs.set_timetable(data, file)
        venue.administrator.set_phase(symbol, "PRE_OPEN")
        venue.administrator.set_phase("all", "HALTED")
        with pytest.raises(SettingsError, match="groups outside their times"):
            venue.administrator.set_phase("all", "CONTINUOUS")
        verbs.resume(data, end_halt=True)
        assert phases(venue) == {Phase.PRE_OPEN, Phase.CONTINUOUS}
        assert venue.stop()[0] == TIMETABLE


def test_show_omits_the_changes_of_a_day_that_was_ended_by_hand(venue, capsys):
    data, day = venue.folder.path, last_sunday(datetime.now(UTC).year + 1, 7)
    today = int(f"{day:%Y%m%d}")

    def first_date_shown():
        capsys.readouterr()
        verbs.show(data, None, as_json=True)
        return json.loads(capsys.readouterr().out)["changes"][0]["trading_date"]

    set_clock(venue, at(day.year, day.month, day.day, 2, 45))
    venue.start(TIMEOUT_S)
    wait(lambda: is_in(venue, Change(0, today, Phase.CONTINUOUS)), "continuous trading")
    assert first_date_shown() == today
    typed(data, "day", "end")
    assert first_date_shown() == int(f"{day + timedelta(days=6):%Y%m%d}")  # The next Saturday.
    verbs.show(data, None, as_json=False)
    assert f"the trading day {today} has ended" in capsys.readouterr().out
    venue.stop()
    verbs.show(data, None, as_json=False)
    assert "no node responds" in capsys.readouterr().out


ALWAYS_HALTED = """
weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]
[day]
"00:00" = "HALTED"
"24:00" = "END"
[holidays]
2020-12-25 = "Christmas Day"
"""


def phases(venue):
    """Those of all instruments."""
    leader = venue.leader()
    if leader is None:
        return set()
    found = venue.requests().ask(leader, link.GetDirectory(), views.Directory, TIMEOUT_S)
    return {one.phase for one in found.instruments}


def followed(venue):
    """Whether the process followed a timetable, from change to change."""
    return [line["is_followed"] for line in logged(venue, TIMETABLE, "timetable")]
