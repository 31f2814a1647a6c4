"""A lost node's place is taken by an entry of the log, while the others run."""

import msgspec
import pytest

from oms.messages.link import Replaced
from oms.venue.replication.errors import JournalDamagedError
from tests.simulation.turned_logs import TurnedLogs


def by(old: str, new: str) -> Replaced:
    """As the operator's verb has it; the log needs its own address alone."""
    return Replaced(old, new, f"127.0.0.1:{20_000 + int(new[1:])}", *["x"] * 5)


@pytest.fixture
def cluster(cluster: TurnedLogs) -> TurnedLogs:
    """n1, n2 and n3 have an entry; n3 is lost."""
    cluster.begun()
    if cluster.leader_name() == "n3":
        assert cluster.logs["n3"].transfer("n1") == ""
        cluster.until(lambda: cluster.leader_name() == "n1")
    kill(cluster, "n3")
    return cluster


def kill(cluster: TurnedLogs, name: str) -> None:
    """Until the others have noticed."""
    cluster.kill(name)
    cluster.until(
        lambda: not [log for log in cluster.logs.values() if name in log._transport._links]
    )


def followed(cluster: TurnedLogs) -> set[str]:
    """The members that know that another one has come."""
    return {name for name, log in cluster.logs.items() if log.status().replaced}


def replaced(cluster: TurnedLogs, old: str, new: str) -> None:
    """Ask for the exchange, and wait until all that stay have followed it."""
    change = by(old, new)
    assert cluster.leader().replace(change) == ""
    cluster.until(lambda: all(log.status().replaced[-1:] == (change,) for log in stayers(cluster)))


def stayers(cluster: TurnedLogs) -> list:
    return [log for log in cluster.logs.values() if not log.status().is_joining]


def join(cluster: TurnedLogs, new: str, names: list[str]) -> None:
    """The new node starts, with settings that name these, and gets its vote."""
    before, cluster.names = cluster.names, names
    cluster.format_joining(new)
    cluster.start(new)
    cluster.names = before
    cluster.until(lambda: not cluster.logs[new].status().is_joining)


def test_the_new_node_has_a_vote_when_it_has_caught_up_and_the_others_traded_on(
    cluster: TurnedLogs,
) -> None:
    replaced(cluster, "n3", "n4")
    cluster.put(b"meanwhile")
    join(cluster, "n4", ["n1", "n2", "n4"])
    cluster.settle()
    assert cluster.entries("n4") == [b"first", b"meanwhile"]
    cluster.kill(cluster.leader_name())
    cluster.put(b"with n4 alone")
    assert "n4" in cluster.logs


def test_a_node_that_was_replaced_reaches_nobody_any_more(cluster: TurnedLogs) -> None:
    """It has its old settings, and would give its vote to any node that asks."""
    replaced(cluster, "n3", "n4")
    back = cluster.start("n3")
    for _ in range(100):
        cluster.turn()
    assert back.status().leader_id is None
    assert back.status().role == "follower"
    assert not back._transport._links
    cluster.kill(next(name for name in ("n1", "n2") if name != cluster.leader_name()))
    for _ in range(1000):
        cluster.turn()
    assert not [log for log in cluster.logs.values() if log.status().is_accepting]


def test_a_start_remembers_it_whatever_the_settings_say(cluster: TurnedLogs) -> None:
    replaced(cluster, "n3", "n4")
    join(cluster, "n4", ["n1", "n2", "n4"])
    for name in ("n1", "n2"):
        cluster.kill(name)
        if name == "n2":
            cluster.names = ["n1", "n2", "n4"]  # brought up to date
        cluster.start(name)
        assert followed(cluster) >= {name}
        cluster.put(b"after " + name.encode())
    cluster.kill("n1")
    cluster.put(b"n2 and n4")


def test_settings_that_name_the_new_node_tell_that_it_came(cluster: TurnedLogs) -> None:
    """A node may have died, or had a full disk, before it noted that the entry is committed."""
    leader = cluster.leader_name()
    other = next(name for name in ("n1", "n2") if name != leader)
    assert cluster.logs[leader].replace(by("n3", "n4")) == ""
    cluster.until(lambda: cluster.logs[other]._members.uncounted)
    assert not followed(cluster)
    cluster.kill(leader)
    cluster.kill(other)
    cluster.start(leader)
    cluster.names = ["n1", "n2", "n4"]
    cluster.start(other)
    cluster.put(b"the two still link")
    assert followed(cluster) == {"n1", "n2"}


@pytest.mark.parametrize(
    ("change", "why"),
    [
        (by("n3", "n2"), "n2 is or was a node"),
        (by("n9", "n4"), "n9 is not a node of this cluster, whose nodes are n1, n2, n3"),
        (by("n2", "n4"), "n3 is not connected: that node is required"),
    ],
)
def test_what_cannot_be_is_refused_in_words(
    cluster: TurnedLogs, change: Replaced, why: str
) -> None:
    last_index = cluster.leader().status().last_index
    assert why in cluster.leader().replace(change)
    assert cluster.leader().status().last_index == last_index


def test_one_that_runs_is_not_lost(cluster: TurnedLogs) -> None:
    cluster.start("n3")
    cluster.settle()
    assert "stop it first" in cluster.leader().replace(by("n3", "n4"))


def test_a_second_one_waits_until_the_first_has_its_vote(cluster: TurnedLogs) -> None:
    leader = cluster.leader()
    assert leader.replace(by("n3", "n4")) == ""
    assert "n3 is being replaced by n4" in leader.replace(by("n3", "n5"))
    cluster.until(lambda: followed(cluster) == {"n1", "n2"})
    other = next(name for name in ("n1", "n2") if name != cluster.leader_name())
    assert "n4 is not connected: that node is required" in cluster.leader().replace(by(other, "n5"))
    assert cluster.leader().replace(by("n3", "n4")) == "", "asked again: it is so"
    join(cluster, "n4", ["n1", "n2", "n4"])
    kill(cluster, other)
    cluster.put(b"n4 counts")
    replaced(cluster, other, "n5")
    kept = next(name for name in ("n1", "n2") if name != other)
    join(cluster, "n5", [kept, "n4", "n5"])
    cluster.kill(kept)
    cluster.put(b"n4 and n5")


def test_a_leader_that_dies_before_anybody_has_the_entry_changes_nothing(
    cluster: TurnedLogs,
) -> None:
    """The lost node is back, and its vote counts as before; the dead leader gives its entry up."""
    leader = cluster.leader_name()
    other = next(name for name in ("n1", "n2") if name != leader)
    assert cluster.logs[leader].replace(by("n3", "n4")) == ""
    cluster.logs[leader]._journal.sync()
    cluster.kill(leader)
    cluster.start("n3")
    cluster.put(b"without it")
    assert cluster.leader_name() in {other, "n3"}
    cluster.start(leader)
    cluster.settle()
    assert not followed(cluster)
    cluster.kill(other)
    cluster.put(b"n3 counts")


def test_a_damaged_list_is_refused(cluster: TurnedLogs) -> None:
    """Without it a node would count the vote of one that is gone."""
    replaced(cluster, "n3", "n4")
    cluster.kill("n1")
    path = cluster.folder / "n1" / "members"
    data = bytearray(path.read_bytes())
    data[-1] ^= 1
    path.write_bytes(data)
    with pytest.raises(JournalDamagedError, match="members are unknown"):
        cluster.start("n1")


def test_a_log_without_changes_has_no_file_for_them(cluster: TurnedLogs) -> None:
    assert not (cluster.folder / "n1" / "members").exists()
    assert msgspec.structs.asdict(cluster.leader().status())["replaced"] == ()
