"""A venue that follows its timetable: the log has each change once, even if processes die or an
operator intervenes.

The venue is the second engine behind an administrator's session whose answers can be lost.
"""

import io
import random
from collections.abc import Callable
from datetime import date
from itertools import takewhile
from pathlib import Path
from unittest import mock

import pytest
from msgspec.structs import replace

from oms.admin.instruments import add_instrument
from oms.admin.samples import demo_config
from oms.config import InstrumentConfig, SettingsError
from oms.messages.admin_commands import (
    AddUser,
    AdminCommand,
    Delist,
    EndDay,
    Grant,
    OpenSession,
    SetPhase,
    StartDay,
)
from oms.messages.commands import Act, GatewayLost, Login
from oms.messages.enums import Entitlement, EventKind, Phase, Protocol, SessionOption
from oms.messages.event_records import unpack_event
from oms.messages.packing import pack_batch
from oms.runtime.process_log import Log
from oms.venue.metrics.sheet import Sheet
from oms.venue.timetable.first_schedule import schedule_files
from oms.venue.timetable.follower import LOOK_S, Follower
from oms.venue.timetable.keeper import Clock
from oms.venue.timetable.missing_commands import cuts_day_short, resuming
from oms.venue.timetable.timetable_file import change_mark, suspension
from tests.support.crash_load import new_seed
from tests.support.older_rules import begin_with_rules
from tests.support.prometheus import values
from tests.support.timetables import EXCHANGE, NIGHT, at, timetable, written
from tests.unit.admin import test_session as admin
from tests.unit.admin.test_session import FakeVenue

MONDAY = (2026, 9, 21)  # the first day of the venue, which is open and CONTINUOUS
DAY = ["PRE_OPEN", "OPENING_AUCTION", "CONTINUOUS", "CLOSING_AUCTION", "CLOSED", "END"]
NOBODY = (0, 0, 0, 0)
ONE, TWO = 1, 2  # instruments


class Died(BaseException):
    """The timetable's process was killed."""


def die(_venue: FakeVenue, _record: bytes) -> bytes:
    """Stands for a kill after the command is applied, before the answer arrives."""
    raise Died


def answer(_venue: FakeVenue, record: bytes) -> bytes:
    """Let the answer arrive."""
    return record


class Venue(FakeVenue):
    """A venue that records its administrators' commands in short words."""

    def __init__(self, folder: Path, text: str) -> None:
        super().__init__()
        self.given: list[str] = []
        self.before: list[Callable[[], object]] = []  # what happens before each next command
        self.path = written(folder, text)
        self.log = io.StringIO()
        self.follower = self.another()

    def another(self) -> Follower:
        """Start the process anew."""
        clock = Clock(lambda: self.now_ns, self.sleep)
        return Follower(self.path, "UTC", self, clock, Log("timetable", self.log))

    def sleep(self, seconds: float) -> None:
        """Let time pass."""
        self.now_ns += round(seconds * 1e9)

    def submit(self, command: Login | AdminCommand) -> bytes:
        """Apply a command like a leader, with the work that it leaves for later entries."""
        if self.before:
            self.before.pop(0)()
        record = super().submit(command)
        while self.engine.is_work_pending:
            self.apply(pack_batch(self.now_ns, []))
        if unpack_event(record).kind == EventKind.ADMIN_APPLIED:
            self.given += _words(command)
        return record

    def by_hand(self, command: AdminCommand) -> None:
        """Apply an operator's command; it is not added to `given`."""
        before = list(self.given)
        admin.session(self).execute(command)
        self.given = before

    def add_administrator(self) -> int:
        """Add a user with the role, and a gateway's session. Returns the user's session ID."""
        directory = self.engine.directory()
        user_id, session_id = len(directory.users) + 1, len(directory.sessions) + 1
        for command in (
            AddUser(*NOBODY, user_id, 1, b"BOSS", b"salt", b"hash"),
            Grant(*NOBODY, user_id, 0, Entitlement.ADMIN),
            OpenSession(*NOBODY, session_id, user_id, 0, Protocol.HTTP),
            OpenSession(
                *NOBODY, session_id + 1, 1, 0, Protocol.HTTP, SessionOption.ASKS_FOR_OTHERS
            ),
        ):
            self.by_hand(command)
        self.apply(pack_batch(self.now_ns, [Login(session_id + 1, 1, 1)]))
        return session_id

    def go(self, *when: int) -> list[str]:
        """Set the time, and let the process do what is due; returns the commands given."""
        self.now_ns = max(self.now_ns, at(*when))
        return self.settle()

    def settle(self) -> list[str]:
        """Let the process do what is due; returns the commands given since the last call."""
        while True:
            try:
                pause_s = self.follower.turn()
            except Died:
                self.follower = self.another()
                continue
            if pause_s == LOOK_S:
                given, self.given = self.given, []
                return given
            self.sleep(pause_s)

    def phase(self, instrument_id: int) -> str:
        """The instrument's phase."""
        return Phase(self.engine.directory().instruments[instrument_id - 1].phase).name


