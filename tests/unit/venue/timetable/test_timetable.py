"""The phase at a moment: weekends, holidays, half days, days on which the clocks change."""

from datetime import UTC, date, datetime, timedelta
from itertools import islice
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest

from oms.admin.trading_day import wall_ns
from oms.messages.enums import Phase
from oms.venue.timetable.timetable import Change, Timetable
from tests.support.timetables import EXCHANGE, NIGHT, at, timetable


@pytest.fixture
def exchange(tmp_path: Path) -> Timetable:
    """A timetable for weekdays, with auctions."""
    return timetable(tmp_path, EXCHANGE)


@pytest.fixture
def night(tmp_path: Path) -> Timetable:
    """A timetable with trading while the clocks change."""
    return timetable(tmp_path, NIGHT)


def test_a_change_holds_from_its_time_to_the_next(exchange: Timetable) -> None:
    opens = Change(at(2026, 12, 21, 9), 20261221, Phase.CONTINUOUS)
    assert exchange.latest(opens.at_ns) == opens
    assert exchange.latest(at(2026, 12, 21, 17, 30) - 1) == opens
    assert exchange.latest(opens.at_ns - 1) == Change(
        at(2026, 12, 21, 8, 50), 20261221, Phase.OPENING_AUCTION
    )


def test_nothing_begins_on_weekends_and_holidays(exchange: Timetable) -> None:
    """Christmas Day is a Friday, so the next trading day after the half day before it is Monday."""
    half_day_ends = Change(at(2026, 12, 24, 14), 20261224, None)
    assert exchange.latest(at(2026, 12, 27, 23)) == half_day_ends
    assert next(exchange.coming(half_day_ends.at_ns)) == Change(
        at(2026, 12, 28, 7, 30), 20261228, Phase.PRE_OPEN
    )


def test_a_list_of_holidays_that_has_ended_is_named(exchange: Timetable, night: Timetable) -> None:
    """Otherwise the venue would open on Good Friday, unnoticed."""
    assert exchange.holidays_warning(at(2027, 1, 1, 23)) == ""
    assert exchange.holidays_warning(at(2027, 1, 2)) == "no holiday is listed after 2027-01-01"
    assert night.holidays_warning(at(2027, 1, 2)) == ""


def test_hour_that_is_left_out_gives_its_changes_when_the_clocks_change(night: Timetable) -> None:
    """02:00 becomes 03:00: the last change of the missing hour applies then."""
    jump = at(2027, 3, 28, 3)
    assert [change.at_ns for change in night.changes_of(date(2027, 3, 28))] == [
        at(2027, 3, 28, 1, 30),
        jump,
        jump,
        at(2027, 3, 28, 3, 30),
        at(2027, 3, 28, 4),
    ]
    assert night.latest(jump - 1) == Change(at(2027, 3, 28, 1, 30), 20270328, Phase.PRE_OPEN)
    assert night.latest(jump) == Change(jump, 20270328, Phase.CONTINUOUS)


def test_hour_that_comes_twice_gives_its_changes_once(night: Timetable) -> None:
    """When the hour comes first; nothing changes when it comes again."""
    continuous = Change(at(2027, 10, 31, 2, 30), 20271031, Phase.CONTINUOUS)
    second_time = at(2027, 10, 31, 2, 15, fold=1)
    assert second_time - continuous.at_ns == 45 * 60 * 10**9
    assert night.latest(second_time) == continuous
    assert next(night.coming(second_time)) == Change(
        at(2027, 10, 31, 3, 30), 20271031, Phase.CLOSED
    )


@pytest.mark.parametrize(
    ("zone", "day"),
    [
        ("Europe/Berlin", date(2027, 3, 28)),
        ("Europe/Berlin", date(2027, 10, 31)),
        ("Australia/Lord_Howe", date(2027, 10, 3)),  # by half an hour
        ("Australia/Lord_Howe", date(2027, 4, 4)),
        ("America/Sao_Paulo", date(2018, 11, 4)),  # the day has no midnight
        ("America/Sao_Paulo", date(2018, 2, 17)),  # its last hour comes twice
        ("America/Havana", date(2026, 11, 1)),  # its first hour comes twice
        ("Pacific/Apia", date(2011, 12, 30)),  # the whole day was left out
    ],
)
def test_a_time_is_when_the_wall_first_shows_it_or_a_later_one(zone: str, day: date) -> None:
    """Compared with a clock that is read every minute."""
    start = at(day.year, day.month, day.day, zone="UTC") // 10**9 - 86_400
    there = ZoneInfo(zone)
    shown = [
        (second, datetime.fromtimestamp(second, there).replace(tzinfo=UTC))
        for second in range(start, start + 4 * 86_400, 60)
    ]
    midnight = datetime(day.year, day.month, day.day, tzinfo=UTC)
    for minutes in range(0, 24 * 60 + 1, 15):
        wanted = midnight + timedelta(minutes=minutes)
        first = next(second for second, wall in shown if wall >= wanted)
        assert wall_ns(day, minutes * 60, zone) == first * 10**9, wanted


def test_every_date_of_a_year_comes_once_and_in_order(night: Timetable) -> None:
    start = at(2027, 1, 1)
    coming = list(islice(night.coming(start), 5 * 2 * 52))
    assert [change.at_ns for change in coming] == sorted(change.at_ns for change in coming)
    assert len({change.trading_date for change in coming}) == 2 * 52
    for change in coming:
        wanted = night.latest(change.at_ns)
        assert wanted is not None
        assert wanted.at_ns == change.at_ns


def test_a_venue_that_never_rests_ends_a_day_where_the_next_begins(tmp_path: Path) -> None:
    always = timetable(
        tmp_path,
        'weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]\n'
        '[day]\n"00:00" = "CONTINUOUS"\n"24:00" = "END"',
    )
    midnight = at(2026, 12, 22, zone="UTC")
    assert list(islice(always.coming(midnight - 1), 2)) == [
        Change(midnight, 20261221, None),
        Change(midnight, 20261222, Phase.CONTINUOUS),
    ]
    assert always.latest(midnight) == Change(midnight, 20261222, Phase.CONTINUOUS)


def test_nothing_is_wanted_where_a_year_has_no_trading(tmp_path: Path) -> None:
    free = "".join(f'{day} = "closed"\n' for day in _mondays())
    never = timetable(
        tmp_path,
        'weekdays = ["Mon"]\n[day]\n"09:00" = "CONTINUOUS"\n"17:00" = "END"\n[holidays]\n' + free,
    )
    assert never.latest(at(2027, 1, 1)) is None
    assert next(never.coming(at(2027, 1, 1)), None) is None


def _mondays() -> list[date]:
    first = date(2025, 12, 29).toordinal()
    return [date.fromordinal(first + 7 * week) for week in range(110)]
