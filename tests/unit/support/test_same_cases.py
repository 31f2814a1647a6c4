"""Everybody runs the cases that CI runs, unless they choose another seed."""

import json
import os
import subprocess
import sys

import pytest

from tests.support.lists import ROOT

CONFTEST = "from tests.support.same_cases import configure as pytest_configure\n"
SUITE = """
import json, os, pathlib, urllib.request
from hypothesis import given, strategies
from tests.support.seeds import seed_of_this_run
import literals

def test_record():
    drawn = []

    @given(strategies.lists(strategies.integers(), min_size=5))
    def draw(numbers):
        drawn.append(numbers)

    draw()
    assert "OMS_DATA" not in os.environ
    assert not urllib.request.getproxies() or urllib.request.proxy_bypass("127.0.0.1")
    pathlib.Path("cases.json").write_text(json.dumps([seed_of_this_run(), drawn]))
"""


def run(directory, literals="", **variables):
    directory.mkdir(exist_ok=True)
    for name, text in {"conftest": CONFTEST, "test_suite": SUITE, "literals": literals}.items():
        (directory / f"{name}.py").write_text(text)
    environment = {"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), **variables}
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "_hypothesis_pytestplugin"],
        cwd=directory,
        env=environment | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )


def cases(directory, literals="", **variables):
    done = run(directory, literals, **variables)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads((directory / "cases.json").read_text())


@pytest.fixture(scope="module")
def cases_of_ci(tmp_path_factory):
    return cases(tmp_path_factory.mktemp("ci"), CI="true")


def test_a_user_runs_the_cases_of_ci(tmp_path, cases_of_ci):
    literals = f"LIMITS = {list(range(70_001, 70_100))}"
    shell = {"OMS_DATA": "venue", "http_proxy": "http://127.0.0.1:9"}
    assert cases(tmp_path, literals, **shell) == cases_of_ci


def test_a_chosen_seed_gives_other_cases_and_repeats_them_in_ci(tmp_path, cases_of_ci):
    seed, drawn = cases(tmp_path / "user", QUORATE_SEED="7")
    assert seed == "7"
    assert drawn != cases_of_ci[1]
    assert cases(tmp_path / "ci", QUORATE_SEED="7", CI="true") == [seed, drawn]


def test_an_invalid_seed_is_rejected(tmp_path):
    done = run(tmp_path, QUORATE_SEED="new")
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "QUORATE_SEED must be a whole number" in done.stderr
