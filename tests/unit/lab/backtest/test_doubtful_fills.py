"""Fills that the recorded market would not have given are marked, and have a warning."""

import math

import numpy as np
import pytest

from oms.lab import BacktestWarning, Market
from tests.unit.lab.strategy_days import ASK, BID, BOOK, END, lobster_file, small_day

SELF_TRADE = "your orders traded with each other 1 time;"


def with_itself(s):
    s.buy(BID + 5, 1_000)
    s.sell(BID + 5, 1_000)
    s.buy(ASK, 10)
    s.step(1)
    assert s.self_trades == 1


@pytest.mark.parametrize("log", [True, False])
def test_a_self_trade_is_marked_and_left_out_of_the_trading_figures(tmp_path, log):
    with pytest.warns(BacktestWarning, match=SELF_TRADE):
        run = small_day(tmp_path, maker_bps=-1).backtest(with_itself, log=log)
    summary = run.summary
    assert run.fills["is_self_trade"].tolist() == [True, True, False]
    assert np.isnan(run.fills["markout_1s"]).tolist() == [True, True, False]
    assert (summary.self_trades, summary.turnover, summary.largest_position) == (1, 1_001, 10)
    assert (summary.passive_share, summary.fees) == (0, -10.005)
    assert summary.markout_1s_bps == pytest.approx(-0.05 / 100.1 * 10_000)
    assert f"Warning: {SELF_TRADE}" in str(run)


def test_a_sweep_a_client_and_a_trader_are_told_of_self_trades(tmp_path):
    def program(client):
        for side in ("BUY", "SELL"):
            client.enter("TEST", side, 10, "100.05")

    day = small_day(tmp_path)
    with pytest.warns(BacktestWarning, match=SELF_TRADE):
        assert day.sweep(with_itself, workers=1)["self_trades"].tolist() == [1]
    with pytest.warns(BacktestWarning, match=SELF_TRADE):
        run = day.fork().play(program).run
    assert (run.summary.self_trades, run.summary.turnover) == (1, 0)
    assert "passive fills" in str(run)
    assert run.warnings[0].startswith(SELF_TRADE)
    trader = day.trader()
    for side in (1, 2):
        trader.enter(side, side, 10, 1_000_500, 1)
    for result in (day.report, day.result):
        with pytest.warns(BacktestWarning, match=SELF_TRADE):
            result()


def buy_after(s, seconds, symbol="TEST"):
    s.step(seconds)
    s[symbol].buy(None, 1)


def test_an_order_that_is_on_its_way_at_the_end_of_the_recording_is_filled(tmp_path):
    run = small_day(tmp_path, latency_ms=2_000).backtest(buy_after, seconds=100.5)
    assert (run.summary.fills, run.warnings) == (1, ())


def test_each_instrument_has_its_own_end(tmp_path):
    lines = {"LONG": BOOK + END, "SHORT": BOOK + "34205,1,9,1,900000,1\n"}
    day = Market.day({name: lobster_file(tmp_path, one, name) for name, one in lines.items()})
    assert day.backtest(buy_after, seconds=15, symbol="LONG").warnings == ()
    early = day.backtest(buy_after, seconds=2, symbol="SHORT").summary
    assert early.markout_1s_bps < 0
    assert math.isnan(early.markout_10s_bps)
    with pytest.warns(BacktestWarning, match="rejected, the first with MARKET_CLOSED"):
        assert day.backtest(buy_after, seconds=15, symbol="SHORT").summary.fills == 0


def halted_day(folder, bid):
    """Trading is halted from second 2 to 6, and reopens one cent wide."""
    return small_day(
        folder,
        "34202,7,0,0,-1,-1\n34203,3,1,100,1000000,1\n34203,3,2,100,1001000,-1\n"
        f"34204,1,3,100,{bid + 100},-1\n34204,1,4,100,{bid},1\n34206,7,0,0,1,-1\n",
    )


@pytest.mark.parametrize(
    ("side", "price", "bid", "filled"),
    [("BUY", BID, 950_000, 95.01), ("SELL", ASK, 1_100_000, 110)],
)
def test_an_order_from_before_a_halt_gets_the_reopening_price(tmp_path, side, price, bid, filled):
    day = halted_day(tmp_path, bid)
    run = day.backtest(lambda s: s.keep(0, side, price, 50), log=False)
    played = day.play(lambda client: client.enter("TEST", side, 50, f"{price / 100:.2f}")).run
    assert run.fills["price"].tolist() == played.fills["price"].tolist() == [filled]


def test_an_order_that_is_sent_after_a_halt_has_no_warning(tmp_path):
    run = halted_day(tmp_path, 950_000).backtest(buy_after, seconds=6.5)
    assert (run.fills["price"].tolist(), run.warnings) == ([95.01], ())
