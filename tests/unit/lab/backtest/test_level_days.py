"""Backtests and `oms replay` on price-level data, tables and LOBSTER's pair of files."""

import pandas as pd
import pytest
from typer.testing import CliRunner

from oms.cli import replay
from oms.config import SettingsError
from oms.lab import Market
from oms.replay.units import Units
from tests.unit.replay.formats.level_data import (
    SNAPSHOT,
    lobster_pair,
    mbp_dbn,
    mbp_records,
    random_market,
    tardis_files,
)
from tests.unit.replay.recordings import written

LAST = "5000 false ask 200 1"


def played(day):
    day.sleep(3_600)
    return day.report()


@pytest.mark.parametrize(
    ("queue", "filled"), [("cautious", {0}), ("proportional", {19, 20, 21}), ("hopeful", {40})]
)
def test_the_queue_model_decides_how_much_a_resting_order_fills(tmp_path, queue, filled):
    falls = [f"{2_000 + at} false bid 100 {200 - 10 * at}" for at in range(1, 7)]
    rows = ["0 true bid 100 100", "0 true ask 101 9", "1500 false bid 100 200", *falls]
    book, trades = tardis_files(
        tmp_path, [*rows, "3000 false bid 100 50", LAST], ["3000 a sell 100 90"]
    )
    day = Market.day(book, trades=trades, queue=queue)
    day.sleep(1.5)
    day.client().enter("BTCUSD", "BUY", 40, "100")
    report = played(day)
    assert report.bought in filled
    assert f"the queue model is {queue}" in str(report)


def test_a_backtest_reports_scaled_data_in_its_own_units(tmp_path):
    rows = ["0 true bid 61685.99 1.25869001", "0 true bid 61000 900", "0 true ask 61686.01 30"]
    book, trades = tardis_files(tmp_path, [*rows, "5000 false ask 61686.5 1"])
    day = Market.day(book, trades=trades)
    assert (day.units, day.agreements[0].rejected) == (Units(2, 8), {})
    s = day.strategy()
    s.step(seconds=1)
    assert s.ask * s.tick == pytest.approx(61_686.01)
    s.buy(s.ask, 50_000_000)
    s.step(seconds=1)
    assert s.cash == -30_843.005
    assert "position +0.50000000, profit -0.005 at" in str(played(day))


def test_fractional_sizes_within_four_decimals_become_the_instruments_scale(tmp_path):
    rows = ["0 true bid 61800.2 2.507", "0 true ask 61800.3 0.001", "9 false bid 61800.2 2.5"]
    book, trades = tardis_files(tmp_path, rows, ["9 a sell 61800.2 0.007"])
    day = Market.day(book, trades=trades)
    assert (day.instruments[0].quantity_scale, day.agreements[0].reproduced) == (3, 1)
    played(day)
    assert [level.qty for level in day.book("BTCUSD").bids] == [2_500]


def test_seconds_between_a_trade_and_its_update_are_not_compared(tmp_path):
    rows = [*SNAPSHOT, "1050 false bid 100 2", "3000 false bid 100 4"]
    book, trades = tardis_files(tmp_path, rows, ["950 a sell 100 3"])
    (agreement,) = Market.day(book, trades=trades).agreements
    assert (agreement.seconds, agreement.seconds_equal) == (3, 3)
    assert (agreement.executions, agreement.reproduced) == (1, 1)


def test_the_engine_reproduces_mbp_10_and_a_lobster_pair(tmp_path):
    market = random_market(4)
    messages, levels, shown = lobster_pair(market, 1)
    paths = written(tmp_path, "m.csv", messages), written(tmp_path, "o.csv", levels)
    (pair,) = Market.day(paths[0], orderbook=paths[1]).agreements
    assert pair.seconds_equal == pair.seconds > 200
    (mbp,) = Market.day(written(tmp_path, "day.dbn", mbp_dbn(mbp_records(market)))).agreements
    for one in (pair, mbp):
        assert one.reproduced == one.executions >= sum(row[1] == 4 for row, _ in shown)


def orders(prices, sizes):
    times = pd.to_datetime(["2024-05-01 10:00:00", "2024-05-01 10:00:05"]).tz_localize("Asia/Tokyo")
    columns = {"type": "new", "order_id": [1, 2], "side": ["buy", "sell"]}
    return pd.DataFrame({"time": times, **columns, "price": prices, "size": sizes})


def test_a_frame_gives_the_day_its_time_zone():
    day = Market.day(orders([9.5, 10.5], [1, 2]), at="10:00:03")
    assert (day.config.time_zone, day.best) == ("Asia/Tokyo", (95_000, 0))


def test_instruments_with_different_decimals_get_common_units():
    frames = {
        "BTC": orders([61800.2, 61800.3], [0.001, 2]),
        "ETH": orders([2600.01, 2601], [0.01, 3]),
    }
    day = Market.day(frames)
    played(day)
    assert day.units == Units(2, 3)
    books = [day.book(symbol).bids[0] for symbol in frames]
    assert [(one.price, one.qty) for one in books] == [(6_180_020, 1), (260_001, 10)]
    with pytest.raises(SettingsError, match="need different scales"):
        Market.day(frames | {"SHIB": orders([0.00001234, 0.00001235], [1, 2])})


def test_the_command_takes_the_trades_and_the_queue_model(tmp_path, monkeypatch):
    monkeypatch.setattr(replay, "_raise_on_first_signal", lambda: None)
    rows = ["0 true bid 0.000012 5", "0 true ask 0.000013 5", "9 false bid 0.000012 2"]
    book, trades = tardis_files(tmp_path, rows, ["9 a sell 0.000012 3"], symbol="1000SHIB-PERP")
    options = ["--trades", str(trades), "--queue", "hopeful", "--symbol", "1000SHIB-PERP"]
    output = CliRunner().invoke(replay.app, [str(book), *options, "--dry-run"]).output
    assert "prices      0.000012 to 0.000013" in output
    assert "executions  1 recorded executions" in output
    assert "the queue model is hopeful" in output
    result = CliRunner().invoke(replay.app, ["--synthetic", "1", "--queue", "hopeful"])
    assert "require FILE" in str(result.exception)
