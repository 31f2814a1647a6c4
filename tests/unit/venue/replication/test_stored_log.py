"""Entries are found, reported as missing and copied between nodes, as a simple model predicts."""

import shutil
import time
from contextlib import closing
from random import Random
from types import SimpleNamespace

import pytest

from oms.local.backup import remote_files
from oms.local.backup.filling import fill_entries
from oms.local.backup.remote_files import RemoteFiles, committed_entries
from oms.messages import link
from oms.venue.node.events import stored_files
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import JournalReader
from oms.venue.replication.stored_log import OWN_TYPE, LocalFiles, Position, StoredLog
from tests.support.journals import flip
from tests.support.seeds import seed_of_this_run

LAST = 120
COMMITTED = [(index, 2 * (1 + index // 25), bytes([index]) * 900) for index in range(1, LAST + 1)]


def write_node(node, draw, skipped=range(0)):
    """Write the log with detours of deposed leaders. A snapshot replaces the entries `skipped`."""
    node.mkdir()
    options = {"cluster_id": 7, "node_id": node.name, "segment_bytes": 1 << 14}
    DiskJournal.format(node / "journal", **options)
    with closing(DiskJournal(node / "journal", **options)) as journal:
        journal.setCurrentTerm(1_000, None)

        def add(batch, term):
            while not journal.has_room(len(batch) + 1):
                journal.sync()
                time.sleep(0.001)
            journal.add(OWN_TYPE + batch, journal.last_index + 1, term)

        for index, term, batch in COMMITTED[journal.last_index :]:
            if index == skipped.start or (
                index > 1 and index not in skipped and draw.random() < 0.05
            ):
                for _ in range(draw.randrange(1, 25)):
                    add(b"lost" * 200, term + 1)
                if index not in skipped:
                    journal.truncate_from(index)
            if index not in skipped:
                add(batch, term)
            elif index == skipped[-1]:
                journal.rebase(index, term)
        journal.sync()
        for day, index in enumerate((40, 80, 110), 20260101):
            journal.archive(node / "archive" / str(day), index)
    return node


def read(node):
    with JournalReader(
        node / "journal", cluster_id=7, node_id=node.name, archive=node / "archive"
    ) as reader:
        assert reader.damage is None
        return [(one.log_index, one.term, one.batch) for one in reader.entries(2)]


@pytest.mark.parametrize("number", range(6))
def test_each_node_in_turn_receives_exactly_the_committed_entries(tmp_path, number):
    seed = f"{seed_of_this_run()}-{number}"
    print(f"seed {seed}")
    draw = Random(seed)
    source = write_node(tmp_path / "n1", draw)
    for name in ("n2", "n3"):
        first = draw.randrange(2, 70)
        # The snapshot that replaces the entries of a deposed leader is from a later term.
        skipped = range(first, draw.randrange(first + 26, LAST))
        node = write_node(tmp_path / name, draw, skipped)
        assert StoredLog(LocalFiles(node)).base_index == skipped[-1]
        fill_entries(node, LocalFiles(source))
        assert StoredLog(LocalFiles(node)).gaps == []
        assert read(node) == COMMITTED[1:]
        assert fill_entries(node, LocalFiles(source)) == []
        shutil.rmtree(source)
        source = node


def test_a_damaged_excerpt_is_named(tmp_path):
    source = write_node(tmp_path / "n1", Random(1))
    node = write_node(tmp_path / "n2", Random(2), range(2, 100))
    excerpt = fill_entries(node, LocalFiles(source))[0]
    flip(excerpt, 100)
    with pytest.raises(JournalDamagedError, match=excerpt.name):
        read(node)


def test_days_that_were_moved_away_are_not_fetched_again(tmp_path):
    source, node = (write_node(tmp_path / name, Random(1)) for name in ("n1", "n2"))
    shutil.rmtree(node / "archive/20260101")
    assert fill_entries(node, LocalFiles(source), "20260102") == []
    assert fill_entries(node, LocalFiles(source))


@pytest.mark.parametrize("name", ["node.toml", "journal/vote", "..", "journal/../node.toml"])
def test_only_the_files_with_history_are_served(tmp_path, name):
    (tmp_path / "node.toml").touch()
    (tmp_path / "events.log").touch()
    assert stored_files.answer(tmp_path, link.ListStored(".")).names == ["events.log"]
    for request in (link.ListStored(name), link.ReadStored(name)):
        with pytest.raises(ValueError, match="the node's history"):
            stored_files.answer(tmp_path, request)


def remote(node):
    requests = SimpleNamespace(ask=lambda _name, request, *_: stored_files.answer(node, request))
    return RemoteFiles(requests, node.name)


@pytest.mark.parametrize("seed", range(3))
def test_a_partial_transfer_returns_no_truncated_entry(tmp_path, monkeypatch, seed):
    monkeypatch.setattr(remote_files, "PAUSE_S", 0)
    monkeypatch.setattr(remote_files, "JOURNAL_SEGMENT_BYTES", 1 << 14)
    for module in (remote_files, stored_files):
        monkeypatch.setattr(module, "PIECE_BYTES", 1 << 12)
    node = write_node(tmp_path / "n1", Random(seed))
    expected = [(index, batch) for index, _, batch in COMMITTED]
    for index, term, _ in COMMITTED[seed::3]:
        assert list(committed_entries(remote(node), index, LAST)) == expected[index - 1 :]
        log = StoredLog(remote(node), until=Position(index, term))
        assert [(one.log_index, one.batch) for one in log.entries(1, index)] == expected[:index]


def test_a_segment_that_was_completed_after_its_transfer_leaves_no_gap(tmp_path):
    node = write_node(tmp_path / "n1", Random(1))
    for path in node.glob("archive/*/segment-????????"):
        path.rename(node / "journal" / path.name)
    entry = next(StoredLog(LocalFiles(node)).entries(25))  # The term changes at this entry.
    contents = {path: path.read_bytes() for path in node.glob("journal/segment-????????")}
    current = node / "journal" / f"segment-{entry.segment:08}"
    current.write_bytes(contents[current][: entry.offset])
    for path, data in contents.items():
        if path > current:
            path.write_bytes(bytes(len(data)))
    files = remote(node)
    StoredLog(files)
    for path, data in contents.items():
        path.write_bytes(data)
    assert StoredLog(files).gaps == []


def test_the_files_of_a_node_that_was_emptied_meanwhile_are_rejected(tmp_path):
    node = write_node(tmp_path / "n1", Random(1))
    log = StoredLog(LocalFiles(node))
    shutil.rmtree(node)
    write_node(tmp_path / "n2", Random(1)).rename(node)
    with pytest.raises(OSError, match="was replaced"):
        list(log.entries())
