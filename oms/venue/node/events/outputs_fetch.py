"""Fetches the outputs that this node lacks from the other nodes, in the background.

Called by the loop while there are any. One piece is on its way at a time, and goes to its place in
the event log's file; nobody is shown a record of it before all are there and their checksum is the
snapshot's. All nodes have the same events, so the next peer continues where a failed one stopped.
Only a wrong checksum or a restart discards the progress. The node's other work never waits.
"""

import zlib
from collections.abc import Sequence
from typing import Final

import msgspec
import numpy as np
import zmq

from oms.bounds import EVENT_BYTES, REQUEST_WAIT_NS
from oms.messages import link
from oms.messages.event_dtype import EVENT_DTYPE
from oms.runtime.process_log import Log
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.peer import Peer
from oms.wire.transport import dialing
from oms.wire.transport.requests import Requests, parse, send
from oms.wire.transport.sockets import NOW

RETRY_NS: Final = 500_000_000  # after a peer that could not answer
_decode = msgspec.msgpack.Decoder(link.Records).decode


class OutputsFetch:
    """From the first record that is missing to the last."""

    def __init__(self, event_log: EventLog, peers: Sequence[Peer], *, crc: int, say: Log) -> None:
        """`crc`: the snapshot's checksum of all of them."""
        self.peers = peers
        self._event_log = event_log
        self._wanted_crc = crc
        self._say = say
        self._requests = Requests()
        self._asked = b""  # id of the request that is on its way
        self._overdue: dict[int, bytes] = {}  # Earlier requests for the same events, by peer.
        self._ask_at_ns = 0
        self._until_ns = 0
        self._peer = 0
        self._next_seq = event_log.base + 1
        self._crc = 0
        self._senders: set[int] = set()  # The peers whose events are in the checksum.

    @property
    def is_over(self) -> bool:
        return not self._event_log.missing

    def run(self, now_ns: int) -> None:
        """Ask a peer for the next records, or give up one that does not answer."""
        if self.is_over:
            return
        if self._asked and now_ns > self._until_ns and not self._is_receiving():
            self._overdue[self._peer] = self._asked
            self._change_peer("no response", now_ns)
        if not self._asked and now_ns >= self._ask_at_ns:
            self._ask_for_next(now_ns)

    def _is_receiving(self) -> bool:
        return dialing.is_receiving(self.peers[self._peer].socket, REQUEST_WAIT_NS)

    def _ask_for_next(self, now_ns: int) -> None:
        frames = self._requests.frames(link.ReplayEvents(self._next_seq))
        self._asked, self._until_ns = frames[0], now_ns + REQUEST_WAIT_NS
        peer = self.peers[self._peer]
        if send(peer.socket, frames):
            peer.watchdog.expect(now_ns)
        else:
            self._change_peer("cannot be reached", now_ns)

    def _change_peer(self, why: str, now_ns: int) -> None:
        self._say.warning(
            "outputs_not_fetched",
            peer=self.peers[self._peer].node_id,
            from_event_seq=self._next_seq,
            reason=why,
        )
        self._peer = (self._peer + 1) % len(self.peers)
        self._asked = b""
        self._ask_at_ns = now_ns + RETRY_NS

    def on_readable(self, peer: Peer, now_ns: int) -> None:
        """Read one answer; the rest comes in the next turns."""
        try:
            reply = parse(peer.socket.recv_multipart(NOW))
        except zmq.Again:
            return
        peer.watchdog.received()
        if self.is_over or reply is None:
            return
        is_late = reply.code == link.ANSWER and reply.request_id in self._overdue.values()
        if reply.request_id != self._asked and not is_late:
            return
        self._peer = self.peers.index(peer)
        self._overdue.clear()
        self._asked = b""
        _, code, body = reply
        if code != link.ANSWER:
            reason = body.decode(errors="replace")
            self._change_peer(f"rejected: {reason}", now_ns)
            return
        try:
            data = _decode(body).data
        except ValueError as error:
            self._change_peer(str(error), now_ns)
            return
        self._store(data, now_ns)

    def _store(self, data: bytes, now_ns: int) -> None:
        count = min(len(data) // EVENT_BYTES, self._event_log.missing_to + 1 - self._next_seq)
        data = data[: count * EVENT_BYTES]
        numbers = np.frombuffer(data, EVENT_DTYPE)["event_seq"]
        if not count or not np.array_equal(numbers, self._next_seq + np.arange(count)):
            self._change_peer("the records received are not those requested", now_ns)
            return
        try:
            self._event_log.fill(self._next_seq, data)
        except OSError as error:
            self._change_peer(str(error), now_ns)
            return
        self._crc = zlib.crc32(data, self._crc)
        self._next_seq += count
        self._senders.add(self._peer)
        if self._next_seq <= self._event_log.missing_to:
            self._ask_for_next(now_ns)
        elif self._crc == self._wanted_crc:
            self._say.info("outputs_fetched", peer=self.peers[self._peer].node_id)
            self._event_log.filled()
        else:
            self._start_over(now_ns)

    def _start_over(self, now_ns: int) -> None:
        """Discard a wrong copy. Keep the peer if the wrong bytes may have come from another one."""
        last = self._peer
        self._change_peer("the checksum of the records does not match the snapshot", now_ns)
        if len(self._senders) > 1:
            self._peer = last
        self._next_seq, self._crc = self._event_log.base + 1, 0
        self._senders.clear()

    def close(self) -> None:
        for peer in self.peers:
            dialing.close(peer.socket)
