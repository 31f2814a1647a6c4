"""Every bulk write leaves at most one step unsynced, and none rests on a node's loop."""

import os
import random
import time
from itertools import pairwise

import pytest

from oms.local.backup import filling, generation
from oms.runtime import system
from oms.runtime.paced_writer import STEP_BYTES
from oms.venue.replication import snapshot_file
from oms.venue.replication.packed_file import pack_in_steps, read_file
from oms.venue.replication.raft_messages import InstallSnapshot
from oms.venue.replication.snapshot_receiver import SnapshotReceiver

DATA = random.Random(1).randbytes(3 * STEP_BYTES + 1_000)


def snapshot(folder):
    made = snapshot_file.Snapshot(1, 2, 3, 4, memoryview(DATA))
    return snapshot_file.read(snapshot_file.write(folder, made, time.sleep)).state


def received_snapshot(folder):
    receiver = SnapshotReceiver(folder, None, folder, cluster_id=1, report=None, on_fatal=None)
    for at in range(0, len(DATA), 200_000):
        receiver.take(InstallSnapshot(1, 2, 1, len(DATA), at, DATA[at : at + 200_000]))
    assert receiver.is_complete
    data = snapshot_file.path_of(folder / "installing", 2).read_bytes()
    receiver.drop()
    return data


def archive(folder):
    (folder / "plain").write_bytes(DATA)
    list(pack_in_steps(folder / "plain", width=1, rest=time.sleep))
    return read_file(folder / "plain.packed")


def backup(folder):
    (folder / "source").write_bytes(DATA)
    generation._copy(folder / "source", folder / "copy")
    return (folder / "copy").read_bytes()


def fetched_day(folder):
    filling._write(folder / "copy", [DATA])
    return (folder / "copy").read_bytes()


@pytest.mark.parametrize("write", [snapshot, received_snapshot, archive, backup, fetched_day])
@pytest.mark.parametrize("written_max", [len(DATA), 70_001], ids=["whole writes", "short writes"])
def test_a_large_file_is_synced_in_steps(tmp_path, monkeypatch, write, written_max):
    synced, rests, pwrite = [], [], os.pwrite
    monkeypatch.setattr(os, "pwrite", lambda fd, data, at: pwrite(fd, data[:written_max], at))
    monkeypatch.setattr(system, "sync_data", lambda fd: synced.append(os.fstat(fd).st_size))
    monkeypatch.setattr(time, "sleep", rests.append)
    monkeypatch.setattr(filling, "FREE_BYTES_MIN", 0)
    assert write(tmp_path) == DATA
    assert max(end - start for start, end in pairwise([0, *synced, len(DATA)])) <= STEP_BYTES
    assert len(rests) == (0 if write is received_snapshot else 3)