def _words(command: Login | AdminCommand) -> list[str]:
    match command:
        case StartDay(trading_date=number):
            return [f"START {number}"]
        case EndDay():
            return ["END"]
        case SetPhase(instrument_id=number, phase=phase):
            return [f"{Phase(phase).name} {number}" if number else Phase(phase).name]
    return []


def set_phase(instrument_id: int, phase: Phase) -> SetPhase:
    """An operator's command."""
    return SetPhase(0, 0, 0, 0, instrument_id, phase)


@pytest.fixture
def venue(tmp_path: Path) -> Venue:
    """It is Monday, 16:13 in Berlin; the process has not had a turn yet."""
    return Venue(tmp_path, EXCHANGE)


def test_days_and_phases_change_when_they_are_due(venue: Venue) -> None:
    """A day starts in PRE_OPEN, which needs no command."""
    assert venue.go(*MONDAY, 16, 30) == ["CONTINUOUS"]
    assert venue.go(*MONDAY, 17, 29, 50) == []
    assert venue.go(*MONDAY, 17, 30) == ["CLOSING_AUCTION"]
    assert venue.go(*MONDAY, 17, 35) == ["CLOSED"]
    assert venue.go(*MONDAY, 18) == ["END"]
    assert venue.go(2026, 9, 22, 7, 30) == ["START 20260922"]
    assert venue.phase(ONE) == "PRE_OPEN"
    assert venue.engine.directory().midnight_ns == at(2026, 9, 22)
    assert venue.go(2026, 9, 22, 8, 50) == ["OPENING_AUCTION"]


@pytest.mark.parametrize("halted", [ONE, 0])
def test_a_halt_outlasts_the_schedule_and_is_logged(venue: Venue, halted: int) -> None:
    venue.go(*MONDAY, 16, 30)
    venue.by_hand(set_phase(halted, Phase.HALTED))
    for time in (*MONDAY, 17, 30), (*MONDAY, 18, 0), (2026, 9, 22, 7, 30), (2026, 9, 22, 9, 0):
        venue.go(*time)
        assert venue.phase(ONE) == "HALTED"
        assert '"halt_kept","symbols":"ALDER' in venue.log.getvalue().splitlines()[-1]
    assert venue.phase(TWO) == ("CONTINUOUS" if halted else "HALTED")


PAPER = 'day = {"00:00" = "CONTINUOUS", "24:00" = "END"}'
WEEKLY = """
[groups.weekly]
symbols = ["BIRCH"]
weekdays = ["Wed"]
day = {"12:00" = "OPENING_AUCTION", "12:15" = "CLOSED"}
"""


