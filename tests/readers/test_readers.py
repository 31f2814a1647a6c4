"""Every reader agrees with the engine after each step of random sequences (README.md here)."""

from functools import cache

import pytest

from tests.readers.coverage import ENUMERATIONS, EXEMPT, required
from tests.readers.minimize import describe, minimize
from tests.readers.run import play_seed
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property

FRESH_SEEDS = 3
FIXED_SEEDS = (*range(1, 11), *range(16, 29))  # The seeds between them add no kind.


@cache
def play(seed):
    result = play_seed(seed)
    if result.kind:
        pytest.fail(describe(seed, minimize(result)), pytrace=False)
    return result.produced


@pytest.mark.parametrize("number", range(FRESH_SEEDS))
def test_the_readers_agree_with_the_engine(number):
    play(int(seed_of_this_run()) + number)


@pytest.mark.parametrize("seed", FIXED_SEEDS)
def test_a_fixed_seed_agrees(seed):
    play(seed)


@pytest.mark.timeout(400)  # If it is selected alone, it plays all seeds.
def test_the_fixed_seeds_agree_and_produce_every_kind_of_command_and_event():
    produced = set().union(*map(play, FIXED_SEEDS))
    assert required() - produced == set(), "generate these values (tests/readers/README.md)"
    assert produced & EXEMPT.keys() == set(), "remove these values from EXEMPT"


def test_every_exemption_names_an_existing_value():
    names = {f"{kind.__name__}.{member.name}" for kind in ENUMERATIONS for member in kind}
    assert EXEMPT.keys() <= names
