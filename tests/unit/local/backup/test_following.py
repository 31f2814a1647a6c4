"""`oms backup --follow`, with nodes that are played by the test."""

import io
import os
import shutil
from contextlib import closing, nullcontext
from types import SimpleNamespace

import msgspec
import pytest

from oms.admin.requests import NoAnswer, RequestRefused
from oms.bounds import EVENT_BYTES
from oms.check.chaos.disk.fuse import why_not
from oms.check.chaos.forgetful_disk import ForgetfulDisk
from oms.cli import backup_follow
from oms.config import NodeAddress, SettingsError
from oms.datadir.folder import to_toml
from oms.lab import Market
from oms.local.backup import backup_key
from oms.local.backup.checking import verify
from oms.local.backup.copying import _refuse_lost_events
from oms.local.backup.destination import held_for_following, mark_as_followed
from oms.local.backup.followed import Appender, time_of_batch
from oms.local.backup.following import Follower
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.local.backup.remote_files import RemoteFiles
from oms.local.backup.watching import Watch
from oms.messages import link
from oms.runtime.process_log import Log
from oms.venue.node.engine import make_engine
from oms.venue.node.events import stored_files
from oms.venue.replication.journal_reader import no_progress
from oms.venue.replication.stored_log import StoredLog
from oms.wire.transport import keys
from tests.support.backups import convert_to_format_1
from tests.support.seeds import seed_of_this_run
from tests.unit.local.backup.test_damage import Killed, each_damage, interrupt

ENTRIES_AT_ONCE = 7


class Nodes:
    """n1 leads. Each node has applied the log up to `applied`, and has it from `first` on."""

    node_ids = ("n1", "n2")
    foreign = ()

    def __init__(self, stopped):
        self.archives, self.replaced = {}, ()
        self._entries = stopped.entries
        self.applied = dict.fromkeys(self.node_ids, stopped.last_index)
        self.first = dict.fromkeys(self.node_ids, 1)
        self.down, self.leader, self.served = set(), "n1", []
        engine, self.digests = make_engine("core"), {}
        for entry in stopped.entries:
            if entry.is_ours:
                engine.apply(entry.log_index, entry.batch)
            self.digests[entry.log_index] = f"{engine.digest():016x}"

    def ask(self, name, request, _answer, _timeout_s):
        if name in self.down:
            raise NoAnswer(name)
        if isinstance(request, link.ListStored | link.ReadStored):
            if name not in self.archives:
                raise RequestRefused("its files cannot be read")
            return stored_files.answer(self.archives[name], request)
        applied = self.applied[name]
        if isinstance(request, link.GetStatus):
            return SimpleNamespace(
                node_id=name,
                replaced=self.replaced,
                of_other_history=self.foreign,
                accepting=name == self.leader,
                applied_index=applied,
                digest=self.digests[applied],
            )
        start = max(request.from_index, self.first[name])
        last = min(applied, start + ENTRIES_AT_ONCE - 1)
        found = [link.Entry(one.log_index, one.batch) for one in self._entries[start - 1 : last]]
        self.served += [name] * bool(found)
        return link.Entries([one for one in found if one.batch], self.first[name], last)

    def ask_all(self, request, answer, timeout_s):
        return {
            name: None if name in self.down else self.ask(name, request, answer, timeout_s)
            for name in self.node_ids
        }


@pytest.fixture
def nodes(stopped):
    return Nodes(stopped)


def follow(out, nodes):
    """Run one round as a new process would, and return the follower."""
    with held_for_following(out), open(os.devnull, "w") as sink:  # noqa: PTH123
        _, kept, end, engine, _ = verify(out, no_progress)
        with closing(Appender(out, kept, end)) as appender:
            mark_as_followed(out, kept)
            follower = Follower(nodes, appender, engine, Log("backup", sink))
            follower.run_round()
    return follower


@pytest.fixture
def base(stopped, out):
    return stopped.back_up(out, stopped.middle_index)


@pytest.mark.usefixtures("base")
def test_a_restart_resumes_and_every_reader_sees_the_followed_entries(
    stopped, out, nodes, tmp_path
):
    nodes.applied = dict.fromkeys(nodes.node_ids, stopped.middle_index + 10)
    follow(out, nodes)
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.middle_index + 10
    nodes.applied = dict.fromkeys(nodes.node_ids, stopped.last_index)
    follow(out, nodes)
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
    assert set(nodes.served) == {"n2"}
    assert Market.open(out).book("ALDER") == Market.open(stopped.folder.path).book("ALDER")


