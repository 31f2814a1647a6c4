"""What docs/operating.md tells an operator to do, done: log, snapshots and cluster by command."""

import json
import shutil
import signal
import time

import pytest

from oms.config.timeouts import gateway_lease_ns
from oms.datadir.processes import Processes
from oms.errors import InvalidArgument
from oms.local.venue import LocalVenue
from oms.venue.history.log_files import LogFile
from oms.venue.history.log_header import read_header
from oms.venue.node.engine import make_engine
from oms.venue.node.genesis import split_entries
from oms.venue.replication.segment_maker import segment_path
from tests.support.node_on_disk import flip
from tests.support.oms_command import oms_here
from tests.support.process_logs import logged
from tests.unit.lab import saved_days

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(110),
    pytest.mark.usefixtures("binary_only"),
    pytest.mark.usefixtures("venue_restored"),
]

NODES = ("n1", "n2", "n3")


class Operator:
    """Types commands about one venue."""

    def __init__(self, data):
        self.data = data

    def __call__(self, *words, expect=0):
        """One command, and the exit code it must have."""
        done = oms_here(*words, environment={"OMS_DATA": str(self.data)})
        assert done.returncode == expect, done.stdout + done.stderr
        return done

    def lines(self, *words, expect=0):
        """The JSON lines that a command prints."""
        text = self(*words, "--json", expect=expect).stdout
        return [json.loads(line) for line in text.splitlines()]

    def snapshot(self, node, log_index):
        """Where a node's snapshot is."""
        return self.data / node / "snapshots" / f"{log_index:016x}.snapshot"


@pytest.fixture
def oms(tmp_path):
    """An operator; whatever still runs over the folder is ended."""
    path = tmp_path / "venue"
    yield Operator(path)
    if path.exists():
        Processes(path / "run", path / "logs").stop(["g1", *NODES], 5)


def test_log_and_snapshots_are_read_while_the_venue_runs(venue, tmp_path):
    """Looking needs no stop and changes nothing."""
    oms = Operator(venue.folder.path)
    # The leases of gateways that earlier tests have stopped must not end during this test.
    time.sleep(gateway_lease_ns(venue.folder.election_timeout_ms) / 1e9 + 0.5)
    oms("admin", "deposit", "GST", "1.5")
    oms("cluster", "health", "--exit-when-healthy", "--timeout", "20")
    found = json.loads(oms("cluster", "status", "--json").stdout)
    assert (found["verdict"], found["reasons"]) == ("healthy", [])
    assert [node["digest"] for node in found["nodes"]] == ["equal"] * 3
    assert found["leader_id"] in oms("cluster", "status").stdout

    (made,) = oms.lines("snapshot", "create")
    assert made["node_id"] != found["leader_id"], "a follower's pause is felt by nobody"
    (mine,) = oms.lines("snapshot", "create", "--node", found["leader_id"])
    assert mine["digest"] == made["digest"]
    listed = oms.lines("snapshot", "list")
    assert {(item["node_id"], item["digest"]) for item in listed} >= {
        (made["node_id"], made["digest"]),
        (mine["node_id"], made["digest"]),
    }
    oms("snapshot", "verify", "--replay")

    verified = oms.lines("log", "verify")
    assert [line["node_id"] for line in verified] == list(NODES)
    assert all(line["is_as_written"] for line in verified)
    assert {line["digest"] for line in verified} == {made["digest"]}
    last = oms.lines("log", "inspect", "--count", "1")[0]
    assert last["kinds"] == {"DEPOSIT_CASH": 1}
    assert last["commands"][0]["fields"]["amount"] == 15_000
    shown = oms("log", "inspect", "--index", str(last["log_index"])).stdout
    assert "amount=15000" in shown

    engine = make_engine("core")
    oms("log", "export", "--raw", "--out", str(tmp_path / "raw"))
    exported = [json.loads(line) for line in oms("log", "export", "--out", "-").stdout.splitlines()]
    ours = [line["log_index"] for line in exported if line["kind"] == "batch"]
    raw = (tmp_path / "raw").read_bytes()
    batches = split_entries(raw[read_header(tmp_path / "raw").size :])
    for damaged in raw[: -len(batches[-1])], raw[:-1] + bytes([raw[-1] ^ 1]):
        (tmp_path / "damaged").write_bytes(damaged)
        with pytest.raises(InvalidArgument, match=r"is truncated|do not match their checksum"):
            LogFile(tmp_path / "damaged")
    for log_index, batch in zip(ours, batches, strict=True):
        engine.apply(log_index, batch)
    assert f"{engine.digest():016x}" == made["digest"], "the exported log makes the same state"
    refused = oms("log", "export", "--out", str(tmp_path / "raw"), expect=1).stderr
    assert "the file already exists" in refused
    text = oms("log", "export", "--from", "3", "--to", "4", "--out", "-").stdout
    assert [json.loads(line)["log_index"] for line in text.splitlines()] == [3, 4]
    assert "key_hash=(hidden)" in oms("log", "inspect", "--index", "3").stdout


