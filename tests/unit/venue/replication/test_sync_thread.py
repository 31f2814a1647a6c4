"""The real thread that syncs a leader's journal."""

import errno
import itertools
import os
import select
import threading
from contextlib import closing

import pytest

from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_recovery import read_mark
from oms.venue.replication.sync_thread import SyncThread
from tests.support.raft_cluster import raise_fatal

OWNER = {"cluster_id": 7, "node_id": "n1", "segment_bytes": 1 << 20}


@pytest.fixture
def journal(tmp_path):
    DiskJournal.format(tmp_path / "journal", **OWNER)
    with closing(DiskJournal(tmp_path / "journal", **OWNER, on_fatal=raise_fatal)) as opened:
        yield opened


def append(journal):
    journal.add(b" entry", journal.last_index + 1, 0)
    journal.start_sync()


def use_thread(journal):
    """Make one sync on the loop seem to take a second, and return the thread's descriptor."""
    fd = journal.start_sync_thread(itertools.count().__next__)
    append(journal)
    assert journal.synced_index() == 1
    return fd


def finish(journal, fd):
    assert select.select([fd], [], [], 60)[0]
    journal.finish_sync()


def test_a_fast_disk_is_synced_on_the_loop(journal):
    journal.start_sync_thread(lambda: 0.0)
    for count in range(1, 4):
        append(journal)
        assert journal.synced_index() == count


def test_a_consistently_slow_disk_is_synced_on_the_thread(journal):
    journal.start_sync_thread(itertools.count(step=0.001).__next__)
    for _ in range(40):
        append(journal)
    assert journal.synced_index() == 32


def test_entries_are_appended_while_the_thread_syncs(journal):
    fd = use_thread(journal)
    for _ in range(2_000):
        journal.finish_sync()
        append(journal)
        assert journal.synced_index() < journal.last_index
    while journal.synced_index() < journal.last_index:
        finish(journal, fd)
    assert read_mark(journal.folder, 7) == 2_001


def test_a_sync_covers_only_the_records_before_its_start(journal, monkeypatch):
    fd, may_end = use_thread(journal), threading.Semaphore(0)
    monkeypatch.setattr(os, "fdatasync", lambda _fd: may_end.acquire(timeout=60), raising=False)
    for _ in range(3):
        append(journal)
        journal.finish_sync()
    assert read_mark(journal.folder, 7) == 1
    for synced in (2, 4):
        may_end.release()
        finish(journal, fd)
        assert journal.synced_index() == read_mark(journal.folder, 7) == synced


@pytest.mark.parametrize("is_native", [True, False])
def test_the_systems_error_reaches_the_caller(is_native, monkeypatch):
    if not is_native:
        monkeypatch.delattr(os, "fdatasync", raising=False)
    with closing(SyncThread()) as thread:
        thread.start(1 << 20)
        with pytest.raises(OSError, match=os.strerror(errno.EBADF)):
            thread.finish(wait=True)


def test_closing_ends_the_thread_although_a_child_has_its_descriptor():
    before, thread = set(threading.enumerate()), SyncThread()
    inherited = os.dup(thread.fd)
    thread.close()
    assert set(threading.enumerate()) <= before
    os.close(inherited)
