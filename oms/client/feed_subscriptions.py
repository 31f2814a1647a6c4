"""The SUB sockets of a feed reader with the venue's own key, one for each node.

`feed.py` calls it. Only the leader publishes, and it sends a heartbeat every second. The sockets
are replaced if all of them are silent. Frames can be lost or repeated here.
"""

import math
import time
from collections.abc import Iterator, Sequence
from typing import Final

import zmq

from oms.config import NodeAddress
from oms.wire import frames
from oms.wire.frames import FrameKind
from oms.wire.transport import dialing, sockets
from oms.wire.transport.sockets import Context, KeyPair, Socket
from oms.wire.transport.watchdog import Watchdog

DRAIN_MAX: Final = 1_024  # The frames that are read from one socket before the others are polled.
LIVE_S: Final = 2.5  # The leader is considered lost if its last frame is older.
_PUBLICATION_FRAMES: Final = 2
_HEARTBEAT: Final = bytes((FrameKind.HEARTBEAT,))


class FeedSubscriptions:
    """The subscriptions to `topics` at `nodes`, which come with their public keys."""

    def __init__(
        self,
        context: Context,
        poller: zmq.Poller,
        nodes: Sequence[tuple[NodeAddress, bytes]],
        *,
        pair: KeyPair,
        topics: Sequence[bytes],
    ) -> None:
        self._context = context
        self._poller = poller
        self._nodes = nodes
        self._pair = pair
        self._topics = tuple(topics)
        self._watchdog = Watchdog()
        self._heard_at = -math.inf  # The earliest time at which the last frame can have arrived.
        self._heartbeat: tuple[float, int] | None = None  # The same time, and the timestamp.
        self._unfinished: set[Socket] = set()
        self.sockets: list[Socket] = []
        self._subscribe()

    def is_live(self, now: float) -> bool:
        return now - self._heard_at < LIVE_S and not self.has_backlog

    @property
    def has_backlog(self) -> bool:
        """Whether a socket had more publications than one call of `read` takes."""
        return bool(self._unfinished)

    def run(self) -> bool:
        """Replace sockets that are silent or have a new address. Return whether all were silent."""
        now_ns = time.monotonic_ns()
        self._watchdog.expect(now_ns)
        is_silent = self._watchdog.expire(now_ns)
        doubtful = self.sockets if self._watchdog.is_overdue(now_ns) else self.unresolved
        if is_silent or any(map(dialing.has_moved, doubtful)):
            self.close()
            self._subscribe()
        return is_silent

    def read(self, socket: Socket, *, arrived_after: float) -> Iterator[tuple[bytes, bytes]]:
        """Yield the topic and the frame of waiting publications. Raises: ValueError."""
        self._watchdog.received()
        if socket not in self._unfinished:
            self._heard_at = max(self._heard_at, arrived_after)
        self._unfinished.discard(socket)
        for _ in range(DRAIN_MAX):
            try:
                parts = socket.recv_multipart(sockets.NOW)
            except zmq.Again:
                return
            if len(parts) == _PUBLICATION_FRAMES:
                if parts[1][1:2] == _HEARTBEAT:
                    self._date_heartbeat(frames.unpack(parts[1])[0].timestamp_ns)
                yield parts[0], parts[1]
        if socket.poll(0):
            self._unfinished.add(socket)

    def _date_heartbeat(self, timestamp_ns: int) -> None:
        """A heartbeat may have waited in the socket, so its age follows from the previous one."""
        if self._heartbeat is not None:
            previous_at, previous_ns = self._heartbeat
            arrived_at = previous_at + (timestamp_ns - previous_ns) / 1e9
            self._heard_at = max(self._heard_at, min(arrived_at, time.monotonic()))
        self._heartbeat = self._heard_at, timestamp_ns

    def _subscribe(self) -> None:
        for node, public in self._nodes:
            socket = sockets.subscriber(
                self._context,
                node.feed,
                pair=self._pair,
                server_public=public,
                subscriptions=self._topics,
            )
            self.sockets.append(socket)
            self._poller.register(socket, zmq.POLLIN)
        self.unresolved = list(filter(dialing.is_unresolved, self.sockets))

    def close(self) -> None:
        self._unfinished.clear()
        while self.sockets:
            socket = self.sockets.pop()
            self._poller.unregister(socket)
            socket.close(0)