def test_a_backtests_database_is_unchanged_by_a_report_for_a_venue(venue, tmp_path):
    _, log = saved_days.saved_backtest(tmp_path, "99.99", "100.01", "100", time_zone="Asia/Tokyo")
    saved_days.oms("report fills --file", log, "--store", tmp_path)
    report = "report", "fills", "--format", "table", "--store", str(tmp_path)
    before = saved_days.oms(*report).stdout
    assert "19:00:01" in before
    Operator(venue.folder.path)(*report, expect=1)
    assert saved_days.oms(*report).stdout == before


def wait_for(condition, timeout_s=30.0):
    """Wait until a condition holds."""
    deadline = time.monotonic() + timeout_s
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_health_says_what_is_missing(venue):
    """One node down, two nodes down, and back."""
    oms, leader = Operator(venue.folder.path), venue.leader()
    first, second = [name for name in NODES if name != leader]
    assert venue.kill(first, signal.SIGKILL)
    assert venue.wait_gone(first, 20)
    done = oms("cluster", "health", expect=4)
    assert done.stdout.strip() == "degraded"
    assert f"{first}: does not respond" in done.stderr
    oms("cluster", "health", "--majority")
    oms("cluster", "status")
    assert venue.kill(second, signal.SIGKILL)
    assert venue.wait_gone(second, 20)
    # It takes an election time-out until the one that is left knows that it leads nobody.
    wait_for(lambda: not venue.statuses(20)[leader].accepting)
    done = oms("cluster", "health", "--majority", expect=3)
    assert done.stdout.strip() == "not accepting"
    assert f"{second}: does not respond" in done.stderr
    oms("up", "--no-projector")
    oms("cluster", "health", "--exit-when-healthy", "--timeout", "20")
    venue.stop()
    assert "start the stopped processes with `oms up`" in oms("cluster", "health", expect=3).stderr
    oms("cluster", "status", expect=3)
    for words in (("admin", "show", "directory"), ("cluster", "transfer")):
        assert "no node is running" in oms(*words, expect=3).stderr
    assert "no node responds" in oms("snapshot", "create", expect=1).stderr


def test_damage_is_found_and_a_snapshot_of_another_node_is_restored(oms, tmp_path):
    """The way of an operator from a doubt to a node that starts well again."""
    oms("up")
    oms("admin", "deposit", "GST", "2.5")
    oms("cluster", "health", "--exit-when-healthy", "--lag-max", "0", "--timeout", "20")
    (made,) = oms.lines("snapshot", "create", "--node", "n2")
    log_index = made["log_index"]
    backup = tmp_path / str(made["file"])
    shutil.copyfile(oms.snapshot("n2", log_index), backup)
    refused = oms("snapshot", "restore", str(backup), "--node", "n1", expect=1).stderr
    assert "node n1 is running" in refused
    oms("admin", "deposit", "GST", "3.5")
    oms("down")
    intact = {str(line["node_id"]): line for line in oms.lines("log", "verify")}
    assert all(line["is_as_written"] for line in intact.values())

    flip(oms.data / "n1" / "events.log", 128 * 9 + 32)
    (own,) = (oms.data / "n1" / "snapshots").glob("*.snapshot")
    flip(own, 200)
    segment = segment_path(oms.data / "n3" / "journal", 1)
    flip(segment, len(segment.read_bytes().rstrip(b"\0")) - 40)
    lines = {str(line["node_id"]): line for line in oms.lines("log", "verify", expect=1)}
    assert {name for name in NODES if lines[name]["is_as_written"]} == {"n2"}
    text = oms("log", "verify", expect=1).stdout
    assert "events, event 10, byte 1152 of events.log, generated by log index" in text
    assert f"snapshot, {own.name}: {own.name}: the state's checksum is wrong" in text
    assert f"journal, log index {intact['n3']['last_index']}: record" in text
    assert "no " in oms("snapshot", "list", "--node", "n1", expect=1).stdout
    oms("snapshot", "verify", "--node", "n1", expect=1)
    oms("snapshot", "verify", "--node", "n2", "--replay")
    assert "damaged at log index" in oms("log", "inspect", "--node", "n3", expect=1).stderr

    done = oms("snapshot", "restore", str(backup), "--node", "n1").stdout
    assert f"log index {log_index}" in done
    assert "events.log did not match" in done
    assert {path.name for path in (oms.data / "n1" / "set-aside").iterdir()} == {
        "events.log.1",
        f"{own.name}.1",
    }
    venue = LocalVenue.open(oms.data)
    for name in ("n1", "n2"):
        venue.start_node(name)
    oms("cluster", "health", "--majority", "--exit-when-healthy", "--timeout", "30")
    restored = [record["log_index"] for record in logged(venue, "n1", "snapshot_restored")]
    assert restored == [log_index]
    assert "no order gateway is available" in oms("cluster", "health", expect=3).stderr
    venue.stop()
    assert all(
        line["is_as_written"] for name in ("n1", "n2") for line in oms.lines(
            "log", "verify", "--node", name
        )
    )  # fmt: skip
