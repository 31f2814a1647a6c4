"""`oms up --past`: trades in every minute, on the right days, that leave nothing else behind."""

from datetime import datetime
from pathlib import Path

import msgspec
import numpy as np
import pytest

from oms.admin.trading_day import trading_day
from oms.config import SettingsError, VenueConfig, load, venue_config
from oms.lab.made_up_past import HOURS_MAX, PAST, STEP_S, format_with_past, trade, with_trader
from oms.lab.venue import Venue, open_venue
from oms.messages.enums import EventKind, Phase

EXAMPLE = load(Path(__file__).parents[3] / "config/venue.example.toml", VenueConfig)
NS = 1_000_000_000
OAK = {"symbol": "OAK", "reference_price": "100"}


def config_with(*instruments, **more):
    nobody = {"participants": [], "accounts": [], "users": []}
    return venue_config(nobody | {"instruments": instruments} | more)


def after(config, minutes=10, since="2026-03-07T23:55+00:00"):
    """The venue as a node would have it, by the log alone."""
    since_ns = int(datetime.fromisoformat(since).timestamp()) * NS
    new = open_venue(with_trader(config), since_ns)
    moments = range(since_ns, since_ns + minutes * 60 * NS, STEP_S * NS)
    venue = Venue(since_ns)
    venue.play(enumerate(trade(b"".join(one for _, one in new.entries()), config, moments), 1))
    return venue


def events(venue, kind=EventKind.TRADE):
    records = venue.events.records()
    return records[records["kind"] == kind]


def test_every_minute_has_its_trades_and_nobody_else_is_touched():
    """The example has two currencies, a tick table, fees, and accounts that avoid self-trades."""
    venue, new = after(EXAMPLE), open_venue(with_trader(EXAMPLE))
    for number in venue.directory.instruments.values():
        trades = events(venue)[events(venue)["instrument_id"] == number]
        assert np.unique(trades["timestamp_ns"] // (60 * NS), return_counts=True)[1].tolist() == (
            [60 // STEP_S] * 10
        )
        book = venue.engine.book(number, 1)
        assert (book.bids, book.asks) == ([], [])
    for firm, number in venue.directory.accounts.items():
        now, first = (
            msgspec.structs.replace(one.engine.account(number), applied_index=0)
            for one in (venue, new)
        )
        assert now.cash == first.cash
        assert [one.qty for one in now.positions] == [one.qty for one in first.positions], firm
    assert not any(one.is_logged_in for one in venue.directory.views.sessions[1:])


@pytest.mark.parametrize(
    ("time_zone", "since"),
    [("UTC", "2026-03-07T23:00+00:00"), ("America/New_York", "2026-03-07T23:00-05:00")],
)
def test_days_change_at_the_venues_midnight(time_zone, since):
    """In New York the 8th has 23 hours."""
    venue = after(config_with(OAK, time_zone=time_zone), 26 * 60, since)
    starts_ns = events(venue, EventKind.DAY_STARTED)["timestamp_ns"].tolist()
    days = [trading_day(one, time_zone) for one in starts_ns]
    assert [date for date, _ in days] == [20260307, 20260308, 20260309]
    assert [one // NS for one in starts_ns[1:]] == [midnight // NS for _, midnight in days[1:]]
    assert (venue.directory.trading_date, venue.directory.midnight_ns) == days[-1]
    assert len(events(venue)) == 26 * 3_600 // STEP_S


@pytest.mark.parametrize("phase", [one for one in Phase if one is not Phase.CONTINUOUS])
def test_an_instrument_that_does_not_trade_keeps_its_phase(phase):
    venue = after(config_with(OAK, OAK | {"symbol": "ELM", "phase": phase.name}, {"symbol": "ASH"}))
    assert set(events(venue)["instrument_id"]) == {1}
    phases = [one.phase for one in venue.directory.views.instruments]
    assert phases == [Phase.CONTINUOUS, phase, Phase.CONTINUOUS]


@pytest.mark.parametrize(
    "terms",
    [
        {"lot_size": 300},
        {"reference_price": "61000", "tick_size": "0.1", "quantity_scale": 3, "lot_size": "0.001"},
        {"reference_price": "0.0002", "tick_size": "0.0001"},
    ],
)
def test_lots_and_ticks_are_the_instruments(terms):
    assert len(events(after(config_with(OAK | terms)))) == 10 * 60 // STEP_S


def test_prices_move_as_the_robots_settings_have_it():
    def prices(**settings):
        return events(after(config_with(OAK, robots=1, **settings), 180))["price"] / 10_000

    calm, wild = prices(), prices(robots_reach_bps=2_000, robots_trend_bps=200)
    assert 97 <= calm.min() < calm.max() <= 103
    assert 80 <= wild.min() < wild.max() - 10 <= 110
    assert prices().tolist() == calm.tolist() != prices(seed=2).tolist()


@pytest.mark.parametrize(
    ("config", "hours", "why"),
    [
        (EXAMPLE, HOURS_MAX // 2 + 1, f"at most {HOURS_MAX // 2} hours"),
        (config_with(OAK | {"price_collar_ticks": 1}), 1, "for OAK was rejected: PRICE_COLLAR"),
        (config_with({"symbol": "OAK"}), 1, "no instrument is open for trading"),
        (config_with(), 1, "no instrument is open for trading"),
        (config_with(OAK, risk={"sessions": {"order_rate": 1}}), 1, "for OAK was rejected"),
        (config_with(OAK, risk={"accounts": {"order_rate": 1}}), 1, "for OAK was rejected"),
        (config_with(OAK, risk={"accounts": {"max_open_orders": 1}}), 1, "for OAK was rejected"),
        (config_with(OAK, risk={"accounts": {"max_exposure": "1"}}), 1, "for OAK was rejected"),
        (config_with(OAK, participants=[PAST]), 1, f"uses the reserved name {PAST}"),
    ],
)
def test_a_past_that_cannot_be_had_leaves_no_folder(tmp_path, config, hours, why):
    with pytest.raises(SettingsError, match=why):
        format_with_past(tmp_path / "venue", config, hours)
    assert not (tmp_path / "venue").exists()
