"""The tables, the summary and the page of a backtest, against cases worked out by hand."""

import copy
import dataclasses
import gc
import math
import weakref
from datetime import datetime, timedelta
from xml.etree import ElementTree as ET
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import polars as pl
import pytest

from oms.errors import CommandRejected, InvalidArgument
from oms.lab import BacktestWarning, Market

NEW_YORK = ZoneInfo("America/New_York")
OPEN = datetime(2012, 6, 21, 9, 30, tzinfo=NEW_YORK)
# The midpoint is 100.05, from second 5 to 8 it is 100.09, and from second 15 on 100.01.
LINES = """\
34200,1,1,1000,1000000,1
34200,1,2,1000,1001000,-1
34205,1,3,100,1000800,1
34208,3,3,100,1000800,1
34210,4,1,100,1000000,1
34215,1,4,100,1000200,-1
34230,1,5,100,990000,1
"""
# The midpoint is 20.01, and from second 20 on 20.03.
OTHER_LINES = """\
34200,1,1,500,200000,1
34200,1,2,500,200200,-1
34200,1,3,500,200600,-1
34220,3,2,500,200200,-1
34230,1,4,100,190000,1
"""


def write(folder, symbol, lines):
    path = folder / f"{symbol}_2012-06-21_34200000_34230000_message_50.csv"
    path.write_text(lines)
    return path


@pytest.fixture
def day(tmp_path):
    return Market.day(write(tmp_path, "ACME", LINES), maker_bps=-1, taker_bps=2)


def short_and_half_back(s):
    """Sell 200 at 100.00 in second 1, and bid for 100 at 100.02, which is filled in second 10."""
    s.step(1.5)
    s.sell(10_000, 200)
    s.step(8)
    s.buy(10_002, 100)
    missed = s.buy(9_990, 50)
    s.step(3)
    s.cancel(missed)


def short_and_half_back_as_client(client):
    client.sleep(2.5)  # The market opens a second before the first message.
    client.enter("ACME", "SELL", 200, "100.00")
    client.sleep(8)
    client.enter("ACME", "BUY", 100, "100.02")
    missed = client.enter("ACME", "BUY", 50, "99.90")
    client.sleep(3)
    client.cancel(missed)


@pytest.fixture(params=["backtest", "play"])
def run(request, day):
    if request.param == "play":
        return day.play(short_and_half_back_as_client).run
    return day.backtest(short_and_half_back)


def seconds(times):
    return [None if one is None else round((one - OPEN).total_seconds(), 3) for one in times]


def test_the_summary_with_fees_and_a_short_position(run):
    assert dataclasses.asdict(run.summary) == pytest.approx({
        "profit": 20_000 - 4 - 10_002 + 1.0002 - 100 * 100.01,
        "fees": 4 - 1.0002,
        "turnover": 30_002,
        "fills": 2,
        "orders": 3,
        "rejected": 0,
        "self_trades": 0,
        "position": -100,
        "largest_position": 200,
        "drawdown": 4 + 200 * 0.09,
        "passive_share": 0.5,
        "markout_1s_bps": (200 * -0.05 + 100 * 0.03) / 30_002 * 10_000,
        "markout_10s_bps": (200 * -0.05 + 100 * -0.01) / 30_002 * 10_000,
    })  # fmt: skip
    assert run.summary.profit == run.report.profit / 10_000
    assert run.warnings == ()


def test_the_fills_and_the_orders(run):
    fills, orders = run.fills, run.orders
    assert seconds(fills.pop("time")) == [1.5, 10]
    assert {name: one.tolist() for name, one in fills.items()} == {
        "id": [1, 2], "symbol": ["ACME", "ACME"], "side": ["SELL", "BUY"], "price": [100, 100.02],
        "qty": [200, 100], "fee": [4, -1.0002], "is_passive": [False, True],
        "mid": [100.05, 100.05], "markout_1s": [-0.05, 0.03], "markout_10s": [-0.05, -0.01],
        "is_self_trade": [False, False],
    }  # fmt: skip
    assert seconds(orders["time"]) == [1.5, 9.5, 9.5]
    assert seconds(orders["ended"]) == [1.5, 10, 12.5]
    columns = ("id", "side", "price", "qty", "tif", "filled", "state", "reject_reason")
    assert list(zip(*(orders[name].tolist() for name in columns), strict=True)) == [
        (1, "SELL", 100, 200, "DAY", 200, "filled", ""),
        (2, "BUY", 100.02, 100, "DAY", 100, "filled", ""),
        (3, "BUY", 99.9, 50, "DAY", 0, "canceled", ""),
    ]
    assert str(run.why(orders["id"][2])).startswith(
        "BUY 50 ACME at 99.90: not filled, canceled on request after 3 s\n"
        "2012-06-21 (America/New_York)\n  09:30:09.500"
    )


