"""The report of a run is computed without its log, and equals the one that the log gives."""

from dataclasses import fields

import numpy as np
import pytest

from oms.lab import Market
from oms.lab.backtest import outcomes
from oms.lab.backtest.deferred_log import DeferredLog
from oms.lab.tape import fills_of
from oms.messages.enums import EventKind
from tests.unit.lab.backtest.test_inferred_calls import crossed_day
from tests.unit.lab.level_days import BOOK, level_day
from tests.unit.lab.strategy_days import at_random, lobster_file, random_flow

pytestmark = [pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")]


def flow(folder, seed=1, symbol="TEST"):
    return lobster_file(folder, random_flow(seed), symbol)


def with_latency_and_fees(folder):
    return Market.day(flow(folder), latency_ms=(20, 30), maker_bps=-0.2, taker_fee="0.003")


def started_later(folder):
    return Market.day(flow(folder), at="9:30:05", multiplier=50)


def several_instruments(folder):
    return Market.day({name: flow(folder, seed, name) for seed, name in enumerate(("A", "B"))})


def halted(folder):
    lines = random_flow(2).splitlines(keepends=True)
    for place, kind in (900, 1), (700, -1):
        lines.insert(place, f"{lines[place].partition(',')[0]},7,0,0,{kind},-1\n")
    # The flow goes on trading through the halt, which the replay cannot reproduce.
    return Market.day(lobster_file(folder, "".join(lines)), accept="executions")


def inferred_call(_folder):
    return crossed_day(until=6)


def price_levels(_folder):
    rows = [(second, "ask", 100.1, 500 - 50 * second) for second in range(1, 9)]
    return level_day([*BOOK, *rows], [(second, "buy", 100.1, 50) for second in range(1, 9)])


def limited(folder):
    day = Market.day(flow(folder))
    day.admin("set-risk", "--account", "GST", "--max-day-fills", 20)
    return day


def used_by_a_client(folder):
    """Its earlier rejection and its open order count too."""
    day = Market.day(flow(folder))
    client = day.client()
    client.sleep(2)
    client.enter("TEST", "BUY", 1, "100.005").wait()
    client.enter("TEST", "BUY", 50, "99.95")
    client.sleep(1)
    return day


def log_with_an_auction(folder):
    market = Market(robots=100)
    market.sleep(2)
    market.admin("phase", "ALDER", "PRE_OPEN")
    market.sleep(2)
    market.admin("phase", "ALDER", "CONTINUOUS")
    market.sleep(2)
    assert (market._venue.events.records()["kind"] == EventKind.AUCTION_TRADE).any()
    market.save(folder / "day.log")
    return Market.day(folder / "day.log", symbol="ALDER", at="9:30:01")


DAYS = [
    with_latency_and_fees, started_later, several_instruments, halted, inferred_call, price_levels,
    limited, used_by_a_client, log_with_an_auction,
]  # fmt: skip


def in_the_last_instrument(s):
    at_random(s[len(s) - 1])


def missing_trades(day):
    """Look for each recorded trade among the executions in the log."""
    state = day.internals
    sides = fills_of(state.venue.events.open())[["session_id", "user_ref_num", "qty"]].tolist()
    happened = {(*one, *other) for one, other in zip(sides[::2], sides[1::2], strict=True)}
    alone = state.undisturbed.alone
    recorded = alone.trades[alone.times_ns > state.undisturbed.start_ns].view("<u4").reshape(-1, 6)
    return sum(tuple(one) not in happened for one in recorded.tolist())


@pytest.mark.parametrize("make_day", DAYS)
def test_the_report_equals_that_of_the_log(tmp_path, monkeypatch, make_day):
    run = make_day(tmp_path).backtest(in_the_last_instrument)
    with monkeypatch.context() as patch:
        patch.delattr(DeferredLog, "day")
        report = run.report
        assert str(report.fills) in run._repr_html_()
    expected = run.day.report()
    for one in fields(report):
        assert getattr(report, one.name) == getattr(expected, one.name), one.name
    assert report.fills > 0
    assert report.not_traded == missing_trades(run.day)
    assert bool(report.trips) == (make_day is limited)
    if make_day in (halted, limited, used_by_a_client):
        assert report.rejected > 0


def test_trades_with_equal_hashes_are_told_apart(monkeypatch):
    monkeypatch.setattr(outcomes, "_FACTORS", np.array([1, 0, 0], np.uint64))

    def trades(*rows):
        return np.array(rows, np.uint64).view("V24").ravel()

    happened = outcomes.Outcomes(trades((1, 1, 1), (1, 2, 2), (1, 3, 3), (5, 5, 5)), b"")
    recorded = trades((1, 3, 3), (1, 3, 4), (1, 1, 1), (9, 5, 5), (1, 2, 2), (1, 3, 4))
    assert happened.count_missing(recorded) == 3
