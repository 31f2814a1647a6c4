"""What is wrong in PySyncObj 0.3.17, a test a finding (oms/venue/replication/README.md).

Each is a strict xfail that accepts the broken promise alone: it turns red if the library is mended,
and if it fails for another reason. That ours keeps these promises is shown by the tests of the same
names, `test_finding_NN_...` in tests/unit/venue/replication, and by the simulation. (As shipped it
also listens on every address of the machine; here it does not.)
"""

import gc
import os
import random
import socket
import time

import pytest
from pysyncobj import SyncObj, SyncObjConf, syncobj
from pysyncobj import journal as library_journal
from pysyncobj.config import SERIALIZER_STATE
from pysyncobj.node import Node
from pysyncobj.poller import createPoller
from pysyncobj.tcp_connection import CONNECTION_STATE, TcpConnection

from tests.findings.library import BrokenPromise, Clock, LibraryNode, command, promise
from tests.support.raft_cluster import free_addresses

pytestmark = [
    pytest.mark.xfail(strict=True, raises=BrokenPromise, reason="observed in 0.3.17"),
    pytest.mark.filterwarnings(
        "ignore::ResourceWarning",  # the library leaves files to the garbage collector
        "ignore::pytest.PytestUnraisableExceptionWarning",
        "ignore:.*fork:DeprecationWarning",
    ),
]
TWENTY = [str(number) for number in range(20)]
OTHERS = ("n2", "n3")
LACKS_ALL = {"type": "next_node_idx", "next_node_idx": 2, "reset": True, "success": False}
LIMIT_S = 20.0


@pytest.fixture(autouse=True)
def _library_has_its_own_clock(monkeypatch):
    """Not the one that the last log of this process gave it, which may stand still."""
    monkeypatch.setattr(syncobj, "monotonicTime", time.monotonic)


@pytest.fixture
def clock(monkeypatch):
    """Moved by the test."""
    yield Clock(monkeypatch)
    gc.collect()  # what the library leaves behind is found here, not in somebody else's test


@pytest.fixture
def disk(tmp_path):
    """Settings of a node that keeps everything."""
    return {"journalFile": str(tmp_path / "journal"), "fullDumpFile": str(tmp_path / "dump")}


def append(index, term, *items, entries_term=1, commit_index=0):
    """A leader's message: entries behind `index`, which is of `term`."""
    entries = [(command(item), index + 1 + at, entries_term) for at, item in enumerate(items)]
    return {
        "type": "append_entries", "term": entries_term, "commit_index": commit_index,
        "prevLogIdx": index, "prevLogTerm": term, "entries": entries,
    }  # fmt: skip


def confirm(leader, name):
    """`name` has all that the leader has."""
    next_index = leader.entries()[-1][1] + 1
    leader.take(name, type="next_node_idx", next_node_idx=next_index, reset=False, success=True)
    leader.doTick()


def leader_with_a_snapshot(clock, disk):
    """n1, whose log begins behind what n3 has."""
    node = LibraryNode(clock, others=OTHERS, logCompactionBatchSize=64, **disk)
    node.lead()
    node.put_all(random.Random(seed).randbytes(40).hex() for seed in range(20))
    confirm(node, "n2")
    node.forceLogCompaction()
    node.doTick()
    node.doTick()
    assert node.entries()[0][1] > 2
    return node


def let_it_send(node, clock):
    """A tick in which n3 gets what it lacks; returns the messages to it."""
    node.wire.sent.clear()
    clock.now_s += 0.2
    node.doTick()
    return [message for name, message in node.wire.sent if name == "n3"]


def test_finding_01_a_kill_when_a_snapshot_got_its_name_drops_the_journal(clock, disk, monkeypatch):
    node = LibraryNode(clock, **disk)
    node.lead()
    node.put_all(TWENTY)
    node.forceLogCompaction()
    node.doTick()  # the dump has its name, and the node has not looked at it yet
    serializer = node._SyncObj__serializer
    monkeypatch.setattr(serializer, "checkSerializing", lambda: (SERIALIZER_STATE.SERIALIZING, 0))
    node.put_all(TWENTY)
    node.doTick()
    assert len(node.acknowledged) == 40
    node.destroy()
    node = LibraryNode(clock, **disk)
    node.lead()
    promise(f"40 were acknowledged, {len(node.items)} are left", holds=len(node.items) == 40)