def test_the_equity_and_the_book(run):
    equity = run.equity("6s")
    rows = pd.DataFrame(equity).set_index("time").loc[OPEN + timedelta(seconds=6) :]
    assert seconds(rows.index) == [6, 12, 18, 24, 30]
    assert rows["pnl"].tolist() == [-22, -9.9998, -5.9998, -5.9998, -5.9998]
    assert rows["position"].tolist() == [-200, -100, -100, -100, -100]
    assert rows["mid"].tolist() == [100.09, 100.05, 100.01, 100.01, 100.01]
    assert rows.iloc[-1][["cash", "fees"]].tolist() == [9_995.0002, 2.9998]
    book = pd.DataFrame(run.book(every=6, levels=2)).set_index("time")
    np.testing.assert_array_equal(
        book.loc[rows.index[:3]].to_numpy(),
        [
            [100.08, 100, 100.10, 1_000, 100.00, 800, np.nan, 0],
            [100.00, 800, 100.10, 1_000, 99.90, 50, np.nan, 0],
            [100.00, 800, 100.02, 100, np.nan, 0, 100.10, 1_000],
        ],
    )


def test_times_have_the_zone_in_both_libraries(run):
    for table in run.fills, run.orders, run.equity(), run.book():
        for frame in pd.DataFrame(table), table.to_pandas():
            assert str(frame["time"].dt.tz) == "America/New_York"
            assert frame["time"].dt.floor("us").tolist() == table["time"]
        for frame in pl.DataFrame(table), table.to_polars():
            assert frame["time"].dtype.time_zone == "America/New_York"
            assert frame["time"].to_list() == table["time"]
    assert pd.DataFrame(run.fills)["price"].dtype == np.float64
    assert pl.DataFrame(run.fills)["price"].dtype == pl.Float64


def test_a_run_without_fills(day):
    run = day.backtest(lambda s: s.buy(9_000, 10))
    figures = dataclasses.asdict(run.summary)
    unknown = {name for name, one in figures.items() if math.isnan(one)}
    assert unknown == {"passive_share", "markout_1s_bps", "markout_10s_bps"}
    assert {name: one for name, one in figures.items() if one and name not in unknown} == {
        "orders": 1
    }
    assert len(pd.DataFrame(run.fills)) == len(pl.DataFrame(run.fills)) == 0
    assert str(run.fills.to_pandas()["time"].dt.tz) == "America/New_York"
    assert run.orders["ended"] == run.orders.to_polars()["ended"].to_list() == [None]
    assert not run.equity()["pnl"].any()
    assert "nan" not in repr(run) + run._repr_html_()


def test_several_instruments_share_one_account(tmp_path):
    def pair(s):
        s.step(1.5)
        s["ACME"].buy(10_010, 10)
        s["BOLT"].sell(2_000, 300)

    files = {"ACME": write(tmp_path, "ACME", LINES), "BOLT": write(tmp_path, "BOLT", OTHER_LINES)}
    run = Market.day(files).backtest(pair)
    assert run.summary.profit == pytest.approx(10 * (100.01 - 100.10) + 300 * (20.00 - 20.03))
    assert (run.summary.turnover, run.summary.largest_position) == (7_001, 300)
    assert run.fills["symbol"].tolist() == ["ACME", "BOLT"]
    last = {name: one[-1] for name, one in run.equity().items() if "_" in name}
    assert last == {
        "position_ACME": 10, "mid_ACME": 100.01, "position_BOLT": -300, "mid_BOLT": 20.03
    }  # fmt: skip
    assert run.book(symbol="BOLT")["ask_1"][-1] == 20.06
    assert ET.fromstring(run._repr_html_()) is not None
    with pytest.raises(InvalidArgument, match="no instrument 'CAKE'"):
        run.book(symbol="CAKE")


def test_a_late_fill_has_no_markout_and_moving_the_price_earns_nothing(day):
    def late(s):
        s.step(29.5)
        s.buy(10_010, 300)

    run = day.backtest(late)
    assert run.summary.profit == pytest.approx(-100 * 0.01 - 200 * 0.09 - 30_022 * 0.0002)
    assert np.isnan(run.fills["markout_1s"]).all()
    assert math.isnan(run.summary.markout_1s_bps)


