"""A resize on one host: interrupted at every step, rejected, and canceled."""

import errno
import itertools
import re
import shutil
import zlib
from contextlib import closing
from unittest.mock import patch

import pytest
from msgspec import msgpack
from msgspec.structs import asdict

from oms.cli import up_service
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import RESIZING_FILE, load_gateway, load_node, open_folder, open_unchecked
from oms.errors import StorageError
from oms.local.new_venue import format_folder
from oms.local.resize.directory import Directory
from oms.local.resize.one_host import resize_one_host
from oms.local.resize.request import Request
from oms.messages.link import Replaced
from oms.service import installed
from oms.service.units import TARGET_FILE
from oms.venue.node.recovery.snapshot_shelf import NodeFolder, stopped
from oms.venue.replication.raft_messages import Change
from oms.venue.replication.raft_session import members_hash
from oms.venue.replication.vote_file import VoteFile, read_vote
from oms.wire.transport import keys
from tests.hosts.loopback_site import oms
from tests.support.oms_command import oms_here
from tests.unit.local.resize import stopped_venues as venues
from tests.unit.local.resize.stopped_venues import log_of, majorities, owner_of, rejection


def make_venue(data, ends):
    format_folder(data, venues.CONFIG, node_count=len(ends))
    for number, end in enumerate(ends, 1):
        venues.write_log(data / f"n{number}", end)
    return data


def resize(data, count):
    return resize_one_host(Directory(open_unchecked(data)), Request(count))


def check_resized(data, names, log):
    folder = open_folder(data)
    assert majorities(data) == [names]
    assert [node.node_id for node in folder.venue.nodes] == names
    assert read_cluster(data).addresses == folder.venue.nodes == load_gateway(folder, "g1").nodes
    assert read_cluster(data).retired == folder.venue.retired
    known = keys.KeyFolder(folder.keys)
    assert {one for one in known.allowed().values() if "node" in one} == {
        f"node-{name}" for name in names
    }
    for name in names:
        assert load_node(folder, name).nodes == folder.venue.nodes
        assert log_of(data / name) == log
        vote = read_vote(data / name / "journal/vote", owner_of(data / name)["cluster_id"])
        assert (vote.term, vote.voted_for, vote.is_joining) == (venues.TERM + 1, None, False)
        assert known.pair(f"node-{name}")
    assert not (data / "new-nodes").exists()


@pytest.mark.parametrize(
    ("old_count", "new_count"),
    [
        (1, 3),
        (3, 1),
        *(pytest.param(*one, marks=pytest.mark.slow) for one in ((1, 5), (3, 5), (5, 3), (5, 1))),
    ],
)
def test_a_resize_can_be_repeated_after_every_step(tmp_path, old_count, new_count):
    data = make_venue(tmp_path / "venue", [7] * old_count)
    shutil.copytree(data, tmp_path / "original")
    names, log = [f"n{number + 1}" for number in range(new_count)], log_of(data / "n1")
    for number in itertools.count():
        with venues.interrupted_at(number):
            resize(data, new_count)
            break
        assert len(majorities(data)) <= 1
        with pytest.raises(StorageError, match="oms cluster resize"):
            open_folder(data)
        resize(data, new_count)
        check_resized(data, names, log)
        shutil.rmtree(data)
        shutil.copytree(tmp_path / "original", data)
    assert number > 10
    check_resized(data, names, log)
    assert resize(data, new_count) is None


def test_a_node_that_is_behind_is_removed_and_names_are_not_used_again(tmp_path):
    data = make_venue(tmp_path / "venue", [6, 7, 7])
    log = log_of(data / "n2")
    words = "cluster", "resize", 1, "--data", data
    assert "remove n1 and n3 instead" in rejection(data, *words, "--remove=n2", "--remove=n3")
    assert oms(*words) == "the nodes are now n2\n"
    check_resized(data, ["n2"], log)
    shutil.rmtree(data / "set-aside")
    assert oms("cluster", "resize", 3, "--data", data) == "the nodes are now n2, n4, n5\n"
    assert "never be used again" in rejection(
        data, "cluster", "replace", "n5", "n1", "--data", data
    )


def test_a_fenced_or_lost_node_can_leave_but_not_stay(tmp_path):
    data = make_venue(tmp_path / "venue", [7] * 5)
    log = log_of(data / "n2")
    with closing(VoteFile(data / "n1/journal/vote", owner_of(data / "n1")["cluster_id"])) as vote:
        vote.fence()
    shutil.rmtree(data / "n3")
    words = "cluster", "resize", 3, "--data", data
    assert "n1 has lost entries" in rejection(data, *words, "--remove=n3", "--remove=n4")
    assert "n3 is missing" in rejection(data, *words, "--remove=n1", "--remove=n4")
    oms(*words)
    check_resized(data, ["n2", "n4", "n5"], log)


