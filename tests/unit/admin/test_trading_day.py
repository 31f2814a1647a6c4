"""Dates and midnights of a venue are those of its own clocks, also on days when these change."""

from datetime import UTC, date, datetime

import pytest

from oms.admin import trading_day as days
from oms.admin.genesis import build_genesis
from oms.config import SettingsError, VenueConfig, venue_config
from oms.messages.record_fields import batch_commands

HOUR_NS = 3_600 * 10**9


def at(*when: int) -> int:
    """An instant by UTC."""
    return int(datetime(*when, tzinfo=UTC).timestamp()) * 10**9


def test_day_is_that_of_utc_where_no_zone_is_named() -> None:
    """Times on the wire count from its midnight."""
    now_ns = 1_790_000_000_123_456_789
    assert days.trading_day(now_ns) == (20260921, at(2026, 9, 21))


def test_evening_in_new_york_belongs_to_its_own_date() -> None:
    """There it is 20:05, while UTC has the next day."""
    assert days.trading_day(at(2026, 12, 22, 1, 5), "America/New_York") == (
        20261221,
        at(2026, 12, 21, 5),
    )
    assert days.trading_day(at(2026, 12, 21, 23), "Asia/Tokyo") == (20261222, at(2026, 12, 21, 15))


@pytest.mark.parametrize(
    ("zone", "day", "begins", "hours"),
    [
        ("America/New_York", date(2026, 3, 8), (2026, 3, 8, 5), 23),
        ("America/New_York", date(2026, 11, 1), (2026, 11, 1, 4), 25),
        ("America/Sao_Paulo", date(2018, 11, 4), (2018, 11, 4, 3), 23),  # 00:00 is left out
        ("America/Havana", date(2026, 11, 1), (2026, 11, 1, 4), 25),  # 00:00 comes twice
    ],
)
def test_day_with_a_change_of_clock_begins_once(
    zone: str, day: date, begins: tuple[int, ...], hours: int
) -> None:
    """From the first instant that has its date to the last."""
    begin_ns = days.midnight_ns(day, zone)
    number = int(day.strftime("%Y%m%d"))
    assert begin_ns == at(*begins)
    assert days.trading_day(begin_ns, zone) == (number, begin_ns)
    assert days.trading_day(begin_ns - 10**9, zone)[0] == number - 1 or day.day == 1
    assert days.trading_day(begin_ns + hours * HOUR_NS - 1, zone) == (number, begin_ns)
    assert days.trading_day(begin_ns + hours * HOUR_NS, zone)[0] == number + 1


@pytest.mark.parametrize("name", ["", "Atlantis", "America", "../UTC", "/etc/passwd", "NEW YORK"])
def test_zone_that_there_is_not_is_refused(name: str) -> None:
    """The refusal comes before any entry is made."""
    config = venue_config(
        {"instruments": [], "participants": [], "accounts": [], "users": [], "time_zone": name}
    )
    with pytest.raises(SettingsError, match=r"time_zone: .* is not a known time zone"):
        build_genesis(config, 5, at(2026, 12, 21))


def test_first_day_is_that_of_the_configured_zone() -> None:
    """The log has the date and its midnight, so they are the same for every node and client."""
    config = VenueConfig(
        instruments=[], participants=[], accounts=[], users=[], time_zone="America/New_York"
    )
    (entry,) = build_genesis(config, 5, at(2026, 12, 22, 1, 5))
    (start,) = [c for c in batch_commands(entry) if c.kind == "START_DAY"]
    assert start.fields == {"trading_date": 20261221, "midnight_ns": at(2026, 12, 21, 5)}
