"""`oms log skip`: the entry that was named, on every node, while the venue is down."""

import fcntl
import re
import struct
from pathlib import Path
from types import SimpleNamespace

import pytest

from oms.cli.log import skip as log_skip
from oms.config import SettingsError
from oms.reference.engine import Engine
from oms.venue.node.recovery import poison, skip_orders
from oms.venue.node.recovery.apply_note import ApplyNote
from oms.venue.node.recovery.log_replay import LogReplay
from tests.support.node_on_disk import NodeOnDisk
from tests.support.node_parts import CLUSTER_ID, silent_log

OTHER = "0" * 64


@pytest.fixture
def nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[NodeOnDisk]:
    """Three stopped nodes; the third has another, uncommitted last entry."""
    made = [
        NodeOnDisk(tmp_path / name, node_id=name, order_count=2, first_client_seq=first)
        for name, first in (("n1", 1), ("n2", 1), ("n3", 2))
    ]
    for node in made:  # No node has applied anything.
        node.folder.events.rename(node.folder.path / "all-events")
    folders = [node.folder for node in made]
    monkeypatch.setattr(log_skip, "chosen_nodes", lambda _data, _node: folders)
    return made


def hash_at(node: NodeOnDisk, log_index: int) -> str:
    """Hash of an entry as the report names it."""
    with node.reader() as reader:
        [entry] = reader.entries(log_index, log_index)
        return skip_orders.hash_of(entry.batch)


def ordered(nodes: list[NodeOnDisk]) -> list[dict[int, str]]:
    """The skip orders in the nodes' folders."""
    return [
        {order.log_index: order.entry_hash for order in skip_orders.load(node.folder.path).values()}
        for node in nodes
    ]


def test_the_order_goes_into_every_folder(nodes: list[NodeOnDisk], tmp_path: Path) -> None:
    """Also into that of a node whose own log does not have the entry yet."""
    last = nodes[0].last_index
    named = hash_at(nodes[0], last)
    assert hash_at(nodes[2], last) != named
    for _ in range(2):  # given twice is given once
        log_skip.skip(tmp_path, last, named.upper(), "kills the engine")
    assert ordered(nodes) == [{last: named}] * 3
    order = skip_orders.load(nodes[0].folder.path)[last]
    assert order.reason == "kills the engine"
    assert order.ordered_by
    assert order.ordered_at_ns > 0


def test_on_several_hosts_nothing_is_written_until_every_node_is_checked(
    nodes: list[NodeOnDisk], monkeypatch: pytest.MonkeyPatch
) -> None:
    venue = SimpleNamespace(cluster_id="5", nodes=[node.folder for node in nodes])
    monkeypatch.setattr(log_skip, "is_of_several", lambda _data: True)
    monkeypatch.setattr(log_skip, "venue_of_several", lambda _data: venue)
    last = nodes[0].last_index
    named = hash_at(nodes[0], last)

    def skip_on(node: NodeOnDisk, *codes: str) -> None:
        monkeypatch.setattr(log_skip, "chosen_nodes", lambda _data, _node: [node.folder])
        log_skip.skip(node.folder.path, last, named, "", list(codes))

    def code_of(node: NodeOnDisk) -> str:
        with pytest.raises(SettingsError, match="may have") as refused:
            skip_on(node)
        return re.findall(r"--checked (\S+)`", refused.value.do)[0]

    codes = [code_of(node) for node in nodes]
    for given, reason in (
        (codes[:2], "but n3 may have"),
        ([*codes[:2], codes[0].replace("n1", "n3")], "not the code of a node"),
        (["n2:lost", codes[2]], "majority of the nodes does not have"),
    ):
        with pytest.raises(SettingsError, match=reason):
            skip_on(nodes[0], *given)
    events = nodes[1].folder.events
    (nodes[1].folder.path / "all-events").rename(events)
    with pytest.raises(SettingsError, match="n2 has already applied") as refused:
        skip_on(nodes[1])
    assert "--checked" not in str(refused.value)
    events.unlink()
    assert ordered(nodes) == [{}] * 3
    for node in nodes:
        skip_on(node, *codes)
    assert ordered(nodes) == [{last: named}] * 3


@pytest.mark.parametrize("named", ["", "abc", "x" * 64, OTHER])
def test_what_is_not_the_entrys_hash_is_refused(
    nodes: list[NodeOnDisk], tmp_path: Path, named: str
) -> None:
    with pytest.raises(SettingsError):
        log_skip.skip(tmp_path, nodes[0].last_index, named, "")
    assert ordered(nodes) == [{}] * 3


def test_an_entry_that_only_a_minority_has_is_refused(
    nodes: list[NodeOnDisk], tmp_path: Path
) -> None:
    """It is not committed; another one will stand at its index."""
    last = nodes[2].last_index
    with pytest.raises(SettingsError, match="majority of the nodes does not have"):
        log_skip.skip(tmp_path, last, hash_at(nodes[2], last), "")
    with pytest.raises(SettingsError, match="the log ends at"):
        log_skip.skip(tmp_path, last + 1, OTHER, "")
    with pytest.raises(SettingsError, match="internal Raft entry"):
        log_skip.skip(tmp_path, 1, OTHER, "")
    assert ordered(nodes) == [{}] * 3


