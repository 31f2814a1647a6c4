"""The warnings about orders, and the dates in the warnings and charts of several days."""

import re

import pandas as pd
import pytest

from oms.client import Terms
from oms.errors import InvalidArgument
from oms.lab import BacktestWarning, Market

pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")


def day_of(every="s", bid=100.0, **terms):
    """Six quotes of 200 shares. The clocks are set back on the third date."""
    times = pd.date_range("2024-11-01 10:00", periods=6, freq=every, tz="America/New_York")
    quotes = {"time": times, "bid_price": bid, "bid_size": 200, "ask_price": 100.1, "ask_size": 200}
    trades = {"time": times[1:], "price": 100.1, "size": 10, "exchange": "N"}
    return Market.day(pd.DataFrame(quotes), trades=pd.DataFrame(trades), tick="0.01", **terms)


def send(s, side="buy", price=None, qty=100):
    s.step(ms=500)
    getattr(s, side)(price, qty)


def about_orders(run):
    return [one for one in run.warnings if "incomplete" in one]


def stated_limits(**parameters):
    """The limits for which a backtest has no result."""
    try:
        day_of().backtest(send, **parameters)
    except InvalidArgument as error:
        return re.findall("was to (.*)", error.why)
    return []


@pytest.mark.parametrize("latency_ms", [0, 5])
@pytest.mark.parametrize("log", [True, False])
def test_incomplete_market_orders_are_counted_with_their_rest(latency_ms, log):
    def take(s):
        send(s, qty=201)
        s.buy(None, 50)
        s.sell(None, 200)
        s.buy(10_010, 70, tif="IOC")

    with pytest.warns(BacktestWarning, match="incomplete"):
        (text,) = about_orders(day_of(latency_ms=latency_ms).backtest(take, log=log))
    assert re.match("2 market orders .* of 51 unfilled, first at 10:00:00;", text)


@pytest.mark.parametrize(
    ("side", "price", "stated"),
    [
        ("sell", 4_999, "sell at 49.99 with the market at 100"),
        ("buy", 20_021, "buy at 200.21 with the market at 100.1"),
        ("sell", 5_000, None),
        ("buy", 20_020, None),
        ("buy", 1, None),
        ("sell", 90_000, None),
    ],
)
def test_a_limit_far_through_the_market_is_stated_in_currency(side, price, stated):
    assert stated_limits(side=side, price=price) == ([stated] if stated else [])


@pytest.mark.parametrize("log", [True, False])
@pytest.mark.parametrize(
    ("price", "qty", "stated"),
    [
        (101, 100, ["1.01"]),
        (300, 10_010, ["3"]),
        (1, 100, []),
        (4_000, 100, []),
        (9_990, 9_990, []),
    ],
)
def test_a_bid_in_currency_or_with_swapped_arguments_is_an_error(price, qty, stated, log):
    limits = stated_limits(price=price, qty=qty, log=log)
    assert [one.split()[2] for one in limits] == stated


def test_a_sale_at_the_bid_of_a_wide_spread_has_no_warning():
    assert not about_orders(day_of(bid=1.0).backtest(send, side="sell", price=100))


def test_the_rows_of_a_sweep_have_the_warnings():
    rows = day_of().sweep(send, price=[None, 10_010], qty=[300], workers=1)
    assert ["incomplete" in one for one in rows["warnings"]] == [True, False]
    with pytest.raises(InvalidArgument, match="far through"):
        day_of().sweep(send, price=[10_010, 90_000], qty=[300], workers=1)


def test_the_orders_of_a_client_have_the_warnings():
    day = day_of(at="10:00:00.5")
    client = day.client()
    client.enter("AAPL", "BUY", 300, None)
    day.sleep(1)
    (incomplete,) = about_orders(day.result())
    assert "of 100 unfilled" in incomplete
    client.enter("AAPL", "SELL", 10, "1.01")
    day.sleep(1)
    with pytest.raises(InvalidArgument, match=r"sell at 1\.01 "):
        day.result()


def test_a_triggered_stop_that_ends_incomplete_has_the_warning():
    day = day_of(at="10:00:00.5")
    client = day.client()
    client.enter("AAPL", "BUY", 1_000, None, terms=Terms(stop_price="100.10")).outcome(1)
    waiting = client.enter("AAPL", "BUY", 70, None, terms=Terms(stop_price="900.00"))
    day.sleep(2)
    client.cancel(waiting)
    day.sleep(1)
    run = day.result()
    (text,) = about_orders(run)
    assert 0 < run.summary.position < 1_000
    assert re.match(f"1 market order .* of {1_000 - run.summary.position:.0f} unfilled", text)


def test_several_days_have_dates_in_warnings_and_charts(tmp_path):
    run = day_of("D").backtest(send, qty=300)
    assert "first at 2024-11-01 10:00:00;" in about_orders(run)[0]
    for source in (run, run.day):
        source.chart(tmp_path / "chart.svg")
        labels = re.findall(r">(2024-[-\d]+)<", (tmp_path / "chart.svg").read_text())
        assert labels == [f"2024-11-0{day}" for day in range(2, 7)]


def test_a_chart_is_not_written_under_the_name_of_another_format(tmp_path):
    run = day_of().backtest(send)
    with pytest.raises(InvalidArgument, match="only as SVG"):
        run.chart(tmp_path / "run.png")
    assert not list(tmp_path.iterdir())
    for name in ("run.SVG", "run", "run.html", "gamma_0.5"):
        run.chart(tmp_path / name)
    run.day.chart(tmp_path / "day.tmp")
    assert [one.read_text()[:4] for one in tmp_path.iterdir()] == ["<svg"] * 5
