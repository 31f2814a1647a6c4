"""The log's time, as a gateway learns it from the status frames of the nodes.

`events.py` calls this module, which is pure. The gateway's own wall clock is not used, so that all
gateways agree on the expiry of a token or a request.
"""


class LogClock:
    """Estimates the log's time as the leader's last reported time plus the time since then."""

    def __init__(self) -> None:
        self._reported_ns = 0
        self._arrived_ns = 0  # This is the monotonic time at which `_reported_ns` arrived.
        self._has_heard_leader = False
        self.ahead_ns = 0  # This is how far the log's time is ahead of the leader's clock.

    def hear(self, clock_ns: int, monotonic_ns: int, *, is_leader: bool, ahead_ns: int) -> None:
        """Update the estimate of the log's time from the clock in a node's status.

        A follower's time is used only until the first status of a leader has arrived.
        """
        if is_leader or not self._has_heard_leader:
            self._reported_ns, self._arrived_ns = clock_ns + ahead_ns, monotonic_ns
            self.ahead_ns = ahead_ns
        self._has_heard_leader |= is_leader

    def now_ns(self, monotonic_ns: int) -> int:
        return self._reported_ns + monotonic_ns - self._arrived_ns