def test_finding_02_a_repeated_message_cuts_off_what_was_acknowledged(clock):
    node = LibraryNode(clock, others=OTHERS)
    node.take("n2", **append(1, 0, *"abcdefgh"))
    assert len(node.entries()) == 9
    node.take("n2", **append(1, 0, *"ab"))
    promise(f"of 9 entries {len(node.entries())} are left", holds=len(node.entries()) == 9)


def test_finding_03_a_piece_of_a_snapshot_commits_what_nobody_agreed_to(clock, disk):
    node = LibraryNode(clock, others=OTHERS, **disk)
    node.take("n2", **append(1, 0, "never agreed"))
    piece = (b"the first of many", True, False)
    node.take("n3", type="append_entries", term=2, commit_index=9, serialized=piece)
    node.doTick()
    promise(f"nothing is applied, not {node.items}", holds=not node.items)


def test_finding_04_a_transfer_goes_on_in_the_middle_after_a_reconnect(clock, disk):
    node = leader_with_a_snapshot(clock, disk)
    node.take("n3", **LACKS_ALL)
    clock.step_s = 0.012  # a slow machine: not all of it leaves in one turn
    assert let_it_send(node, clock)[0]["serialized"][1]
    node.wire._onNodeDisconnected(Node("n3"))  # what was under way is lost
    node.wire._onNodeConnected(Node("n3"))
    data, is_first, _ = let_it_send(node, clock)[0]["serialized"]
    assert data
    promise("it begins with the first piece", holds=is_first)


def test_finding_05_an_acknowledgement_of_an_older_term_is_counted(clock):
    node = LibraryNode(clock, others=OTHERS)
    node.lead()
    node.put_all("abcdefgh")
    said = {"type": "next_node_idx", "next_node_idx": 11, "reset": False, "success": True}
    assert node.entries()[-1][1] == 10  # n2 has all of it, and its reply is under way
    node.take("n3", **append(1, 0, "of another leader", entries_term=2))
    assert len(node.entries()) == 2
    node.lead()
    node.put_all("stuvwxyz")  # here only, at the places that the others had
    node.take("n2", **said)
    node.doTick()
    promise(f"{node.acknowledged} are on n1 alone", holds=not node.acknowledged)


def test_finding_06_an_entry_just_below_two_messages_makes_followers_raise(clock):
    short = {"appendEntriesBatchSizeBytes": 4096}
    leader = LibraryNode(clock, others=OTHERS, **short)
    follower = LibraryNode(clock, "n2", ("n1", "n3"), **short)
    leader.lead()
    leader.put_all(["x" * (2 * 4096 - 40)])
    clock.now_s += 0.2
    leader.doTick()
    raised = ""
    for name, message in leader.wire.sent:
        if name == "n2" and message["type"] == "append_entries":
            try:
                follower.take("n1", **message)
            except Exception as error:  # noqa: BLE001  # whatever comes of half an entry
                raised = repr(error)
    promise(f"a follower takes it: {raised}", holds=not raised)


def test_finding_07_an_entry_whose_callback_raises_is_applied_again(clock):
    node = LibraryNode(clock)
    node.lead()
    calls = []

    def callback(_result, _reason):
        calls.append(1)
        raise RuntimeError("a fault of ours")

    node.put("once", callback=callback)
    for _ in range(5):
        try:
            node.doTick()
        except RuntimeError:
            assert calls
    promise(f"it is applied once, not {node.items}", holds=node.items == ["once"])


def test_finding_08_with_a_dump_under_way_the_leader_sends_empty_messages(clock, disk):
    node = leader_with_a_snapshot(clock, disk)
    node.put_all(["one more", "and one"])
    confirm(node, "n2")
    node.forceLogCompaction()
    node.doTick()
    node.take("n3", **LACKS_ALL)
    clock.step_s = 1e-4
    count = len(let_it_send(node, clock))
    promise(f"a tick sends a few messages to one follower, not {count}", holds=count <= 8)


