"""A test fails if its single fault never happened, and pytest's summary lists all unused faults."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from pytest_quorate.unused_faults import TITLE

ROOT = Path(__file__).resolve().parents[3]
TESTS = """
def test_forgets_its_order(market):
    market.provoke("GUEST", "refuse", reason="HALTED", of="cancel")

def test_meets_its_fault(market):
    client = market.client("GUEST")
    market.provoke("GUEST", "lost")
    client.enter("ALDER", "BUY", 10, "90.00").outcome(timeout=20)

def test_withdraws_its_fault(market):
    market.provoke("GUEST", "lost")
    market.provoke("GUEST", "none")

def test_meets_its_rate(market):
    market.provoke("GUEST", "late", rate=1)
    market.client("GUEST").enter("ALDER", "BUY", 10, "90.00").outcome(timeout=20)

def test_never_meets_its_rate(market):
    market.provoke("GUEST", "lost", rate=0.5, seed=7)
    market.provoke("GUEST", "none")
"""


@pytest.mark.parametrize("options", [(), ("-p", "xdist", "-n", "1")])
def test_the_summary_lists_only_the_faults_that_never_happened(tmp_path, options):
    (tmp_path / "test_mine.py").write_text(TESTS)
    plugins = ["-p", "pytest_quorate.venue", "-p", "pytest_quorate.lab"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-rN", "-W", "error", *plugins, *options],
        cwd=tmp_path, capture_output=True, text=True, check=False,
        env=os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTHONPATH": str(ROOT)},
    )  # fmt: skip
    assert done.returncode == 1, done.stdout + done.stderr
    assert "_ test_forgets_its_order _" in done.stdout
    _, listed, listed_rate, result = done.stdout.partition(TITLE)[2].splitlines()
    assert listed == (
        "test_mine.py::test_forgets_its_order: "
        "GUEST: the next cancel will be rejected with reason HALTED"
    )
    assert listed_rate == (
        "test_mine.py::test_never_meets_its_rate: "
        "GUEST: with probability 0.5 (seed 7), the connection will close before each response"
    )
    assert result.startswith("1 failed, 4 passed in")