def test_a_group_has_its_own_times_and_weekdays(tmp_path: Path) -> None:
    venue = Venue(tmp_path, EXCHANGE + WEEKLY)
    for time, phases in {
        (22, 7, 30): ("PRE_OPEN", "PRE_OPEN"),
        (22, 12, 5): ("CONTINUOUS", "PRE_OPEN"),
        (22, 17, 31): ("CLOSING_AUCTION", "PRE_OPEN"),
        (23, 11, 59): ("CONTINUOUS", "PRE_OPEN"),
        (23, 12, 0): ("CONTINUOUS", "OPENING_AUCTION"),
        (23, 12, 15): ("CONTINUOUS", "CLOSED"),
        (23, 17, 30): ("CLOSING_AUCTION", "CLOSED"),
        (24, 12, 5): ("CONTINUOUS", "PRE_OPEN"),
    }.items():
        given = venue.go(2026, 9, *time)
        assert (venue.phase(ONE), venue.phase(TWO)) == phases, time
        assert not {"CONTINUOUS", f"CONTINUOUS {TWO}"} & {*given}
        venue.follower = venue.another()
        assert venue.settle() == []


def test_a_group_s_change_leaves_an_instrument_that_was_added_in_its_phase(tmp_path: Path) -> None:
    venue = Venue(tmp_path, EXCHANGE + WEEKLY)
    venue.go(2026, 9, 23, 10, 0)
    number = len(venue.engine.directory().instruments) + 1
    venue.by_hand(add_instrument(InstrumentConfig("NEW", "10.00", phase="PRE_OPEN"), number))
    assert venue.go(2026, 9, 23, 12, 0) == [f"OPENING_AUCTION {TWO}"]


def test_a_share_that_is_resumed_at_night_starts_the_day_in_pre_open(tmp_path: Path) -> None:
    venue = Venue(tmp_path, EXCHANGE + WEEKLY)
    venue.go(*MONDAY, 18, 0)
    venue.by_hand(set_phase(TWO, Phase.CONTINUOUS))
    assert venue.go(2026, 9, 22, 7, 30) == [f"PRE_OPEN {TWO}", "START 20260922"]


def test_a_new_schedule_leaves_a_halt_under_the_previous_rules(tmp_path: Path, monkeypatch) -> None:
    begin_with_rules(monkeypatch, 14)
    monkeypatch.setattr(admin, "genesis", admin.genesis.__wrapped__)
    venue = Venue(tmp_path, EXCHANGE.replace("09:00", "16:20", 1))
    assert venue.engine.directory().rule_version == 14
    venue.go(*MONDAY, 16, 15)
    venue.by_hand(set_phase(ONE, Phase.HALTED))
    venue.sleep(60)
    install(venue, EXCHANGE.replace("09:00", "16:16", 1))
    assert (venue.phase(ONE), venue.phase(TWO)) == ("HALTED", "CONTINUOUS")


def install(venue: Venue, text: str) -> None:
    change_mark(written(venue.path.parent, text)).touch()
    venue.settle()
    assert not change_mark(venue.path).exists()


def test_a_schedule_with_a_holiday_today_closes_the_market_until_it_is_corrected(venue) -> None:
    install(venue, EXCHANGE.replace("2026-12-25", "2026-09-21"))
    assert venue.phase(ONE) == "CLOSED"
    install(venue, EXCHANGE)
    assert venue.phase(ONE) == "CONTINUOUS"


@pytest.mark.parametrize(
    ("old", "hour", "is_short"), [(EXCHANGE, 15, True), (EXCHANGE, 13, False), (PAPER, 15, False)]
)
def test_a_schedule_that_would_end_running_hours_is_recognized(tmp_path, old, hour, is_short):
    new = timetable(tmp_path, EXCHANGE.replace("2026-12-24", "2026-09-21"))
    assert cuts_day_short(timetable(tmp_path, old), new, at(*MONDAY, hour)) == is_short


