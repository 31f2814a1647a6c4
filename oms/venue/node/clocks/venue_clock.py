"""A node's clock and the log's time, as `step_guard.py` derives them from the host's clocks.

Called by the loop and for each status. Every reading first checks whether the host's clock has
jumped, so an ignored jump never appears in a log entry or a status.
"""

from collections.abc import Callable
from typing import Final

from oms.bounds import CLOCK_STEP_NS
from oms.messages.node_status import CLOCK_CONFIRMED, CLOCK_PENDING, CLOCK_PROVISIONAL, Status
from oms.runtime.process_log import Log
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.clocks.clock_votes import ClockVotes
from oms.venue.node.clocks.kept_time import TimeKeeper
from oms.venue.node.clocks.step_guard import StepGuard

# If reading the wall clock and the boot clock takes longer than this, both are read again.
_READ_WITHIN_NS: Final = 1_000_000
_READ_ATTEMPTS: Final = 3
_NS_PER_S: Final = 1_000_000_000


class VenueClock:
    """A node's clock, which follows the host's clock except for large forward jumps.

    `on_correction` receives the log's time minus the host's clock whenever that difference changes.
    """

    def __init__(
        self, host: Clock, step_limit_ns: int | None, say: Log, *, node_count: int = 1
    ) -> None:
        # A node must not lead before it has compared its clock with a majority or a running venue.
        self.is_compared = node_count == 1 or step_limit_ns is None
        self.monotonic_ns = host.monotonic_ns
        self.on_correction: Callable[[int], None] = lambda _correction_ns: None
        self.refused_ns = 0
        self.log_ahead_ns = 0
        self._host = host
        self._say = say
        self._step_limit_ns = step_limit_ns
        self._votes = ClockVotes(node_count)
        self._guard = StepGuard(self._read_host(), step_limit_ns)
        self._ticked_ns = host.boottime_ns()
        self._was_refusing = False
        self._keeper: TimeKeeper | None = None

    @property
    def has_venue_time(self) -> bool:
        return self._guard.is_time_source

    @property
    def check(self) -> str:
        """Whether the node's time is confirmed, provisional or pending (`Status.clock_check`)."""
        if self._guard.has_venue_time:
            return CLOCK_CONFIRMED
        return CLOCK_PROVISIONAL if self.is_compared else CLOCK_PENDING

    def now_ns(self) -> int:
        """The node's clock, in nanoseconds since 1970."""
        host_ns = self._host.now_ns()
        if abs(host_ns - self.monotonic_ns() - self._monotonic_offset_ns) > CLOCK_STEP_NS:
            self._observe_host()
            host_ns = self._host_ns
        return host_ns - self.refused_ns

    def log_ns(self) -> int:
        """The log's time, with which a leader stamps its entries."""
        return self.now_ns() + self.log_ahead_ns

    def tick(self, last_entry_ns: int, *, is_leading: bool) -> None:
        """Check the host's clock for a jump, and advance the log's time. Call this periodically.

        `last_entry_ns` is the timestamp of the last applied entry.
        """
        self._observe_host()
        guard, boot_ns = self._guard, self._host.boottime_ns()
        guard.observe_log(last_entry_ns - boot_ns, boot_ns - self._ticked_ns)
        if is_leading and not guard.has_venue_time:
            guard.has_venue_time = self._is_confirmed(boot_ns)
        self._ticked_ns = boot_ns
        self._apply()
        self._log_refusal()

    def hear(self, peer: Status) -> bool:
        """Process the clock in a peer's status, and return whether it counts toward a majority."""
        offset_ns = peer.timestamp_ns - self._host.boottime_ns()
        if peer.has_venue_time:
            self._guard.observe_peer(offset_ns)
            self.continue_from(offset_ns)
        elif self._guard.has_venue_time:
            self._guard.observe_peer(offset_ns)
        else:
            self._count_vote(peer, offset_ns)
        return peer.has_venue_time or self._guard.is_credible(offset_ns)

    def continue_from(self, offset_ns: int) -> None:
        """Adopt the venue's confirmed time, given as that time minus the time since the boot."""
        self._guard.observe_venue(offset_ns)
        self.is_compared = True
        self._apply()

    def keep_with(self, keeper: TimeKeeper) -> None:
        """Continue a refusal from before the node's start, and store every later refusal."""
        self._keeper = keeper
        if (offset_ns := keeper.read()) is not None:
            self.continue_from(offset_ns)

    def accept(self) -> None:
        """Follow the host's clock again, at the operator's request."""
        self._observe_host()
        if self.refused_ns:
            self._say.warning("clock_step_accepted", step_s=self.refused_ns / _NS_PER_S)
            self._was_refusing = False
        self._guard.accept()
        self.is_compared |= self._guard.has_venue_time
        self._apply()

    def _count_vote(self, peer: Status, offset_ns: int) -> None:
        """Record a peer's clock as a vote, and apply the majority's time if enough have voted.

        A peer votes with its host's clock, unless its own time has been confirmed.
        """
        now_ns = self._host.boottime_ns()
        held_back_ns = 0 if peer.clock_check == CLOCK_CONFIRMED else peer.refused_step_ns
        self._votes.add(peer.node_id, offset_ns + held_back_ns, now_ns=now_ns)
        reached_ns = self._votes.reached_ns(self._guard.host_ns, now_ns=now_ns)
        if reached_ns is not None:
            self._guard.observe_majority(reached_ns)
            self.is_compared = True
            self._apply()

    def _is_confirmed(self, now_ns: int) -> bool:
        guard, limit_ns = self._guard, self._step_limit_ns
        return limit_ns is None or self._votes.confirms(
            guard.own_ns, own_vote_ns=guard.host_ns, limit_ns=limit_ns, now_ns=now_ns
        )

    def _observe_host(self) -> None:
        self._guard.observe_host(self._read_host())
        self._apply()

    def _read_host(self, attempts: int = _READ_ATTEMPTS) -> int:
        """Return the host's clock minus the time since its boot."""
        host, before_ns = self._host, self.monotonic_ns()
        self._host_ns, boot_ns = host.now_ns(), host.boottime_ns()
        if attempts > 1 and host.monotonic_ns() - before_ns > _READ_WITHIN_NS:
            return self._read_host(attempts - 1)
        self._monotonic_offset_ns = self._host_ns - before_ns
        return self._host_ns - boot_ns

    def _apply(self) -> None:
        found = self._guard.refused_ns, self._guard.log_ahead_ns
        if found != (self.refused_ns, self.log_ahead_ns):
            self.refused_ns, self.log_ahead_ns = found
            self.on_correction(self.log_ahead_ns - self.refused_ns)
        if self._keeper is not None and self._guard.has_venue_time:
            self._keeper.keep(offset_ns=self._guard.own_ns, step_ns=self.refused_ns)

    def _log_refusal(self) -> None:
        is_refusing = self.refused_ns > 0
        if is_refusing and not self._was_refusing:
            self._say.warning("clock_step_refused", step_s=self.refused_ns / _NS_PER_S)
        elif self._was_refusing and not is_refusing:
            self._say.info("clock_followed")
        self._was_refusing = is_refusing
