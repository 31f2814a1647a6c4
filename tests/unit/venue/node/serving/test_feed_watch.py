"""A node rejects its subscribers while it cannot keep up (feed.md, Failover and latency)."""

import pytest
from msgspec.structs import replace

from oms.bounds import STATUS_PERIOD_NS
from oms.messages.link import Status
from oms.venue.node.serving.feed_watch import (
    IS_BEHIND,
    IS_FENCED,
    IS_FULL,
    IS_SLOW,
    IS_STARTING,
    FeedWatch,
)

MS = 1_000_000
FOLLOWER = Status("n2", "follower", 1, "n1", False, 0, 0, 0, "", 0, 0, "disk", 0, 0, 0, sync_ns=MS)
LEADER = replace(FOLLOWER, node_id="n1", role="leader", accepting=True)


class Cluster:
    """The leader applies one entry in each status period, of which a second has ten."""

    def __init__(self):
        self.watch, self.now_ns, self.index = FeedWatch(), 0, 1_000

    def run(self, periods, *, lag=0, step=1, own=(), other=(), leader=(), has_applied_log=True):
        """Return the watched node's reason in each period. `leader=None` removes the leader."""
        reasons = []
        for _ in range(periods):
            self.now_ns += STATUS_PERIOD_NS
            self.index += step
            peers = [replace(FOLLOWER, node_id="n3", applied_index=self.index, **dict(other))]
            if leader is not None:
                peers.append(replace(LEADER, applied_index=self.index, **dict(leader)))
            status = replace(FOLLOWER, **{"applied_index": self.index - lag, **dict(own)})
            reasons.append(
                self.watch.refusal(status, peers, self.now_ns, has_applied_log=has_applied_log)
            )
        return reasons


@pytest.fixture
def cluster():
    made = Cluster()
    assert made.run(1) == [""]
    return made


@pytest.mark.parametrize("state", [{"has_applied_log": False}, {"leader": None}, {"lag": 11}])
def test_a_starting_node_serves_only_after_it_has_caught_up(state):
    cluster = Cluster()
    assert set(cluster.run(40, **state)) == {IS_STARTING}
    assert cluster.run(2, lag=1)[-1] == ""


def test_the_only_node_serves_as_soon_as_it_leads():
    status = replace(LEADER, applied_index=3)
    assert FeedWatch().refusal(status, [], 0, has_applied_log=True) == ""


def test_a_lag_of_one_second_is_tolerated(cluster):
    assert set(cluster.run(100, lag=10)) == {""}


def test_a_node_that_stays_further_behind_rejects_until_it_has_caught_up(cluster):
    assert set(cluster.run(100, lag=12)[12:]) == {IS_BEHIND}
    assert cluster.run(2, lag=1)[-1] == ""


def test_a_node_that_misses_one_entry_of_an_idle_venue_rejects(cluster):
    cluster.run(1, lag=1)
    assert cluster.run(11, lag=1, step=0) == [""] * 10 + [IS_BEHIND]


def test_a_failover_sends_nobody_away(cluster):
    reasons = cluster.run(8, lag=1, step=0)
    reasons += cluster.run(50, lag=1, step=0, leader=None, own={"leader_id": None})
    assert set(reasons + cluster.run(20, lag=1)) == {""}


def test_a_pause_of_the_whole_host_sends_nobody_away(cluster):
    cluster.run(1, lag=1)
    cluster.now_ns += 100 * STATUS_PERIOD_NS
    assert set(cluster.run(20, lag=1)) == {""}


@pytest.mark.parametrize(
    ("own", "reason"),
    [({"room": "low"}, IS_FULL), ({"role": "fenced"}, IS_FENCED), ({"room": "reserve"}, "")],
)
def test_a_node_outside_the_quorum_rejects_at_once(cluster, own, reason):
    assert cluster.run(1, own=own) == [reason]
    assert cluster.run(1) == [""]


def test_a_much_slower_follower_rejects_after_two_seconds(cluster):
    assert cluster.run(22, own={"sync_ns": 21 * MS}) == [""] * 20 + [IS_SLOW] * 2
    assert cluster.run(1) == [""]


@pytest.mark.parametrize(
    "state",
    [
        {"own": {"sync_ns": 20 * MS}},
        {"other": {"sync_ns": 126 * MS}},
        {"other": {"sync_ns": 0}},
        {"other": {"leader_id": None}},
        {"other": {"room": "low"}},
        {"own": {"sync_ns": 500 * MS, "role": "leader"}},
        {"step": 0},
    ],
    ids=str,
)
def test_a_node_serves_without_evidence_of_a_much_faster_follower(cluster, state):
    assert set(cluster.run(50, **{"own": {"sync_ns": 500 * MS}} | state)) == {""}