class Held:
    """A value of the state that takes until the file is gone to be pickled."""

    def __init__(self, path):
        self.path = path

    def __reduce__(self):
        end_s = time.monotonic() + LIMIT_S
        while self.path.exists() and time.monotonic() < end_s:
            time.sleep(0.001)
        return (str, ())


def has_listener(address):
    """Whether connections are accepted at this address."""
    host, port = address.split(":")
    with socket.socket() as sock:
        return sock.connect_ex((host, int(port))) == 0


def test_finding_09_the_child_that_writes_a_dump_holds_the_port(tmp_path):
    address = free_addresses(["n1"])["n1"]
    hold = tmp_path / "hold"
    hold.touch()
    dump = str(tmp_path / "dump")
    conf = SyncObjConf(autoTick=False, bindAddress=address, fullDumpFile=dump)
    node = SyncObj(address, [], conf)
    node.held = Held(hold)
    while not node.isReady():
        node.doTick()
    node.forceLogCompaction()
    node.doTick()
    child = node._SyncObj__serializer._Serializer__pid
    assert child > 0
    node.destroy()
    node.doTick()
    is_free = not has_listener(address)
    hold.unlink()
    os.waitpid(child, 0)
    assert not has_listener(address)  # it was that child
    promise("nobody listens when the node is gone", holds=is_free)


def test_finding_10_without_a_dump_compaction_drops_the_only_copy(clock, disk):
    del disk["fullDumpFile"]
    node = LibraryNode(clock, **disk)
    node.lead()
    node.put_all(TWENTY)
    node.forceLogCompaction()
    for _ in range(3):
        node.doTick()
    assert len(node.acknowledged) == 20
    node.destroy()
    node = LibraryNode(clock, **disk)
    node.lead()
    promise(f"20 were acknowledged, {len(node.items)} are left", holds=len(node.items) == 20)


def test_finding_11_nothing_is_synced_before_it_is_acknowledged(clock, disk, monkeypatch):
    synced = []
    for owner, name in (
        (os, "fsync"), (os, "fdatasync"), (library_journal.ResizableFile, "flush")
    ):  # fmt: skip
        monkeypatch.setattr(owner, name, synced.append)
    node = LibraryNode(clock, **disk)
    node.lead()
    node.put_all(TWENTY)
    node.doTick()
    assert len(node.acknowledged) == 20
    promise("what is acknowledged is on disk", holds=synced)


class Burglar:
    """Runs when it is unpickled."""

    def __init__(self, loot):
        self.loot = loot

    def __reduce__(self):
        return (os.mkdir, (str(self.loot),))


def test_finding_12_one_packet_of_a_stranger_runs_code(tmp_path):
    own = free_addresses(["n1"])["n1"]
    node = SyncObj(own, [], SyncObjConf(autoTick=False, bindAddress=own))
    poller = createPoller("auto")
    stranger = TcpConnection(poller, timeout=60.0)
    host, port = own.split(":")
    node.doTick()
    assert stranger.connect(host, int(port))
    end_s = time.monotonic() + LIMIT_S
    while stranger.state != CONNECTION_STATE.CONNECTED:
        assert time.monotonic() < end_s
        poller.poll(0.001)
    stranger.send(Burglar(tmp_path / "loot"))
    for _ in range(60):
        node.doTick(0.001)
        poller.poll(0.001)
    stranger.disconnect()
    node.destroy()
    promise("a stranger's packet is not executed", holds=not (tmp_path / "loot").exists())


def test_finding_13_a_leader_without_a_majority_leads_on(clock):
    node = LibraryNode(clock, others=OTHERS)
    node.lead()
    for other in node.otherNodes:
        node.wire._onNodeDisconnected(other)
    for _ in range(60):
        clock.now_s += 0.05
        node.doTick()
    promise("cut off for 3 s, it leads no more", holds=not node._isLeader())
