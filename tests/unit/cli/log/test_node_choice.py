"""Without --node, `oms log` and `oms report` read the node that has the most."""

import json
import shutil
import zlib
from contextlib import closing
from datetime import UTC
from types import SimpleNamespace

import pytest

from oms.bounds import EVENT_BYTES
from oms.cli.log import entries, node_choice
from oms.cli.log.directory import kept_directory
from oms.cli.log.events import EventFilter, Form, events
from oms.config import VenueConfig
from oms.errors import StorageError
from oms.local.companions.log_source import VenueLog
from oms.local.new_venue import format_folder
from oms.local.node_folders import chosen_nodes
from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, Phase
from oms.messages.event_records import place_of
from oms.venue.node.events import day_checksum
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal import DiskJournal
from tests.support.node_parts import CLUSTER_ID, NOW_NS
from tests.support.raft_cluster import raise_fatal
from tests.unit.cli.log.test_log_events import TODAY, TOMORROW, Day, trade, use_stopped_nodes


def node(path, *, is_behind):
    """A node that is behind has stopped during the first day, after one of its two trades."""
    day = Day(path, path.name)
    trade(day, 1)
    if not is_behind:
        trade(day, 3)
        day.administer(ac.EndDay)
        day.say()  # The day ends when its orders have been swept.
        day.roll(TODAY)
        day.administer(ac.StartDay, TOMORROW, NOW_NS)
        day.administer(ac.SetPhase, 0, Phase.CONTINUOUS)
        trade(day, 5)
    day.end()
    return day.folder


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    made = [node(tmp_path / name, is_behind=name == "n1") for name in ("n1", "n2", "n3")]
    use_stopped_nodes(monkeypatch, *made)
    return made


def matches(tmp_path, capsys, day=None):
    assert events(tmp_path, None, EventFilter(day and str(day), fills=True), Form.JSON) == 0
    printed = capsys.readouterr()
    assert printed.err == ""
    return [json.loads(line)["match_id"] for line in printed.out.splitlines()[::2]]


@pytest.mark.parametrize("is_running", [False, True])
def test_a_node_that_is_down_and_behind_is_passed_over(
    nodes, tmp_path, capsys, monkeypatch, is_running
):
    with node_choice.open_log(nodes[2]) as reader:
        last_index = reader.last_index
    if is_running:
        event_seq = int.from_bytes(nodes[2].events.read_bytes()[-120:-112], "little")
        status = SimpleNamespace(event_seq=event_seq, applied_index=last_index)
        monkeypatch.setattr(node_choice, "running_statuses", lambda _data: [status])
    assert matches(tmp_path, capsys) == [3]
    assert matches(tmp_path, capsys, TODAY) == [1, 2]
    monkeypatch.setattr(entries, "venue_zone", lambda _data: UTC)
    entries.inspect(tmp_path, count=1, as_json=True)
    assert json.loads(capsys.readouterr().out)["log_index"] == last_index
    entries.export(tmp_path, out=tmp_path / "log.jsonl")
    assert f"n2: exported entries 1 to {last_index}" in capsys.readouterr().err


@pytest.mark.parametrize("damage", ["removed", "cut", "hole"])
def test_a_day_is_read_from_the_node_whose_archive_has_all_of_it(nodes, tmp_path, capsys, damage):
    file = nodes[1].path / "archive" / str(TODAY) / "events.log"
    data = file.read_bytes()
    file.write_bytes(data[:1024] + (bytes(512) + data[1536:] if damage == "hole" else b""))
    if damage == "removed":
        shutil.rmtree(file.parent)
    assert matches(tmp_path, capsys, TODAY) == [1, 2]