def test_a_replace_and_a_market_order_of_a_client(day):
    def program(client):
        client.sleep(12)
        order = client.enter("ACME", "BUY", 10, "99.00")
        order.outcome()
        client.replace(order, qty=20, price="99.50").outcome()
        client.enter("ACME", "BUY", 5, None).wait()

    orders = day.play(program).run.orders
    assert orders["state"].tolist() == ["replaced", "open", "filled"]
    np.testing.assert_array_equal(orders["price"], [99, 99.5, np.nan])


def test_warnings_are_raised_printed_and_shown_and_texts_stay_text(day):
    def refused(s, note):
        del note
        s.buy(10_000, 10)

    day.administrator.set_phase("ACME", "HALTED")
    with pytest.warns(BacktestWarning, match="rejected") as raised:
        run = day.backtest(refused, note="<script>alert(1)</script>")
    assert raised[0].filename == __file__
    assert run.summary.rejected == 1
    assert run.orders["reject_reason"][0] in run.warnings[0]
    assert f"Warning: {run.warnings[0]}" in str(run)
    page = ET.fromstring(run._repr_html_())
    assert run.warnings[0] in "".join(page.find("div[@role='alert']").itertext())
    assert "note='<script>alert(1)</script>'" in "".join(page.itertext())
    assert not list(page.iter("script"))


def test_a_run_without_a_log_has_the_same_figures(day):
    run, light = (day.backtest(short_and_half_back, log=log) for log in (True, False))
    assert light.summary == run.summary
    assert repr(light.orders) == repr(run.orders)
    assert "Profit after fees" in light._repr_html_()
    for needs_log in light.book, lambda: light.why(1), lambda: light.report:
        with pytest.raises(CommandRejected, match="needs the log"):
            needs_log()


def test_fractional_quantities_and_small_prices():
    rows = [
        (0, "bid", 0.000_012, 2.5), (0, "ask", 0.000_014, 1.125), (10, "ask", 0.000_013, 1.0),
        (20, "bid", 0.000_011, 1.0),
    ]  # fmt: skip
    frame = pd.DataFrame(rows, columns=["time", "side", "price", "size"])
    frame["time"] = pd.Timestamp(OPEN) + pd.to_timedelta(frame["time"], unit="s")
    trades = frame[-1:].assign(side="buy", price=0.000_013, size=0.5)
    day = Market.day(frame, trades=trades, symbol="COIN")

    def buys(s):
        s.step(1.5)
        s.buy(s.ask, 375 * 10 ** (day.units.quantity_decimals - 3))

    run = day.backtest(buys)
    assert (run.fills["price"].tolist(), run.fills["qty"].tolist()) == ([0.000_014], [0.375])
    assert run.summary.profit == pytest.approx(0.375 * (0.000_012_5 - 0.000_014))
    assert run.summary.turnover == pytest.approx(0.375 * 0.000_014)
    assert run.summary.largest_position == run.equity()["position"][-1] == 0.375
    assert run.book(levels=1)["ask_qty_1"][5] == 0.75
    assert run.why(1).order == "BUY 0.375 COIN at 0.000014"


def test_the_chart_is_saved(run, tmp_path):
    run.chart(tmp_path / "run.svg")
    texts = "".join(ET.parse(tmp_path / "run.svg").getroot().itertext())
    assert "09:30:15" in texts
    assert "2012-06-21, America/New_York" in texts


@pytest.mark.parametrize("every", ["", "1", "1 day", "0s", 0, -1, math.nan, None, "1ns"])
def test_an_invalid_interval_is_refused(day, every):
    with pytest.raises(ValueError, match="every"):
        day.backtest(short_and_half_back).equity(every)


def test_the_report_of_play_stays_a_small_value(tmp_path):
    day = Market.day(write(tmp_path, "ACME", LINES))
    report, gone = day.play(short_and_half_back_as_client), weakref.ref(day)
    assert copy.deepcopy(report) == report == day.report()
    assert "run" not in dataclasses.asdict(report)
    assert day.result().summary == report.run.summary
    del day
    gc.collect()
    assert gone() is None
    assert report.run.summary.fills == 2
    with pytest.raises(InvalidArgument, match="no longer exists"):
        report.run.why(1)


def test_a_column_without_any_time_has_the_type_of_times():
    run = Market.day().backtest(lambda s: s.buy(1, 1), log=False)
    for table, name in ((run.fills, "time"), (run.orders, "ended")):
        assert pl.DataFrame(table).schema[name] == pl.Datetime("us")
        assert pl.Null not in pl.DataFrame(table).dtypes
        assert pd.DataFrame(table)[name].dtype.kind == "M"
    assert pl.DataFrame(run.fills).schema["side"] == pl.String
    assert "NaT" not in repr(run.orders)
