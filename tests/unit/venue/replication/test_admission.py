"""A node with an emptied disk causes no loss, and a second history overwrites nothing."""

import itertools

import pytest

from oms.venue.replication import lineage
from oms.venue.replication.admission import Admission, Decision
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.raft_messages import PeerState
from oms.venue.replication.raft_session import members_hash
from oms.venue.replication.vote_file import COPY_OFFSETS
from tests.simulation.turned_logs import TurnedLogs
from tests.simulation.world import SECOND

FIVE = frozenset({"n1", "n2", "n3", "n4", "n5"})


@pytest.fixture
def hosts(tmp_path):
    """Three nodes as `oms node format` leaves them."""
    with TurnedLogs(tmp_path) as cluster:
        for name in cluster.names:
            cluster.empty(name)
        yield cluster


def run_for(cluster, seconds):
    end_ns = cluster.world.now_ns + seconds * SECOND
    cluster.until(lambda: cluster.world.now_ns >= end_ns, seconds + 1)


def wait_for_votes(cluster):
    cluster.until(lambda: not any(log.status().is_joining for log in cluster.logs.values()))
    cluster.settle()


def has_leader(cluster):
    return any(log.status().role == "leader" for log in cluster.logs.values())


@pytest.mark.parametrize("order", list(itertools.permutations(["n1", "n2", "n3"])), ids="-".join)
def test_an_emptied_node_loses_nothing_in_any_order_of_starts(hosts, order):
    wait_for_votes(hosts.begun())
    hosts.kill("n3")
    hosts.put(b"acknowledged")
    hosts.kill("n1")
    hosts.empty("n2")
    for name in order[:2]:
        hosts.start(name)
        run_for(hosts, 1.2)
    if "n2" in hosts.logs:
        assert not has_leader(hosts)
        assert hosts.logs["n2"].status().awaited == (order[2],)
    hosts.start(order[2])
    wait_for_votes(hosts)
    assert [hosts.entries(name) for name in order] == [[b"first", b"acknowledged"]] * 3


def test_an_emptied_node_does_not_count_toward_a_commit(hosts):
    wait_for_votes(hosts.begun())
    leader, (emptied, absent) = hosts.leader_name(), hosts.follower_names()
    hosts.kill(absent)
    hosts.empty(emptied)
    hosts.start(emptied)
    assert hosts.logs[leader].propose(b"unconfirmed")
    run_for(hosts, 1)
    assert hosts.entries(leader) == [b"first"]
    assert hosts.logs[emptied].status().last_index == 1


def test_a_running_leader_takes_an_emptied_follower_back(hosts):
    wait_for_votes(hosts.begun())
    leader, emptied = hosts.leader(), hosts.follower_names()[0]
    run_for(hosts, 0.2)
    term = leader.status().term
    hosts.empty(emptied)
    hosts.start(emptied)
    wait_for_votes(hosts)
    assert hosts.entries(emptied) == [b"first"]
    assert (leader.status().term, leader.status().lost_entries) == (term, ())


def test_an_acknowledgment_from_the_lost_disk_stops_counting(tmp_path):
    with TurnedLogs(tmp_path, 5) as cluster:
        leader = cluster.begun().leader_name()
        emptied, late, *absent = cluster.follower_names()
        for name in (late, *absent):
            cluster.kill(name)
        assert cluster.logs[leader].propose(b"on two disks")
        run_for(cluster, 0.02)
        cluster.empty(emptied)
        cluster.start(emptied)
        run_for(cluster, 0.1)
        cluster.start(late)
        run_for(cluster, 0.5)
        assert cluster.logs[late].status().last_index == cluster.logs[leader].status().last_index
        assert cluster.entries(leader) == [b"first"]


def test_five_nodes_admit_an_emptied_node_while_another_is_down(tmp_path):
    with TurnedLogs(tmp_path, 5) as cluster:
        emptied, absent, *_ = cluster.begun().follower_names()
        cluster.kill(absent)
        cluster.empty(emptied)
        cluster.start(emptied)
        wait_for_votes(cluster)
        assert cluster.entries(emptied) == [b"first"]


def test_a_venue_begins_when_its_last_node_has_started(hosts):
    hosts.start("n1")
    hosts.start("n2")
    run_for(hosts, 2)
    assert not has_leader(hosts)
    assert [log.status().awaited for log in hosts.logs.values()] == [("n3",), ("n3",)]
    hosts.start("n3")
    hosts.put(b"first")
    wait_for_votes(hosts)
    assert hosts.entries("n3") == [b"first"]


@pytest.mark.parametrize("count", [3, 5])
def test_emptied_nodes_begin_no_history_while_one_disk_has_the_log(tmp_path, count):
    with TurnedLogs(tmp_path, count) as cluster:
        cluster.begun().kill("n1")
        for name in cluster.names[1:]:
            cluster.empty(name)
        for name in cluster.names[1:]:
            cluster.start(name)
        run_for(cluster, 1.5)
        assert not has_leader(cluster)
        assert cluster.logs["n2"].status().awaited == ("n1",)


