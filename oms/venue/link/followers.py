"""Tracks which Raft followers are likely to serve a gateway's read promptly.

`events.py` passes every node status to `Followers`, and `asker.py` uses that class to choose nodes.
The choice affects only a read's latency, never its freshness. Time is counted in the leader's
statuses, so a pause of the gateway makes no follower look silent. This module is pure.
"""

from collections import deque
from typing import Final

from oms.bounds import SPARSE_STATUS_EVERY
from oms.messages.large_reads import can_serve
from oms.messages.link import Status
from oms.venue.link.leader_view import LeaderView

BEHIND_STATUSES_MAX: Final = SPARSE_STATUS_EVERY + 3
AVOID_STATUSES: Final = 50


class Followers:
    """Tracks, for one gateway, which Raft followers are current enough to serve its reads."""

    def __init__(self, view: LeaderView) -> None:
        self._view = view
        # This counts the statuses received from leaders, and serves as this class's clock.
        self._now = 0
        self._leader_indexes: deque[int] = deque([0], maxlen=BEHIND_STATUSES_MAX)
        self._received_at: dict[str, int] = {}
        self._avoided_until: dict[str, int] = {}

    @property
    def leader(self) -> Status | None:
        """The leader's latest status, if there is a leader."""
        return self._view.statuses.get(self._view.leader_id or "")

    def observe(self, status: Status) -> None:
        """Record a node's status. Call this after the `LeaderView` has observed that status."""
        if status.node_id == self._view.leader_id:
            self._now += 1
            self._leader_indexes.append(status.applied_index)
        self._received_at[status.node_id] = self._now

    def avoid(self, node_id: str) -> None:
        """Avoid a node that has not responded in time, for the next AVOID_STATUSES statuses."""
        self._avoided_until[node_id] = self._now + AVOID_STATUSES

    def is_available(self, node_id: str) -> bool:
        leader, status = self.leader, self._view.statuses.get(node_id)
        return (
            leader is not None
            and status is not None
            and can_serve(status, leader=leader)
            and status.applied_index >= self._leader_indexes[0]
            and self._now - self._received_at[node_id] < BEHIND_STATUSES_MAX
            and self._now >= self._avoided_until.get(node_id, 0)
        )
