"""Hundreds of thousands of random commands through both engines; the run's seed is printed.

Both cases are in the release list. `scripts/test tests/properties/test_million.py` plays 400,000
commands, and with `-m slow` it plays a million, which reach the same kinds of states more often.
"""

import subprocess
import sys
from pathlib import Path
from typing import Final

import pytest

from tests.properties.compare import COMMANDS_OF_ONE_VENUE
from tests.support.seeds import seed_of_this_run

ROOT: Final = Path(__file__).parents[2]
THOROUGH: Final = 400_000
STATE_EVERY: Final = 350  # entries: about a thousand commands


@pytest.mark.property
@pytest.mark.timeout(3_600)  # A million commands take about 1,000 CPU seconds.
@pytest.mark.parametrize("commands", [THOROUGH, pytest.param(1_000_000, marks=pytest.mark.slow)])
def test_random_commands_agree(commands) -> None:
    """Rare things in rare states: event by event, the incremental digest after every entry, the
    whole state every thousand commands. A difference is printed as a short scenario file.
    """
    done = subprocess.run(
        [
            sys.executable, "-m", "tests.properties.compare",
            "--seed", f"{seed_of_this_run()}.{commands}",
            "--commands", str(commands), "--state-every", str(STATE_EVERY), "--processes", "1",
        ],
        cwd=ROOT, capture_output=True, text=True, check=False,
    )  # fmt: skip
    print(done.stdout, done.stderr)
    assert done.returncode == 0
    assert f"equal: {commands // COMMANDS_OF_ONE_VENUE} venues" in done.stdout
