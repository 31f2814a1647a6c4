"""The simulations with seeds that follow from the run's seed, which is new for each release.

Add a seed of the whole venue that fails here to `once_failed.toml`, and a seed of the logs to
`ONCE_FAILED` in `test_logs.py`.
"""

from collections import Counter
from random import Random

import pytest

from tests.simulation.logs import Logs
from tests.simulation.test_logs import play
from tests.support.seeds import seed_of_this_run

pytestmark = [pytest.mark.property, pytest.mark.slow]
_DRAW = Random(seed_of_this_run())
RUNS = [(_DRAW.randrange(10**6, 10**9), node_count) for node_count in [3] * 80 + [5] * 20]


@pytest.mark.parametrize(("seed", "node_count"), RUNS)
def test_the_venue_keeps_its_promises(seed, node_count, runner):
    result = runner.play(seed, is_checked=True, node_count=node_count)
    assert not result.faults, f"python -m tests.simulation --seed {seed} --nodes {node_count}"
    assert not result.verdict.examples


@pytest.mark.parametrize(("seed", "node_count"), RUNS)
def test_the_logs_keep_one_history(seed, node_count, tmp_path):
    play(Logs(seed, tmp_path, node_count=node_count), tmp_path, Counter())
