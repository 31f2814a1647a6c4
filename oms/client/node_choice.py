"""Ranks the nodes for a feed reader by their statuses. It has no IO, and the time is an argument.

feed_links.py calls it. A follower is preferred, because a node serves readers on the thread that
matches orders. The leader does not even receive status requests while a follower can serve. The
choice affects the latency and the load, and never the messages.
"""

import math
from collections import deque
from dataclasses import dataclass, field
from typing import Final

from oms.messages.link import Status

ROUND_S: Final = 1.0  # The interval between status requests.
SILENT_S: Final = 2.0  # A node is avoided if a status request has no response for this long.
FIRST_CHOICE_S: Final = 0.3  # After the first status, a new reader waits this long for others.
RESPONSES_KEPT: Final = 7  # The median of this many response times is compared.
SLOWER_TIMES: Final = 4  # A follower is slow if it takes this many times as long as another,
SLOWER_BY_S: Final = 0.02  # and at least this much longer.
SLOW_BYTES_PER_S: Final = 250_000  # A network this slow does not make a node seem slow.
PREFERRED, USABLE, UNSOUND, SILENT = range(4)


@dataclass(slots=True)
class _Node:
    status: Status | None = None
    is_sound: bool = False
    is_due: bool = True
    asked_at: float = math.inf  # The time of the status request that has no response yet.
    status_at: float = math.inf  # The time at which `status` was requested.
    required_index: int = 0  # The node lags if that response has a lower applied index.
    is_timed: bool = False  # The wait for the awaited status has not been extended.
    data_bytes: int = 0  # The size of the responses that have arrived during that wait.
    # The bounds of the last response times. They differ if the program was not reading.
    least_s: deque[float] = field(default_factory=lambda: deque(maxlen=RESPONSES_KEPT))
    most_s: deque[float] = field(default_factory=lambda: deque(maxlen=RESPONSES_KEPT))
    is_slow: bool = False

    @property
    def is_sound_follower(self) -> bool:
        return self.is_sound and self.status is not None and self.status.role == "follower"


class NodeChoice:
    """The state of each node, by its index in the reader's list."""

    def __init__(self, count: int, *, prefers_leader: bool) -> None:
        self._nodes = [_Node() for _ in range(count)]
        self._prefers_leader = prefers_leader
        self._round_at = 0.0
        self._committed_index = 0  # The highest commit index of the previous round.
        self._decide_at = math.inf

    def rank(self, number: int, now: float, *, is_replay: bool) -> int:
        """Return the node's rank for a request. A lower rank is better."""
        node = self._nodes[number]
        if self.is_silent(number, now):
            return SILENT
        if node.status is None or not node.is_sound:
            return UNSOUND
        wanted = "leader" if self._prefers_leader and not is_replay else "follower"
        return PREFERRED if node.status.role == wanted and not node.is_slow else USABLE

    def is_silent(self, number: int, now: float) -> bool:
        return now - self._nodes[number].asked_at > SILENT_S

    def has_old_status(self, number: int, now: float) -> bool:
        """Whether the status no longer shows that the node works, as after a program's pause."""
        return now - self._nodes[number].status_at > ROUND_S + SILENT_S

    def is_decided(self, now: float) -> bool:
        """Whether the reader has enough statuses for its first request."""
        return now >= self._decide_at

    def due(self, now: float) -> list[int]:
        """Return the nodes that need a status request. Call `asked` for each one that is sent."""
        if now >= self._round_at:
            self._round_at = now + ROUND_S
            statuses = [one.status for one in self._nodes if one.status]
            self._committed_index = max((one.commit_index for one in statuses), default=0)
            spared = set() if self._prefers_leader else self._followed_leaders(now)
            for node in self._nodes:
                status = node.status if node.is_sound else None
                is_spared = status and status.role == "leader" and status.node_id in spared
                node.is_due = not is_spared and node.asked_at == math.inf
        return [number for number, node in enumerate(self._nodes) if node.is_due]

    def _followed_leaders(self, now: float) -> set[str | None]:
        return {
            node.status.leader_id
            for number, node in enumerate(self._nodes)
            if node.status and self.rank(number, now, is_replay=True) == PREFERRED
        }

    def asked(self, number: int, now: float) -> None:
        node = self._nodes[number]
        node.is_due, node.asked_at, node.required_index = False, now, self._committed_index
        node.is_timed, node.data_bytes = True, 0

    def extend_wait(self, number: int, now: float) -> None:
        """Restart the wait for a status that is queued behind a large response."""
        self._nodes[number].asked_at = now
        self._nodes[number].is_timed = False

    def note_data(self, number: int, size: int) -> None:
        """Count a response that may have delayed the awaited status on the network."""
        self._nodes[number].data_bytes += size

    def take(self, number: int, status: Status | None, now: float, unread_s: float = 0.0) -> None:
        """Record the response to a status request. None stands for a rejection.

        The response may have waited in the socket for up to `unread_s`.
        """
        node = self._nodes[number]
        if node.is_timed:
            transfer_s = node.data_bytes / SLOW_BYTES_PER_S
            node.least_s.append(now - unread_s - transfer_s - node.asked_at)
            node.most_s.append(now - node.asked_at)
        node.is_timed = False
        node.status, node.status_at, node.asked_at = status, node.asked_at, math.inf
        node.is_sound = (
            status is not None
            and status.leader_id is not None
            and status.applied_index >= node.required_index
            and not status.is_joining
            and status.room != "low"
        )
        node.is_slow = node.is_sound_follower and self._has_faster_follower(node, now)
        is_follower = self.rank(number, now, is_replay=True) == PREFERRED
        is_enough = is_follower or all(one.status for one in self._nodes)
        self._decide_at = min(self._decide_at, now if is_enough else now + FIRST_CHOICE_S)

    def _has_faster_follower(self, node: _Node, now: float) -> bool:
        own_s = _median(node.least_s)
        others_s = [
            _median(one.most_s)
            for number, one in enumerate(self._nodes)
            if one.is_sound_follower and not self.is_silent(number, now)
        ]
        return own_s is not None and any(
            own_s >= max(SLOWER_TIMES * one, one + SLOWER_BY_S)
            for one in others_s
            if one is not None
        )

    def forget(self, number: int) -> None:
        """Discard the status of a node whose connection has ended."""
        self._nodes[number] = _Node()


def _median(times_s: deque[float]) -> float | None:
    """Return the time that a majority of `RESPONSES_KEPT` has reached, or None without one."""
    majority = RESPONSES_KEPT // 2 + 1
    return sorted(times_s)[-majority] if len(times_s) >= majority else None
