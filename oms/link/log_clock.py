"""The log's time, as a gateway learns it from the status frames of the nodes.

`events.py` calls this module, which is pure. The gateway's own wall clock is not used, so that all
gateways agree on the expiry of a token or a request.
"""


class LogClock:
    """The last time that a leader has reported, plus the time since that report arrived."""

    def __init__(self) -> None:
        self._reported_ns = 0
        self._arrived_ns = 0  # on the monotonic clock
        self._has_heard_leader = False
        self.ahead_ns = 0  # How far the log's time is ahead of the leader's clock.

    def hear(
        self, clock_ns: int, monotonic_ns: int, *, is_leader: bool, ahead_ns: int | None = None
    ) -> None:
        """Take a node's time. Another node's time counts only until a leader has been heard.

        `ahead_ns` is None for a node of release 0.35.0. If that node's clock is set back, its log
        may be ahead, so the earlier time is ignored.
        """
        reported_ns = clock_ns + (ahead_ns or 0)
        is_reliable = ahead_ns is not None or reported_ns > self._reported_ns
        if not self._has_heard_leader or (is_leader and is_reliable):
            self._reported_ns, self._arrived_ns = reported_ns, monotonic_ns
            self.ahead_ns = ahead_ns or 0
        self._has_heard_leader |= is_leader

    def now_ns(self, monotonic_ns: int) -> int:
        return self._reported_ns + monotonic_ns - self._arrived_ns