def test_the_end_of_a_market_halt_gives_each_instrument_its_due_phase(tmp_path: Path) -> None:
    venue = Venue(tmp_path, EXCHANGE + WEEKLY)
    venue.go(2026, 9, 23, 11, 0)
    venue.by_hand(set_phase(3, Phase.HALTED))
    venue.by_hand(set_phase(0, Phase.HALTED))
    venue.go(2026, 9, 23, 12, 5)
    schedule = timetable(tmp_path, EXCHANGE + WEEKLY)
    for command in resuming(schedule, venue.now_ns, venue.engine.directory()):
        venue.by_hand(command)
    assert [venue.phase(one) for one in (1, 2, 3)] == ["CONTINUOUS", "OPENING_AUCTION", "HALTED"]


def test_a_corrected_schedule_sets_its_due_phase_and_leaves_halts_alone(venue: Venue) -> None:
    install(venue, EXCHANGE.replace("17:30", "16:00").replace("17:35", "16:05"))
    assert venue.phase(TWO) == "CLOSED"
    venue.by_hand(set_phase(ONE, Phase.HALTED))
    install(venue, EXCHANGE)
    assert (venue.phase(ONE), venue.phase(TWO)) == ("HALTED", "CONTINUOUS")
    venue.by_hand(set_phase(TWO, Phase.VOLATILITY_AUCTION))
    install(venue, EXCHANGE)
    assert venue.phase(TWO) == "VOLATILITY_AUCTION"
    install(venue, EXCHANGE + WEEKLY)
    assert venue.phase(TWO) == "PRE_OPEN"


@pytest.mark.parametrize("loses_role", [False, True])
def test_a_late_change_leaves_out_an_instrument_that_an_act_has_halted(
    venue: Venue, *, loses_role: bool
) -> None:
    venue.go(*MONDAY, 16, 30)
    venue.now_ns = at(*MONDAY, 17, 31)
    asker, never = venue.add_administrator(), 1 << 62
    act = Act(asker + 1, 1, 1, never, (set_phase(ONE, Phase.HALTED),), asker, 0, 0, never)
    venue.apply(pack_batch(venue.now_ns, [act]))
    if loses_role:
        venue.by_hand(Grant(*NOBODY, len(venue.engine.directory().users), 0, 0))
    venue.settle()
    assert (venue.phase(ONE), venue.phase(TWO)) == ("HALTED", "CLOSING_AUCTION")


def test_a_delisted_instrument_is_left_out(venue: Venue) -> None:
    """After an operator's change of phase, the schedule sets each other instrument by itself."""
    venue.go(*MONDAY, 16, 30)
    venue.by_hand(set_phase(ONE, Phase.HALTED))
    venue.by_hand(Delist(*NOBODY, ONE, 0, 18))
    venue.now_ns = at(*MONDAY, 17, 31)
    venue.by_hand(set_phase(TWO, Phase.PRE_OPEN))
    assert f"CLOSING_AUCTION {ONE}" not in venue.settle()
    assert venue.go(*MONDAY, 17, 35) == ["CLOSED"]
    assert venue.go(2026, 9, 22, 9, 30) == ["END", "START 20260922", "CONTINUOUS"]
    assert (venue.phase(ONE), venue.phase(TWO)) == ("CLOSED", "CONTINUOUS")


