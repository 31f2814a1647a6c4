"""Reads a running venue's log for reports: everything that any node had when the report began,
once.
"""

from collections.abc import Iterator
from contextlib import ExitStack, closing, nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from oms.admin.requests import NoAnswer
from oms.cli.report.places import ReportPaths
from oms.cli.report.tables import log_of
from oms.errors import StorageError
from oms.local.companions import log_source
from oms.local.companions.log_source import VenueLog
from oms.messages import link
from oms.venue.replication.vote_file import VoteFile
from tests.support.node_on_disk import NodeOnDisk

ALL = [(index, b"%d" % index) for index in range(1, 10)]
AT_ONCE = 2  # entries of an answer


class Nodes:
    """The venue's nodes; n1 leads at first. `applied`: each node's last entry; one that is behind
    gets another with each request. `silent_after`: how many answers a node gives.
    """

    def __init__(self, applied: dict[str, int], silent_after: dict[str, int]) -> None:
        self.applied, self.left = applied, silent_after
        self.node_ids = list(applied)
        self.busy = 0  # how many status requests stay unanswered
        self.leader = "n1"
        self.asked: list[str] = []
        self.searches = 0
        self.unusual: dict[str, dict[str, Any]] = {}

    def ask_all(self, *_: object) -> dict[str, Any]:
        self.searches += 1
        self.busy -= 1
        if self.busy >= 0:
            return dict.fromkeys(self.applied)
        return {
            name: SimpleNamespace(node_id=name, applied_index=applied, **self.standing(name))
            for name, applied in self.applied.items()
            if self.left.get(name, 1)
        }

    def standing(self, name: str) -> dict[str, Any]:
        role = "leader" if name == self.leader else "follower"
        usual = {"role": role, "term": 2, "leader_id": self.leader, "is_joining": False}
        return usual | self.unusual.get(name, {})

    def ask(self, name: str, request: link.ReplayLog, *_: object) -> link.Entries:
        if not self.left.get(name, 1):
            raise NoAnswer(name)
        if name in self.left:
            self.left[name] -= 1
        first, last = request.from_index, self.applied[name]
        self.applied[name] = min(last + 1, len(ALL))
        found = [link.Entry(*entry) for entry in ALL[first - 1 : last]][:AT_ONCE]
        self.asked.append(name)
        return link.Entries(found, 1, first - 1 + len(found), is_from_leader=name == self.leader)

    def set_nodes(self, _addresses: object) -> None: ...

    def close(self) -> None: ...


@pytest.fixture
def opened(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Any]:
    """The log of a venue whose nodes have applied these entries; none: they are not running."""
    monkeypatch.setattr(log_source, "BEHIND_PAUSE_S", 0.0)
    with ExitStack() as stack:

        def open_log(applied: dict[str, int], **silent_after: int) -> VenueLog:
            folder = SimpleNamespace(venue=SimpleNamespace(cluster_id="1"))
            names = list(applied)
            venue = SimpleNamespace(folder=folder, nodes=names, keys=None, asked=names.copy)
            nodes = Nodes(applied, silent_after)
            monkeypatch.setattr(log_source.LocalVenue, "open", lambda _: venue)
            monkeypatch.setattr(log_source, "log_requests", lambda _: nodes)
            return stack.enter_context(closing(VenueLog(tmp_path)))

        yield open_log


def test_a_node_that_is_behind_is_not_the_end(opened: Any) -> None:
    """The follower has just restarted."""
    assert list(opened({"n1": 9, "n2": 3}).entries(1)) == ALL
    assert list(opened({"n2": 0, "n1": 9}).entries(1)) == ALL


def test_how_far_it_goes_is_known_with_the_first_entry(opened: Any) -> None:
    """Otherwise the time left would be computed from a single answer."""
    log = opened({"n1": 9, "n2": 9})
    next(log.entries(1))
    assert log.last_index == len(ALL)


def test_another_node_goes_on_where_one_falls_silent(opened: Any) -> None:
    assert list(opened({"n1": 9, "n2": 9, "n3": 5}, n2=2).entries(1)) == ALL


def test_a_node_that_has_become_the_leader_is_left(opened: Any) -> None:
    log = opened({"n1": 9, "n2": 9, "n3": 9})
    nodes, entries = log._requests, log.entries(1)
    found = [next(entries)]
    nodes.leader = "n2"
    assert found + list(entries) == ALL
    assert nodes.asked[:2] == ["n2", "n2"]  # The second response shows the change.
    assert set(nodes.asked[2:]) == {"n1"}


@pytest.mark.parametrize(
    "standing",
    [
        {"role": "leader", "term": 1, "leader_id": "n1"},
        {"role": "candidate", "leader_id": None},
        {"role": "fenced", "leader_id": None},
        {"term": 1, "leader_id": None},
        {"is_joining": True},
    ],
    ids=["deposed", "candidate", "fenced", "cut off", "joining"],
)
@pytest.mark.parametrize(("others", "expected"), [({}, "n2"), ({"n3": 9}, "n3")])
def test_a_node_that_does_not_follow_the_leader_is_not_chosen(opened, standing, others, expected):
    """Such a node receives no new entries, so its log would seem to have ended."""
    log = opened({"n1": 9, "n2": 9, **others})
    nodes = log._requests
    nodes.leader, nodes.unusual = "n2", {"n1": standing}
    assert list(log.entries(1)) == ALL
    assert set(nodes.asked) == {expected}


