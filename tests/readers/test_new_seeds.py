"""The readers with seeds that follow from the run's seed, which is new for each release.

Add the minimized sequence of a seed that fails here to `test_findings.py`.
"""

from random import Random

import pytest

from tests.readers.test_readers import play
from tests.support.seeds import seed_of_this_run

pytestmark = [pytest.mark.property, pytest.mark.slow]

# A failure that one seed in a hundred shows is found with a probability of 1 - 0.99**300, or 95%.
SEEDS = Random(seed_of_this_run()).sample(range(10**6, 10**9), 300)


@pytest.mark.timeout(400)  # A failing sequence is minimized.
@pytest.mark.parametrize("seed", SEEDS)
def test_a_new_seed_agrees(seed):
    play(seed)
