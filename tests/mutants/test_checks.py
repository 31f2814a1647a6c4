"""A mutant counts as caught only by a named failing check whose control passes."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.mutants import engine, log, log_hunt, plane
from tests.mutants.checks import PYTEST, Checks
from tests.mutants.log_faults import LogFault
from tests.support import sanitized

TESTS = """
import os, resource, signal, time, pytest
from tests.mutants import progress

resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
MUTANT = "MUTANT" in os.environ
earlier = []
{on_import}

def test_first():
    earlier.append(1)

def test_second():
    {body}
"""


def catch(tree: Path, body: str, on_import: str = "", timeout_s: float = 100) -> str:
    (tree / "test_it.py").write_text(TESTS.format(body=body, on_import=on_import))
    environment = os.environ | {
        "PYTHONPATH": str(sanitized.ROOT),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }
    arguments = [word for word in PYTEST if not word.startswith("--hypothesis")]
    checks = Checks(tree, [*arguments, "-p", "pytest_timeout"], environment, timeout_s)
    return checks.catch({"MUTANT": "1"})


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("pass", ""),
        ("assert not MUTANT", "test_it.py::test_second"),
        ("if MUTANT: os.abort()", "test_it.py::test_second: aborted"),
    ],
)
def test_the_failing_check_is_named(tmp_path: Path, body: str, expected: str) -> None:
    assert catch(tmp_path, body) == expected


def test_an_endless_loop_is_caught_by_its_cpu_time(tmp_path: Path) -> None:
    caught_by = catch(tmp_path, "while MUTANT: pass", "progress.CHECK_CPU_S = 0.5")
    assert caught_by == "test_it.py::test_second: exceeded its CPU limit"


@pytest.mark.parametrize("body", ["assert not earlier", "assert not MUTANT; pytest.skip()"])
def test_the_control_must_pass(tmp_path: Path, body: str) -> None:
    with pytest.raises(RuntimeError, match="test_second does not pass without a mutant"):
        catch(tmp_path, body)


@pytest.mark.parametrize(
    ("body", "on_import"),
    [
        ("pass", "assert not MUTANT"),
        ("pass", "if MUTANT: os.abort()"),
        ("pass", "pytestmark = pytest.mark.skip"),
        ("if MUTANT: os._exit(1)", ""),
        ("if MUTANT: signal.raise_signal(signal.SIGKILL)", ""),
        ("if MUTANT: time.sleep(60)", "pytestmark = pytest.mark.timeout(0.2, func_only=True)"),
    ],
)
def test_a_broken_run_is_an_error(tmp_path: Path, body: str, on_import: str) -> None:
    with pytest.raises(RuntimeError, match="no result"):
        catch(tmp_path, body, on_import)


def test_a_timeout_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(RuntimeError, match="timed out"):
        catch(tmp_path, "time.sleep(60)", timeout_s=0.01)
    monkeypatch.setattr(log, "HUNT_SECONDS", 0.01)
    with log.hunting() as hunt, pytest.raises(RuntimeError, match="timed out"):
        hunt(log.faults()[0].name)


def test_no_group_catches_a_mutant_in_an_empty_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sanitized, "libraries", list)
    monkeypatch.setattr(log_hunt, "ROOT", tmp_path)
    for group in (engine, plane):
        with pytest.raises(RuntimeError, match="no result"):
            group.hunt(tmp_path, group.faults()[0].name)
    with pytest.raises(RuntimeError, match="no result"):
        log_hunt.hunt(next(name for name, fault in log_hunt.FAULTS.items() if fault.test))


def test_a_seed_that_also_fails_without_the_mutant_is_an_error(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    result = SimpleNamespace(faults=["1 s: an order was lost"], verdict=None)
    monkeypatch.setattr(log_hunt, "play", lambda *_, **__: result)
    with pytest.raises(RuntimeError, match="Seed 7 does not pass without a mutant"):
        log_hunt.hunt(log.faults()[0].name, start=7)


def test_a_patch_that_breaks_the_simulation_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    fault = LogFault("outdated", "The signature is wrong.", [(log_hunt, "play", lambda: None)])
    monkeypatch.setitem(log_hunt.FAULTS, fault.name, fault)
    with pytest.raises(RuntimeError, match="no result"):
        log_hunt.hunt(fault.name)