def test_invalid_requests_change_nothing(tmp_path):
    data = make_venue(tmp_path / "venue", [7] * 3)
    for words, expected in {
        "4": "specify 1, 3 or 5",
        "": "no resize is in progress",
        "--cancel": "no resize is in progress",
        "1 --remove n2": "specify --remove 2 times",
        "1 --remove n2 --remove n9": "no node 'n9'",
        "5 --remove n2": "omit --remove",
        "3 --remove n2": "omit --remove",
        "5 --node n4=127.0.0.1": "only to a venue on several hosts",
    }.items():
        assert expected in rejection(data, "cluster", "resize", *words.split(), "--data", data)
    with stopped(NodeFolder(data / "n3", "n3", 0, "core")):
        assert "n3 is running" in rejection(data, "cluster", "resize", 1, "--data", data)
    oms("cluster", "replace", "n3", "n4", "--data", data)
    assert "n4 has not yet caught up" in rejection(data, "cluster", "resize", 5, "--data", data)


def test_after_a_full_disk_the_resize_can_be_canceled_or_finished(tmp_path):
    data = make_venue(tmp_path / "venue", [7])
    before, log = venues.contents(data / "n1"), log_of(data / "n1")
    for next_words in (["--cancel"], []):
        with patch("shutil.copyfile", side_effect=OSError(errno.ENOSPC, "No space left on device")):
            failed = oms_here("cluster", "resize", "3", "--data", str(data), environment={})
        assert "free disk space" in failed.stderr
        assert "another resize" in rejection(data, "cluster", "resize", 5, "--data", data)
        oms("cluster", "resize", *next_words, "--data", data)
        assert not (data / RESIZING_FILE).exists()
        assert (venues.contents(data / "n1") == before) == bool(next_words)
    check_resized(data, ["n1", "n2", "n3"], log)


def test_a_resize_that_has_retired_a_node_cannot_be_canceled(tmp_path):
    data = make_venue(tmp_path / "venue", [7] * 3)
    interruption = patch.object(Directory, "_relist", side_effect=venues.Interrupted)
    with interruption, pytest.raises(venues.Interrupted):
        resize(data, 1)
    assert "no longer be canceled" in rejection(
        data, "cluster", "resize", "--cancel", "--data", data
    )


def test_a_replacement_in_the_log_must_be_finished_first(tmp_path):
    data = make_venue(tmp_path / "venue", [7] * 3)
    by = Replaced(old="n3", key="", **asdict(open_folder(data).venue.nodes[2]) | {"node_id": "n4"})
    before = members_hash(frozenset({"n1", "n2", "n3"}))

    def store_change(log_index):
        body = msgpack.encode([Change(log_index, venues.TERM, False, before, by)])
        (data / "n1/journal/members").write_bytes(zlib.crc32(body).to_bytes(4, "little") + body)

    store_change(7)
    assert "member list n1, n2, n4" in rejection(data, "cluster", "resize", 1, "--data", data)
    store_change(8)  # This change never reached the journal.
    resize(data, 1)
    assert not (data / "n1/journal/members").exists()


def test_systemd_and_prometheus_get_the_new_nodes(tmp_path, monkeypatch):
    data, commands = make_venue(tmp_path / "venue", [7]), []
    (data / "cores.toml").write_text("matching = [1]\nshared = [0]\n")
    target = tmp_path / TARGET_FILE
    target.parent.mkdir(parents=True)
    monkeypatch.setattr(installed, "ROOT", tmp_path)
    monkeypatch.setattr(installed, "is_service", lambda _: True)
    monkeypatch.setattr(up_service.os, "geteuid", lambda: 0)
    monkeypatch.setattr(up_service, "own", lambda _: None)
    monkeypatch.setattr(up_service, "_systemctl", commands.append)
    done = oms_here("cluster", "resize", "3", "--data", str(data), environment={})
    assert "choose them again with --pin" in done.stderr
    assert re.findall(r"node@(\w+)", target.read_text()) == ["n1", "n2", "n3"]
    assert commands == ["daemon-reload"]
    assert re.findall(r'"(n\d)"', (data / "metrics.json").read_text()) == ["n1", "n2", "n3"]