def store_checksums(folder):
    """Store what a node stores at a change of day, and when it stops."""
    yesterday = (folder.path / "archive" / str(TODAY) / "events.log").read_bytes()
    today = folder.events.read_bytes()
    base = len(yesterday) // EVENT_BYTES
    day_checksum.save(folder.path, base=0, event_seq=base, crc=zlib.crc32(yesterday))
    day_checksum.save(folder.path, base=900, event_seq=999, crc=0)  # This stands for a later day.
    event_seq = base + len(today) // EVENT_BYTES
    snapshot = snapshot_file.Snapshot(CLUSTER_ID, 99, event_seq, 0, b"", zlib.crc32(today), base)
    snapshot_file.write(folder.snapshots, snapshot)


@pytest.mark.parametrize(("day", "expected"), [(TODAY, [1, 2]), (TOMORROW, [3])])
def test_a_changed_fill_is_never_printed(nodes, tmp_path, capsys, monkeypatch, day, expected):
    directory = kept_directory(nodes[1])
    use_stopped_nodes(monkeypatch, *nodes[1:])
    monkeypatch.setattr(node_choice, "directory_of", lambda _data, _folder: directory)
    for folder in nodes[1:]:
        store_checksums(folder)
    assert matches(tmp_path, capsys, day) == expected
    wanted = EventFilter(str(day), fills=True)
    events(tmp_path, None, wanted, Form.CSV)
    intact = capsys.readouterr().out

    def change_a_price(folder):
        file = folder.events if day == TOMORROW else folder.path / f"archive/{TODAY}/events.log"
        data = bytearray(file.read_bytes())
        fill = data[::EVENT_BYTES].index(EventKind.ORDER_EXECUTED)
        data[fill * EVENT_BYTES + place_of("price") + 2] ^= 2
        file.write_bytes(data)

    change_a_price(nodes[1])
    assert events(tmp_path, None, wanted, Form.CSV) == 0
    printed = capsys.readouterr()
    assert printed.out == intact
    assert printed.err.startswith("n2: the events of 2026-09-2")
    assert "are damaged" in printed.err
    change_a_price(nodes[2])
    with pytest.raises(StorageError, match="are damaged on n3"):
        events(tmp_path, None, wanted, Form.CSV)
    assert capsys.readouterr().out == ""


def test_a_log_that_begins_later_is_passed_over(nodes, tmp_path, capsys):
    """The second node has started from a snapshot."""
    journal = DiskJournal(
        nodes[1].journal, cluster_id=CLUSTER_ID, node_id="n2", segment_bytes=1 << 20,
        on_fatal=raise_fatal,
    )  # fmt: skip
    later = journal.entries(5, 100, 1 << 20)
    journal.rebase(4, 1)
    for entry, log_index, term in later:
        journal.add(entry, log_index, term)
    journal.sync()
    journal.close()
    entries.export(tmp_path, out=tmp_path / "all.jsonl")
    assert "n3: exported entries 1 to" in capsys.readouterr().err
    entries.export(tmp_path, out=tmp_path / "later.jsonl", from_index=5)
    assert "n2: exported entries 5 to" in capsys.readouterr().err


def test_a_report_does_not_read_the_uncommitted_entries_of_a_former_leader(tmp_path):
    """n1 went down with entries of term 1 that the others have replaced in term 2."""
    data = tmp_path / "venue"
    format_folder(data, VenueConfig([], [], [], []), node_count=3, gateway_count=0)
    tails = {"n1": (1, [b"lost"] * 4), "n2": (2, [b"kept"] * 3), "n3": (2, [b"kept"] * 2)}
    for folder in chosen_nodes(data, None):
        journal = DiskJournal(
            folder.journal, cluster_id=folder.cluster_id, node_id=folder.node_id,
            segment_bytes=1 << 20, on_fatal=raise_fatal,
        )  # fmt: skip
        with node_choice.open_log(folder) as reader:
            first = reader.last_index + 1
        term, batches = tails[folder.node_id]
        journal.setCurrentTerm(term, None)
        for log_index, batch in enumerate(batches, first):
            journal.add(b"\x20" + batch, log_index, term)
        journal.sync()
        journal.close()
    with closing(VenueLog(data)) as log:
        assert list(log.entries(first)) == [(first, b"kept"), (first + 1, b"kept")]
