"""An offline backup needs only an intact journal, and `oms log verify` finds a short archive."""

import errno
import os
import shutil
from collections import deque
from contextlib import closing

import pytest

from oms.bounds import EVENT_BYTES
from oms.lab import made_up_past
from oms.local.backup import generation
from oms.local.backup.checking import verify
from oms.local.backup.kept import read_backup
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.local.backup.rebuilding import Rebuilder
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import no_progress
from oms.venue.replication.packed_file import pack_in_steps
from tests.support.backups import StoppedVenue
from tests.support.journals import flip
from tests.support.oms_command import oms_here
from tests.unit.local.backup.test_recovery import run


class Survivor:
    """The only node that is left. It has archived three days, with most of their log."""

    def __init__(self, path, monkeypatch):
        monkeypatch.setattr(made_up_past, "STEP_S", 900)
        self.venue = venue = StoppedVenue(path / "venue", monkeypatch, hours=73)
        self.node, self.out = venue.node(), path / "backup"
        shutil.rmtree(venue.node("n2").path)
        with closing(Rebuilder(self.node, 0)) as state:
            ends = [
                one.log_index - 1 for one in venue.entries if state.apply(one.log_index, one.batch)
            ]
            state.finish()
            self.digest = f"{state.engine.digest():016x}"
        self.days = sorted((self.node.path / "archive").iterdir())
        with closing(venue.journal()) as journal:
            for day, end in zip(self.days, ends, strict=True):
                journal.archive(day, end)
            assert journal.base_index
            self.base_index = journal.base_index
        self.events = event_logs(self.node.path)

    def name(self, path):
        return str(path.relative_to(self.node.path))

    def back_up(self):
        """Return the output and the backup's event logs, after checking the backup's state."""
        printed = run(
            "backup", self.out, "--offline", "--partial", "--data", self.venue.folder.path
        )
        kept = read_backup(self.out)
        assert (kept.log_index, kept.digest) == (self.venue.last_index, self.digest)
        new = self.out.with_name("new")
        open_backup(verify(self.out, no_progress), new, RestoreOptions(), no_progress)
        assert "n1: intact;" in run("log", "verify", "--data", new, "--node", "n1")
        return printed, event_logs(kept.node(self.out).path)

    def differences(self):
        words = "log", "verify", "--data", str(self.venue.folder.path), "--node", "n1"
        done = oms_here(*words, environment={})
        assert done.returncode == 1, done.stdout
        return done.stdout


def event_logs(node):
    return {str(path.relative_to(node)): path.read_bytes() for path in node.rglob("events.log")}


@pytest.fixture
def survivor(tmp_path, monkeypatch):
    return Survivor(tmp_path, monkeypatch)


def test_intact_files_are_copied_without_a_remark(survivor):
    printed, events = survivor.back_up()
    assert events == survivor.events
    assert "not usable" not in printed


def test_damaged_event_logs_and_snapshots_are_rebuilt_or_omitted(survivor, monkeypatch):
    flipped, short, packed = (day / "events.log" for day in survivor.days[:3])
    flip(flipped, 5 * EVENT_BYTES + 72)
    os.truncate(short, short.stat().st_size - EVENT_BYTES)
    deque(pack_in_steps(packed, width=EVENT_BYTES), 0)
    os.truncate(packed.with_name("events.log.packed"), 100)
    snapshots = list(survivor.node.path.rglob("*.snapshot"))
    for snapshot in snapshots:
        flip(snapshot, 200)
    found = survivor.differences()
    assert f"{survivor.name(short)}: the file ends at event" in found
    assert f"{survivor.name(packed)}.packed: the file cannot be read" in found
    copy = generation._copy

    def fail_for_current_day(source, target):
        if source == survivor.node.events:
            raise OSError(errno.EIO, "Input/output error")
        copy(source, target)

    monkeypatch.setattr(generation, "_copy", fail_for_current_day)
    printed, events = survivor.back_up()
    assert events == survivor.events
    for path in (flipped, short, packed, survivor.node.events, *snapshots):
        assert f"n1: {survivor.name(path)} was not usable, and is rebuilt from the log" in printed
    assert "the backup lacks" not in printed


def test_a_day_that_the_log_cannot_rebuild_is_omitted(survivor):
    segment = min(survivor.node.path.glob("archive/*/segment-*"))
    flip(segment, 700)
    events = survivor.days[0] / "events.log"
    os.truncate(events, 2 * EVENT_BYTES)
    printed, stored = survivor.back_up()
    for path in (segment, events):
        assert f"n1: {survivor.name(path)} was not usable, and is omitted" in printed
    assert "warning: the backup lacks log entries 1 to" in printed
    assert "warning: the backup lacks the event log of the trading days before" in printed
    del survivor.events[survivor.name(events)]
    assert stored == survivor.events


@pytest.mark.parametrize("has_events", [True, False])
def test_one_snapshot_from_within_the_day_is_enough(survivor, has_events):
    """A node that has installed the leader's snapshot has no earlier state."""
    shutil.rmtree(survivor.node.path / "archive")
    min(survivor.node.snapshots.iterdir()).unlink()
    if not has_events:
        flip(survivor.node.events, 72)
    printed, stored = survivor.back_up()
    assert stored == {"events.log": survivor.events["events.log"] if has_events else b""}
    assert ("the current day's events up to" in printed) != has_events


def test_a_day_that_is_rebuilt_only_in_part_is_named(survivor, tmp_path):
    node = survivor.node
    other = NodeFolder(tmp_path / "other", node.node_id, node.cluster_id, node.engine)
    other.path.mkdir()
    with closing(Rebuilder(other, 0)) as state:
        for one in survivor.venue.entries:
            if one.log_index <= survivor.base_index:
                state.apply(one.log_index, one.batch)
        state.finish()
        lost_seq = state.engine.event_seq
    shutil.rmtree(node.path / "archive")
    shutil.rmtree(node.snapshots)
    node.snapshots.mkdir()
    shutil.copy(max(other.snapshots.iterdir()), node.snapshots)
    printed, stored = survivor.back_up()
    name = min(stored)
    assert survivor.events[name].endswith(stored[name])
    assert survivor.events[name] != stored[name]
    rebuilt = f"rebuilt from the log, starting at event {lost_seq + 1:,}"
    assert f"n1: {name} was not usable, and is {rebuilt}" in printed
    assert f"n1: an earlier day's events up to {lost_seq:,} are lost" in printed
    assert printed.count("starting at event") == 1
