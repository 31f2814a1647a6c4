"""When a leader takes its followers' answers: at once while it waits for them, else later."""

import pytest

from oms.venue.replication.raft_log import RaftLog
from tests.simulation.turned_logs import TurnedLogs


@pytest.fixture
def cluster(cluster: TurnedLogs) -> TurnedLogs:
    """All run and have one entry."""
    return cluster.begun()


def heard(log: RaftLog) -> int:
    """How many other members' words would wake this node."""
    listeners = log._transport._listeners
    return sum(want_read for fd, want_read, _ in log.fds() if fd not in listeners)


def test_answers_wake_a_leader_only_while_something_is_not_committed(cluster: TurnedLogs) -> None:
    leader = cluster.leader()
    cluster.until(lambda: heard(leader) == 0)
    assert leader.propose(b"second")
    assert heard(leader) == 2
    cluster.until(lambda: leader.pending() == 0)
    assert heard(leader) == 0
    assert [heard(cluster.logs[name]) for name in cluster.follower_names()] == [2, 2]


def test_a_leader_at_rest_hears_who_is_gone_and_who_is_back(cluster: TurnedLogs) -> None:
    """A leader at rest reads what has come whenever it sends."""
    leader, lost = cluster.leader(), cluster.follower_names()[0]
    cluster.until(lambda: heard(leader) == 0)
    cluster.kill(lost)
    cluster.until(lambda: len(leader._transport._links) == 1)
    cluster.start(lost)
    assert leader.propose(b"second")
    cluster.settle()
    assert cluster.entries(lost) == [b"first", b"second"]


def test_a_confirmed_entry_is_handed_out_before_the_next_tick(cluster: TurnedLogs) -> None:
    """The next tick sends and syncs the next entry: an acceptance must not wait for that."""
    leader = cluster.leader()
    name = leader.status().node_id
    assert leader.propose(b"second")
    leader.tick()
    for follower in cluster.follower_names():
        log = cluster.logs[follower]
        while log._journal.last_index < leader._journal.last_index:
            cluster.wait()
            log._transport.drain()
        log.tick()
    while cluster.entries(name) != [b"first", b"second"]:
        cluster.wait()
        for fd, want_read, _ in leader.fds():
            leader.on_ready(fd, readable=want_read, writable=False)


def test_an_entry_counts_for_its_leader_only_when_it_is_synced(cluster: TurnedLogs) -> None:
    leader = cluster.leader()
    name = leader.status().node_id
    assert leader.propose(b"second")
    for peer in leader._core._peers:  # as if both had confirmed what is on no disk here
        leader._core._matched[peer] = leader._journal.last_index
    leader.on_ready(-1, readable=True, writable=False)
    assert cluster.entries(name) == [b"first"]
    leader.tick()
    assert cluster.entries(name) == [b"first", b"second"]
