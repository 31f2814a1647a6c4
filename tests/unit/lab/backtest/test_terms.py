"""Every figure of a backtest follows the terms of its instruments, as a model in fractions does."""

import math
import pickle
import random
from collections import Counter
from decimal import Decimal
from fractions import Fraction
from pathlib import Path

import numpy as np
import pytest

from oms.errors import InvalidArgument
from oms.lab import BacktestWarning, Market, Terms, sweep
from oms.lab.gym import ExecutionEnv
from tests.support.sweep_days import load, rows_of, take, two_days
from tests.unit.lab.level_days import BOOK, END, START_S, buy, level_day, table

TICK, SECONDS = Fraction(1, 4), 40
FINE = [(0, "bid", 1.00001, 3.001), (0, "ask", 1.00002, 3), (9, "bid", 1.0, 1)]
BPS = {"maker_bps": "-0.217", "taker_bps": "3.333"}
TERMS = [
    {"lot": "1"},
    {"lot": "0.5"},
    {"lot": "5", "multiplier": "50", "taker_fee": "1.25", "maker_fee": "-0.00295"},
    {"lot": "1", "multiplier": "0.001"},
    {"lot": "10", "multiplier": "100", "inverse": "BTC", "taker_fee": "0.00001"},
]


def random_market(seed):
    """Each second has one update of several rows. Returns the rows, trades and midpoints."""
    chance, rows, trades, midpoints, book = random.Random(seed), [], [], [], []
    for second in range(SECONDS + 1):
        bid = (4_000 + chance.randint(-3, 3)) * TICK
        rows += [(second, side, price, 0) for side, price in book]
        book = [("bid", float(bid)), ("ask", float(bid + 3 * TICK))]
        rows += [(second, side, price, 1_000) for side, price in book]
        midpoints.append(bid + 3 * TICK / 2)
        if second < SECONDS:
            trades += [(second + part, "sell", float(bid), 10) for part in (0.7, 0.8)]
    return [(0, "bid", 990.0, 10), (0, "ask", 1_010.0, 10), *rows], trades, midpoints


def trade(s, seed, seen):
    chance = random.Random(seed)
    for _ in range(SECONDS - 1):
        s.step(ms=500)
        chance.choice([s.buy, s.sell])(None, chance.randint(1, 9))
        s.buy(s.bid + 1, chance.randint(1, 45))
        s.step(ms=400)
        s.cancel_all()
        s.step(ms=100)
        seen.append((s.cash, s.position * s.lot))


class Model:
    """The textbook formulas for linear and inverse contracts, applied to each fill."""

    def __init__(self, fills, terms):
        self.is_inverse, self.size = "inverse" in terms, Fraction(terms.get("multiplier", 1))
        self.fills, exact, paid = [], Counter(), Counter()
        columns = (fills[name] for name in ("time", "id", "side", "price", "qty", "is_passive"))
        for time, order, side, *amounts, is_passive in zip(*columns, strict=True):
            (price, qty), role = map(Fraction, amounts), "maker" if is_passive else "taker"
            exact[order] += self.value(qty, price) * Fraction(BPS[f"{role}_bps"]) / 10_000
            exact[order] += qty * Fraction(terms.get(f"{role}_fee", 0))
            total = exact[order]
            if "multiplier" not in terms:
                total = Fraction(math.ceil(total * 10_000), 10_000)
            fee, paid[order] = total - paid[order], total
            signed = qty if side == "BUY" else -qty
            self.fills.append((time.timestamp() - START_S, signed, price, fee))

    def value(self, qty, price):
        return abs(qty) * self.size * (1 / price if self.is_inverse else price)

    def gain(self, qty, entry, later):
        return qty * self.size * (1 / entry - 1 / later if self.is_inverse else later - entry)

    def profit(self, until, mid):
        return sum(
            self.gain(qty, price, mid) - fee
            for time, qty, price, fee in self.fills
            if time <= until
        )