def test_the_events_of_followed_entries_are_not_dropped(stopped, out, nodes, base, tmp_path):
    follow(out, nodes)
    copied, other = base.node(out).events.read_bytes(), tmp_path / "other"
    node = stopped.back_up(other).node(other)
    (node.path / "archive/20260102").mkdir(parents=True)
    (node.path / "archive/20260102/events.log").write_bytes(copied)
    node.events.write_bytes(node.events.read_bytes()[len(copied) + 2 * EVENT_BYTES :])
    first = len(copied) // EVENT_BYTES + 1
    with pytest.raises(SettingsError, match=f"has events {first:,} to {first + 1:,}, which"):
        _refuse_lost_events(out, verify(out, no_progress).kept, node, no_progress)


@pytest.mark.usefixtures("base")
def test_a_restore_can_stop_within_the_followed_entries(stopped, out, nodes, tmp_path):
    follow(out, nodes)
    entry = stopped.entries[stopped.middle_index + 4]
    wanted = RestoreOptions(time_of_batch(entry.batch))
    restored = open_backup(verify(out, no_progress), tmp_path / "new", wanted, no_progress)
    assert restored.log_index == entry.log_index + 1


@pytest.mark.usefixtures("base")
@pytest.mark.parametrize("trouble", ["down", "behind", "archived"])
def test_the_leader_serves_what_the_other_node_cannot(stopped, out, nodes, trouble):
    if trouble == "down":
        nodes.down.add("n2")
    elif trouble == "behind":
        nodes.applied["n2"] = 5
    else:
        nodes.first["n2"] = stopped.last_index
    follow(out, nodes)
    assert verify(out, no_progress).end.log_index == stopped.last_index


@pytest.mark.usefixtures("base")
def test_only_a_leader_resets_the_lag(stopped, out, nodes):
    """The backup ends half an hour ago."""
    nodes.leader = None
    follower = follow(out, nodes)
    assert verify(out, no_progress).end.log_index == stopped.last_index
    assert follower.lag_s > 600
    assert "behind" in follower.why_not_ready()
    nodes.leader = "n1"
    assert follow(out, nodes).lag_s < 600


@pytest.mark.usefixtures("base")
def test_a_gap_is_reported(stopped, out, nodes, monkeypatch):
    index_files = StoredLog.__init__

    def without_the_archive(log, files, *more, **options):
        index_files(log, files, *more, **options)
        if isinstance(files, RemoteFiles):
            log.base_index = stopped.middle_index + 1

    monkeypatch.setattr(StoredLog, "__init__", without_the_archive)
    nodes.archives = dict.fromkeys(nodes.node_ids, stopped.node().path)
    nodes.first = dict.fromkeys(nodes.node_ids, stopped.middle_index + 2)
    with pytest.raises(SettingsError, match="the nodes have archived the entries"):
        follow(out, nodes)
    assert verify(out, no_progress).end.log_index == stopped.middle_index


@pytest.mark.usefixtures("base")
def test_entries_of_another_history_are_not_stored(stopped, out, nodes):
    nodes.applied = dict.fromkeys(nodes.node_ids, stopped.middle_index + 3)
    nodes.digests[stopped.middle_index + 3] = "0" * 16
    with pytest.raises(SettingsError, match="the venue has another history"):
        follow(out, nodes)
    assert verify(out, no_progress).end.log_index == stopped.middle_index


@pytest.mark.usefixtures("base")
def test_an_ordinary_backup_must_include_the_followed_entries(stopped, out, nodes, tmp_path):
    follow(out, nodes)
    with pytest.raises(SettingsError, match="is newer than the venue"):
        stopped.back_up(out, stopped.last_index - 1)
    assert not stopped.back_up(out).is_followed
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


@pytest.mark.usefixtures("base")
def test_a_followed_backup_has_only_one_writer(stopped, out, nodes):
    with held_for_following(out):
        with pytest.raises(SettingsError, match="another `oms backup --follow` is writing"):
            follow(out, nodes)
        with pytest.raises(SettingsError, match="stop `oms backup --follow`"):
            stopped.back_up(out)


def test_an_invalid_address_in_a_key_directory_is_named(stopped, out, tmp_path):
    kept = stopped.back_up(out)
    node = NodeAddress("n1", *["127.0.0.1:1"] * 4, router="")
    key_nodes = backup_key.Nodes(kept.cluster_id, [node])
    (tmp_path / backup_key.NODES_FILE).write_text(to_toml(key_nodes))
    with pytest.raises(SettingsError, match="n1, router: '' has no port"):
        backup_key.connect(tmp_path, kept)


def test_format_1_is_not_followed(out, nodes, base):
    convert_to_format_1(out, base)
    with pytest.raises(SettingsError, match="it has format 1"):
        follow(out, nodes)


