"""The seed of all random tests: `QUORATE_SEED`, or else the same one for everybody.

A failure must come from the change that is tested, and a new user must run only cases that CI has
run. New seeds are an explicit choice (tests/README.md, Random tests and seeds).
"""

import os
from typing import Final

FIXED_SEED: Final = "20261219"


def seed_of_this_run() -> str:
    """The seed's digits; a test prints them, so that a failing run can be repeated."""
    return os.environ.get("QUORATE_SEED") or FIXED_SEED
