"""The result of a backtest after a crash, a gap in the feed, a bust or a split."""

import random
from itertools import accumulate

import pytest

from oms.lab import Market
from tests.unit.lab.level_days import BOOK, END, START_S, buy, level_day

pytestmark = [
    pytest.mark.filterwarnings("ignore::oms.lab.ReplayWarning"),
    pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning"),
]


def moved(second, bid, ask):
    """One update that replaces BOOK. The price 0 leaves a side empty."""
    new = [(second, side, price, 90) for side, price in (("bid", bid), ("ask", ask)) if price]
    return [(second, side, price, 0) for _, side, price, _ in BOOK] + new


def has_warning(run, text):
    return any(text in one for one in run.warnings)


def test_no_figure_uses_a_book_within_an_update(tmp_path):
    day = level_day([*BOOK, (0, "bid", 99.5, 10), *moved(5, 100.2, 100.3)])
    day.backtest(lambda _s: None).day.save(tmp_path / "day.log")
    for one in day, Market.day(tmp_path / "day.log"):
        run = one.backtest(buy)
        assert run.summary.profit == run.equity()["pnl"][-1] == run.report.profit / 10_000 == 1.5
        assert run.summary.drawdown == 0.5


@pytest.mark.parametrize(
    ("bid", "ask", "price"),
    [(80, 82, 82), (120, 125, 120), (0, 82, 82), (80, 0, 100.05), (50, 101, 100.05)],
)
def test_a_held_midpoint_stays_between_the_bid_and_the_ask(bid, ask, price):
    calm = [(2 + tenth / 10, "bid", 100.05, 100 * (tenth % 2 == 0)) for tenth in range(20)]
    crash = moved(5, bid, ask)
    emptied = [(9, side, level, 0) for _, side, level, size in crash if size]
    run = level_day([*BOOK, *calm, *crash, *emptied]).backtest(buy)
    assert run.equity()["mid"][-5:].tolist() == [price] * 5
    assert run.summary.profit == run.report.profit / 10_000 == pytest.approx(10 * (price - 100.1))


@pytest.mark.parametrize(
    ("after", "away", "is_doubtful"),
    [(30, None, False), (60, None, False), (62, None, True), (3_600, None, False), (30, 5, True)],
)
def test_a_fill_at_a_price_from_before_a_gap_has_a_warning(after, away, is_doubtful):
    busy = [(tenth / 10, "bid", 100.0, 500 + tenth) for tenth in range(1, 600)]
    day = level_day([*BOOK, *busy, *moved(3_600, 90.0, 90.1), (3_605, "bid", 90.0, 5)])
    run = day.backtest(buy, after=after, away=away)
    assert run.summary.fills == 1
    for result in run, run.day.result():
        assert has_warning(result, "gap from 10:00:59 to 11:00:00") == is_doubtful


def test_the_pauses_of_a_quiet_instrument_are_not_gaps():
    chance = random.Random(1)
    seconds = accumulate(round(chance.expovariate(1 / 60)) for _ in range(500))
    rows = [(second, "bid", 100.0, 501 + nth) for nth, second in enumerate(seconds)]
    assert level_day([*BOOK, *rows]).internals.timelines[1].gaps == ()


@pytest.mark.parametrize(("away", "is_doubtful"), [(9, False), (10, True)])
def test_a_fill_beyond_the_recorded_depth_has_a_warning(away, is_doubtful):
    columns = {}
    for second, best in (0, 10_000), (3, 9_999), (5, 9_980), (9, 9_979):
        row = {"ts_event": START_S + second, "action": "A", "side": "B", "price": 1.0, "size": 1}
        for level in range(10):
            for side, cents in ("bid", best - level), ("ask", best + 1 + level):
                row |= {f"{side}_px_{level:02}": cents / 100, f"{side}_sz_{level:02}": 500}
        for name, value in row.items():
            columns.setdefault(name, []).append(value)
    run = Market.day(columns).backtest(buy, away=away)
    assert run.summary.fills == 1
    for result in run, run.day.result():
        assert has_warning(result, "beyond the levels") == is_doubtful


@pytest.mark.parametrize("multiplier", [1, 50])
def test_a_busted_trade_leaves_every_figure(multiplier):
    day = level_day([*BOOK, END], multiplier=multiplier, taker_bps=10)
    buy(s := day.strategy())
    s.sell(None, 4)
    s.step(ms=1)
    assert s.cash == pytest.approx((399.6 - 1_002.001) * multiplier)
    day.admin("bust", "1")
    run, report = day.result(), day.report()
    assert s.cash == run.equity()["cash"][-1] == pytest.approx(399.6 * multiplier)
    assert s.position == run.summary.position == report.position == -4
    assert run.summary.profit == report.units.money(report.profit) == -0.6 * multiplier
    assert (list(run.fills["qty"]), list(run.orders["filled"])) == ([4], [0, 4])


def test_a_split_has_a_warning():
    day = level_day([*BOOK, END])
    buy(s := day.strategy())
    s.step(ms=1)
    day.admin("phase", s.symbol, "HALTED")
    assert not has_warning(day.result(), "had a split")
    day.admin("split", s.symbol, "2:1")
    assert has_warning(day.result(), "had a split")


def test_a_dividend_and_a_delisting_have_a_warning():
    day = level_day([*BOOK, END])
    buy(s := day.strategy())
    s.step(ms=1)
    day.admin("phase", s.symbol, "HALTED")
    day.admin("instrument", "set", s.symbol, "--reference-price", "90")
    assert not has_warning(day.result(), "had a dividend")
    day.admin("dividend", s.symbol, "0.485", "--key", 1)
    assert has_warning(day.result(), "had a dividend")
    day.admin("delist", s.symbol, "--price", "55", "--key", 2)
    assert has_warning(day.result(), "had a delisting")