@pytest.mark.parametrize("role", ["candidate", "leader"])
def test_the_first_election_completes_when_its_winner_dies(hosts, role):
    hosts.start_all()
    hosts.until(lambda: any(status.role == role for status in hosts.roles))
    winner = next(status.node_id for status in hosts.roles if status.role == role)
    hosts.kill(winner)
    hosts.put(b"first")
    hosts.start(winner)
    wait_for_votes(hosts)
    assert hosts.entries(winner) == [b"first"]


@pytest.mark.parametrize("has_founders", [True, False], ids=["recorded", "from an older release"])
def test_an_intact_node_keeps_its_log_beside_another_history(tmp_path, has_founders):
    with TurnedLogs(tmp_path) as cluster:
        for name in cluster.names if has_founders else ():
            cluster.empty(name)
        wait_for_votes(cluster.begun())
        kept = cluster.logs["n1"].status()
        cluster.kill("n1")
        (tmp_path / "n1").rename(tmp_path / "first disk")
        (tmp_path / "n1").mkdir()
        for name in cluster.names:
            cluster.empty(name)
        cluster.start_all()
        cluster.put(b"other", b"history")
        wait_for_votes(cluster)
        cluster.kill("n1")
        (tmp_path / "n1").rename(tmp_path / "second disk")
        (tmp_path / "first disk").rename(tmp_path / "n1")
        intact = cluster.start("n1")
        run_for(cluster, 1)
        status = intact.status()
        assert (status.term, status.last_index) == (kept.term, kept.last_index)
        assert (status.leader_id, status.of_other_history) == (None, ("n2", "n3"))
        cluster.kill("n1")
        run_for(cluster, 0.1)
        assert cluster.leader().status().of_other_history == ("n1",)

        cluster.empty("n1")  # The operator chooses the new history.
        cluster.start("n1")
        wait_for_votes(cluster)
        assert cluster.entries("n1") == [b"other", b"history"]
        assert not cluster.leader().status().of_other_history


def test_an_emptied_majority_that_has_met_the_log_never_begins_another(hosts):
    wait_for_votes(hosts.begun())
    for name in "n2", "n3":
        hosts.empty(name)
    hosts.start_all()
    run_for(hosts, 1.5)
    for name in hosts.names:
        hosts.kill(name)
    for name in "n2", "n3":
        hosts.start(name)
    run_for(hosts, 2)
    assert not has_leader(hosts)


def test_emptied_nodes_cannot_found_and_then_elect_an_outdated_log(hosts):
    wait_for_votes(hosts.begun())
    hosts.kill("n1")
    hosts.put(b"acknowledged")
    for name in "n2", "n3":
        hosts.empty(name)
    for name, seconds in ("n3", 1.2), ("n2", 0.4), ("n1", 1):
        hosts.start(name)
        run_for(hosts, seconds)
    assert not has_leader(hosts)
    assert hosts.logs["n2"].status().needs_admission
    assert hosts.logs["n3"].status().needs_admission


def test_the_status_of_an_unlinked_member_prevents_a_founding(hosts):
    hosts.start("n1").note_peer_term(4)
    hosts.start_all()
    run_for(hosts, 2)
    assert not has_leader(hosts)


def test_a_node_that_was_emptied_after_a_resize_does_not_stop_the_first_start():
    admission = Admission("n4", first_term=7)
    for peer, term in {"n1": 0, "n2": 7, "n3": 7, "n5": 7}.items():
        assert admission.decide(FIVE, has_begun=False) is Decision.WAIT
        admission.ask(peer)
        admission.take(peer, PeerState(term, term == 0, b"", []))
    assert admission.decide(FIVE, has_begun=False) is Decision.FOUND


def test_the_vote_file_has_the_released_version_only_after_the_admission(hosts):
    """An older release reads only version 2, and would let the node vote."""
    path = hosts.folder / "n1" / "vote"
    assert {path.read_bytes()[offset + 4] for offset in COPY_OFFSETS} == {3}
    wait_for_votes(hosts.begun())
    assert {path.read_bytes()[offset + 4] for offset in COPY_OFFSETS} == {2}


def test_a_damaged_lineage_stops_the_node(hosts):
    hosts.begun().kill("n1")
    path = hosts.folder / "n1" / lineage.FILE
    path.write_bytes(path.read_bytes()[:-1])
    with pytest.raises(JournalDamagedError, match="lineage is damaged"):
        hosts.start("n1")


def test_admission_waits_for_a_candidate_that_a_witness_could_still_elect():
    """The lost disk of n1 has voted for n5 in term 8, and n5's request to n2 is still in flight."""
    admission = Admission("n1", first_term=0)

    def answer(peer, term, connected):
        assert admission.ask(peer)
        admission.take(peer, PeerState(term, False, members_hash(FIVE), connected))
        return admission.decide(FIVE, has_begun=True)

    assert answer("n3", 7, ["n1"]) is Decision.WAIT
    assert answer("n4", 7, ["n1"]) is Decision.WAIT
    assert answer("n2", 7, ["n1", "n5"]) is Decision.WAIT
    assert admission.awaited(FIVE, has_begun=True) == ("n5",)
    assert answer("n5", 8, ["n1", "n2"]) is Decision.JOIN
    assert admission.highest_term == 8
