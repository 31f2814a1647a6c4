"""Decides whether this node is too far behind, or too slow, to serve subscribers with a feed key.

login_requests.py calls `FeedWatch` in each status period. This module does no I/O, and the time is
an argument. A node that has lost its leader continues to serve, because its status and its
responses report that loss. A leader is never too slow, so that one node remains for the
subscribers.
"""

from collections.abc import Sequence
from typing import Final

from oms.messages.link import Status
from oms.venue.node.status import FENCED
from oms.venue.replication.port import ROOM_AMPLE, ROOM_LOW
from oms.venue.replication.sync_times import is_much_slower

# A node counts as behind if it takes longer than this to apply what the leader has applied.
LAG_MAX_NS: Final = 1_000_000_000
# A disk counts as slow after it was slow in this many status periods with new entries.
SLOW_PERIODS_MIN: Final = 5
SLOW_FOR_NS: Final = 2_000_000_000  # The slow periods must also span at least this time.

IS_FENCED: Final = "this node is fenced; use another node"
IS_FULL: Final = "this node's disk is full; use another node"
IS_STARTING: Final = "this node has not caught up since its start; use another node"
IS_BEHIND: Final = "this node is behind the leader; use another node"
IS_SLOW: Final = "this node's disk is much slower than another follower's; use another node"


class FeedWatch:
    """Decides from its own and its peers' statuses whether a node may serve feed subscribers."""

    def __init__(self) -> None:
        self._is_starting = True
        self._is_behind = True
        # This is an index that the leader has applied, and that this node must reach.
        self._target_index = 0
        self._target_due_ns = -1  # This is the time by which this node must reach `_target_index`.
        self._applied_index = 0
        self._slow_periods = 0
        self._slow_since_ns = 0
        self._is_slow = False

    def refusal(
        self, own: Status, peers: Sequence[Status], now_ns: int, *, has_applied_log: bool
    ) -> str:
        """Return the reason to reject subscribers, or "". `peers` are the recent statuses."""
        leader_index = max((one.applied_index for one in (own, *peers) if one.accepting), default=0)
        self._check_lag(own, leader_index, now_ns)
        self._check_disk(own, peers, now_ns)
        if self._is_starting:
            self._is_behind |= not (has_applied_log and leader_index)
            self._is_starting = self._is_behind
        if own.role == FENCED:
            return IS_FENCED
        if own.room == ROOM_LOW:
            return IS_FULL
        if self._is_behind:
            return IS_STARTING if self._is_starting else IS_BEHIND
        return IS_SLOW if self._is_slow else ""

    def _check_lag(self, own: Status, leader_index: int, now_ns: int) -> None:
        """Update `_is_behind`, which shows whether this node lags behind the leader.

        A node that is behind remains so until it reaches one of the leader's indexes within
        LAG_MAX_NS.
        """
        is_late = now_ns > self._target_due_ns
        if own.applied_index < min(self._target_index, leader_index):
            self._is_behind |= is_late
            return
        if own.applied_index >= leader_index or (self._target_index and not is_late):
            self._is_behind = False
        self._target_index, self._target_due_ns = leader_index, now_ns + LAG_MAX_NS

    def _check_disk(self, own: Status, peers: Sequence[Status], now_ns: int) -> None:
        """Update `_is_slow`, which shows whether another follower's disk stays much faster.

        Only periods with new entries count, because an idle node repeats its last sync time.
        """
        has_new_entries = own.applied_index > self._applied_index
        self._applied_index = own.applied_index
        has_faster_peer = _is_following(own) and any(
            one.sync_ns and _is_following(one) and is_much_slower(own.sync_ns, one.sync_ns)
            for one in peers
        )
        if not has_faster_peer:
            self._slow_periods, self._is_slow = 0, False
        elif has_new_entries:
            if not self._slow_periods:
                self._slow_since_ns = now_ns
            self._slow_periods += 1
            is_lasting = now_ns - self._slow_since_ns >= SLOW_FOR_NS
            self._is_slow = is_lasting and self._slow_periods >= SLOW_PERIODS_MIN


def _is_following(status: Status) -> bool:
    has_leader = status.role == "follower" and status.leader_id is not None
    return has_leader and status.room == ROOM_AMPLE and not status.is_joining