def test_metrics_know_the_day_its_phases_and_the_next_change(venue: Venue) -> None:
    """An operator who is called at 09:01, because nothing trades, needs them."""

    def told() -> dict[str, float]:
        sheet = Sheet()
        venue.follower.describe(sheet)
        return values(sheet.text())

    venue.go(*MONDAY, 16, 30)
    venue.by_hand(set_phase(ONE, Phase.HALTED))
    venue.sleep(10)
    venue.settle()
    found = told()
    assert (found["quorate_trading_date"], found["quorate_day_open"]) == (20260921, 1)
    assert found['quorate_instruments{phase="HALTED"}'] == 1
    assert found['quorate_instruments{phase="CONTINUOUS"}'] > 1
    phases = [found[f'quorate_instrument_phase{{symbol="{one}"}}'] for one in ("ALDER", "BIRCH")]
    assert phases == [Phase.HALTED, Phase.CONTINUOUS]
    next_ns = found["quorate_timetable_next_change_timestamp_seconds"] * 10**9
    assert (next_ns, found["quorate_timetable_late_seconds"]) == (at(*MONDAY, 17, 30), 0)
    venue.now_ns = at(*MONDAY, 17, 31)
    venue.faults = [admin.time_out] * 1_000  # the venue does not take the change
    venue.follower.turn()
    assert told()["quorate_timetable_late_seconds"] >= 60
    venue.faults = []
    assert venue.settle() == ["CLOSING_AUCTION"]
    assert told()["quorate_timetable_late_seconds"] == 0


def test_nothing_is_asked_while_nothing_is_due(venue: Venue) -> None:
    """Every login ends the session of another administrator."""
    venue.go(*MONDAY, 16, 30)
    count = len(venue.submitted)
    for minute in range(31, 60):
        assert venue.go(*MONDAY, 16, minute) == []
    assert len(venue.submitted) == count


def test_a_venue_that_was_off_catches_up(venue: Venue) -> None:
    """The open day ends, the missed days are skipped, and today gets its present phase."""
    assert venue.go(2026, 9, 24, 11) == ["END", "START 20260924", "CONTINUOUS"]
    # The closing is over: nothing of it is made up for.
    assert venue.go(2026, 9, 24, 17, 50) == ["CLOSED"]
    # A day that is over is not opened late.
    assert venue.go(2026, 9, 25, 21) == ["END"]
    assert venue.go(2026, 9, 27, 12) == []
    assert venue.go(2026, 9, 28, 8) == ["START 20260928"]


def test_what_an_operator_does_holds_until_the_next_change(venue: Venue) -> None:
    venue.go(*MONDAY, 16, 30)
    venue.by_hand(set_phase(ONE, Phase.PRE_OPEN))
    venue.follower = venue.another()
    assert venue.go(*MONDAY, 17) == []
    assert venue.phase(ONE) == "PRE_OPEN"
    assert venue.go(*MONDAY, 17, 30) == ["CLOSING_AUCTION"]
    assert venue.phase(ONE) == "CLOSING_AUCTION"


def test_a_change_that_comes_late_spares_what_an_operator_did_since(venue: Venue) -> None:
    """The process was down at 17:30, and ALDER was halted by hand a minute later."""
    venue.go(*MONDAY, 16, 30)
    venue.now_ns = at(*MONDAY, 17, 31)
    venue.by_hand(set_phase(TWO, Phase.HALTED))
    count = len(venue.engine.directory().instruments)
    others = [number for number in range(1, count + 1) if number != TWO]
    assert venue.go(*MONDAY, 17, 32) == [f"CLOSING_AUCTION {number}" for number in others]
    assert (venue.phase(ONE), venue.phase(TWO)) == ("CLOSING_AUCTION", "HALTED")
    venue.now_ns = at(*MONDAY, 17, 36)
    venue.by_hand(set_phase(0, Phase.CANCEL_ONLY))
    assert venue.go(*MONDAY, 17, 37) == []


def test_a_phase_that_is_logged_after_the_next_change_does_not_hide_it(venue: Venue) -> None:
    venue.now_ns = at(*MONDAY, 17, 29, 59)
    venue.before = [lambda: None, lambda: venue.sleep(2)]  # The login, and then the command.
    assert venue.settle() == ["CONTINUOUS", "CLOSING_AUCTION"]
    assert venue.phase(ONE) == "CLOSING_AUCTION"


def test_a_day_that_an_operator_ended_stays_so(venue: Venue) -> None:
    venue.go(*MONDAY, 16, 30)
    venue.by_hand(EndDay(0, 0, 0, 0))
    for hour in (17, 18, 19):
        assert venue.go(*MONDAY, hour, 35) == []
    assert venue.go(2026, 9, 22, 7, 30) == ["START 20260922"]


