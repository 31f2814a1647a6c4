"""Finds the time that a majority of nodes' clocks support, while no node has a confirmed time.

Called by `venue_clock.py`. Pure. Each node votes with one clock, which is given as an offset (see
`step_guard.py`). A late status makes a vote earlier, so delay never moves the result forward.
"""

from oms.venue.node.clocks.peer_clock import FRAME_AGE_MAX_NS


class ClockVotes:
    """Keeps the last clock reading, or vote, of each peer, to find a majority's time."""

    def __init__(self, node_count: int) -> None:
        self._majority = node_count // 2 + 1
        # Each peer has the arrival time of its last vote, and its clock offset.
        self._votes: dict[str, tuple[int, int]] = {}

    def add(self, peer: str, offset_ns: int, *, now_ns: int) -> None:
        self._votes[peer] = now_ns, offset_ns

    def reached_ns(self, own_vote_ns: int, *, now_ns: int) -> int | None:
        """Return the latest time that a majority has reached, or None if too few have voted.

        In a cluster of three, this is the earlier of two votes, or the middle one of three.
        """
        votes = sorted([own_vote_ns, *self._recent(now_ns)], reverse=True)
        return votes[self._majority - 1] if len(votes) >= self._majority else None

    def confirms(self, offset_ns: int, *, own_vote_ns: int, limit_ns: int, now_ns: int) -> bool:
        """Return whether a majority of the nodes' clocks are within `limit_ns` of `offset_ns`."""
        if self._majority == 1:
            return True
        votes = [own_vote_ns, *self._recent(now_ns)]
        return sum(abs(vote_ns - offset_ns) <= limit_ns for vote_ns in votes) >= self._majority

    def _recent(self, now_ns: int) -> list[int]:
        votes = self._votes.values()
        return [vote_ns for at_ns, vote_ns in votes if now_ns - at_ns <= FRAME_AGE_MAX_NS]
