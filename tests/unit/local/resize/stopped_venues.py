"""Stopped venues with a short log, and an observer that reads their files as a node would."""

import contextlib
import itertools
import os
import tomllib
from unittest.mock import patch

import msgspec

from oms.admin.samples import demo_config
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import JournalReader
from tests.support.journals import fill
from tests.support.oms_command import oms_here
from tests.support.raft_cluster import raise_fatal

CONFIG = msgspec.structs.replace(demo_config(1), users=[])
SEGMENT_BYTES = 16 << 10
LAST_INDEX, TERM = 7, 3


class Interrupted(BaseException):
    """The command was killed."""


@contextlib.contextmanager
def interrupted_at(number):
    """Interrupt the block after its rename with this number. Every step ends with a rename."""
    renames, rename = itertools.count(), os.rename

    def rename_and_count(*arguments):
        rename(*arguments)
        if next(renames) == number:
            raise Interrupted

    with patch("os.rename", rename_and_count), contextlib.suppress(Interrupted):
        yield


def settings_of(node):
    return tomllib.loads((node / "node.toml").read_text())


def owner_of(node):
    return {"cluster_id": int(settings_of(node)["cluster_id"], 16), "node_id": node.name}


def write_log(node, last_index=LAST_INDEX):
    journal = DiskJournal(
        node / "journal", **owner_of(node), segment_bytes=SEGMENT_BYTES, on_fatal=raise_fatal
    )
    with contextlib.closing(journal):
        fill(journal, journal.last_index + 1, last_index, TERM)
        journal.sync()


def log_of(node):
    with JournalReader(node / "journal", **owner_of(node)) as log:
        assert log.damage is None
        return [(entry.log_index, entry.term, entry.batch) for entry in log.entries()]


def majorities(root):
    """Return the member lists for which a majority of nodes below `root` could be started."""
    startable = {}
    for path in root.rglob("node.toml"):
        settings = settings_of(path.parent)
        members = tuple(node["node_id"] for node in settings["nodes"])
        startable.setdefault(members, set()).add(settings["node_id"])
    return [list(one) for one, names in startable.items() if len(names) > len(one) // 2]


def contents(root):
    files = (path for path in root.rglob("*") if path.is_file() and path.name != "lock")
    return {path: path.read_bytes() for path in files}


def rejection(root, *words):
    """Return the error of a command that must change nothing below `root`."""
    before = contents(root)
    done = oms_here(*map(str, words), environment={})
    assert done.returncode, done.stdout
    assert contents(root) == before
    return done.stderr
