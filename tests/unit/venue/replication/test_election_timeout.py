"""A long election timeout tolerates stalls, but delays neither a start nor a requested failover."""

import pytest

from tests.simulation import logs as simulated
from tests.simulation.member import WatchedLog
from tests.simulation.world import MS, SECOND

TIMEOUT_NS = 2 * SECOND
PRODUCTION_FAILOVER_NS = 700 * MS  # At most 600 ms of silence, and the election.
FOREVER_NS = 1 << 60


class Cluster:
    def __init__(self, logs):
        self.nodes, self.world = logs.nodes, logs.world

    def leaders(self, besides=None):
        running = {name: node for name, node in self.nodes.items() if name != besides}
        return [name for name, node in running.items() if node.log.status().is_accepting]

    def terms(self):
        return {node.log.status().term for node in self.nodes.values()}

    def within(self, limit_ns, condition):
        """Advance the time. A node's loop wakes up every 100 ms to publish its status."""
        for _ in range(limit_ns // (100 * MS)):
            for node in self.nodes.values():
                node.wake()
            if self.world.run(self.world.now_ns + 100 * MS, condition):
                return True
        return False

    def signal(self, *names):
        for node in self.nodes.values():
            node.log.set_signaled(frozenset(names))


@pytest.fixture(params=[1, 2, 3])
def cluster(request, tmp_path, monkeypatch):
    monkeypatch.setitem(WatchedLog.__init__.__kwdefaults__, "election_timeout_s", 2.0)
    logs = simulated.Logs(request.param, tmp_path)
    with logs.seams.in_place():
        logs.wake(logs.nodes.values())
        made = Cluster(logs)
        assert made.within(PRODUCTION_FAILOVER_NS, made.leaders)
        made.within(TIMEOUT_NS, lambda: False)
        [made.leader] = made.leaders()
        made.followers = [name for name in made.nodes if name != made.leader]
        yield made
    assert not logs.world.faults


@pytest.mark.parametrize("stalled", ["leader", "followers"])
def test_a_stall_below_the_timeout_causes_no_election(cluster, stalled):
    terms = cluster.terms()
    for name in [cluster.leader] if stalled == "leader" else cluster.followers:
        cluster.nodes[name].pause(TIMEOUT_NS - 200 * MS)
    assert not cluster.within(3 * TIMEOUT_NS, lambda: cluster.leaders() != [cluster.leader])
    assert cluster.terms() == terms


def test_a_silent_leader_is_replaced_within_two_timeouts(cluster):
    cluster.nodes[cluster.leader].pause(FOREVER_NS)
    assert cluster.within(2 * TIMEOUT_NS + 100 * MS, lambda: cluster.leaders(cluster.leader))


def test_a_signaled_leader_is_replaced_as_quickly_as_in_production(cluster):
    cluster.signal(cluster.leader)
    cluster.nodes[cluster.leader].pause(FOREVER_NS)
    assert cluster.within(PRODUCTION_FAILOVER_NS, lambda: cluster.leaders(cluster.leader))


@pytest.mark.parametrize("first", [0, 1])
def test_one_election_is_enough_whichever_follower_misses_a_signaled_leader_first(cluster, first):
    [term] = cluster.terms()
    cluster.signal(cluster.leader)
    cluster.nodes[cluster.leader].pause(FOREVER_NS)
    cluster.world.run(cluster.world.now_ns + 350 * MS)
    cluster.nodes[cluster.followers[first]].wake()
    assert cluster.world.run(cluster.world.now_ns + SECOND, lambda: cluster.leaders(cluster.leader))
    assert max(cluster.terms()) == term + 1


def test_the_other_nodes_keep_their_timeout_while_one_is_signaled(cluster):
    cluster.signal(cluster.followers[0])
    cluster.nodes[cluster.leader].pause(TIMEOUT_NS - 200 * MS)
    assert not cluster.within(3 * TIMEOUT_NS, lambda: cluster.leaders() != [cluster.leader])


def test_an_outdated_record_does_not_remove_a_leader_that_responds(cluster):
    cluster.signal(*cluster.nodes)
    assert not cluster.within(3 * TIMEOUT_NS, lambda: cluster.leaders() != [cluster.leader])


@pytest.mark.parametrize("pause_ns", [SECOND, 5 * SECOND])
def test_a_signaled_majority_is_missed_and_regained_as_quickly_as_in_production(cluster, pause_ns):
    resumed_ns = cluster.world.now_ns + pause_ns
    cluster.signal(*cluster.followers)
    for name in cluster.followers:
        cluster.nodes[name].pause(pause_ns)
    assert cluster.within(PRODUCTION_FAILOVER_NS, lambda: not cluster.leaders())
    cluster.world.run(resumed_ns)
    cluster.signal()
    assert cluster.within(PRODUCTION_FAILOVER_NS, cluster.leaders)
