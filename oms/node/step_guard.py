"""Decides which time a node uses: its host's clock, unless that has made a large forward step.

Called by `venue_clock.py`. Pure. Every time here is an *offset*: a time since 1970 minus the time
since the host's boot. An offset is constant while a clock runs evenly, also across a suspension,
and changes only when the clock is set.
"""

from typing import Final

# A log that is ahead loses one part in this many of the elapsed time, so the clock catches up.
CATCH_UP_PARTS: Final = 10


class StepGuard:
    """The offsets of the host's clock, of the node's clock, and of the log's time."""

    def __init__(self, host_ns: int, step_limit_ns: int | None) -> None:
        """With a `step_limit_ns` of None, the node's clock is always the host's."""
        self._step_limit_ns = step_limit_ns
        self._host_ns = self._own_ns = host_ns
        self._highest_ns = host_ns  # A step that only undoes a backward step is not refused.
        self._log_ns: int | None = None
        # The latest time that other nodes support. The host's clock is never followed further than
        # the limit beyond it, so the small steps of one host cannot add up.
        self._supported_ns: int | None = None
        self.has_venue_time = False  # A majority, a running node or the operator has confirmed it.

    @property
    def host_ns(self) -> int:
        return self._host_ns

    @property
    def own_ns(self) -> int:
        return self._own_ns

    @property
    def is_time_source(self) -> bool:
        """Whether other nodes may take this node's time. It must not have fallen far behind."""
        limit_ns = self._step_limit_ns
        is_behind = limit_ns is not None and self._highest_ns - self._own_ns > limit_ns
        return self.has_venue_time and not is_behind

    @property
    def refused_ns(self) -> int:
        """How far the host's clock is ahead of the node's."""
        return self._host_ns - self._own_ns

    @property
    def log_ahead_ns(self) -> int:
        """How far the log's time is ahead of the node's clock."""
        return 0 if self._log_ns is None else max(0, self._log_ns - self._own_ns)

    def observe_host(self, host_ns: int) -> None:
        self._host_ns = host_ns
        reached_ns = max(self._highest_ns, self._own_ns + self.log_ahead_ns)
        if self._supported_ns is not None:
            reached_ns = min(reached_ns, self._supported_ns)
        if host_ns <= self._own_ns or not self._is_large_step(reached_ns):
            self._follow_host()

    def observe_majority(self, reached_ns: int) -> None:
        """Take the latest time that a majority has reached, while the venue's time is unknown."""
        limit_ns = self._step_limit_ns
        if limit_ns is None or not self._is_large_step(reached_ns):
            self._own_ns = self._host_ns
        elif not reached_ns <= self._own_ns <= reached_ns + limit_ns:
            self._own_ns = reached_ns
        self._supported_ns = reached_ns
        self._highest_ns = max(self._own_ns, reached_ns)

    def observe_peer(self, peer_ns: int) -> None:
        """Take the clock of any other node, once the venue's time is known."""
        if self._supported_ns is None or peer_ns > self._supported_ns:
            self._supported_ns = peer_ns

    def observe_log(self, last_entry_ns: int, elapsed_ns: int) -> None:
        """Advance the log's time. `elapsed_ns` is the time since the previous call."""
        known_ns = last_entry_ns if self._log_ns is None else max(self._log_ns, last_entry_ns)
        self._log_ns = known_ns - elapsed_ns // CATCH_UP_PARTS
        self.observe_host(self._host_ns)

    def observe_venue(self, peer_ns: int) -> None:
        """Take the clock of a node that has the venue's time.

        A late status makes that clock seem earlier. Only a node that has just started therefore
        goes back to it, whereas every node goes forward.
        """
        if not self.has_venue_time:
            self._own_ns = peer_ns if self._is_large_step(peer_ns) else self._host_ns
            self._highest_ns = self._own_ns
        self.has_venue_time = True
        self._highest_ns = max(self._highest_ns, peer_ns)
        if self.refused_ns:
            self._own_ns = max(self._own_ns, peer_ns)
            self.observe_host(self._host_ns)

    def is_credible(self, peer_ns: int) -> bool:
        """Whether to compare clocks with a node that does not claim to have the venue's time.

        If that node is far ahead, it has just started and is about to take this node's time.
        """
        limit_ns = self._step_limit_ns
        return limit_ns is None or not self.is_time_source or peer_ns - self._own_ns <= limit_ns

    def accept(self) -> None:
        """Follow the host's clock, whatever it shows."""
        self.has_venue_time |= self.refused_ns > 0
        if self._supported_ns is not None:
            self._supported_ns = max(self._supported_ns, self._host_ns)
        self._follow_host()

    def _follow_host(self) -> None:
        self._own_ns = self._host_ns
        self._highest_ns = max(self._highest_ns, self._host_ns)

    def _is_large_step(self, from_ns: int) -> bool:
        return self._step_limit_ns is not None and self._host_ns - from_ns > self._step_limit_ns
