"""When the system has no file left: a request or a moment is lost, never the node."""

import errno
import os
import threading
from pathlib import Path

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.messages import link
from oms.messages.enums import EventKind
from oms.messages.link import ANSWER, REFUSAL
from oms.venue.node.recovery.snapshots import Snapshots
from oms.venue.replication import segment_maker
from tests.support.journals import entry, fill, make, reopen
from tests.support.node_parts import CLUSTER_ID, event, login, silent_log
from tests.support.node_replica import OneReplica
from tests.support.surroundings import no_file_left

encode = msgspec.msgpack.Encoder().encode


def test_outputs_are_written_indexed_and_replayed(leader: OneReplica) -> None:
    """The first reader after each entry needs the file's new part."""
    leader.index.catch_up()
    with no_file_left():
        for _ in range(3):
            first = leader.event_log.event_seq + 1
            leader.apply(login())
            leader.index.catch_up()
            assert leader.index.lag == 0
            last = leader.event_log.records()[-1]
            assert last["event_seq"] == leader.event_log.event_seq >= first
            assert last["kind"] == EventKind.SESSION_LOGGED_IN


def test_views_outlive_the_map_they_were_made_of(leader: OneReplica) -> None:
    """Another one takes its place as the file grows."""
    before = leader.event_log.records()
    copy = before.tobytes()
    for number in range(leader.event_log.event_seq + 1, leader.event_log.event_seq + 4_000):
        leader.event_log.append(event(EventKind.COMMAND_IGNORED, number))
    assert len(leader.event_log.records()) * EVENT_BYTES > len(copy)
    assert before.tobytes() == copy
    with pytest.raises(ValueError, match="read-only"):
        before["kind"][0] = 1


def test_a_snapshot_fails_and_the_next_one_does_not(one: OneReplica, tmp_path: Path) -> None:
    made = Snapshots(
        tmp_path, engine=one.engine, event_log=one.event_log, cluster_id=CLUSTER_ID, turn=0,
        node_count=3, say=silent_log(),
    )  # fmt: skip
    told: link.SnapshotMade | link.Refusal | None = None
    with no_file_left():
        made.start()
        while told is None:
            told = made.finish()
    assert isinstance(told, link.Refusal)
    assert "Too many open files" in told.reason
    made.stop()
    assert list(tmp_path.glob("*.snapshot"))


def test_a_snapshot_is_written_without_a_thread(
    one: OneReplica, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A container may limit the number of threads."""

    def refuse(_: threading.Thread) -> None:
        raise RuntimeError("can't start new thread")

    made = Snapshots(
        tmp_path, engine=one.engine, event_log=one.event_log, cluster_id=CLUSTER_ID, turn=0,
        node_count=3, say=silent_log(),
    )  # fmt: skip
    monkeypatch.setattr(threading.Thread, "start", refuse)
    made.start()
    told = made.finish()
    assert isinstance(told, link.SnapshotMade)
    assert (tmp_path / told.file).exists()
    assert not made.is_writing


@pytest.mark.parametrize("number", [errno.EMFILE, errno.ENFILE, errno.ENOMEM])
def test_a_request_that_needs_a_file_is_refused(
    leader: OneReplica, monkeypatch: pytest.MonkeyPatch, number: int
) -> None:
    """Older days are in files of their own. A disk's fault is not hidden so."""

    def fail(*_: object) -> None:
        raise OSError(number, os.strerror(number))

    request = [b"somebody", b"1", encode(link.GetStatus())]
    with monkeypatch.context() as patch:
        patch.setattr(leader.queries, "answer", fail)
        leader.router.incoming.append(request)
        leader.requests.on_readable(0)
        number, refused = errno.EIO, leader.router.take()
        leader.router.incoming.append(request)
        with pytest.raises(OSError, match="Input/output"):
            leader.requests.on_readable(0)
    assert refused[0][2] == REFUSAL
    assert b"try again later" in refused[0][3]
    leader.router.incoming.append(request)
    leader.requests.on_readable(0)
    assert leader.router.take()[0][2] == ANSWER


def test_the_journal_waits_for_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its next segment is there, and cannot be opened for a while; nor can one be made."""
    monkeypatch.setattr(segment_maker, "_RETRY_S", 0.01)
    journal = make(tmp_path / "j", 16_384)
    fill(journal, 1, 100)
    with no_file_left() as give_back:
        threading.Timer(0.3, give_back).start()
        fill(journal, 101, 1_000)
        journal.sync()
    number = journal.position[0]
    journal.close()
    assert number > 3
    again = reopen(tmp_path / "j", 16_384)
    assert again[:] == [entry(index) for index in range(1, 1_001)]
    again.close()
