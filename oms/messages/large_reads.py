"""Defines which reads are large, and which nodes can serve them in the leader's place.

A node serves a read in one iteration of its event loop, so orders wait while the leader serves a
large read. The administrator's session and the gateways' connection to the nodes both apply these
rules. This module is pure.
"""

from typing import Final

from oms.messages import link
from oms.messages.directory_parts import Also

_MANY_ROWS: Final = (
    Also.ALL_INSTRUMENTS
    | Also.ALL_PARTICIPANTS
    | Also.ALL_ACCOUNTS
    | Also.ALL_USERS
    | Also.ALL_SESSIONS
    | Also.HOLDERS
    | Also.MEMBERS
    | Also.ACTIVE_SESSIONS
)


def is_large(request: link.Request) -> bool:
    """Return whether serving a request costs more with the venue's size or the day's activity."""
    match request:
        case link.GetDirectory(wanted=wanted):
            if wanted is None:
                return request.changed_after_seq is None
            return bool(wanted.also & _MANY_ROWS)
        case link.GetTotals():
            return request.issued_of is None
        case link.GetOpenOrders() | link.ReplaySession() | link.ReplayTopic():
            return True
    return False


def can_serve(node: link.Status, *, leader: link.Status) -> bool:
    """Return whether a node can serve a large read instead of the leader.

    The node must be a reachable follower of this leader that has finished joining and has no events
    left to fetch from other nodes. It may still lag behind the leader.
    """
    return (
        node.role == "follower"
        and (node.leader_id, node.term) == (leader.node_id, leader.term)
        and node.node_id not in leader.unreachable
        and not node.is_joining
        and not node.outputs_missing
    )
