"""Simulated runs that were something special once: a failure, a repetition, a quiet day."""

import os
import subprocess
import sys
import tomllib
from pathlib import Path
from typing import Any, Final

import pytest

from tests.simulation.faults import Fault
from tests.simulation.many import Runner

pytestmark = pytest.mark.property
ROOT: Final = Path(__file__).parents[2]
ONCE_FAILED: Final = tomllib.loads(Path(__file__).with_name("once_failed.toml").read_text())["run"]


@pytest.mark.parametrize("run", ONCE_FAILED, ids=lambda run: str(run["seed"]))
def test_what_failed_once_does_not_fail_again(run: dict[str, Any], runner: Runner) -> None:
    """Each found something: in the product, or in what judges it."""
    faults = [Fault(*fault) for fault in run["faults"]]
    is_plain = run.get("is_plain", False)
    result = runner.play(run["seed"], faults, is_checked=True, is_plain=is_plain)
    assert not result.faults
    assert result.verdict is not None
    assert not result.verdict.examples


@pytest.mark.parametrize("seed", ["3", "2"])
def test_a_seed_is_one_run_whatever_the_hash_seed(seed: str) -> None:
    """A failing seed that cannot be repeated is worth nothing. Seed 2 compresses old days."""
    traces = set()
    for hash_seed in ("1", "77"):
        done = subprocess.run(
            [sys.executable, "-m", "tests.simulation", "--seed", seed],
            capture_output=True,
            check=False,
            cwd=ROOT,
            env=os.environ | {"PYTHONHASHSEED": hash_seed},
            text=True,
            timeout=60,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        traces.add(done.stdout)
    assert len(traces) == 1


def test_without_faults_nothing_is_lost_either(runner: Runner) -> None:
    """The checks hold for a quiet venue, or they would prove nothing about a troubled one."""
    result = runner.play(1, [])
    assert not result.faults
    assert not result.done
