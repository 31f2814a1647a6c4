"""The same source gives the same run in plain Python and after `numba.njit`."""

import subprocess
import sys
from math import ceil, floor

import numba
import pytest

from oms.lab import Market
from oms.lab.backtest.runner import play_backtest
from perf.lab_strategies import imbalance, maker
from tests.unit.lab.strategy_days import at_random, lobster_file, random_flow, small_day


def from_the_design(s, half=1, skew=0.01):
    bid = ask = None
    while s.step(ms=100):
        center = s.mid - skew * s.position
        bid = s.keep(bid, "BUY", floor(center - half), 100)
        ask = s.keep(ask, "SELL", ceil(center + half), 100)


def looks_at_everything(s):
    seen, order = [], 0
    for until in ("book", "best", "fill"):
        for _ in range(60):
            s.step(0.01, ns=5, until=until)
            for side in ("BUY", "SELL"):
                order = s["TWO"].keep(order, side, s[1].bid + 1, 20)
            for one in (s, s[len(s) - 1]):
                bids, bid_sizes, _, _ = one.depth(2)
                seen.append(one.mid * one.tick + one.cash + bids[1] + bid_sizes.sum())
                seen.append(one.time_ns % 1_000_000 + one.rejected + one.ahead(order) + 0.0)
                seen.append(one.self_trades + one.lot + one.is_trading)
                for row in one.trades():
                    seen.append(row["side"] * row["price"] * row["qty"] + 0.0)  # noqa: PERF401
                seen.append(one.fills()["qty"].sum() + 0.0)
    return seen


@pytest.mark.parametrize("strategy", [maker, imbalance, at_random, from_the_design])
def test_a_compiled_strategy_has_the_same_orders_and_fills(tmp_path, strategy):
    day = Market.day(lobster_file(tmp_path, random_flow(7)), latency_ms=(2, 3))
    parameters = {maker: {"half": 1.0}, imbalance: {"edge": 0.02}}.get(strategy, {})
    plain, compiled = (
        play_backtest(day, one, parameters, log=False) for one in (strategy, numba.njit(strategy))
    )
    assert len(plain.fills) > 15
    assert compiled.fills.tolist() == plain.fills.tolist()
    assert compiled.orders.tolist() == plain.orders.tolist()


def test_compiled_code_sees_the_same_in_every_instrument(tmp_path):
    files = {
        name: lobster_file(tmp_path, random_flow(8 + len(name)), name) for name in ("A", "TWO")
    }
    day = Market.day(files, latency_ms=1, lot={"TWO": 5}, multiplier={"TWO": 50})
    compiled = numba.njit(looks_at_everything, nogil=True)
    assert compiled(day.fork().strategy()) == looks_at_everything(day.fork().strategy())


def test_compiled_code_raises_the_errors_of_python(tmp_path):
    s = small_day(tmp_path).strategy()
    keep = numba.njit(lambda s, side, price: s.keep(0, side, price, 1))
    with pytest.raises(ValueError, match="side must be one of 'BUY', 'SELL', not 'bid'"):
        keep(s, "bid", 10_000)
    with pytest.raises(ValueError, match="price must be 1 to"):
        keep(s, "BUY", 0)
    with pytest.raises(TypeError, match=r"^price must be a whole number of ticks"):
        keep(s, "BUY", 10_000.0)
    assert keep(s, "BUY", 10_000) == 1


@pytest.mark.parametrize(
    ("call", "text"),
    [
        (lambda s: s.buy(s.mid, 1), "price must be a whole number of ticks"),
        (lambda s: s.sell(s.bid, 1.5), "qty must be an integer"),
        (lambda s: s.buy(s.bid, 1, 3), "side, tif, until and symbols must be strings"),
        (lambda s: s.cancel(1.0), "order must be an integer"),
        (lambda s: s.depth(2.0), "levels must be an integer"),
        (lambda s: s.step("1s"), "seconds must be a number"),
    ],
)
def test_a_wrong_type_in_compiled_code_raises_a_short_type_error(tmp_path, call, text):
    with pytest.raises(TypeError, match=f"^{text}"):
        small_day(tmp_path).backtest(numba.njit(call))


def test_a_plain_strategy_does_not_import_numba():
    code = (
        "import sys; from oms.lab import Market; Market.day().backtest(lambda s: s.step(1)); "
        "sys.exit('numba' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", code], check=True)
