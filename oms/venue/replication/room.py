"""Disk space of the nodes: which have enough for entries, and what follows from it. Pure.

Called by raft_rules.py. A node whose disk is full keeps a reserve. It leaves the quorum and the
others go on; when less than a majority has room the leader is squeezed: then all live on their
reserves, and only what frees something should be proposed (oms/venue/replication/README.md).
"""

from oms.venue.plane.log_constants import ROOM
from oms.venue.replication.port import ROOM_AMPLE, ROOM_LOW, ROOM_RESERVE


def is_squeezed(levels: list[int], node_count: int) -> bool:
    """Whether the nodes that are there (`levels`: this leader's, and its connected followers')
    need their reserves to commit anything. Nodes that are away have no room either; without
    anybody short of it, it is they who are missing, not room.
    """
    return levels.count(ROOM) < node_count // 2 + 1 and any(level != ROOM for level in levels)


def name(own_level: int, *, squeezed: bool) -> str:
    """The value of `LogStatus.room`."""
    if squeezed:
        return ROOM_RESERVE
    return ROOM_AMPLE if own_level == ROOM else ROOM_LOW
