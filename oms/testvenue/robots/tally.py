"""The counters and latencies of all robots of a demo.

Called by the robots (one event loop), and read by the live line and the report. Everything is
counted at the clients, nothing is taken from the venue. Latency is the time from writing an order
to its acceptance.
"""

import math
import time
from collections import deque
from collections.abc import Sequence
from operator import itemgetter
from typing import Final

from oms.client.latency import LatencyHistogram

RECENT_MAX: Final = 4_096  # acceptances in the percentiles of the live line
_MICROSECOND_NS: Final = 1_000


def percentile(values: Sequence[float], share: float) -> float:
    """The nearest-rank percentile of a few values; 0 without any."""
    if not values:
        return 0.0
    ranked = sorted(values)
    return ranked[max(0, math.ceil(share * len(ranked)) - 1)]


def spread(values: Sequence[float]) -> dict[str, float]:
    """The percentiles for a report."""
    shares = {"p50": 0.5, "p99": 0.99, "max": 1.0}
    return {name: round(percentile(values, share), 1) for name, share in shares.items()}


class Tally:
    """The counters of one demo."""

    def __init__(self) -> None:
        self.sent = 0
        self.acknowledged = 0  # acceptances and replaces
        self.rejected = 0
        self.ignored = 0  # replaces that came too late
        self.trades = 0
        self.unknown_resolved = 0  # had no outcome at a kill, and have one since
        self.latency = LatencyHistogram()
        # When each order was answered (perf_counter), and after how long.
        self.recent_ns: deque[tuple[int, int]] = deque(maxlen=RECENT_MAX)

    def acknowledge(self, elapsed_ns: int) -> None:
        """Count an acceptance that took so long."""
        self.acknowledged += 1
        self.latency.record(elapsed_ns)
        self.recent_ns.append((time.perf_counter_ns(), elapsed_ns))

    def recent_us(self, *shares: float) -> list[float]:
        """Percentiles of the latest acceptances. Responses wait while they are computed."""
        ranked = sorted(map(itemgetter(1), self.recent_ns))
        return [percentile(ranked, share) / _MICROSECOND_NS for share in shares]

    def longest_ms(self, since_ns: int) -> float:
        """The longest of the answers since then; 0 without any."""
        return max((took for at, took in self.recent_ns if at > since_ns), default=0) / 1e6
