"""A node's ZeroMQ connection to another node.

The loop replaces `socket` when `must_reconnect` is true, so no other code may keep the socket.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from oms.bounds import SPARSE_OVERDUE_NS
from oms.messages.link import Status
from oms.wire.transport import dialing
from oms.wire.transport.sockets import Socket
from oms.wire.transport.watchdog import Watchdog


@dataclass(slots=True)
class Peer:
    """A socket that is connected to the PUB or ROUTER socket of the node `node_id`."""

    node_id: str
    socket: Socket
    watchdog: Watchdog = field(default_factory=Watchdog)
    # If this is true, the socket is subscribed only to the peer's sparse (low-rate) statuses.
    is_sparse: bool = False
    # This is the monotonic time at which the peer's last sparse (low-rate) status arrived.
    sparse_heard_ns: int | None = None
    status: Status | None = None  # This is the peer's last status.
    heard_ns: int = 0  # This is the monotonic time at which `status` arrived.

    def must_reconnect(self, now_ns: int) -> bool:
        return dialing.must_replace(self.socket, self.watchdog, now_ns)


def recent_statuses(peers: Iterable[Peer], now_ns: int) -> list[Status]:
    return [
        peer.status
        for peer in peers
        if peer.status is not None and now_ns - peer.heard_ns <= 2 * SPARSE_OVERDUE_NS
    ]
