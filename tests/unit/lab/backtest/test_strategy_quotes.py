"""`keep` honors its quantity, and never trades with another order of `keep`."""

from math import ceil, floor

import pytest

from oms.lab import Market
from oms.lab.backtest.runner import play_backtest
from oms.lab.performance import is_self_trade
from tests.unit.lab.strategy_days import ASK, BID, lobster_file, random_flow, small_day

TAKES_30 = "34210,1,5,30,1000500,-1\n"  # a sale at 100.05, after ten seconds


@pytest.mark.parametrize("wait_s", [0.001, 1])
def test_a_smaller_quantity_reduces_the_order_and_a_larger_one_replaces_it(tmp_path, wait_s):
    s = small_day(tmp_path, "34201.5,1,5,70,1000000,1\n", latency_ms=5).strategy()
    first = s.keep(0, "BUY", BID, 100)
    s.step(wait_s)
    assert [s.keep(first, "BUY", BID, qty) for qty in (40, 40, 10)] == [first] * 3
    s.step(2)
    assert (s.left(first), s.ahead(first)) == (10, 100)
    assert s.keep(first, "BUY", BID, 5) == first
    second = s.keep(first, "BUY", BID, 8)  # The reduction to 5 is still on its way.
    s.step(1)
    assert (s.left(first), s.left(second), s.ahead(second)) == (0, 8, 170)


@pytest.mark.parametrize(
    ("qty", "is_same", "left"), [(100, True, 70), (70, True, 70), (20, True, 20), (90, False, 90)]
)
def test_only_a_new_quantity_changes_a_partly_filled_order(tmp_path, qty, is_same, left):
    s = small_day(tmp_path, TAKES_30).strategy()
    first = s.keep(0, "BUY", BID + 5, 100)
    s.step(until="fill")
    kept = s.keep(first, "BUY", BID + 5, qty)
    s.step(1)
    assert (kept == first, s.left(kept), s.position) == (is_same, left, 30)


@pytest.mark.parametrize(("side", "price"), [("BUY", BID + 6), ("SELL", BID + 4)])
def test_keep_cancels_only_the_quotes_that_it_would_cross(tmp_path, side, price):
    s = small_day(tmp_path).strategy()
    quotes = [("BUY", BID + 3), ("BUY", BID + 4), ("SELL", BID + 6), ("SELL", ASK - 3)]
    orders = [s.keep(0, *quote, 10) for quote in quotes]
    s.step(1)
    new = s.keep(0, side, price, 10)
    s.step(1)
    assert [s.left(one) for one in orders] == [0 if at == price else 10 for _, at in quotes]
    assert (s.left(new), s.self_trades) == (10, 0)


@pytest.mark.parametrize("latency_ms", [0, 0.2, 150])
def test_a_market_maker_never_trades_with_itself(tmp_path, latency_ms):
    def maker(s):
        bid = ask = 0
        while s.step(ms=100):
            center = s.mid - 0.05 * s.position
            bid = s.keep(bid, "BUY", floor(center - 1), 100)
            ask = s.keep(ask, "SELL", ceil(center + 1), 100)

    day = Market.day(lobster_file(tmp_path, random_flow(5)), latency_ms=latency_ms)
    fills = play_backtest(day, maker, {}, log=False).fills
    assert len(fills) > 50
    assert not is_self_trade(fills).any()
