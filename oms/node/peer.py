"""A node's ZeroMQ connection to another node.

The loop replaces `socket` when the watchdog expires, so no other code may keep a reference to it.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from oms.bounds import SPARSE_OVERDUE_NS
from oms.messages.link import Status
from oms.transport.sockets import Socket
from oms.transport.watchdog import Watchdog


@dataclass(slots=True)
class Peer:
    """A socket that is connected to the PUB or ROUTER socket of the node `node_id`."""

    node_id: str
    socket: Socket
    watchdog: Watchdog = field(default_factory=Watchdog)
    is_sparse: bool = False  # The socket is subscribed only to the sparse statuses.
    sparse_heard_ns: int | None = None  # The monotonic time of the last sparse status.
    status: Status | None = None  # The last status,
    heard_ns: int = 0  # and the monotonic time of its arrival.


def recent_statuses(peers: Iterable[Peer], now_ns: int) -> list[Status]:
    return [
        peer.status
        for peer in peers
        if peer.status is not None and now_ns - peer.heard_ns <= 2 * SPARSE_OVERDUE_NS
    ]
