"""A snapshot crosses a slow or interrupted link about once."""

import random
from collections import deque
from types import SimpleNamespace

import pytest

from oms.venue.replication import snapshot_file
from oms.venue.replication.port import SnapshotOffer
from oms.venue.replication.raft_messages import InstallReply
from oms.venue.replication.raft_transport import RankedNode
from oms.venue.replication.snapshot_receiver import SnapshotReceiver
from oms.venue.replication.snapshot_sender import SnapshotSender

PEER = RankedNode("n2", 1)
BYTES_PER_S = 5_000


class Transfer:
    """A sender and a receiver, with a link on which each piece takes several seconds."""

    def __init__(self, folder):
        self.folder, self.in_flight = folder, deque()
        self.now = self.free_at = self.sent_bytes = 0
        self.term = 1
        self.write_snapshot(7)
        journal = SimpleNamespace(base_index=5, last_index=9, term_at=lambda _: 1)
        hooks = {"report": pytest.fail, "on_fatal": pytest.fail}
        self.sender = SnapshotSender(self, journal, self, **hooks)
        self.receiver = SnapshotReceiver(folder, journal, folder, cluster_id=1, **hooks)

    def write_snapshot(self, log_index, seed=0):
        state = random.Random(seed).randbytes(400_000)
        self.path = snapshot_file.write(
            self.folder, snapshot_file.Snapshot(1, log_index, 0, 0, state)
        )

    def newest(self):
        return SnapshotOffer(int(self.path.stem, 16), self.path, self.path.stat().st_size)

    def send(self, _peer, message):
        self.sent_bytes += len(message.data)
        self.free_at = max(self.free_at, self.now) + len(message.data) / BYTES_PER_S
        self.in_flight.append((self.free_at, message))

    def run(self, seconds):
        for _ in range(seconds):
            self.now += 1
            while self.in_flight and self.in_flight[0][0] <= self.now:
                _, piece = self.in_flight.popleft()
                self.receiver.take(piece)
                if self.receiver.is_complete:
                    return
                reply = InstallReply(self.term, piece.log_index, self.receiver.next_offset, False)
                self.sender.on_reply(PEER, reply, self.now)
            self.sender.send(PEER, self.now, term=self.term)

    def finish(self):
        self.run(500)
        (copy,) = self.folder.glob("installing/*")
        assert copy.read_bytes() == (self.folder / copy.name).read_bytes()
        self.sender.close()
        self.receiver.drop()


@pytest.mark.parametrize("trouble", ["none", "ignored piece", "new connection", "new term"])
def test_the_progress_is_kept(tmp_path, trouble):
    transfer = Transfer(tmp_path)
    transfer.run(70)
    transfer.write_snapshot(8)
    if trouble != "none":
        transfer.in_flight.clear()
    if trouble == "new connection":
        transfer.sender.drop(PEER)
    if trouble == "new term":
        transfer.sender.close()
        transfer.term += 1
    transfer.finish()
    assert transfer.sent_bytes < 1.2 * transfer.path.stat().st_size


def test_another_file_with_the_same_index_and_size_is_not_mixed_in(tmp_path):
    transfer = Transfer(tmp_path)
    transfer.run(70)
    transfer.in_flight.clear()
    transfer.write_snapshot(7, seed=1)
    transfer.term += 1
    transfer.finish()