def test_a_day_that_an_operator_opened_early_waits_for_its_date(venue: Venue) -> None:
    venue.go(*MONDAY, 18)
    venue.by_hand(StartDay(0, 0, 0, 0, 20260922, at(*MONDAY)))
    assert venue.go(*MONDAY, 23) == []
    assert venue.go(2026, 9, 22, 7, 30) == ["PRE_OPEN"]
    assert venue.go(2026, 9, 22, 8, 50) == ["OPENING_AUCTION"]


def test_a_suspended_timetable_changes_nothing(venue: Venue) -> None:
    venue.go(*MONDAY, 16, 30)
    suspension(venue.path).touch()
    assert venue.go(*MONDAY, 17, 30) == []
    suspension(venue.path).unlink()
    assert venue.go(*MONDAY, 17, 32) == ["CLOSING_AUCTION"]


def test_a_timetable_that_is_suspended_under_way_gives_nothing_more(venue: Venue) -> None:
    """It is suspended after the process has decided to log in, and before it does."""
    venue.go(*MONDAY, 16, 30)

    def suspend(_venue: FakeVenue, record: bytes) -> bytes:
        suspension(venue.path).touch()
        return record

    venue.faults = [suspend]
    assert venue.go(*MONDAY, 17, 30) == []


def test_another_timetable_holds_at_once(venue: Venue) -> None:
    """Also the first one, for a process that an init system has started before."""
    venue.path.unlink()
    assert venue.go(*MONDAY, 16, 30) == []
    written(venue.path.parent, EXCHANGE)
    assert venue.settle() == ["CONTINUOUS"]
    written(venue.path.parent, EXCHANGE.replace("17:30", "16:31"))
    assert venue.go(*MONDAY, 16, 32) == ["CLOSING_AUCTION"]


def test_the_logs_time_decides_where_clocks_differ(venue: Venue) -> None:
    """If the log's time of a change were before it is due, the change would look like an older
    one.
    """
    venue.go(*MONDAY, 16, 30)
    venue.now_ns = at(*MONDAY, 17, 30) - 40_000_000
    venue.clock_ahead_ns = 45_000_000
    assert venue.settle() == ["CLOSING_AUCTION"]
    [*_, last] = venue.stream
    assert last.timestamp_ns >= at(*MONDAY, 17, 30)
    assert venue.settle() == []


def test_two_processes_give_a_change_once(venue: Venue) -> None:
    """One loses its login while it gives the change, and the other one gives it meanwhile."""
    venue.go(*MONDAY, 16, 30)
    other = venue.another()

    def log_out() -> None:
        venue.apply(pack_batch(venue.now_ns, [GatewayLost(gateway_id=0)]))

    venue.before = [lambda: None, log_out, other.turn]
    assert venue.go(*MONDAY, 17, 30) == ["CLOSING_AUCTION"]
    assert not venue.before


@pytest.mark.parametrize(
    ("day", "skipped"), [(date(2027, 3, 28), "OPENING_AUCTION"), (date(2027, 10, 31), "")]
)
def test_each_change_is_given_once_whoever_dies(tmp_path: Path, day: date, skipped: str) -> None:
    """On days on which the clocks change, with lost answers, and with leaders and processes
    killed.
    """
    draw = random.Random(new_seed())
    venue = Venue(tmp_path, NIGHT)
    venue.now_ns = at(day.year, day.month, day.day)
    venue.settle()  # the venue's first day ends
    plan = timetable(tmp_path, NIGHT)
    faults = [answer, admin.lose, admin.lose_leader, admin.time_out, admin.take_over]
    given = []
    changes = takewhile(
        lambda change: change.at_ns < venue.now_ns + 25 * 3_600 * 10**9, plan.coming(venue.now_ns)
    )
    for change in list(changes):
        venue.leader = "n2"
        venue.faults = [draw.choice([*faults, admin.log_out, die]) for _ in range(6)]
        venue.now_ns = max(venue.now_ns, change.at_ns)
        given += venue.settle()
        venue.follower = venue.another()
        assert venue.settle() == []
    phases = [name for name in ("OPENING_AUCTION", "CONTINUOUS", "CLOSED") if name != skipped]
    assert given == [f"START {day:%Y%m%d}", *phases, "END"]


