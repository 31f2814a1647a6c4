"""The group `engine`: faults in the core, caught by scenarios, random sequences and unit tests.

One copy of the tree gets one build with every fault in it, each behind its number; without a number
it is the sound engine. The compiler's sanitizers watch it (tests/support/sanitized.py). A hunt is a
process of its own there (`tests.mutants.hunt_engine`), so that an INVARIANT that aborts, or a loop
that does not end, is caught like anything else.
"""

import contextlib
import subprocess
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final

from tests.mutants import plane
from tests.mutants.engine_faults import CHANGES
from tests.mutants.groups import Fault, Hunt
from tests.mutants.planting import FAULT_VARIABLE, plant
from tests.support import sanitized

HUNT_SECONDS: Final = 300
HUNTER: Final = "tests.mutants.hunt_engine"
PYTEST_OPTIONS: Final = ("-x", "-k", "not reference", "-rf")
UNIT_TESTS: Final = (
    "tests/unit/core",
    "tests/properties/test_bounds.py",
    "tests/properties/test_extremes.py",
    "tests/properties/test_expiry_bounds.py",
    "tests/properties/test_mass_cancel_bounds.py",
    "tests/properties/test_posting_bounds.py",
    "tests/properties/test_peg_bounds.py",
    "tests/properties/test_stop_bounds.py",
    "tests/properties/test_trailing_bounds.py",
    "tests/properties/test_turn_bounds.py",
    "tests/properties/test_homes.py",
    "tests/properties/test_wide_books.py",
    "tests/properties/test_match_bounds.py",
)


def faults() -> list[Fault]:
    """Every change of the source, by name."""
    return [Fault(change.name, change.what) for change in CHANGES]


@contextlib.contextmanager
def planted() -> Iterator[Path]:
    """A tree whose build has the faults of the engine and of the data plane.

    Raises: NoSanitizers, RuntimeError, StaleFault.
    """
    with sanitized.copied() as tree:
        plant(tree / "oms" / "_core", CHANGES)
        plane.plant(tree / "oms" / "plane")
        sanitized.build(tree)
        yield tree


@contextlib.contextmanager
def hunting() -> Iterator[Hunt]:
    """Raises: NoSanitizers, RuntimeError, StaleFault."""
    with planted() as tree:
        without = _hunt(tree, 0)
        if without:
            raise RuntimeError(f"without any fault the suite fails: {without}")
        yield partial(hunt, tree)


def hunt(tree: Path, fault: str) -> str:
    """What catches a fault in a tree that has it; empty: nothing."""
    names = [change.name for change in CHANGES]
    return _hunt(tree, 1 + names.index(fault))


def _hunt(tree: Path, number: int) -> str:
    environment = sanitized.environment(tree) | {FAULT_VARIABLE: str(number)}
    unit_tests = (*sanitized.PYTEST, *PYTEST_OPTIONS, *UNIT_TESTS)
    for arguments in (("-m", HUNTER), unit_tests):
        process = subprocess.Popen(
            [sys.executable, *arguments], cwd=tree, env=environment, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip
        try:
            said, complaints = process.communicate(timeout=HUNT_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            said, _ = process.communicate()
            return f"{_place(said)}: it does not end"
        if process.returncode:
            return _caught(process.returncode, said, complaints)
    return ""


def _caught(status: int, said: str, complaints: str) -> str:
    """In words. Raises: RuntimeError when it was the hunt that failed."""
    aborted = [
        line for line in complaints.splitlines() if line.startswith(("INVARIANT", "SUMMARY: "))
    ]
    if aborted:
        return f"{_place(said)}: {aborted[0].partition(' (')[0]}"
    if status < 0:
        return f"{_place(said)}: signal {-status}"
    if status == 1:
        return _place(said)
    raise RuntimeError(f"the hunt itself failed:\n{said[-2000:]}\n{complaints[-2000:]}")


def _place(said: str) -> str:
    """The test, scenario or random venue that failed, from the suite's output."""
    lines = said.splitlines()
    failed = [line.split()[1] for line in lines if line.startswith("FAILED ")]
    named = [line for line in lines if line.startswith(("scenario ", "random venue "))]
    return failed[0] if failed else named[-1] if named else "unit tests"
