"""What leaves the node by publication: engine events, status, and through `feed` the topics.

Called by the replica for every applied entry and by the loop: as soon as there are events, and at
the end of each turn. Promises: events leave in order, only while this node leads, and only after
they are applied, hence committed; followers spend nothing on them. A frame that is lost is repaired
by its number.
"""

import msgspec

from oms.bounds import SPARSE_STATUS_EVERY
from oms.messages.link import Status
from oms.venue.node.topics.feed import Feed
from oms.venue.plane.node import EgressBase
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire import frames
from oms.wire.frames import FrameKind
from oms.wire.transport import topics
from oms.wire.transport.sockets import Socket

_encode = msgspec.msgpack.Encoder().encode


class Egress(EgressBase):
    """The `pub` socket and the queue of events not yet published in this turn."""

    def __init__(self, pub: Socket, feed: Feed) -> None:
        self._publisher = ZmqSocket(pub)
        self._feed = feed
        self._pending: list[bytes] = []
        self._pending_bytes = 0
        self.held = {}
        self.term = 0
        self.is_leading = False
        self._standing: tuple[object, ...] = ()
        self._unchanged_count = 0  # The statuses since `_standing` last changed.

    def lead(self, term: int) -> None:
        """Publish from now on, and every topic's last number first."""
        self.is_leading = self._feed.is_leading = True
        self.term = term
        self._feed.start_heartbeats()

    def follow(self) -> None:
        """Publish status only."""
        self.is_leading = self._feed.is_leading = False
        self._feed.drop()
        self.held.clear()
        self._pending.clear()
        self._pending_bytes = 0

    @property
    def has_events(self) -> bool:
        """Something was applied and not published."""
        return bool(self._pending)

    def flush(self, timestamp_ns: int) -> None:
        """Publish what was applied since the last flush, and what the feed has still to say."""
        self.publish_events(timestamp_ns)
        self._feed.go_on()

    def publish_status(self, status: Status, *, is_idle: bool = False) -> None:
        """To gateways and to feed readers. All events that the status counts precede it."""
        for held in self.held.values():
            self.publish_held(held, status.timestamp_ns)
        frame = frames.pack(
            FrameKind.STATUS, status.term, status.event_seq, status.timestamp_ns, _encode(status)
        )
        self._publish(topics.STATUS, frame)
        if self._is_sparse_due(status, is_idle=is_idle):
            self._publish(topics.SPARSE_STATUS, frame)
        if self._feed.has_readers:
            self._feed.send(topics.STATUS, frame)

    def _publish(self, topic: bytes, frame: bytes) -> None:
        self._publisher.send(topic, has_more=True)
        self._publisher.send(frame)

    def _is_sparse_due(self, status: Status, *, is_idle: bool) -> bool:
        """After a change, several statuses in a row are due, because one may be lost."""
        standing = (
            status.role,
            status.term,
            status.leader_id,
            status.accepting,
            status.room,
            status.events_base,
            status.lost_entries,
            is_idle,
        )
        count = self._unchanged_count + 1 if standing == self._standing else 0
        self._standing, self._unchanged_count = standing, count
        return count < SPARSE_STATUS_EVERY or count % SPARSE_STATUS_EVERY == 0

    def send_heartbeats(self, timestamp_ns: int) -> None:
        """The topics' last numbers, as far as due."""
        self._feed.send_heartbeats(term=self.term, timestamp_ns=timestamp_ns)
