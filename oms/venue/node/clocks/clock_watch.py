"""Whether this node's clock is good enough to lead: compares it with the other nodes' status.

Called by the loop (a peer's status came in; a look at every status period). Pure: times are
arguments. Each peer's clock is known as an interval (`peer_clock.py`), and differs only if the
whole interval does. A step of this node's own clock shows at once. Nothing is then stamped until
the others' next frames show whether their clocks stepped too, as they do on a shared host. After
its start, a node is barred from leading only while a majority agrees on another time.
"""

from collections import defaultdict
from itertools import combinations
from typing import Final

from oms.bounds import CLOCK_SKEW_MAX_NS, CLOCK_STEP_NS, STATUS_PERIOD_NS
from oms.venue.node.clocks.peer_clock import FRAME_AGE_MAX_NS, Interval, PeerClock

PATIENCE_NS: Final = 1_000_000_000  # after a start: time for the others to be heard
DOUBT_NS: Final = 5 * STATUS_PERIOD_NS  # after a step, until the others' frames show theirs
_BACK_NS: Final = CLOCK_SKEW_MAX_NS * 3 // 4  # to be trusted again; not to and fro at the bound


class ClockWatch:
    """The other nodes' clocks as this node sees them."""

    def __init__(self, node_count: int, *, patience_ns: int = PATIENCE_NS) -> None:
        self._majority = node_count // 2 + 1
        self._others = node_count - 1
        self._patience_ns = patience_ns
        self._peers: defaultdict[str, PeerClock] = defaultdict(PeerClock)
        self._started_ns: int | None = None
        self._offset_ns: int | None = None  # own clock less monotonic time, since the last step
        self._stepped_ns = -DOUBT_NS  # when that was seen
        self._is_doubtful = False  # the others' clocks differ, or did before the step
        self.may_lead = node_count == 1  # not before it is known, or PATIENCE_NS went by
        self.skew_ns = 0  # own clock less the nearest of a differing majority, or else of all

    @property
    def may_stamp(self) -> bool:
        """Whether an entry may have this clock's time."""
        return self.may_lead and not self._is_doubtful

    @property
    def offset_ns(self) -> int:
        """Wall time minus monotonic time, as measured after the last step of the clock."""
        return self._offset_ns or 0

    @property
    def round_trip_ns(self) -> int:
        """The round trip to the most distant peer, or 0 if none is known."""
        clocks = [peer.interval() for peer in self._peers.values() if peer.is_measured]
        return max((clock.high_ns - clock.low_ns for clock in clocks if clock), default=0)

    def heard(
        self, peer: str, timestamp_ns: int, monotonic_ns: int, *, sent_ns: int, echo_ns: int | None
    ) -> None:
        """Take the times in a peer's status, which has no echo until the peer receives ours."""
        self._peers[peer].add(timestamp_ns, heard_ns=monotonic_ns, sent_ns=sent_ns, echo_ns=echo_ns)

    def echoes(self, monotonic_ns: int) -> tuple[tuple[str, int], ...]:
        """Return `Status.clock_echoes`."""
        return tuple(
            (name, echo_ns)
            for name, peer in self._peers.items()
            if (echo_ns := peer.echo_ns(monotonic_ns)) is not None
        )

    def is_falling_behind(self, peer: str) -> bool:
        """Whether the peer's clock may have been set back, which only further frames can show."""
        return self._peers[peer].is_falling_behind

    def has_stepped(self, now_ns: int, monotonic_ns: int) -> bool:
        """Whether the own clock was set since the last `look`: then look before it stamps."""
        if self._offset_ns is None:
            return True
        return abs(now_ns - monotonic_ns - self._offset_ns) > CLOCK_STEP_NS

    def look(self, now_ns: int, monotonic_ns: int, *, is_compared: bool = True) -> bool:
        """Judge the own clock, and return `may_lead`. `is_compared` is that of `VenueClock`."""
        own = now_ns - monotonic_ns
        if self._started_ns is None:
            self._started_ns, self._offset_ns = monotonic_ns, own
        elif self.has_stepped(now_ns, monotonic_ns):
            self._stepped_ns, self._offset_ns = monotonic_ns, own
        clocks = self._clocks(monotonic_ns)
        limit = CLOCK_SKEW_MAX_NS if self.may_lead else _BACK_NS
        differing = self._differing_majority(own, clocks, limit)
        distances = (clock.distance_ns(own) for clock in differing or clocks)
        self.skew_ns = min(distances, key=abs, default=0)
        self._is_doubtful = bool(differing)
        if self._is_doubtful:
            is_early = monotonic_ns - self._stepped_ns < DOUBT_NS and not self._have_spoken()
            self.may_lead &= is_early
        elif is_compared and not self.may_lead:
            is_known = sum(peer.is_measured for peer in self._peers.values()) >= self._others
            self.may_lead = is_known or monotonic_ns - self._started_ns >= self._patience_ns
        return self.may_lead

    def _have_spoken(self) -> bool:
        """Whether a majority sent two frames since the step: one may have been on its way."""
        count = sum(peer.has_sent_since(self._stepped_ns) for peer in self._peers.values())
        return count >= self._majority

    def _clocks(self, monotonic_ns: int) -> list[Interval]:
        """The clocks of the peers that have sent enough recent statuses."""
        for peer in self._peers.values():
            peer.forget_until(monotonic_ns - FRAME_AGE_MAX_NS)
        return [clock for peer in self._peers.values() if (clock := peer.interval()) is not None]

    def _differing_majority(self, own: int, clocks: list[Interval], limit: int) -> list[Interval]:
        """The clocks of a majority that agrees on a time further than `limit` from this clock."""
        earlier = [clock for clock in clocks if clock.high_ns < own - limit]
        later = [clock for clock in clocks if clock.low_ns > own + limit]
        differing = max(earlier, later, key=len)
        for group in combinations(differing, self._majority):
            gap_ns = max(clock.low_ns for clock in group) - min(clock.high_ns for clock in group)
            if gap_ns <= CLOCK_SKEW_MAX_NS:
                return list(group)
        return []
