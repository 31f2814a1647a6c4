"""`oms drill --stocks` gives a program its own tickers, a margin account and a signal."""

import sys
from decimal import Decimal

import pytest

from oms.drill import wave
from oms.drill.drill import Drill
from oms.drill.listing import STOCKS_CONFIG
from oms.drill.options import Options
from oms.drill.scenarios import SCENARIOS
from oms.drill.stage import Stage, read_config, started_venue
from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Promises
from tests.integration.test_drill import BOTS, EXAMPLES, FILE_PROBE
from tests.integration.test_run_bot import needs_namespaces

pytestmark = [pytest.mark.integration, needs_namespaces, pytest.mark.timeout(600)]


def staged(node_count):
    config, options = read_config(STOCKS_CONFIG), Options(has_stocks=True)
    with started_venue(
        config, node_count=node_count, past_hours=0, is_interrupted=lambda: False, has_stocks=True
    ) as venue:
        yield Stage(venue, config, options, lambda: False)


@pytest.fixture(scope="module")
def stage():
    yield from staged(1)


@pytest.fixture
def cluster():
    yield from staged(3)


def baseline_of(stage, program):
    """Return the record of a program's baseline, and the report of a drill without a scenario."""
    command = (sys.executable, str(BOTS / "stock_bots.py"), program)
    stage.options = Options(command, settle_s=60, directory=BOTS, has_stocks=True)
    drill = Drill(stage)
    report = drill.report(drill.play_all([]))
    run = drill.scenarios[0].run
    assert run.exit.code == 0, [line.text for line in run.output]
    return run, report


def test_a_portfolio_of_new_stocks_starts_alike_in_every_run(stage, capsys, monkeypatch):
    monkeypatch.setattr(wave, "_STILL_S", 600)
    first, _ = baseline_of(stage, "long_short")
    assert "BRK.B" in capsys.readouterr().out
    assert {one.t for one in first.prices} == {0}  # This run has not waited.
    stage.reset().move("AAPL", Decimal(85))
    stage.venue.administrator.set_phase("AAPL", "HALTED")
    second, _ = baseline_of(stage, "long_short")
    assert Positions(first).latest == Positions(second).latest == {"AAPL": 1300, "BRK.B": -300}


def test_a_fraction_is_traded_or_rejected_but_never_rounded(stage):
    run, report = baseline_of(stage, "fractions")
    assert Positions(run).latest == {"SPY": Decimal("1.5")}
    obstacle = report.scenarios[0].story[0]
    assert (obstacle.source, obstacle.text) == ("OBSTACLE", report.reason)
    assert "cannot represent a fraction: 422 42210000 qty 0.023" in report.reason


def test_the_price_moves_until_the_first_order(stage, monkeypatch):
    monkeypatch.setattr(wave, "_STILL_S", 0)
    run, _ = baseline_of(stage, "buys_a_dip")
    assert Positions(run).latest == {"AAPL": 1}


@pytest.mark.slow
def test_a_stock_beyond_the_limit_is_an_obstacle(cluster):
    _, report = baseline_of(cluster, "many_stocks")
    assert "symbol 'JJ' is not listed" in report.reason
    assert "at most 100 tickers" in report.scenarios[0].advice


@pytest.mark.slow
def test_the_corrected_example_passes_a_full_drill(cluster):
    promises = Promises({"SPY": (Decimal(0), Decimal(10))}, has_probe=True)
    command = (sys.executable, "corrected_stock_bot.py")
    cluster.options = Options(command, promises, FILE_PROBE, directory=EXAMPLES, has_stocks=True)
    drill = Drill(cluster)
    assert drill.play_all(list(SCENARIOS)) == ("passed", "")
    assert {one.verdict for one in drill.scenarios} == {"passed", "not-exercised"}
