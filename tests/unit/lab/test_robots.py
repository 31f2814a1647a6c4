"""Robots by seed: the market moves, and the same seed moves it in the same way."""

import pytest

from oms.config import SettingsError
from oms.lab import Market

OWN = {
    "participants": ["MINE"],
    "instruments": [{"symbol": "EURUSD", "reference_price": "1.0850", "tick_size": "0.0001"}],
    "accounts": [{"firm": "A1", "participant": "MINE", "cash": "1000000", "all_shares": 5000}],
    "users": [{"name": "BOT", "participant": "MINE", "password": "SECRET", "accounts": ["A1"]}],
}


@pytest.mark.parametrize("seed", range(10))
def test_a_market_order_fills_at_once(seed):
    """From the first moment on, on either side, and still after a while."""
    market = Market(robots=1_000, seed=seed)
    guest = market.client()
    for side in ("BUY", "SELL"):
        for symbol in ("ALDER", "ROWAN"):
            assert guest.enter(symbol, side, 100, None).wait(timeout=0.1).name == "FILLED"
    market.sleep(0.5)
    assert guest.enter("OAK", "BUY", 100, None).wait(timeout=0.1).name == "FILLED"


def test_a_seed_is_a_market():
    digests = []
    for seed in (1, 1, 2):
        market = Market(robots=1_000, seed=seed)
        market.client().enter("ALDER", "BUY", 100, None).wait(timeout=1)
        market.sleep(0.2)
        digests.append(market.digest())
    assert digests[0] == digests[1] != digests[2]


def test_robots_bring_their_own_logins_to_a_market_of_yours():
    market = Market(OWN, robots=500)
    assert market.client("BOT").enter("EURUSD", "BUY", 100, None).wait(timeout=1).name == "FILLED"


def test_robots_that_cannot_trade_say_why():
    closed = {**OWN, "instruments": [{**OWN["instruments"][0], "phase": "HALTED"}]}
    with pytest.raises(SettingsError, match=r"cannot make a market in EURUSD(.|\n)*were rejected"):
        Market(closed, robots=500)


def test_a_fast_market_has_buyers_and_sellers():
    """Quotes leave room for the price to move; else the next orders would take them all."""
    fast = Market({**OWN, "robots_reach_bps": 3_000, "robots_trend_bps": 500}, robots=50, seed=7)
    first = fast.book("EURUSD").bids[0].price
    sides = []
    for _ in range(60):
        fast.sleep(5)
        book = fast.book("EURUSD", 100)
        sides += [sum(level.qty for level in side) >= 1_000 for side in (book.bids, book.asks)]
    assert sides.count(True) >= 114
    assert abs(book.bids[0].price / first - 1) > 0.01
