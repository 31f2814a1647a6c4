"""The leader's side of snapshot installation: the newest snapshot's file, a piece at a time.

Called by replicator.py for a follower that needs an entry the journal no longer has. Promises: one
piece is on its way to a follower, no more; a file is opened once for a connection, so it is one
file from the first byte to the last whatever happens to its name; the next piece begins where the
follower's copy ends. A snapshot that does not join this journal is not sent. A piece is never
repeated on its connection, and a new connection continues with the same file if it still exists.
"""

import os
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final, NoReturn

from oms import bounds
from oms.venue.replication.errors import SCARCE, Report
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.port import SnapshotOffer, SnapshotSource
from oms.venue.replication.raft_messages import InstallReply, InstallSnapshot
from oms.venue.replication.raft_transport import RaftTransport, RankedNode

AGAIN_S: Final = 1.0  # After this time, a follower is reminded, or a failed transfer begins again.
PIECE_BYTES_MIN: Final = 16 << 10
_QUEUE_S: Final = 0.1  # Heartbeats wait behind a piece, so it should occupy the link only briefly.
_SAY_AGAIN_S: Final = 10.0


@dataclass(slots=True)
class _Sending:
    term: int
    log_index: int
    log_term: int
    fd: int
    file_bytes: int
    offset: int = 0
    sent_to: int = 0  # The end of the piece in flight. It equals `offset` if there is none.
    sent_at_s: float = 0.0
    piece_bytes: int = PIECE_BYTES_MIN
    fastest_s: float = float("inf")

    def continue_at(self, offset: int, now: float) -> None:
        """Move to the end of the follower's copy, and fit the next piece to the link's speed."""
        self.offset = self.sent_to = offset
        elapsed_s = now - self.sent_at_s
        self.fastest_s = min(self.fastest_s, elapsed_s)
        if elapsed_s > self.fastest_s + _QUEUE_S:
            self.piece_bytes = max(self.piece_bytes // 2, PIECE_BYTES_MIN)
        else:
            self.piece_bytes = min(self.piece_bytes * 2, bounds.SNAPSHOT_CHUNK_BYTES)


class SnapshotSender:
    """Snapshots on their way to followers."""

    def __init__(
        self,
        transport: RaftTransport,
        journal: DiskJournal,
        source: SnapshotSource | None,
        *,
        report: Report,
        on_fatal: Callable[[str, str], NoReturn],
    ) -> None:
        self._transport = transport
        self._journal = journal
        self._source = source
        self._report = report
        self._on_fatal = on_fatal
        self._sendings: dict[str, _Sending] = {}
        self._not_before_s: dict[str, float] = {}
        self._unfinished: dict[str, SnapshotOffer] = {}  # These outlast connections and terms.
        self._say_again_s = 0.0

    def send(self, peer: RankedNode, now: float, *, term: int) -> None:
        """Send the next piece, unless one is on its way."""
        if now < self._not_before_s.get(peer.node_id, 0.0):
            return
        sending = self._sendings.get(peer.node_id)
        if sending is None or sending.term != term:
            sending = self._begin(peer.node_id, now, term)
            if sending is None:
                return
        if sending.sent_to > sending.offset:
            # The piece is either in flight, or the follower could not take it and did not reply.
            # Its first byte is ignored in the first case, and resumes the transfer in the second.
            data = self._read(sending, 1)
        else:
            data = self._read(sending, min(sending.piece_bytes, bounds.SNAPSHOT_CHUNK_BYTES))
            sending.sent_to, sending.sent_at_s = sending.offset + len(data), now
        message = InstallSnapshot(
            term, sending.log_index, sending.log_term, sending.file_bytes, sending.offset, data
        )
        self._transport.send(peer, message)
        self._not_before_s[peer.node_id] = now + AGAIN_S

    def on_reply(self, peer: RankedNode, reply: InstallReply, now: float) -> None:
        """Continue where the follower's copy ends."""
        sending = self._sendings.get(peer.node_id)
        if sending is None or reply.log_index != sending.log_index:
            return
        if not reply.is_done and 0 < reply.next_offset < sending.file_bytes:
            if reply.next_offset != sending.offset:  # Otherwise, it is the reply to a reminder.
                sending.continue_at(reply.next_offset, now)
                self._not_before_s[peer.node_id] = now
            return
        self.drop(peer)
        self._unfinished.pop(peer.node_id, None)
        if not reply.is_done:  # the copy was lost, or was not good: begin again
            self._not_before_s[peer.node_id] = now + AGAIN_S
            is_all_sent = sending.sent_to >= sending.file_bytes
            if is_all_sent and self._source is not None:
                self._source.on_refused(sending.log_index)

    def unfinished_index(self, peer: RankedNode) -> int:
        """The log index of a snapshot that the peer was sent but has not confirmed, or 0."""
        offer = self._unfinished.get(peer.node_id)
        return offer.log_index if offer is not None else 0

    def drop(self, peer: RankedNode) -> None:
        """Stop sending to a peer that needs no snapshot any more, or is gone."""
        self._not_before_s.pop(peer.node_id, None)
        sending = self._sendings.pop(peer.node_id, None)
        if sending is not None:
            os.close(sending.fd)

    def close(self) -> None:
        """Stop sending: this node does not lead any more, or ends."""
        for sending in self._sendings.values():
            os.close(sending.fd)
        self._sendings.clear()
        self._not_before_s.clear()

    def _begin(self, peer_id: str, now: float, term: int) -> _Sending | None:
        """Open the unfinished or the newest snapshot. Return None if none joins this journal."""
        older = self._sendings.pop(peer_id, None)
        if older is not None:
            os.close(older.fd)
        self._not_before_s[peer_id] = now + AGAIN_S
        offer, journal = self._unfinished.pop(peer_id, None), self._journal
        if offer is None or offer.log_index < journal.base_index or not offer.path.exists():
            offer = self._source.newest() if self._source is not None else None
        if offer is None or not journal.base_index <= offer.log_index <= journal.last_index:
            has = (
                f"but this node's snapshot is at {offer.log_index}"
                if offer is not None
                else "but this node has none"
            )
            reason = f"{peer_id} needs a snapshot of {journal.base_index} or later, {has}"
            if now >= self._say_again_s:
                self._say_again_s = now + _SAY_AGAIN_S
                self._report("snapshot_missing", {"peer": peer_id, "reason": reason})
            return None
        try:
            fd = os.open(offer.path, os.O_RDONLY | os.O_CLOEXEC)
        except FileNotFoundError:
            return None  # removed meanwhile, because there is a newer one
        except OSError as error:
            if error.errno in SCARCE:
                return None
            raise
        file_bytes = os.fstat(fd).st_size
        sending = _Sending(term, offer.log_index, journal.term_at(offer.log_index), fd, file_bytes)
        self._sendings[peer_id] = sending
        self._unfinished[peer_id] = offer
        return sending

    def _read(self, sending: _Sending, bytes_max: int) -> bytes:
        count = min(bytes_max, sending.file_bytes - sending.offset)
        try:
            data = os.pread(sending.fd, count, sending.offset)
        except OSError as error:
            self._on_fatal("snapshot_io_error", str(error))
        if len(data) != count or not data:
            self._on_fatal("snapshot_damaged", f"snapshot {sending.log_index} became shorter")
        return data