def close_to(exact, error=1e-8):
    return pytest.approx(np.array(exact, float), rel=1e-11, abs=error)


@pytest.mark.parametrize(("seed", "terms"), list(enumerate(TERMS * 2)))
def test_the_summary_the_tables_and_the_report_agree_with_a_model(seed, terms):
    print("seed", seed)
    (rows, trades, mids), seen = random_market(seed), []
    run = level_day(rows, trades, tick="0.25", **terms, **BPS).backtest(trade, seed=seed, seen=seen)
    model = Model(run.fills, terms)
    times, quantities, prices, fees = zip(*model.fills, strict=True)
    profits = [model.profit(second, mid) for second, mid in enumerate(mids)]
    path = [model.profit(time, mids[int(time)]) for time in sorted([*times, *range(SECONDS + 1)])]
    gains = [model.gain(qty, price, mids[int(time) + 1]) for time, qty, price, _ in model.fills]
    turnover = sum(map(model.value, quantities, prices, strict=True))
    for result in run, run.day.result():
        summary, report, equity = result.summary, result.report, result.equity()
        assert 0.3 < summary.passive_share < 0.9
        assert result.fills["fee"] == close_to(fees, 0)
        assert result.fills["markout_1s"] * result.fills["qty"] == close_to(gains)
        assert equity["pnl"][-SECONDS:] == close_to(profits[1:])
        assert equity["mid"][-SECONDS:] == close_to(mids[1:])
        assert [summary.profit, report.units.money(report.profit)] == close_to([profits[-1]] * 2)
        assert [summary.fees, report.units.money(report.fees)] == close_to([sum(fees)] * 2)
        assert summary.position == report.units.quantity(report.position) == sum(quantities)
        assert summary.turnover == close_to(turnover)
        assert summary.markout_1s_bps == close_to(10_000 * sum(gains) / turnover)
        assert summary.drawdown == close_to(max(np.maximum.accumulate(path) - path))
        assert np.stack([equity["cash"], equity["position"]], 1)[-SECONDS:-1] == close_to(seen)


@pytest.mark.parametrize("terms", TERMS)
def test_later_rows_and_another_instrument_change_no_fill(terms):
    rows, trades, _ = random_market(1)

    def fills(**sources):
        stated = {name: {"A": value} for name, value in {"tick": "0.25", **terms}.items()}
        stated["inverse"], seen = terms.get("inverse"), []
        tables = {name: table(one) for name, one in sources.items()}
        traded = {name: table(trades * (name == "A")) for name in sources}
        run = Market.day(tables, trades=traded, **stated, **BPS).backtest(trade, seed=1, seen=seen)
        return seen, [list(run.fills[name]) for name in ("side", "price", "qty", "fee")]

    alone = fills(A=rows)
    assert fills(A=[*rows, (50, "bid", 900.0, 30.000001)]) == alone
    assert fills(A=rows, B=FINE) == alone


def test_every_quantity_counts_the_lots_of_its_own_instrument():
    day = Market.day({"A": table([*BOOK, END]), "B": table(FINE)}, trades=table([]))
    s = day.fork().strategy()
    s.step(1)
    order, _, _ = s.keep(0, "BUY", s.bid, 7), s.buy(None, 10), s["B"].buy(None, 10)
    s.step(1)
    assert [(one.lot, one.position) for one in s] == [(1, 10), (0.001, 10)]
    assert [(one.left(order), one.ahead(order)) for one in s] == [(7, 500)] * 2
    assert s.depth(1)[1::2, 0].tolist() == [500, 490]
    assert s.fills()["qty"].tolist() == s.trades()["qty"].tolist() == [10]
    assert s.keep(order, "BUY", s.bid, 4) == order
    s.step(1)
    assert s.left(order) == 4
    with pytest.raises(ValueError, match="qty must be 1 to 2,147,483, not 2,147,484"):
        s.buy(None, 2_147_484)
    day.sleep(2)
    day.trader().enter(1, side=1, qty=10, price=day.best[1], tif=1)
    assert day.result().equity()["position_A"][-1] == 10


