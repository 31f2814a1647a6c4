"""The engine's benchmark: it measures only what it has verified."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from perf import workload as generator

ROOT = Path(__file__).parents[2]
TRADE_HASH_AT = 96  # byte of the workload's header

pytestmark = [pytest.mark.integration]


def _generate(path, family, *options):
    generator.main([family, str(path), *options])


def _measure(path, program="perf/bench_engine.py", *options):
    command = [sys.executable, program, "--workload", str(path), "--rounds", "1"]
    return subprocess.run(
        [*command, *options, "--json"],
        cwd=ROOT,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize(
    "options",
    [
        ("exch", "--ops", "3000"),
        ("equity", "--ops", "3000", "--symbols", "20"),
        ("sweep", "--ops", "3000"),
        ("sparse", "--ops", "3000"),
    ],
    ids=lambda options: options[0],
)
def test_the_engine_makes_the_trades_of_the_header(options, tmp_path):
    """Makers, takers, prices and quantities in order: a wrong engine has no speed."""
    workload = tmp_path / "workload.bin"
    _generate(workload, *options)
    done = _measure(workload)
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert result["ns_per_op"] > 0
    assert result["trades"] > 0


@pytest.mark.parametrize("family", ["exch", "equity"])
def test_orders_with_ids_and_production_rules_make_the_expected_trades(family, tmp_path):
    """The FIX gateway adds a text to an order that is good till canceled."""
    workload = tmp_path / "workload.bin"
    _generate(workload, family, "--ops", "3000")
    done = _measure(workload, "perf/bench_ids.py")
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert result["fills"] > 0
    assert all(result[f"{name}_production"]["ratio"] for name in ("ouch", "fix", "rest"))


def test_the_least_program_says_what_the_engine_says(tmp_path):
    """Else there would be no comparing them; it can do this one flow and no other."""
    done = {}
    for family in ("sweep", "exch"):
        _generate(tmp_path / family, family, "--ops", "3000")
        done[family] = _measure(tmp_path / family, "perf/bench_least.py")
    assert json.loads(done["sweep"].stdout)["ratio"] > 0
    assert (done["exch"].returncode, done["exch"].stdout) == (1, "")
    assert "make one as `sweep`" in done["exch"].stderr


def test_a_wrong_trade_is_no_figure(tmp_path):
    """The check must be able to fail."""
    workload = tmp_path / "workload.bin"
    _generate(workload, "exch", "--ops", "1000")
    data = bytearray(workload.read_bytes())
    data[TRADE_HASH_AT] ^= 1
    workload.write_bytes(data)
    done = _measure(workload)
    assert done.returncode == 1
    assert "trade_hash" in done.stderr
    assert done.stdout == ""
