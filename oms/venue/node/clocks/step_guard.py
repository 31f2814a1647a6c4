"""Decides which time a node uses: its host's clock, unless that has made a large forward step.

Called by `venue_clock.py`. Pure. Every time here is an *offset*: a time since 1970 minus the time
since the host's boot. An offset is constant while a clock runs evenly, also across a suspension,
and changes only when the clock is set.
"""

from typing import Final

# While the log's time is ahead of the clock, it runs slower by one part in this many, so that the
# clock catches up.
CATCH_UP_PARTS: Final = 10


class StepGuard:
    """Keeps a node's clock from following a large forward jump of its host's clock.

    The host's clock, the node's clock and the log's time are each kept as an offset from boot time.
    """

    def __init__(self, host_ns: int, step_limit_ns: int | None) -> None:
        """With a `step_limit_ns` of None, the node's clock is always the host's."""
        self._step_limit_ns = step_limit_ns
        self._host_ns = self._own_ns = host_ns
        # This is the highest offset reached so far. It lets the node accept a forward step that
        # only undoes a backward step.
        self._highest_ns = host_ns
        self._log_ns: int | None = None
        # This is the latest time that other nodes support. The node never follows its host's clock
        # further than the step limit beyond this time, so one host's small steps cannot add up.
        self._supported_ns: int | None = None
        # This becomes true once a majority, a running node or the operator confirms the node's
        # time.
        self.has_venue_time = False

    @property
    def host_ns(self) -> int:
        return self._host_ns

    @property
    def own_ns(self) -> int:
        return self._own_ns

    @property
    def is_time_source(self) -> bool:
        """Whether other nodes may adopt this node's time: it is confirmed, and not far behind."""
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
        """Set the node's clock from the latest time that a majority has reached.

        This applies only until the node's time is confirmed. The host's clock is still used unless
        it is ahead of the majority's time by more than the step limit.
        """
        limit_ns = self._step_limit_ns
        if limit_ns is None or not self._is_large_step(reached_ns):
            self._own_ns = self._host_ns
        elif not reached_ns <= self._own_ns <= reached_ns + limit_ns:
            self._own_ns = reached_ns
        self._supported_ns = reached_ns
        self._highest_ns = max(self._own_ns, reached_ns)

    def observe_peer(self, peer_ns: int) -> None:
        """Raise the time that peers support to `peer_ns`. Call this once the time is confirmed."""
        if self._supported_ns is None or peer_ns > self._supported_ns:
            self._supported_ns = peer_ns

    def observe_log(self, last_entry_ns: int, elapsed_ns: int) -> None:
        """Advance the log's time. `elapsed_ns` is the time since the previous call."""
        known_ns = last_entry_ns if self._log_ns is None else max(self._log_ns, last_entry_ns)
        self._log_ns = known_ns - elapsed_ns // CATCH_UP_PARTS
        self.observe_host(self._host_ns)

    def observe_venue(self, peer_ns: int) -> None:
        """Update this node's clock from that of a peer whose time is confirmed.

        A late status makes the peer's clock seem earlier. Only a node that has just started
        therefore goes back to the peer's time, whereas every node goes forward to it.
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
        """Return whether to compare clocks with a peer whose time is not confirmed yet.

        If that peer is far ahead, it has just started and is about to adopt this node's time.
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
