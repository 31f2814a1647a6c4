"""A follower whose disk was reverted is recognized and kept out. No other follower is."""

from contextlib import closing

import pytest

from oms import bounds
from oms.messages.link import LostEntries
from oms.venue.replication import vote_file
from oms.venue.replication.raft_messages import AppendReply
from oms.venue.replication.vote_file import VoteFile
from tests.simulation.world import SECOND
from tests.support.raft_cluster import CLUSTER_ID


def run_for(cluster, seconds):
    end_ns = cluster.world.now_ns + seconds * SECOND
    cluster.until(lambda: cluster.world.now_ns >= end_ns, seconds + 1)


def lose_entries(cluster):
    """Stop a follower, and put back a copy of its journal from three entries earlier."""
    name = cluster.begun().follower_names()[0]
    journal, copy = cluster.folder / name, cluster.folder / "earlier"
    cluster.kill(name, clean=True)
    copy.mkdir()
    for path in journal.iterdir():
        (copy / path.name).write_bytes(path.read_bytes())
    cluster.start(name)
    cluster.put(b"a", b"b", b"c")
    run_for(cluster, 1)  # A leader at rest reads the acknowledgments at its next heartbeat.
    cluster.kill(name)
    journal.rename(cluster.folder / "lost")
    copy.rename(journal)
    return name


@pytest.mark.parametrize("meanwhile", ["nothing", "entries", "archive"])
def test_the_leader_reports_a_reverted_follower_and_does_not_update_it(cluster, meanwhile):
    cluster.segment_bytes = 8 << 10
    name = lose_entries(cluster)
    leader = cluster.leader()
    acknowledged = leader.status()
    if meanwhile != "nothing":
        cluster.put(*[bytes(1_000)] * 30)
    if meanwhile == "archive":
        assert cluster.archive(acknowledged.node_id) > acknowledged.last_index
        bounds.SNAPSHOT_CHUNK_BYTES = 256 << 10  # One message holds it. The cluster restores this.
    follower = cluster.start(name)
    run_for(cluster, 1)
    cluster.put(b"later")
    run_for(cluster, 1)
    lost = LostEntries(name, acknowledged.last_index, acknowledged.term)
    assert leader.status().lost_entries == (lost,)
    assert (follower.status().last_index, cluster.installed) == (acknowledged.last_index - 3, [])
    assert "cannot become the leader" in leader.transfer(name)

    with cluster.acting(name):
        assert follower.confirm_loss(lost, acknowledged.term)
    cluster.kill(name)
    assert cluster.start(name).status().has_lost_entries
    assert vote_file.is_joining(cluster.folder / name / "vote", CLUSTER_ID)


def test_a_restart_is_no_loss(cluster):
    name = cluster.begun().follower_names()[0]
    for _ in range(3):
        cluster.put(b"entry")
        cluster.kill(name)
        cluster.put(b"missed")
        cluster.start(name)
        for _ in range(100):
            cluster.turn()
            assert cluster.leader().status().lost_entries == ()
    cluster.settle()


def test_a_follower_that_has_the_entry_ignores_the_report(cluster):
    name = cluster.begun().follower_names()[0]
    status, follower = cluster.leader().status(), cluster.logs[name]
    assert not follower.confirm_loss(LostEntries(name, status.last_index, status.term), status.term)
    # A later leader may have removed an entry that was acknowledged but never committed.
    removed = LostEntries(name, status.last_index + 1, status.term - 1)
    assert not follower.confirm_loss(removed, status.term - 1)
    assert not follower.status().has_lost_entries


def test_the_rejection_of_an_outdated_message_is_no_loss(cluster):
    name, leader = cluster.begun().follower_names()[0], cluster.leader()
    status = leader.status()
    rejection = AppendReply(status.term, False, 0, status.last_index)
    leader._core._on_message(leader._transport.peer(name), rejection)
    assert leader.status().lost_entries == ()


def test_the_acknowledgment_of_an_earlier_entry_does_not_end_the_probes(cluster):
    """The steady state knows no losses, so it must not begin while one is reported."""
    name, leader = lose_entries(cluster), cluster.leader()
    cluster.start(name)
    run_for(cluster, 1)
    [lost] = leader.status().lost_entries
    earlier = AppendReply(lost.log_term, True, lost.log_index - 3, lost.log_index - 3)
    leader._core._on_message(leader._transport.peer(name), earlier)
    assert leader.status().lost_entries == (lost,)
    assert not leader._core._replicator.is_steady


def test_the_fence_survives_later_votes(tmp_path):
    path = tmp_path / "vote"
    VoteFile.create(path, CLUSTER_ID)
    with closing(VoteFile(path, CLUSTER_ID)) as vote:
        assert not vote.is_fenced
        vote.fence()
        vote.store(7, None)
    with closing(VoteFile(path, CLUSTER_ID)) as vote:
        assert (vote.is_fenced, vote.term) == (True, 7)
