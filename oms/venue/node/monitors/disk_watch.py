"""Measures this node's disk syncs, and chooses a new leader if the leader's disk is slow.

Called by the loop in each status period. The time is an argument. Evidence is counted in periods
with syncs, not in seconds. All nodes sync the same entries, so the figures of a shared disk rise
and fall together, and a venue that falls idle adds no evidence.
"""

import statistics
from collections import deque
from collections.abc import Iterable
from typing import Final

from oms.messages.link import Status
from oms.venue.plane.histogram import Histogram
from oms.venue.replication.port import ROOM_AMPLE
from oms.venue.replication.sync_times import is_much_slower

SAMPLES_KEPT: Final = 5
# A leader hands over only after this many consecutive samples in which its disk was slow.
SLOW_SAMPLES_MIN: Final = 10
# The consecutive slow samples must also span at least this time.
SLOW_FOR_NS: Final = 2_000_000_000
# A node hands over leadership because of a slow disk at most once in this time.
PAUSE_NS: Final = 30_000_000_000


class DiskWatch:
    """Measures this node's disk syncs, and compares them with those of its followers.

    `sync_ns` is the median of the last periods' mean sync times, or 0 before the first sync.
    """

    def __init__(self, syncs: Histogram) -> None:
        self._syncs = syncs
        self._count, self._sum_ns = sum(syncs.counts), syncs.sum_ns
        self._samples: deque[int] = deque(maxlen=SAMPLES_KEPT)
        self._slow_count = 0
        self._slow_since_ns = 0
        self._paused_until_ns = 0
        self.sync_ns = 0

    def sample(self) -> bool:
        """Update `sync_ns` from the disk syncs since the last call.

        Return whether there were any.
        """
        sum_ns = self._syncs.sum_ns
        if sum_ns == self._sum_ns:
            return False
        count = sum(self._syncs.counts)
        self._samples.append((sum_ns - self._sum_ns) // (count - self._count))
        self._count, self._sum_ns = count, sum_ns
        self.sync_ns = statistics.median_low(self._samples)
        return True

    def successor(self, followers: Iterable[Status], now_ns: int) -> Status | None:
        """Return the follower that should take over because this disk stays slower, or None.

        Call this once for each new sample. `followers` are the current statuses of this node's
        followers.
        """
        able = [one for one in followers if one.sync_ns and one.may_lead and one.room == ROOM_AMPLE]
        fastest = min(able, key=lambda one: one.sync_ns, default=None)
        if fastest is None or not is_much_slower(self.sync_ns, fastest.sync_ns):
            self._slow_count = 0
            return None
        if not self._slow_count:
            self._slow_since_ns = now_ns
        self._slow_count += 1
        due_ns = max(self._slow_since_ns + SLOW_FOR_NS, self._paused_until_ns)
        return fastest if self._slow_count >= SLOW_SAMPLES_MIN and now_ns >= due_ns else None

    def note_handover(self, now_ns: int) -> None:
        self._slow_count = 0
        self._paused_until_ns = now_ns + PAUSE_NS