MIDNIGHT = schedule_files(demo_config(1), is_test=False)["timetable.toml"].decode()


def phases_of(venue: Venue) -> list[Phase]:
    return [Phase(one.phase) for one in venue.engine.directory().instruments]


@pytest.mark.parametrize("phase", [Phase.CONTINUOUS, Phase.HALTED, Phase.PRE_OPEN, Phase.CLOSED])
@pytest.mark.parametrize("dies_after", [None, 1, 2, 3])
def test_a_production_venue_changes_its_day_at_midnight_and_keeps_its_phases(
    tmp_path: Path, phase: Phase, dies_after: int | None
) -> None:
    venue = Venue(tmp_path, MIDNIGHT)
    venue.by_hand(SetPhase(*NOBODY, TWO, phase))
    before, epoch = phases_of(venue), venue.engine.directory().sessions[0].conn_epoch
    venue.follower.turn()
    assert (venue.given, venue.engine.directory().sessions[0].conn_epoch) == ([], epoch)

    venue.now_ns = at(2026, 9, 22, 0, zone="UTC")
    if dies_after is not None:
        submit = venue.submit

        def dying(command: Login | AdminCommand) -> bytes:
            record = submit(command)
            if len(venue.given) == dies_after:
                raise Died
            return record

        with mock.patch.object(venue, "submit", dying), pytest.raises(Died):
            venue.follower.turn()
    if dies_after == 1:  # The day has ended, and the process returns two days later.
        venue.now_ns = at(2026, 9, 24, 7, zone="UTC")
    venue.another().turn()
    directory, date = venue.engine.directory(), 20260924 if dies_after == 1 else 20260922
    assert (directory.trading_date, directory.is_day_open) == (date, True)
    assert phases_of(venue) == before

    venue.by_hand(SetPhase(*NOBODY, ONE, Phase.HALTED))
    venue.another().turn()
    assert phases_of(venue)[0] is Phase.HALTED


@pytest.mark.parametrize(
    ("chosen", "is_test", "expected"),
    [
        (None, True, None),
        ("manual", False, None),
        ("midnight", True, "UNCHANGED"),
        ({"day": {"09:00": "CONTINUOUS", "17:00": "END"}}, False, "17:00"),
    ],
)
def test_the_configuration_chooses_the_first_schedule(chosen, is_test, expected) -> None:
    files = schedule_files(replace(demo_config(1), timetable=chosen), is_test=is_test)
    assert [expected in text.decode() for text in files.values()] == [True] * bool(expected)


def test_an_invalid_schedule_in_the_configuration_is_rejected() -> None:
    day = {"09:00": "UNCHANGED", "10:00": "CONTINUOUS", "17:00": "END"}
    with pytest.raises(SettingsError, match="timetable: a schedule with UNCHANGED"):
        schedule_files(replace(demo_config(1), timetable={"day": day}), is_test=False)


def test_midnight_does_not_open_an_instrument_whose_closing_auction_runs(tmp_path: Path) -> None:
    venue = Venue(tmp_path, MIDNIGHT)
    venue.by_hand(SetPhase(*NOBODY, TWO, Phase.CLOSING_AUCTION, 86_400 * 10**9))
    venue.now_ns = at(2026, 9, 22, 0, zone="UTC")
    venue.follower.turn()
    assert phases_of(venue)[:2] == [Phase.CONTINUOUS, Phase.CLOSED]