def test_damage_to_the_followed_entries_is_named(out, nodes, base):
    follow(out, nodes)
    followed = base.content(out) / "followed"
    for path in each_damage(followed):
        if path.name == "end.toml" and path.exists() and path.read_bytes().endswith(b'"'):
            continue  # Only the last line end is missing.
        with pytest.raises(SettingsError, match=path.name):
            verify(out, no_progress)
    shutil.rmtree(followed)
    with pytest.raises(SettingsError, match=r"end\.toml is missing"):
        verify(out, no_progress)


@pytest.mark.timeout(400)
def test_a_power_cut_at_any_operation_leaves_a_backup_that_resumes(stopped, nodes, tmp_path):
    if reason := why_not():
        pytest.skip(reason)
    seed = int(seed_of_this_run())
    print(f"seed {seed}")
    last = stopped.middle_index + 2 * ENTRIES_AT_ONCE
    nodes.applied = dict.fromkeys(nodes.node_ids, last)
    (tmp_path / "disk").mkdir()
    ends = []
    with closing(ForgetfulDisk.over(tmp_path / "disk")) as disk:

        def cut(*, is_first):
            if is_first:
                disk.cut(seed + len(ends))
            raise Killed

        is_finished = False
        while not is_finished:
            out = disk.mountpoint / str(len(ends))
            stopped.back_up(out, stopped.middle_index)
            with pytest.MonkeyPatch.context() as patch:
                interrupt(patch, len(ends), cut)
                try:
                    follow(out, nodes)
                    is_finished = True
                except Killed:
                    pass
            if is_finished:
                disk.forget()
            disk.restore()
            ends.append(verify(out, no_progress).end.log_index)
            follow(out, nodes)
            assert verify(out, no_progress).end.log_index == last
    assert ends[0] == stopped.middle_index
    assert ends[-1] == last


@pytest.mark.usefixtures("base")
def test_archived_entries_come_from_a_node_that_has_them(stopped, out, nodes, tmp_path):
    nodes.first = dict.fromkeys(nodes.node_ids, stopped.last_index - 3)
    nodes.archives["n1"] = stopped.node().path
    follow(out, nodes)
    assert len(nodes.served) <= len(nodes.node_ids), "the journal came with the archive"
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


@pytest.mark.usefixtures("base")
def test_a_backup_that_is_moved_to_another_disk_stays_valid(stopped, out, nodes, tmp_path):
    _, kept, end, engine, _ = verify(out, no_progress)
    with closing(Appender(out, kept, end)) as appender:
        mark_as_followed(out, kept)
        copy = shutil.copytree(out, tmp_path / "copy")
        shutil.rmtree(out)
        out.symlink_to(copy)
        with pytest.raises(SettingsError, match="deleted, moved or replaced"):
            Follower(nodes, appender, engine, Log("backup", io.StringIO())).run_round()
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.middle_index


def test_damage_to_any_file_is_noticed_without_a_new_entry(base, out, nodes):
    follow(out, nodes)
    _, kept, end, _, _ = verify(out, no_progress)
    names = [*(file.path for file in base.files), "followed/entries", "followed/end.toml"]
    for path in (out / "backup.toml", *(base.content(out) / name for name in names)):
        data, watch = path.read_bytes(), Watch(out)
        with closing(Appender(out, kept, end)) as appender:
            path.write_bytes(b"?" + data)
            with pytest.raises(SettingsError, match=path.name):
                (appender if path.parent.name == "followed" else watch).check()
        path.write_bytes(data)


def test_the_process_continues_from_the_successor_of_a_node(
    stopped, base, out, nodes, tmp_path, monkeypatch
):
    key, venue = tmp_path / "key", stopped.folder.venue
    backup_key.create_key(key, stopped.folder.keys, backup_key.Nodes(venue.cluster_id, venue.nodes))
    public = keys.generate_apart(["n3"])["n3"].public.decode()
    address = msgspec.structs.astuple(venue.nodes[1])[1:]
    nodes.replaced = (link.Replaced("n2", "n3", *address, public),)
    nodes.applied = {"n1": base.log_index - 1, "n2": base.log_index, "n3": stopped.last_index}
    nodes.first["n3"], connect = 1, backup_key.connect

    def connect_to_the_played_nodes(*arguments):
        with connect(*arguments) as real:
            nodes.node_ids = real.node_ids
        nodes.leader = nodes.node_ids[-1]
        return nullcontext(nodes)

    monkeypatch.setattr(backup_key, "connect", connect_to_the_played_nodes)
    is_stopped = iter([False, True])
    stop = SimpleNamespace(is_set=lambda: False, wait=lambda _: next(is_stopped))
    monkeypatch.setattr(backup_follow, "_stop_signal", lambda: nullcontext(stop))
    backup_follow.follow(out, key, None)
    assert set(nodes.served) == {"n3"}
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
