"""The group `engine`: faults in the core, caught by scenarios, random sequences and unit tests.

One copy of the tree gets one build with every fault in it, each behind its number; without a number
it is the sound engine. The compiler's sanitizers watch it (tests/support/sanitized.py). A hunt is a
process of its own there (`tests.mutants.hunt_engine`), so that an INVARIANT that aborts, or a loop
that does not end, is caught like anything else. checks.py defines what counts as caught.
"""

import contextlib
from collections.abc import Iterator
from functools import cache, partial
from pathlib import Path
from typing import Final

from tests.mutants import plane
from tests.mutants.checks import PYTEST, Checks
from tests.mutants.engine_faults import CHANGES
from tests.mutants.groups import Fault, Hunt
from tests.mutants.planting import FAULT_VARIABLE, plant
from tests.support import sanitized

HUNT_SECONDS: Final = 1_200
HUNTER: Final = "tests.mutants.hunt_engine"
PYTEST_OPTIONS: Final = ("-k", "not reference")
UNIT_TESTS: Final = (
    "tests/unit/_core",
    "tests/properties/test_bounds.py",
    "tests/properties/test_extremes.py",
    "tests/properties/test_expiry_bounds.py",
    "tests/properties/test_mass_cancel_bounds.py",
    "tests/properties/test_posting_bounds.py",
    "tests/properties/test_peg_bounds.py",
    "tests/properties/test_stop_bounds.py",
    "tests/properties/test_trailing_bounds.py",
    "tests/properties/test_trailing_ratios.py",
    "tests/properties/test_turn_bounds.py",
    "tests/properties/test_homes.py",
    "tests/properties/test_wide_books.py",
    "tests/properties/test_match_bounds.py",
    "tests/properties/test_order_sums.py::test_sums_equal_the_fills_that_were_not_busted[6]",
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
        plane.plant(tree / "oms/venue/plane")
        sanitized.build(tree)
        yield tree


@contextlib.contextmanager
def hunting() -> Iterator[Hunt]:
    """Raises: NoSanitizers, RuntimeError, StaleFault."""
    with planted() as tree:
        for checks in _checks(tree):
            checks.require_control()
        yield partial(hunt, tree)


def hunt(tree: Path, fault: str) -> str:
    """Return the check that catches a fault, or "" if none does. Raises: RuntimeError."""
    number = 1 + [change.name for change in CHANGES].index(fault)
    mutant = {FAULT_VARIABLE: str(number)}
    return next(filter(None, (checks.catch(mutant) for checks in _checks(tree))), "")


@cache
def _checks(tree: Path) -> list[Checks]:
    """Return the checks in the order in which they are tried.

    Marking the heap takes most of the time, and few mutants need it. It is therefore turned on
    only in a second pass, for the mutants that survive the first.
    """
    thorough = sanitized.environment(tree) | {FAULT_VARIABLE: "0"}
    quick = sanitized.without_heap_checks(thorough)
    return [
        Checks(tree, arguments, environment, HUNT_SECONDS)
        for environment in (quick, thorough)
        for arguments in (("-m", HUNTER), (*PYTEST, *PYTEST_OPTIONS, *UNIT_TESTS))
    ]
