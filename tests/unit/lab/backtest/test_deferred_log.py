"""The log that a run writes on demand is the log that it would have written while it ran."""

import pytest

from oms.lab import Market
from oms.lab.backtest.runner import play_backtest
from tests.unit.lab.strategy_days import at_random, lobster_file, random_flow

pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")


def in_bursts(s):
    while s.step(until="book"):
        s.cancel_all()
        s.buy(s.bid or 1, 10), s.sell(None, 1)
        s.step(ns=1)
    s.step(seconds=100)
    s.buy(None, 1), s.sell(None, 2), s.buy(None, 3)


@pytest.mark.parametrize("strategy", [at_random, in_bursts, lambda _s: None])
@pytest.mark.parametrize(("seed", "latency_ms"), [(1, 0), (2, 0.000001), (3, (20, 30))])
def test_the_log_is_that_of_a_run_that_wrote_it_at_once(tmp_path, strategy, seed, latency_ms):
    print("seed", seed)
    from_file = Market.day(lobster_file(tmp_path, random_flow(seed)), latency_ms=latency_ms)
    played = from_file.backtest(at_random).day
    played.sleep(100)  # The log then ends with the close.
    played.save(tmp_path / "day.log")
    for day in from_file, Market.day(tmp_path / "day.log", latency_ms=latency_ms):
        expected, run = play_backtest(day, strategy, {}, log=True).day, day.backtest(strategy)
        day.sleep(1)
        venue, expected_venue = run.day.internals.venue, expected.internals.venue
        assert list(venue.entries()) == list(expected_venue.entries())
        assert venue.now_ns == expected_venue.now_ns
        assert run.report == expected.report()


def test_the_strategy_is_called_once_and_the_report_stays_as_it_was():
    calls = []
    run = Market.day().backtest(lambda s: calls.append((s.step(1), s.buy(None, 10))))
    run.day.admin("phase", "AAPL", "CONTINUOUS")
    run.day.client().enter("AAPL", "BUY", 5, None).wait()
    assert (len(calls), run.report.position, run.day.report().position) == (1, 10, 15)


def test_a_tripped_daily_limit_is_among_the_warnings():
    day = Market.day()
    day.admin("set-risk", "--account", "GST", "--max-day-fills", 1)
    run = day.backtest(lambda s: (s.step(1), s.buy(None, 1), s.buy(None, 1)))
    assert any("a daily limit tripped GST" in text for text in run.warnings)
    assert run.warnings == run.report.warnings
