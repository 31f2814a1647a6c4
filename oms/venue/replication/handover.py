"""A leader hands over: to which node, until when, and what stands in the way.

Called by raft_rules.py; pure, time is an argument. Promises: one attempt at a time; an attempt that
has not worked within an election time-out is given up, and one the leader makes of its own accord
is not repeated at once: while it lasts nothing is accepted.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

ATTEMPT_MAX_S: Final = 4.0  # The request for a transfer is answered within five seconds.
PAUSE_S: Final = 1.0  # between attempts that nobody asked for
CANNOT_LEAD: Final = "cannot become the leader now"  # `oms cluster transfer` looks for this text.


@dataclass(frozen=True, slots=True)
class Successor:
    """A follower as the leader knows it."""

    node_id: str
    matched: int  # everything up to here is on its disk
    is_connected: bool
    is_heard: bool  # it answered a moment ago
    may_lead: bool | None  # from its last reply; None: it has not replied yet
    room: int  # raft_messages.ROOM, NO_ROOM or NO_RESERVE

    def obstacle(self) -> str:
        """Why it cannot take over; empty: it can."""
        if not self.is_connected:
            return f"{self.node_id} is not connected"
        if not self.is_heard or self.may_lead is None:
            return f"{self.node_id} does not respond"
        if not self.may_lead:
            return f"{self.node_id} {CANNOT_LEAD}"
        return ""


class Handover:
    """One leader's attempts to hand over."""

    def __init__(self, election_timeout_s: float) -> None:
        self._attempt_s = min(2 * election_timeout_s, ATTEMPT_MAX_S)
        self.target: str | None = None
        self.is_told = False
        self._until_s = 0.0
        self._again_s = 0.0

    @property
    def is_under_way(self) -> bool:
        """Whether an attempt is under way: then nothing is accepted."""
        return self.target is not None

    def begin(self, target: str, now: float) -> None:
        """Let the log only wait for `target` from now on."""
        self.target, self.is_told, self._until_s = target, False, now + self._attempt_s
        self._again_s = now + self._attempt_s + PAUSE_S

    def end(self) -> None:
        """End the attempt: another node leads, or this one goes on."""
        self.target, self.is_told = None, False

    def expire(self, now: float) -> None:
        if self.target is not None and now >= self._until_s:
            self.end()

    def may_begin_unasked(self, now: float) -> bool:
        """Whether the leader may begin of its own accord: not too soon after the last attempt."""
        return self.target is None and now >= self._again_s


def choose(to: str | None, successors: Sequence[Successor]) -> tuple[str, str]:
    """The node that takes over when `to` was asked for (None: any that can), and what stands in the
    way; "": nothing.
    """
    if to is None:
        best = most_up_to_date(successors)
        if best is not None:
            return best.node_id, ""
        return "", "; ".join(one.obstacle() for one in successors) or "there is no other node"
    for one in successors:
        if one.node_id == to:
            return to, one.obstacle()
    return to, f"{to} is not a node of this cluster"


def most_up_to_date(successors: Iterable[Successor]) -> Successor | None:
    """Of the followers that can take over, the one with most room, then with the longest log."""
    able = [successor for successor in successors if not successor.obstacle()]
    return max(able, key=lambda s: (-s.room, s.matched, s.node_id), default=None)
