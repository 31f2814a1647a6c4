"""A reader of another node's archive receives at most 1.5 times the data that it lacks."""

import time
from contextlib import closing
from random import Random
from types import SimpleNamespace

import pytest

from oms.local.backup.filling import fill_entries
from oms.local.backup.remote_files import RemoteFiles, committed_entries
from oms.local.companions import log_source
from oms.messages import link
from oms.venue.node.events import stored_files
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.packed_file import pack_in_steps
from oms.venue.replication.stored_log import OWN_TYPE, LocalFiles, StoredLog

BATCH_BYTES = 4_000
LAST = 1_020  # Three segments are archived, and the fourth is nearly full.
MISSED = 750  # This entry is near the end of the third segment.


def batch_at(index):
    return Random(index).randbytes(BATCH_BYTES // 10).ljust(BATCH_BYTES, b"x")


def term_at(index):
    return 1 + index // 200  # The leader changes in every segment.


def entries_from(first, last=LAST):
    return [(index, batch_at(index)) for index in range(first, last + 1)]


def new_journal(node):
    node.mkdir()
    options = {"cluster_id": 7, "node_id": node.name, "segment_bytes": 1 << 20}
    DiskJournal.format(node / "journal", **options)
    journal = DiskJournal(node / "journal", **options)
    journal.setCurrentTerm(1_000, None)
    return closing(journal)


class CountingNode:
    node_ids = ("n1",)

    def __init__(self, path):
        self.path, self.sent_bytes = path, 0
        with new_journal(path) as journal:
            for index, batch in entries_from(1):
                while not journal.has_room(len(batch) + 1):
                    journal.sync()
                    time.sleep(0.001)
                journal.add(OWN_TYPE + batch, index, term_at(index))
            journal.sync()
            self.archived = journal.archive(path / "archive/20260101", LAST)
        self.first_index = StoredLog(LocalFiles(path)).extents[-1].first

    def compress(self, count):
        for segment in self.archived[:count]:
            list(pack_in_steps(segment, width=1))

    def ask(self, _name, request, *_):
        if isinstance(request, link.ReplayLog):
            first = max(request.from_index, self.first_index)
            last = min(first + 15, LAST)  # A real page is also a sixteenth of a segment.
            entries = [link.Entry(*entry) for entry in entries_from(first, last)]
            self.sent_bytes += len(entries) * BATCH_BYTES
            return link.Entries(entries, self.first_index, last, is_end=last == LAST)
        answer = stored_files.answer(self.path, request)
        self.sent_bytes += len(getattr(answer, "data", b""))
        return answer

    def ask_all(self, *_):
        status = {"role": "follower", "applied_index": LAST, "of_other_history": ()}
        return {"n1": SimpleNamespace(node_id="n1", **status)}

    def assert_economical(self, data_bytes):
        print(f"sent {self.sent_bytes / data_bytes:.2f} times the data")
        assert self.sent_bytes <= 1.5 * data_bytes


@pytest.fixture
def node(tmp_path):
    return CountingNode(tmp_path / "n1")


@pytest.mark.parametrize("journal_entries", [0, 10])
def test_a_new_node_does_not_fetch_the_entries_after_its_snapshot(node, tmp_path, journal_entries):
    node.compress(3)
    new, base = tmp_path / "n2", node.first_index - 1 + journal_entries
    with new_journal(new) as journal:
        journal.rebase(base, term_at(base))
        journal.sync()
    fill_entries(new, RemoteFiles(node, "n1"))
    assert list(committed_entries(LocalFiles(new), 2, base)) == entries_from(2, base)
    archived = sum(path.stat().st_size for path in node.path.glob("archive/*/*"))
    node.assert_economical(archived + journal_entries * BATCH_BYTES)


@pytest.mark.parametrize("is_compressed", [False, True])
def test_a_backup_does_not_fetch_the_segments_that_it_has(node, is_compressed):
    node.compress(3 if is_compressed else 0)
    assert list(committed_entries(RemoteFiles(node, "n1"), MISSED, LAST)) == entries_from(MISSED)
    node.assert_economical((LAST + 1 - MISSED) * BATCH_BYTES)


@pytest.mark.parametrize("is_compressed", [False, True])
def test_a_report_receives_the_journal_once(node, tmp_path, monkeypatch, is_compressed):
    node.compress(3 if is_compressed else 0)
    folder = SimpleNamespace(venue=SimpleNamespace(cluster_id="7"))
    venue = SimpleNamespace(folder=folder, nodes=["n1"], keys=None)
    monkeypatch.setattr(log_source.LocalVenue, "open", lambda _: venue)
    monkeypatch.setattr(log_source, "log_requests", lambda _: node)
    log = log_source.VenueLog(tmp_path, is_live=True)
    node.set_nodes = lambda _: None
    log._is_of_several, log._last = True, link.Entry(MISSED - 1, batch_at(MISSED - 1))
    assert list(log.entries(MISSED)) == entries_from(MISSED)
    node.assert_economical((LAST + 1 - MISSED) * BATCH_BYTES)
