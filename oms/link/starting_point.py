"""Chooses the node's status after which a new gateway reads events.

`events.py` calls it until it returns a status. A gateway must read every later event before it can
serve a client. If it started at a node that is empty or far behind, it would read the venue's whole
history, or wait forever for days that the nodes have deleted. This module does no I/O.
"""

from typing import Final

from oms.link.leader_view import LeaderView
from oms.messages.link import Status

WAIT_MAX_NS: Final = 1_000_000_000  # After this time, the status of any voting node is enough.


class StartingPoint:
    """The choice of one gateway."""

    def __init__(self, view: LeaderView, node_count: int) -> None:
        self._view = view
        self._majority = node_count // 2 + 1
        self._wait_until_ns: int | None = None

    def choose(self, now_ns: int) -> Status | None:
        """Return the most advanced status, or None while the gateway must wait for more nodes."""
        voters = [status for status in self._view.statuses.values() if not status.is_joining]
        if not voters:
            return None
        if self._wait_until_ns is None:
            self._wait_until_ns = now_ns + WAIT_MAX_NS
        statuses = self._view.statuses
        misses_leader = any(one.leader_id and one.leader_id not in statuses for one in voters)
        has_majority = len(voters) >= self._majority and not misses_leader
        is_current = self._view.leader_id is not None or has_majority
        if is_current or now_ns >= self._wait_until_ns:
            return max(voters, key=lambda status: status.event_seq)
        return None
