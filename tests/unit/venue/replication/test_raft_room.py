"""Full disks: a node without room leaves the quorum; if too few have room, all use reserves."""

import pytest

from oms.venue.plane.log_constants import NO_RESERVE, NO_ROOM, ROOM
from oms.venue.replication import raft_voter, room
from tests.simulation.turned_logs import TurnedLogs


@pytest.fixture
def cluster(cluster: TurnedLogs) -> TurnedLogs:
    """All run and have one entry."""
    return cluster.begun()


def full(cluster: TurnedLogs, *names: str, is_full: bool = True) -> None:
    """As if the disk had no space: the owner's files are judged like the journal's."""
    for name in names:
        cluster.logs[name].set_storage_ok(not is_full)


def test_follower_without_room_takes_nothing_and_the_others_go_on(cluster: TurnedLogs) -> None:
    away, other = cluster.follower_names()
    full(cluster, away)
    cluster.put(b"second", b"third")
    cluster.until(lambda: cluster.entries(other) == [b"first", b"second", b"third"])
    assert cluster.entries(away) == [b"first"]
    assert cluster.logs[away].status().room == "low"
    assert cluster.leader().status().room == "ample"
    full(cluster, away, is_full=False)
    cluster.settle()
    assert cluster.entries(away) == [b"first", b"second", b"third"]


def test_leader_without_room_hands_over_to_one_that_has(cluster: TurnedLogs) -> None:
    name = cluster.leader_name()
    full(cluster, name)
    cluster.until(lambda: any(
        log.status().is_accepting for n, log in cluster.logs.items() if n != name
    ))  # fmt: skip
    cluster.put(b"second")
    assert cluster.leader().status().room == "ample"


def test_majority_without_room_lives_on_the_reserve_until_there_is_space(
    cluster: TurnedLogs,
) -> None:
    """The log refuses nothing then: the sequencer decides what may pass."""
    full(cluster, *cluster.names[:2])
    cluster.until(lambda: {s.status().room for s in cluster.logs.values()} == {"reserve"})
    cluster.put(b"cancel")
    cluster.settle()
    assert cluster.entries("n1") == cluster.entries("n3") == [b"first", b"cancel"]
    full(cluster, *cluster.names, is_full=False)
    cluster.until(lambda: {s.status().room for s in cluster.logs.values()} == {"ample"})
    cluster.put(b"second")


def test_missing_node_and_full_follower_are_too_few(cluster: TurnedLogs) -> None:
    away, other = cluster.follower_names()
    cluster.kill(away)
    full(cluster, other)
    cluster.until(lambda: cluster.leader().status().room == "reserve")
    cluster.put(b"cancel")
    cluster.until(lambda: cluster.entries(other) == [b"first", b"cancel"])


def test_only_node_with_all_entries_leads_though_it_has_no_room(
    cluster: TurnedLogs, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It is late, so that others go first, but a venue without it would have no leader at all."""
    monkeypatch.setattr(raft_voter, "PATIENCE_S", 0.7)
    behind, other = cluster.follower_names()
    cluster.kill(behind)
    cluster.put(b"second")
    cluster.until(lambda: cluster.entries(other) == [b"first", b"second"])
    full(cluster, other)
    cluster.kill(cluster.leader_name())
    cluster.start(behind)
    cluster.until(lambda: any(s.status().is_accepting for s in cluster.logs.values()))
    cluster.settle()
    assert cluster.entries(behind) == [b"first", b"second"]
    cluster.until(lambda: cluster.logs[behind].status().is_accepting)


def test_leader_without_room_that_nobody_can_relieve_uses_its_reserve(cluster: TurnedLogs) -> None:
    """A venue that refused everything while two disks are empty would be worse."""
    name = cluster.leader_name()
    for other in cluster.follower_names():
        cluster.logs[other].set_may_lead(False)
    full(cluster, name)
    cluster.until(lambda: cluster.logs[name].status().room == "reserve")
    cluster.put(b"cancel")
    cluster.settle()
    assert cluster.leader_name() == name
    assert cluster.entries("n1") == cluster.entries("n3") == [b"first", b"cancel"]


@pytest.mark.parametrize(
    ("levels", "squeezed"),
    [
        ([ROOM, ROOM, ROOM], False),
        ([ROOM, ROOM, NO_ROOM], False),
        ([NO_ROOM, ROOM, ROOM], False),
        ([ROOM, NO_ROOM, NO_RESERVE], True),
        ([ROOM, NO_ROOM], True),
        ([ROOM, ROOM], False),
        ([ROOM], False),
        ([NO_ROOM], True),
    ],
)
def test_squeezed_means_fewer_than_a_majority_have_room(
    levels: list[int],
    squeezed: bool,  # noqa: FBT001  # a case
) -> None:
    """Nodes that are away do not count as full ones: too few nodes are another trouble."""
    assert room.is_squeezed(levels, 3) is squeezed
