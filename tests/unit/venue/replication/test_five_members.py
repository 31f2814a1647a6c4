"""A node of five is replaced while the others run, also when a second node is down or lost."""

import pytest

from oms.venue.replication.raft_messages import AppendEntries, Replacements
from tests.simulation.turned_logs import TurnedLogs
from tests.unit.venue.replication.test_members import by, followed, join, kill, replaced


@pytest.fixture
def cluster(tmp_path):
    """Five logs have an entry. n3 leads, and n5 is lost."""
    with TurnedLogs(tmp_path, 5, segment_bytes=8 << 10) as cluster:
        cluster.begun()
        lead(cluster, "n3")
        kill(cluster, "n5")
        yield cluster


def lead(cluster: TurnedLogs, name: str) -> None:
    cluster.settle()
    if cluster.leader_name() != name:
        cluster.until(lambda: cluster.leader().transfer(name) == "")
        cluster.until(lambda: cluster.leader_name() == name)


def archive_all(cluster: TurnedLogs) -> None:
    """Remove the entries so far from every running node's journal."""
    last_index = cluster.leader().status().last_index
    for _ in range(20):
        cluster.put(bytes(1_000))
    cluster.settle()
    for name in cluster.logs:
        with cluster.acting(name):
            assert cluster.archive(name) >= last_index


def test_two_lost_nodes_are_replaced_one_after_the_other(cluster: TurnedLogs) -> None:
    kill(cluster, "n4")
    replaced(cluster, "n5", "n6")
    cluster.put(b"between")
    replaced(cluster, "n4", "n7")
    join(cluster, "n6", ["n1", "n2", "n3", "n4", "n6"])  # Its settings predate the second change.
    join(cluster, "n7", ["n1", "n2", "n3", "n6", "n7"])
    cluster.kill("n2")
    cluster.kill("n3")
    cluster.put(b"with both new nodes")
    cluster.settle()
    for name in ("n1", "n6", "n7"):
        assert cluster.entries(name) == [b"first", b"between", b"with both new nodes"]


def test_a_replacement_needs_three_nodes_that_stay(cluster: TurnedLogs) -> None:
    kill(cluster, "n4")
    assert cluster.leader().replace(by("n1", "n6")) == (
        "n4 is not connected, n5 is not connected: 3 nodes must remain available"
    )


@pytest.mark.parametrize("is_archived", [False, True])
@pytest.mark.parametrize("absent", ["n1", "n4"])  # n1 dials every peer, and n4 accepts them.
def test_a_node_that_missed_the_change_catches_up_with_its_old_settings(
    cluster: TurnedLogs, absent: str, *, is_archived: bool
) -> None:
    """The new node leads, and the absent node cannot link with it before it has the change."""
    kill(cluster, absent)
    replaced(cluster, "n5", "n6")
    join(cluster, "n6", ["n1", "n2", "n3", "n4", "n6"])
    lead(cluster, "n6")
    if is_archived:
        archive_all(cluster)
    cluster.start(absent)
    cluster.settle()
    assert bool(cluster.installed) is is_archived
    assert absent in followed(cluster)
    cluster.kill("n2")
    cluster.kill("n3")
    cluster.put(b"needs both the absent node and the new node")


def test_a_node_that_missed_two_changes_catches_up(cluster: TurnedLogs) -> None:
    kill(cluster, "n4")
    replaced(cluster, "n5", "n6")
    join(cluster, "n6", ["n1", "n2", "n3", "n4", "n6"])
    kill(cluster, "n1")
    cluster.put(b"with n6")
    replaced(cluster, "n1", "n7")
    back = cluster.start("n4")
    cluster.settle()
    assert back.status().replaced == (by("n5", "n6"), by("n1", "n7"))


def test_a_deposed_leader_steps_down_before_it_counts_the_new_node(cluster: TurnedLogs) -> None:
    """Its old acknowledgments and that of the new node would commit an entry that was discarded."""
    deposed = cluster.logs.pop("n3")  # It is paused: its connections stay open.
    replaced(cluster, "n5", "n6")
    changes = Replacements(cluster.leader()._members.announced)
    cluster.logs["n3"] = deposed
    assert deposed.status().role == "leader"
    with cluster.acting("n3"):
        deposed.end_steady()
        deposed._core._on_message(deposed._transport.peer("n1"), changes)
    assert deposed.status().role == "follower"
    assert "n3" in followed(cluster)


def test_a_new_leader_does_not_commit_an_earlier_attempt_at_its_change(cluster: TurnedLogs) -> None:
    """The committed entry may be a second attempt, at another index of another log."""
    log = cluster.logs["n3"]
    before = log.status()
    with cluster.acting("n3"):
        assert log.propose(b"never committed")
        assert log.replace(by("n5", "n6")) == ""
        heartbeat = AppendEntries(before.term + 2, 0, before.last_index, before.term, [])
        log._core._on_message(log._transport.peer("n6"), heartbeat)
    assert log.status().commit_index == before.commit_index
    assert "n3" in followed(cluster)