@pytest.mark.parametrize(
    ("terms", "shortfall"),
    [({}, 30 * 50 * 0.05), ({"inverse": True}, 30 * 50 * (1 / 100.05 - 1 / 100.1))],
)
def test_rewards_follow_the_terms(terms, shortfall):
    day = level_day([*BOOK, END], lot=10, multiplier=50, taker_fee=0.01, **terms)
    env = ExecutionEnv(day, qty=3, episode_seconds=2)
    env.reset(options={"start": 1})
    _, reward, _, _, info = env.step(2)
    assert (env.s.lot, info["position"], reward) == (10, 3, pytest.approx(-shortfall - 0.3))


def test_a_result_shows_its_terms():
    day = level_day([*BOOK, END], symbol="X", lot=1, inverse="btc", multiplier=100, taker_bps=5)
    run = day.backtest(buy)
    expected = Terms(
        "X", Decimal("0.1"), 1, 100, inverse=True, maker_bps=0, taker_bps=5, inferred=("tick",),
        currency="BTC",
    )  # fmt: skip
    assert run.terms == day.terms == run.report.terms == (expected,)
    text = "X: tick 0.1 (inferred), lot 1, multiplier 100, inverse (money in BTC), taker fee 5 bps"
    assert all(text in page for page in (str(run), str(run.report), run._repr_html_()))
    with pytest.warns(BacktestWarning, match="does not reflect multiplier="):
        run.day.account()


def test_a_fee_schedule_that_the_result_does_not_use_has_a_warning():
    day = level_day([*BOOK, END], multiplier=50, taker_bps=1)
    day.admin("fees", "set", "1", "--maker", "0", "--taker", "9", "--to", day.config.fees[0].to)
    with pytest.warns(BacktestWarning, match="uses only the stated fees"):
        assert day.backtest(buy).summary.fees == 5.005


@pytest.mark.parametrize(
    ("terms", "text"),
    [
        *(({"multiplier": one}, "positive") for one in (0, -1, "1,5", math.nan, True, "1e9999999")),
        ({"maker_fee": {"A": math.inf}}, "maker_fee= must be"),
        ({"taker_fee": {"C": 1}}, "names C"),
        ({"inverse": "false"}, "True, False or the code"),
        ({"inverse": True}, "cannot be added"),
        ({"inverse": {"B": "BTC"}}, "cannot be added"),
        ({"inverse": {"A": "BTC", "B": "ETH"}}, "cannot be added"),
    ],
)
def test_invalid_terms_are_rejected(terms, text):
    with pytest.raises(InvalidArgument, match=text):
        Market.day({"A": table(BOOK), "B": table(BOOK)}, trades=table([]), **terms)


def test_the_pickled_results_of_a_release_still_load():
    path = Path(__file__).parents[3] / "golden" / "released_results.pickle"
    report, summary, fills, instruments = pickle.loads(path.read_bytes())
    run = Market.day(taker_bps=1).backtest(buy)
    assert (report, summary, instruments) == (run.report, run.summary, run.day.instruments)
    assert (report.terms, list(fills["fee"])) == ((), [0.585])
    assert "profit -2.535 after fees of 0.585" in str(report)
    new = level_day([*BOOK, END], inverse=True).backtest(buy).report
    assert str(pickle.loads(pickle.dumps(new))) == str(new)


def test_results_that_were_pickled_under_an_older_python_load(tmp_path):
    path = Path(__file__).parents[3] / "golden" / "lab_0.39.0" / "results.pickle"
    *old, rows = pickle.loads(path.read_bytes())
    days = two_days(tmp_path)
    run = load(days["mon"], taker_bps=1).backtest(take, qty=100)
    new = [run.report, run.summary, run.fills, run.orders, run.terms]
    assert list(map(repr, old)) == list(map(repr, new))
    assert old[0] == run.report
    assert rows_of(rows) == rows_of(sweep(take, days, workers=1, qty=[10, 20]))
