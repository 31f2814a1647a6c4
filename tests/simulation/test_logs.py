"""Many seeded runs of replicated logs alone, under faults; a failing seed repeats exactly.

More seeds by hand: OMS_LOG_SEEDS=100-400 before `python -m pytest` on this file.
"""

import os
from collections import Counter
from pathlib import Path
from random import Random

import pytest

from tests.simulation.hits import cut_apart
from tests.simulation.logs import DURATION_NS, FAULTS, KINDS, KINDS_OF_FIVE, Logs, exchange
from tests.simulation.rare_states import LastChoice
from tests.simulation.world import MS, SECOND

pytestmark = pytest.mark.property
# Most runs reach each of these states. The rarer ones are in CONSTRUCTED.
COMMON = (
    "died at an IO", "joined", "replaced", "segments archived", "steady confirmation",
    "steady proposal", "volume emptied", "admitted", "long delay", "narrow link",
    "applied before the own sync",
)  # fmt: skip

ONCE_FAILED = (
    71,  # finds a lost node that counts while another one takes its place (tests/mutants)
    19,  # a leader that died within a handshake was never dialed again by a joining node
    1287,  # a disk that was full, and failed then, was full for ever
    4051,  # settings named a new member, and the node had not noted that its entry was committed
)
ONCE_FAILED_WITH_FIVE = (76211664, 310196992)  # The disk fails while the member list is written.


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


@pytest.mark.parametrize("seed", [*seeds(), *ONCE_FAILED_WITH_FIVE])
def test_five_logs_lose_nothing_and_leave_one_history(seed, tmp_path, seen_of_five):
    """Two nodes also fail at once, and nodes are replaced while another one is down or lost."""
    play(Logs(seed, tmp_path, node_count=5), tmp_path, seen_of_five)


def play(logs, tmp_path, seen):
    with logs.seams.in_place():
        logs.play()
    assert not logs.world.faults
    assert not [one for one in Path("/proc/self/fd").iterdir() if tmp_path in one.resolve().parents]
    assert sum(logs.done[kind] for kind in logs.kinds) == FAULTS
    seen.update(logs.done)
    seen.update(logs.world.seen)
    seen["acknowledged"] += len(logs.acknowledged)


def test_runs_came_by_what_they_are_for(seen):
    """A simulation in which nothing rare happens proves nothing about it."""
    if len(seeds()) < 12:
        pytest.skip("for all seeds together")
    print(dict(seen))
    for name in (*KINDS, *COMMON):
        assert seen[name], name
    assert seen["acknowledged"] > 100 * len(seeds())


def test_runs_of_five_reached_every_fault_and_replacement(seen_of_five):
    if len(seeds()) < 12:
        pytest.skip("for all seeds together")
    print(dict(seen_of_five))
    for name in (*KINDS_OF_FIVE, *COMMON):
        assert seen_of_five[name], name


def exchange_with_a_node_down(logs: Logs, draw: Random) -> None:
    logs.nodes["n1"].kill()
    exchange(logs, draw, logs.nodes["n2"])


# Each state has the fault that leads to it, and the sizes of the clusters that can reach it.
CONSTRUCTED = {
    "accepted on the reserve": (KINDS["full disk"], (3, 5)),
    "exchanged": (KINDS["exchange"], (3, 5)),
    "exchanged with a node down": (exchange_with_a_node_down, (5,)),
    "handed over": (KINDS["transfer"], (3, 5)),
    "snapshot installed": (KINDS["left behind"], (3, 5)),
}


@pytest.mark.parametrize(
    ("state", "node_count"),
    [(state, count) for state, (_, counts) in CONSTRUCTED.items() for count in counts],
)
def test_a_constructed_rare_state_loses_nothing(
    state: str, node_count: int, tmp_path: Path
) -> None:
    logs = Logs(seeds()[0], tmp_path, node_count=node_count)
    world, (fault, _) = logs.world, CONSTRUCTED[state]
    with logs.seams.in_place():
        logs.wake(logs.nodes.values())
        assert world.run(world.now_ns + DURATION_NS, lambda: len(logs.acknowledged) > 20)
        fault(logs, LastChoice())
        assert world.run(world.now_ns + DURATION_NS, lambda: bool(world.seen[state]))
        logs.heal()
    assert not world.faults


def leader_with_sync_thread(logs):
    """Start the logs, and return a leader whose syncs have been slow."""
    world = logs.world
    logs.wake(logs.nodes.values())
    assert world.run(world.now_ns + DURATION_NS, lambda: len(logs.acknowledged) > 20)
    logs.seams.disk.slow[logs.leader().name] = 20 * MS
    world.run(world.now_ns + 200 * MS)
    return logs.leader()


@pytest.mark.parametrize("cut_links", [0, 1])
def test_a_leader_whose_disk_hangs_is_replaced(cut_links, tmp_path):
    logs = Logs(1, tmp_path)
    with logs.seams.in_place():
        leader = leader_with_sync_thread(logs)
        logs.seams.disk.slow[leader.name] = 60 * SECOND
        others = [node for node in logs.nodes.values() if node is not leader]
        cut_apart(logs, [leader.name], [node.name for node in others[:cut_links]])
        logs.world.run(logs.world.now_ns + 2 * SECOND)
        assert any(node.log.status().is_accepting for node in others)
    assert not logs.world.faults


def test_a_pause_of_a_shared_disk_causes_no_election(tmp_path):
    logs = Logs(1, tmp_path)
    world, slow = logs.world, logs.seams.disk.slow
    with logs.seams.in_place():
        leader = leader_with_sync_thread(logs)
        term = leader.log.status().term
        slow.update(dict.fromkeys(logs.nodes, 2 * SECOND))
        world.after(100 * MS, slow.clear)
        world.run(world.now_ns + 3 * SECOND)
        assert leader.log.status().is_accepting
        assert leader.log.status().term == term
    assert not world.faults
