"""Chooses the position in the event log at which a new gateway starts, from a node's status.

`events.py` calls `choose` until a status is returned. A gateway must read every later event before
it can serve a client. If the gateway started at a node that is empty or far behind, it would read
the venue's whole history, or wait forever for days that the nodes have deleted. This module does no
I/O.
"""

from typing import Final

from oms.messages.link import Status
from oms.venue.link.leader_view import LeaderView

# After waiting this long for a leader or a majority, a new gateway starts from the status of any
# voting node.
WAIT_MAX_NS: Final = 1_000_000_000
# A new gateway waits this long for a second node, because a running follower sends a status within
# this time.
FOLLOWER_WAIT_NS: Final = 150_000_000
# A gateway first warns of having no voting node after this time, by which the nodes of a new venue
# have been admitted.
FIRST_WARNING_NS: Final = 3_000_000_000
WARNING_EVERY_NS: Final = 60_000_000_000


class StartingPoint:
    """Chooses the node status from whose last event a new gateway starts to read."""

    def __init__(self, view: LeaderView, node_ids: list[str]) -> None:
        self._view = view
        self._node_ids = node_ids
        self._majority = len(node_ids) // 2 + 1
        self._first_voter_ns: int | None = None
        self._warn_at_ns: int | None = None

    def choose(self, now_ns: int) -> Status | None:
        """Return the most advanced status, or None while the gateway must wait for more nodes."""
        voters = [status for status in self._view.statuses.values() if not status.is_joining]
        if not voters:
            return None
        if self._first_voter_ns is None:
            self._first_voter_ns = now_ns
        waited_ns = now_ns - self._first_voter_ns
        if len(self._view.statuses) == 1 < len(self._node_ids) and waited_ns < FOLLOWER_WAIT_NS:
            # Wait for a second node's status, because the gateway's first read is large and should
            # go to a follower.
            return None
        statuses = self._view.statuses
        misses_leader = any(one.leader_id and one.leader_id not in statuses for one in voters)
        has_majority = len(voters) >= self._majority and not misses_leader
        is_current = self._view.leader_id is not None or has_majority
        if is_current or waited_ns >= WAIT_MAX_NS:
            return max(voters, key=lambda status: status.event_seq)
        return None

    def due_warning(self, now_ns: int) -> str:
        """Return a warning that the gateway has reached no voting node, or "" if none is due."""
        if self._warn_at_ns is None:
            self._warn_at_ns = now_ns + FIRST_WARNING_NS
        statuses = self._view.statuses
        if now_ns < self._warn_at_ns or not all(one.is_joining for one in statuses.values()):
            return ""
        self._warn_at_ns = now_ns + WARNING_EVERY_NS
        nodes = "; ".join(_describe(node_id, statuses.get(node_id)) for node_id in self._node_ids)
        return f"the gateway does not open until it reaches a voting node: {nodes}"


def _describe(node_id: str, status: Status | None) -> str:
    if status is None:
        return f"{node_id} has sent no status"
    if status.needs_admission:
        return f"{node_id} has a new disk and is not admitted yet"
    return f"{node_id} is joining"
