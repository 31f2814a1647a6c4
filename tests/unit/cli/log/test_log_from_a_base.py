"""A log whose beginning is not kept: what `oms log` and `oms snapshot` do with it."""

import json
from datetime import UTC
from pathlib import Path

import pytest
from typer import Exit

from oms.cli import snapshot
from oms.cli.log import entries, node_choice
from oms.config import SettingsError
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal import DiskJournal
from tests.support.node_on_disk import NodeOnDisk
from tests.support.node_parts import CLUSTER_ID
from tests.support.raft_cluster import raise_fatal

BASE = 6


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> NodeFolder:
    """A stopped node that once took a leader's snapshot at index BASE in."""
    made = NodeOnDisk(tmp_path / "n1", snapshots_at=(BASE,))
    journal = DiskJournal(
        made.folder.journal,
        cluster_id=CLUSTER_ID,
        node_id="n1",
        segment_bytes=1 << 20,
        on_fatal=raise_fatal,
    )
    later = journal.entries(BASE + 1, 100, 1 << 20)
    journal.rebase(BASE, 1)
    for entry, log_index, term in later:
        journal.add(entry, log_index, term)
    journal.sync()
    journal.close()
    monkeypatch.setattr(node_choice, "present_nodes", lambda _data: [made.folder])
    monkeypatch.setattr(node_choice, "running_statuses", lambda _data: [])
    for module in (entries, snapshot):
        monkeypatch.setattr(module, "chosen_nodes", lambda _data, _node: [made.folder])
        monkeypatch.setattr(module, "venue_zone", lambda _data: UTC)
    return made.folder


def test_verify_replays_from_the_snapshot_at_the_base(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """The output has the log index at which the replay began."""
    entries.verify(folder.path, as_json=True)
    line = json.loads(capsys.readouterr().out)
    assert line["first_index"] == BASE + 1
    assert line["is_as_written"]
    entries.verify(folder.path)
    assert f"replayed from log index {BASE + 1}, because" in capsys.readouterr().out


def test_inspect_and_export_begin_where_the_log_does(
    folder: NodeFolder, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Asked for an earlier entry, both name the range that is kept."""
    out = tmp_path / "log.jsonl"
    with pytest.raises(SettingsError, match="add --partial"):
        entries.export(folder.path, out=out)
    assert not out.exists()
    entries.export(folder.path, out=out, partial=True)
    lines = [json.loads(line) for line in out.read_text().splitlines()]
    assert lines[0]["log_index"] == BASE + 1
    with pytest.raises(SettingsError, match=f"contains the entries from index {BASE + 1} to"):
        entries.export(folder.path, out=out, from_index=1)
    capsys.readouterr()
    with pytest.raises(Exit) as ended:
        entries.inspect(folder.path, from_index=BASE, count=1)
    assert ended.value.exit_code == 1
    assert f"contains the entries from index {BASE + 1} to" in capsys.readouterr().err
    entries.inspect(folder.path, count=1_000)
    assert capsys.readouterr().out.startswith(f"{BASE + 1}  term 1")


def test_snapshots_are_held_against_the_log_that_is_kept(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """The one at the base is where the replay begins; it is no fault that nothing is before."""
    snapshot.verify(folder.path, replay=True, as_json=True)
    assert json.loads(capsys.readouterr().out)["log_index"] == BASE
