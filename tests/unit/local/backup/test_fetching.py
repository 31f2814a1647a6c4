"""The fetch of an archive ends only when no other node can supply the missing history."""

import io
import shutil
from types import SimpleNamespace

import msgspec
import pytest

from oms.admin.requests import NoAnswer, RequestRefused
from oms.datadir.folder import load_node
from oms.local.backup.fetching import fetch, peers_of
from oms.local.backup.filling import fill_snapshots
from oms.local.backup.remote_files import RemoteFiles
from oms.messages.link import Replaced
from oms.runtime.process_log import Log
from oms.venue.node.events import stored_files
from oms.venue.node.events.archive_fetch import EXIT_UNKNOWN_KEYS, MARKER, Task
from oms.venue.replication import snapshot_file
from oms.wire.transport import keys
from tests.support.backups import archive_a_day, entries_of

LOG = Log("n1", io.StringIO())


@pytest.fixture
def task(stopped, out):
    shutil.rmtree(archive_a_day(stopped, out))
    (stopped.node().path / MARKER).touch()
    status = SimpleNamespace(events_base=0, replaced=(), leader_id="n1", of_other_history=())
    return Task(load_node(stopped.folder, "n1"), status)


@pytest.mark.parametrize("error", [NoAnswer("n2"), RequestRefused("not now")])
def test_the_work_remains_until_the_other_node_responds(stopped, task, error):
    errors, marker = [error], stopped.node().path / MARKER

    def ask(name, request, *_):
        if errors:
            raise errors.pop()
        return stored_files.answer(stopped.node(name).path, request)

    sources = [RemoteFiles(SimpleNamespace(ask=ask), "n2")]
    assert (fetch(task, sources, LOG), marker.exists()) == (1, True)
    assert (fetch(task, sources, LOG), marker.exists()) == (0, False)
    batches = [one.batch for one in entries_of(stopped.node())]
    assert batches == [one.batch for one in stopped.entries]


def test_a_node_of_another_history_is_not_a_source(stopped, task):
    task.status.of_other_history = ("n2",)
    assert peers_of(task, LOG) == []
    assert fetch(task, [], LOG) == EXIT_UNKNOWN_KEYS
    assert (stopped.node().path / MARKER).exists()


def test_a_successor_is_a_source_once_its_key_is_known(stopped, task):
    public = keys.generate_apart(["n3"])["n3"].public
    address = msgspec.structs.astuple(task.settings.nodes[1])[1:]
    task.status.replaced = (Replaced("n2", "n3", *address, public.decode()),)
    assert peers_of(task, LOG) == []
    assert fetch(task, [], LOG) == EXIT_UNKNOWN_KEYS
    (stopped.folder.keys / keys.public_file(keys.node_name("n3"))).write_bytes(public)
    assert [one.node_id for one in peers_of(task, LOG)] == ["n3"]


@pytest.mark.parametrize("was_interrupted", [False, True])
def test_a_snapshot_that_two_days_share_is_not_fetched_again(tmp_path, was_interrupted):
    earlier, later, staging = (
        tmp_path / "archive" / name for name in ("20260105", "20260106", "fetching/incomplete")
    )
    for directory in (earlier, later, staging):
        directory.mkdir(parents=True)
    snapshot_file.write(later, snapshot_file.Snapshot(1, 7, 9, 0, b"state", 0, 9))
    (fetched,) = later.iterdir()
    if was_interrupted:
        (staging / fetched.name).hardlink_to(fetched)
    fill_snapshots(tmp_path, SimpleNamespace(names=lambda _: [fetched.name]), earlier.name)
    assert (earlier / fetched.name).samefile(fetched)