def test_an_entry_that_a_snapshot_has_behind_it_is_refused(
    nodes: list[NodeOnDisk], tmp_path: Path
) -> None:
    """That node has applied the entry, and clients may have seen its outcome."""
    last = nodes[0].last_index
    nodes[1].snapshot_path(last).write_bytes(b"of whatever content")
    with pytest.raises(SettingsError, match="n2 has already applied"):
        log_skip.skip(tmp_path, last, hash_at(nodes[0], last), "")
    assert ordered(nodes) == [{}] * 3


def test_nothing_is_ordered_while_a_node_runs(nodes: list[NodeOnDisk], tmp_path: Path) -> None:
    """A running node would not read the order, and its state would differ from the others'."""
    last = nodes[0].last_index
    with (nodes[1].folder.path / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with pytest.raises(SettingsError, match="n2 is running"):
            log_skip.skip(tmp_path, last, hash_at(nodes[0], last), "")
    assert ordered(nodes) == [{}] * 3


def test_a_replay_for_operators_leaves_out_what_the_node_leaves_out(
    nodes: list[NodeOnDisk], tmp_path: Path
) -> None:
    """`oms log verify` must come to the node's state, not to that of the entry."""
    last = nodes[0].last_index
    log_skip.skip(tmp_path, last, hash_at(nodes[0], last), "")
    digests = []
    for skips in (None, skip_orders.load(nodes[0].folder.path)):
        with nodes[0].reader() as reader:
            digests.append(LogReplay(Engine(), skips=skips).run(reader, until=last).digest)
    assert digests[0] == nodes[0].engine.digest() != digests[1]


def start(node):
    folder = node.folder
    poison.open_guard(
        folder.path,
        engine=Engine(),
        cluster_id=CLUSTER_ID,
        node_id=folder.node_id,
        say=silent_log(),
    ).close()


def record_applied(node, log_index):
    note = ApplyNote(node.folder.path / "applying")
    note.end(log_index)
    note.close()


def test_only_an_entry_after_the_last_applied_one_is_skipped(nodes, tmp_path):
    last = nodes[0].last_index
    record_applied(nodes[2], last - 1)
    for index in last - 2, last - 1:
        with pytest.raises(SettingsError, match="n3 has already applied"):
            log_skip.skip(tmp_path, index, hash_at(nodes[0], index), "")
    assert ordered(nodes) == [{}] * 3
    for _ in range(2):  # The command can be repeated after a node has continued.
        log_skip.skip(tmp_path, last, hash_at(nodes[0], last), "")
        record_applied(nodes[2], last + 1)
    assert ordered(nodes) == [{last: hash_at(nodes[0], last)}] * 3


@pytest.mark.parametrize("is_truncated", [False, True])
def test_events_prove_that_an_entry_was_applied(nodes, tmp_path, is_truncated):
    node = nodes[1]
    (node.folder.path / "all-events").rename(node.folder.events)
    if is_truncated:
        start(node)
        node.folder.events.write_bytes(b"")
        start(node)
    with pytest.raises(SettingsError, match="n2 has already applied"):
        log_skip.skip(tmp_path, node.last_index, hash_at(node, node.last_index), "")
    assert ordered(nodes) == [{}] * 3


def test_the_diagnosis_of_release_0_37_is_not_trusted(nodes, tmp_path):
    node = nodes[0]
    released = struct.pack("=4Q", 0x3145544F4E514F51, 0, node.last_index, 2)
    (node.folder.path / "applying").write_bytes(released.ljust(4096, b"\0"))
    with pytest.raises(SettingsError, match="start the node with enough memory"):
        log_skip.skip(tmp_path, node.last_index, hash_at(node, node.last_index), "")
    assert ordered(nodes) == [{}] * 3
    start(node)


def test_an_unreadable_record_is_no_permission(nodes, tmp_path):
    last = nodes[0].last_index
    (nodes[2].folder.path / "applying").mkdir()
    with pytest.raises(SettingsError, match="cannot check whether n3"):
        log_skip.skip(tmp_path, last, hash_at(nodes[0], last), "")


@pytest.mark.parametrize("offset", range(0, 56, 8))
@pytest.mark.parametrize("is_short", [False, True])
def test_a_damaged_record_is_no_permission_until_the_node_has_run(
    nodes, tmp_path, offset, is_short
):
    node, last = nodes[0], nodes[0].last_index
    record_applied(node, last - 1)
    with (node.folder.path / "applying").open("r+b") as file:
        file.seek(offset)
        if is_short:
            file.truncate()
        else:
            file.write(b"\xff" * 8)
    with pytest.raises(SettingsError, match="n1 has no intact record"):
        log_skip.skip(tmp_path, last, hash_at(node, last), "")
    assert ordered(nodes) == [{}] * 3
    start(node)
    log_skip.skip(tmp_path, last, hash_at(node, last), "")
    assert ordered(nodes) == [{last: hash_at(node, last)}] * 3
