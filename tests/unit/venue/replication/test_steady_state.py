"""The promises of Raft, each tested while the log is in its steady state."""

import os

import pytest

from oms.venue.plane.log_constants import RAW
from oms.venue.replication.raft_messages import AppendEntries, AppendReply, PreVoteReply, Vote
from tests.simulation.turned_logs import TurnedLogs


@pytest.fixture
def cluster(tmp_path):
    """Three logs that have applied one entry and are steady."""
    with TurnedLogs(tmp_path) as cluster:
        cluster.begun()
        cluster.until(lambda: all(log.is_steady for log in cluster.logs.values()))
        yield cluster


def turn_only(cluster, name, count=10):
    for _ in range(count):
        cluster.wait()
        with cluster.acting(name):
            cluster.turns[name].read()
            cluster.turns[name].tick()


def send(cluster, source, target, message):
    transport = cluster.logs[source]._transport
    with cluster.acting(source):
        assert transport.send(transport.peer(target), message)


def test_entries_are_replicated_in_the_steady_state(cluster):
    entries = [b"%d" % number for number in range(50)]
    for entry in entries:
        cluster.put(entry)
    cluster.settle()
    for name, log in cluster.logs.items():
        assert cluster.entries(name) == [b"first", *entries]
        assert log.steady_entries >= 45


def test_a_follower_confirms_only_what_it_has_synced(cluster):
    follower = cluster.logs[cluster.follower_names()[0]]
    confirm, was_dirty = follower._confirm, []

    def watched(log_index):
        was_dirty.append(follower._journal.is_dirty)
        confirm(log_index)

    follower._confirm = watched
    cluster.put(b"second")
    cluster.settle()
    assert was_dirty
    assert not any(was_dirty)


def test_every_node_syncs_an_entry_before_it_applies_it(cluster, monkeypatch):
    synced, fdatasync = [], os.fdatasync
    monkeypatch.setattr(os, "fdatasync", lambda fd: (synced.append(fd), fdatasync(fd)))
    cluster.put(b"second")
    cluster.settle()
    assert sorted(synced) == sorted(log._journal._writer.fd for log in cluster.logs.values())


def test_a_leader_alone_commits_nothing(cluster):
    name, leader = cluster.leader_name(), cluster.leader()
    assert leader.propose(b"second")
    turn_only(cluster, name)
    assert leader.steady_entries >= 1
    assert cluster.entries(name) == [b"first"]


def test_a_leader_ignores_a_confirmation_of_an_older_term(cluster):
    name, leader, follower = cluster.leader_name(), cluster.leader(), cluster.follower_names()[0]
    assert leader.propose(b"second")
    turn_only(cluster, name)
    term, last = leader.status().term, leader.status().last_index
    assert leader.is_steady
    send(cluster, follower, name, AppendReply(term - 1, True, last, last - 1))
    turn_only(cluster, name)
    assert cluster.entries(name) == [b"first"]
    send(cluster, follower, name, AppendReply(term, True, last, last - 1))
    turn_only(cluster, name)
    assert cluster.entries(name) == [b"first", b"second"]


@pytest.mark.parametrize(
    ("term_step", "index_step", "prev_term_step", "is_taken"),
    [(0, 0, 0, True), (-1, 0, 0, False), (0, 1, 0, False), (0, 0, 1, False)],
    ids=["expected", "older term", "gap", "other previous term"],
)
def test_a_follower_appends_only_the_entry_that_follows(
    cluster, term_step, index_step, prev_term_step, is_taken
):
    leader, name = cluster.leader_name(), cluster.follower_names()[0]
    follower = cluster.logs[name]
    term, last = follower.status().term, follower.status().last_index
    send(cluster, leader, name, AppendEntries(term, last, last, term, [(term, RAW + b"second")]))
    turn_only(cluster, name)
    assert follower.is_steady
    message = AppendEntries(
        term + term_step, last, last + 1 + index_step, term + prev_term_step,
        [(term + term_step, RAW + b"third")],
    )  # fmt: skip
    send(cluster, leader, name, message)
    turn_only(cluster, name)
    assert follower.status().last_index == last + 1 + is_taken


def test_a_leader_that_hears_no_majority_steps_down(cluster):
    name, leader = cluster.leader_name(), cluster.leader()
    turn_only(cluster, name, count=800)
    assert leader.status().role == "follower"


def test_a_full_disk_ends_the_steady_state_before_the_next_entry(cluster):
    leader = cluster.leader()
    leader._journal._maker.fault = "28: No space left on device"
    assert not leader.propose(b"second")
    assert not leader.is_steady


def test_a_leader_is_steady_although_its_next_attempt_was_granted_before_its_vote(cluster):
    """A candidate that waits for votes repeats its request for pre-votes, for the next term."""
    name, voter = cluster.follower_names()
    cluster.kill(next(one for one in cluster.names if one not in (name, voter)))
    log, core = cluster.logs[name], cluster.logs[name]._core
    peer = log._transport.peer(voter)
    with cluster.acting(name):
        core._campaign()
        core._library_tick()
        assert log.status().role == "candidate"
        core._election.ask(cluster.clock(), core.term + 1)
        core._on_message(peer, PreVoteReply(core.term + 1, True, core.term))
        core._on_message(peer, Vote(core.term))
    assert log.status().role == "leader"
    before = log.steady_entries
    for number in range(20):
        cluster.put(b"%d" % number)
    cluster.settle()
    assert log.steady_entries - before >= 15
