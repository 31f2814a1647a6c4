"""A node's ZeroMQ connection to another node.

The loop replaces `socket` when the watchdog expires, so no other code may keep a reference to it.
"""

from dataclasses import dataclass, field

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
