"""The whole venue in virtual time, under seeded faults; a failing seed repeats exactly.

More seeds by hand: `python -m tests.simulation --seeds 100 --start 1000`.
"""

from collections import Counter

import pytest

from tests.simulation.faults import KINDS, OF_SEVERAL, Fault
from tests.simulation.many import Runner
from tests.simulation.rare_states import RARE_STATES
from tests.simulation.world import SECOND

pytestmark = pytest.mark.property
EVERYDAY = range(1, 17)
THOROUGH = range(17, 61)
WITH_FIVE_NODES = range(2, 6)  # The plan of each has a fault that hits several nodes.
RARE = (
    "applied before the own sync",
    "capacity raised",
    "compressed file checked",
    "day_removed",
    "died at an IO",
    "double login",
    "EIO",
    "events_missing",
    "gateway_lost",
    "message overtaken",
    "message repeated",
    "read through a gateway",
    "several entries in flight",
    "snapshot_restored",
    "volume emptied",
)


@pytest.fixture(scope="module")
def seen() -> Counter[str]:
    """What all runs together came by."""
    return Counter()


@pytest.mark.parametrize("seed", [*EVERYDAY, *THOROUGH])
def test_every_client_is_told_the_truth(seed: int, seen: Counter[str], runner: Runner) -> None:
    """Kills, power cuts, partitions, pauses: what was acknowledged stays, once and in order."""
    result = runner.play(seed, is_checked=True)
    print(f"seed={seed} {dict(result.done)}")
    assert not result.faults
    assert result.acknowledged > 100
    assert result.seen["link"] > 0
    assert result.verdict is not None
    assert not result.verdict.examples
    assert result.verdict.acknowledged > 100
    seen.update(result.done)
    seen.update(result.seen)


@pytest.mark.parametrize("seed", WITH_FIVE_NODES)
def test_five_nodes_keep_the_same_promises(seed: int, runner: Runner) -> None:
    """Two or three nodes also fail at once, or are cut off together."""
    result = runner.play(seed, is_checked=True, node_count=5)
    assert not result.faults
    assert result.done.keys() & OF_SEVERAL.keys()
    assert result.verdict is not None
    assert not result.verdict.examples
    assert result.verdict.acknowledged > 100


def test_runs_came_by_what_they_are_for(seen: Counter[str]) -> None:
    """A simulation in which nothing rare happens proves nothing about it."""
    if not seen:
        pytest.skip("for all seeds together")
    for name in (*KINDS, *RARE):
        assert seen[name], name


@pytest.mark.parametrize("state", RARE_STATES)
def test_the_promises_hold_in_a_constructed_rare_state(state: str, runner: Runner) -> None:
    result = runner.play(1, [Fault(0, SECOND, state)], is_checked=True)
    assert result.seen[state]
    assert not result.faults
    assert result.verdict is not None
    assert not result.verdict.examples
    assert result.verdict.acknowledged > 100
