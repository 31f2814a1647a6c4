"""The simulated traders follow a dividend, a delisting, and the reset that undoes them."""

import asyncio
from unittest import mock

import pytest

from oms.admin.session import AdminSession
from oms.lab import Market
from oms.lab.administrator import InMemory
from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, Phase
from oms.testvenue.robots import directory_watch
from oms.testvenue.robots.crowd import Crowd
from tests.unit.testvenue.price_paths.test_lab_paths import assert_trades_around, best_cents

UNSIGNED = (0, 0, 0, 0)
CONFIG = {
    "participants": ["P"],
    "instruments": [{"symbol": "OAK", "reference_price": "100", "price_collar_bps": 2_000}],
    "accounts": [{"firm": "GST", "participant": "P"}],
    "users": [{"name": "GUEST", "participant": "P", "password": "X", "accounts": ["GST"]}],
}


def pay(market, amount, key=1):
    market.administrator.set_phase("OAK", "HALTED")
    market.administrator.dividend("OAK", amount, key=key)


def assert_quotes_around(market, cents):
    assert all(abs(price - cents) <= cents // 100 for price in best_cents(market))


def director_of(market):
    return market.paths._host._director


@pytest.mark.parametrize("halt_s", [0, 2])
def test_the_traders_move_by_each_dividend(halt_s):
    market = Market(CONFIG, robots=40)
    for key, cents in enumerate((9_000, 8_000), 1):
        pay(market, "10", key)
        market.sleep(halt_s)
        market.administrator.set_phase("OAK", "CONTINUOUS")
        market.sleep(1)
        assert_quotes_around(market, cents)
        assert all(level.price < (cents + 200) * 100 for level in market.book("OAK", 99).asks)
        assert_trades_around(market, cents)


def test_a_dividend_above_the_reference_price_is_followed():
    market = Market(CONFIG, robots=40)
    market.admin("instrument", "set", "OAK", "--reference-price", "5")
    market.sleep(1)
    pay(market, "10")
    market.administrator.set_phase("OAK", "CONTINUOUS")
    market.sleep(1)
    assert_trades_around(market, 9_000)


def test_traders_that_start_after_a_dividend_keep_the_lowered_price():
    market = Market(CONFIG, robots=40)
    pay(market, "30")
    crowd = Crowd(market.config, seed=1, rate=1, on_accepted=print)
    crowd.go_on(market._venue.engine.directory().instruments)
    assert abs(crowd.instruments["OAK"].fair_price - 700_000) <= 7_000


def test_the_traders_return_to_the_configured_price_after_a_reset():
    market = Market(CONFIG, robots=40)
    pay(market, "10")
    market.sleep(1)
    director_of(market).suspend()
    market.admin("cancel", "--symbol", "OAK")
    market.admin("instrument", "set", "OAK", "--reference-price", "100")
    market.administrator.set_last_price("OAK", "0")
    market.administrator.set_phase("OAK", "CONTINUOUS")
    market.sleep(1)
    assert best_cents(market) == (None, None)
    director_of(market).restore()
    assert_trades_around(market, 10_000)


def test_the_traders_also_notice_a_reset_in_the_directory():
    market = Market(CONFIG, robots=40)
    pay(market, "10")
    market.sleep(1)
    market.admin("instrument", "set", "OAK", "--reference-price", "100")
    market.administrator.set_last_price("OAK", "0")
    market.sleep(1)
    market.administrator.set_phase("OAK", "CONTINUOUS")
    assert_trades_around(market, 10_000)


def test_a_delisted_instrument_gets_no_orders_until_it_is_listed_again():
    market = Market(CONFIG, robots=40)
    market.administrator.set_phase("OAK", "HALTED")
    market.administrator.delist("OAK", price="100", key=1)
    events = market._venue.events
    first = events.event_seq
    market.sleep(5)
    assert EventKind.ORDER_REJECTED not in events.records()[first:]["kind"]
    session = AdminSession(InMemory(market._venue))
    session.execute(ac.Relist(*UNSIGNED, 1))
    session.execute(ac.SetPhase(*UNSIGNED, 1, Phase.CONTINUOUS))
    market.sleep(1)
    bid, _ = best_cents(market)  # Only a complete reset returns the shares that offers require.
    assert abs(bid - 10_000) <= 100


def test_the_directory_of_a_real_venue_is_read_again_and_again(monkeypatch):
    monkeypatch.setattr(directory_watch, "READ_EVERY_S", 0)
    node = InMemory(Market(CONFIG)._venue)
    node.close = mock.Mock()

    async def watch():
        seen = asyncio.Queue()
        crowd = mock.Mock(observe=seen.put_nowait)
        task = asyncio.create_task(directory_watch.watch_directory(crowd, node))
        directories = [await seen.get() for _ in range(2)]
        task.cancel()
        return [one.instruments[0].reference_price for one in directories]

    assert asyncio.run(watch()) == [1_000_000] * 2
