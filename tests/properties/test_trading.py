"""The comparison of the engines passes only if every order type and time in force has traded."""

import subprocess
import sys

import pytest

from oms.messages.enums import OrdType, TimeInForce
from oms.reference.checks import risk
from oms.reference.engine import Engine
from tests.properties.compare import (
    COMMANDS_OF_ONE_VENUE,
    TRADING_EVERY,
    compare_one_venue,
    engine_factory,
)
from tests.properties.comparison import EngineDisagreement, never_traded
from tests.properties.trading import TradingGenerator
from tests.support.lists import ROOT
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property


def compare(seed, make_engine):
    print(f"seed {seed}")
    return compare_one_venue(
        seed,
        COMMANDS_OF_ONE_VENUE,
        make_engine,
        is_shortened=False,
        state_every=500,
        make_generator=TradingGenerator,
    )


def run_command(commands):
    options = [f"--seed={seed_of_this_run()}", f"--commands={commands}", "--state-every=350"]
    command = [sys.executable, "-m", "tests.properties.compare", *options]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    print(done.stdout, done.stderr)
    return done


def test_every_member_trades_and_ten_commands_make_a_trade():
    done = run_command(TRADING_EVERY * COMMANDS_OF_ONE_VENUE)
    assert done.returncode == 0
    [trades] = [line.split()[0] for line in done.stdout.splitlines() if line.endswith("  TRADE")]
    assert int(trades.replace(",", "")) >= TRADING_EVERY * COMMANDS_OF_ONE_VENUE // 10


def test_a_run_with_too_few_trades_fails():
    done = run_command(60)
    assert done.returncode == 1
    assert "TimeInForce.AT_THE_CLOSE" in done.stdout
    assert "equal" not in done.stdout


def test_members_that_both_engines_reject_are_reported(monkeypatch):
    monkeypatch.setattr(risk, "_ORD_TYPES", set(OrdType) - {OrdType.STOP_LIMIT})
    monkeypatch.setattr(risk, "_TIMES_IN_FORCE", set(TimeInForce) - {TimeInForce.GTT})
    assert never_traded(compare("1", Engine)) == ["OrdType.STOP_LIMIT", "TimeInForce.GTT"]


def test_a_new_type_that_only_the_reference_engine_has_is_a_difference(monkeypatch):
    types = [*OrdType, max(OrdType) + 1]
    monkeypatch.setattr(risk, "_ORD_TYPES", set(types))
    monkeypatch.setattr("tests.properties.trading.ORD_TYPES", types)
    with pytest.raises(EngineDisagreement, match="BAD_ORDER_TYPE"):
        compare("1", engine_factory())
