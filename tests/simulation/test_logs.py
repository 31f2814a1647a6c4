"""Many seeded runs of replicated logs alone, under faults; a failing seed repeats exactly.

More seeds by hand: OMS_LOG_SEEDS=100-400 before `python -m pytest` on this file.
"""

import os
from collections import Counter
from pathlib import Path

import pytest

from tests.simulation.logs import FAULTS, KINDS, KINDS_OF_FIVE, Logs

pytestmark = pytest.mark.property
RARE = (
    "accepted on the reserve", "died at an IO", "exchanged", "handed over", "joined", "replaced",
    "segments archived", "snapshot installed", "steady confirmation", "steady proposal",
)  # fmt: skip

ONCE_FAILED = (
    109,  # finds a lost node that counts while another one takes its place (tests/mutants)
    19,  # a leader that died within a handshake was never dialed again by a joining node
    1287,  # a disk that was full, and failed then, was full for ever
    4051,  # settings named a new member, and the node had not noted that its entry was committed
)


def seeds():
    first, _, last = os.environ.get("OMS_LOG_SEEDS", "1-12").partition("-")
    return range(int(first), int(last or first) + 1)


@pytest.fixture(scope="module")
def seen():
    """What all runs together came by."""
    return Counter()


@pytest.fixture(scope="module")
def seen_of_five():
    """The events of all runs with five nodes."""
    return Counter()


@pytest.mark.parametrize("seed", [*seeds(), *ONCE_FAILED])
def test_faults_lose_nothing_and_leave_one_history(seed, tmp_path, seen):
    """Kills, power cuts with torn sectors, broken and slow links, full disks, snapshots, nodes
    that hand over, may not lead, or come back under another name: the log stays one.
    """
    play(Logs(seed, tmp_path), tmp_path, seen)


@pytest.mark.parametrize("seed", seeds())
def test_five_logs_lose_nothing_and_leave_one_history(seed, tmp_path, seen_of_five):
    """Two nodes also fail at once, and nodes are replaced while another one is down or lost."""
    play(Logs(seed, tmp_path, node_count=5), tmp_path, seen_of_five)


def play(logs, tmp_path, seen):
    with logs.seams.in_place():
        logs.play()
    assert not logs.world.faults
    assert not [one for one in Path("/proc/self/fd").iterdir() if tmp_path in one.resolve().parents]
    assert sum(logs.done.values()) == FAULTS
    seen.update(logs.done)
    seen.update(logs.world.seen)
    seen["acknowledged"] += len(logs.acknowledged)


def test_runs_came_by_what_they_are_for(seen):
    """A simulation in which nothing rare happens proves nothing about it."""
    if len(seeds()) < 12:
        pytest.skip("for all seeds together")
    print(dict(seen))
    for name in (*KINDS, *RARE):
        assert seen[name], name
    assert seen["acknowledged"] > 100 * len(seeds())


def test_runs_of_five_reached_every_fault_and_replacement(seen_of_five):
    if len(seeds()) < 12:
        pytest.skip("for all seeds together")
    print(dict(seen_of_five))
    for name in (*KINDS_OF_FIVE, *RARE, "exchanged with a node down"):
        assert seen_of_five[name], name
