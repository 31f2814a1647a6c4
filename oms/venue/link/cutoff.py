"""Decides when a gateway has been without a leader for so long that it disconnects its clients.

`commands.py` calls `Cutoff` at each tick, and the servers read `reason`. Time in which the gateway
did not run hardly counts, because the leader's statuses may be waiting unread in its sockets. The
time is an argument.
"""

from typing import Final

from oms.runtime.process_log import Log

CUT_OFF_MIN_NS: Final = 10_000_000_000
# A longer interval between two ticks adds only this much to the time without a leader.
TICK_MAX_NS: Final = 1_000_000_000
OTHER_HISTORY: Final = (
    "the nodes have begun another history than the one that this gateway has read"
)


class Cutoff:
    """Tracks whether a gateway is cut off from the cluster. `reason` is empty unless it is."""

    def __init__(self, log: Log, now_ns: int) -> None:
        self.reason = ""
        self._log = log
        self._limit_ns = CUT_OFF_MIN_NS
        self._ticked_ns = now_ns
        self._leaderless_ns = 0

    def use_lease(self, lease_ns: int) -> None:
        """Set how long the gateway may be without a leader to at least the gateway lease.

        The lease is longer than two elections.
        """
        self._limit_ns = max(CUT_OFF_MIN_NS, lease_ns)

    def tick(self, now_ns: int, *, leader_heard_ns: int, has_other_history: bool) -> None:
        counted_ns = self._leaderless_ns + min(now_ns - self._ticked_ns, TICK_MAX_NS)
        self._leaderless_ns = min(counted_ns, now_ns - leader_heard_ns)
        self._ticked_ns = now_ns
        reason = ""
        if has_other_history:
            reason = OTHER_HISTORY
        elif self._leaderless_ns >= self._limit_ns:
            reason = f"this gateway has had no leader for {self._limit_ns / 1e9:g} seconds"
        if reason == self.reason:
            return
        self.reason = reason
        if reason:
            self._log.warning("gateway_cut_off", reason=reason)
        else:
            self._log.info("gateway_serves_again")