@pytest.mark.parametrize("is_new_turn", [False, True])
@pytest.mark.parametrize("is_archived", [False, True])
def test_no_entry_of_another_history_is_returned(opened, monkeypatch, is_new_turn, is_archived):
    log = opened({"n1": 9})
    log._is_of_several = True
    log._requests.unusual["n1"] = {"of_other_history": ()}
    assert list(log.entries(1)) == ALL
    entries = log.entries(1)
    assert [next(entries), next(entries)] == ALL[:2]

    def ask(_name, request, *_):
        first = 3 if is_archived else request.from_index
        return link.Entries([link.Entry(index, b"other") for index in range(first, 10)], first, 9)

    log._requests.ask = ask
    archive = SimpleNamespace(entries=[(2, b"other")], last=2)
    monkeypatch.setattr(log_source, "find_entries", lambda *_: archive)
    with pytest.raises(StorageError, match="another history"):
        next(log.entries(3) if is_new_turn else entries)


def test_a_single_node_is_never_left(opened):
    log = opened({"n1": 9})
    assert list(log.entries(1)) == ALL
    assert log._requests.searches == 1


def test_the_leader_is_read_until_a_follower_is_reachable(
    opened: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A search waits for the unreachable nodes, so it is not repeated for every request."""
    clock = SimpleNamespace(monotonic=lambda: 100.0)
    monkeypatch.setattr(log_source, "time", clock)
    log = opened({"n1": 9, "n2": 9, "n3": 9}, n2=0, n3=0)
    nodes = log._requests
    assert list(log.entries(1)) == ALL
    assert (set(nodes.asked), nodes.searches) == ({"n1"}, 2)
    del nodes.left["n3"]
    nodes.asked.clear()
    clock.monotonic = lambda: 105.0
    assert list(log.entries(1)) == ALL
    assert set(nodes.asked) == {"n3"}


def test_busy_nodes_are_asked_again_before_files_are_read(opened: Any) -> None:
    log = opened({"n1": 9, "n2": 9})
    log._requests.busy = 3
    assert list(log.entries(1)) == ALL


def test_files_tell_what_a_majority_has(
    opened: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No node is running, and one node's folder is missing. The files can be read several times."""
    nodes = {
        name: NodeOnDisk(tmp_path / name, node_id=name, order_count=count)
        for name, count in (("n1", 6), ("n3", 4))
    }
    names = [SimpleNamespace(node_id=name) for name in ("n1", "n2", "n3")]
    venue = SimpleNamespace(venue=SimpleNamespace(nodes=names), is_lost=lambda name: name == "n2")
    monkeypatch.setattr(log_source, "open_folder", lambda _: venue)
    monkeypatch.setattr(log_source, "chosen_nodes", lambda _, name: [nodes[name].folder])
    log = opened({})
    found = list(log.entries(1))
    assert [index for index, _ in found] == list(nodes["n3"].events_at)
    assert [next(log.entries(index)) for index, _ in found] == found
    assert list(log.entries(found[-1][0] + 1)) == []


@pytest.mark.parametrize(
    ("disks", "named"),
    [
        ("6 4 4", ""),  # No majority has had the last entries of n1.
        ("6 lost 6", ""),
        ("6 lost 4", "n2"),
        ("6 joining 4", "n2"),
        ("6 lost 4 4 4", ""),
        ("6 lost 6 4 4", "n2"),
        ("6 lost lost 4 4", "n2 and n3"),
    ],
)
def test_a_missing_disk_that_may_have_committed_more_is_named(
    opened, tmp_path, monkeypatch, capsys, disks, named
):
    """Each word describes a node, and a number counts the orders in its log."""
    kinds = {f"n{number}": word for number, word in enumerate(disks.split(), 1)}
    folders = {
        name: NodeOnDisk(
            tmp_path / name, node_id=name, order_count=int(word) if word.isdigit() else 0
        ).folder
        for name, word in kinds.items()
        if word != "lost"
    }
    if kinds["n2"] == "joining":
        with closing(VoteFile(folders["n2"].journal / "vote", folders["n2"].cluster_id)) as vote:
            vote.begin_joining()
    nodes = [SimpleNamespace(node_id=name) for name in kinds]
    venue = SimpleNamespace(venue=SimpleNamespace(nodes=nodes), is_lost=lambda n: n not in folders)
    monkeypatch.setattr(log_source, "open_folder", lambda _: venue)
    monkeypatch.setattr(log_source, "chosen_nodes", lambda _, name: [folders[name]])
    opened({})
    refusal = pytest.raises(StorageError, match="add --partial") if named else nullcontext()
    with refusal, log_of(ReportPaths(tmp_path, None, None)) as log:
        assert list(log.entries(1))
    with log_of(ReportPaths(tmp_path, None, None, is_partial=True)) as log:
        assert list(log.entries(1))
    expected = f"warning: the log of {named} is missing or incomplete" if named else ""
    assert capsys.readouterr().err.partition(",")[0] == expected


@pytest.mark.parametrize(
    ("silent", "is_doubted"), [(["n1"], False), (["n2", "n3"], False), (["n1", "n2"], True)]
)
def test_a_minority_without_a_leader_may_lack_entries(opened, silent, is_doubted):
    log = opened({"n1": 9, "n2": 9, "n3": 9}, **dict.fromkeys(silent, 0))
    assert list(log.entries(1)) == ALL
    assert bool(log.doubt) == is_doubted


def test_the_doubt_ends_when_the_log_is_read_again_with_a_leader(opened):
    log = opened({"n1": 9, "n2": 9, "n3": 9}, n1=0, n2=0)
    assert list(log.entries(1)) == ALL
    assert log.doubt
    log._requests.left.clear()
    log.look_around()
    assert list(log.entries(len(ALL) + 1)) == []
    assert not log.doubt
