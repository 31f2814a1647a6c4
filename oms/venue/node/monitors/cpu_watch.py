"""Measures how late a leader's loop wakes, which shows whether the leader lacks CPU time.

Called by the loop. An order that arrives at a random moment waits as long as the loop is late for a
deadline at that moment. The part of the delay that the loop's own work explains is left out, so a
leader that is merely busy reports no delay. The times are arguments.
"""

import statistics
from collections import deque
from collections.abc import Callable
from typing import Final

# This is the time between samples. A CPU quota stops a process at a fixed phase of the quota's
# period, which is usually 100 ms. Sampling at the status period would always meet the same phase,
# whereas this period visits all phases evenly.
PERIOD_NS: Final = 261_803_000
SAMPLES: Final = 24  # The samples span about six seconds.


class CpuWatch:
    """Measures how late the leader's loop wakes up for lack of CPU time.

    `delay_ns` is the median of the last SAMPLES delays, or 0 until there are that many.
    """

    def __init__(self, thread_time_ns: Callable[[], int]) -> None:
        self._thread_time_ns = thread_time_ns
        self._delays: deque[int] = deque(maxlen=SAMPLES)
        self._sampled_ns = self._used_ns = 0
        self.due_ns = 0  # The loop must call `sample` at this time. It is 0 while nothing is due.
        self.delay_ns = 0

    def sample(self, now_ns: int, *, is_leading: bool) -> None:
        """Record how late the loop has woken up, and set the next `due_ns`.

        Call this at `due_ns`, and when the node becomes the leader.
        """
        used_ns = self._thread_time_ns()
        if not is_leading:
            self._delays.clear()
            self.due_ns = self.delay_ns = 0
            return
        late_ns = now_ns - self.due_ns if self.due_ns else 0
        if self.due_ns:
            idle_share = 1 - (used_ns - self._used_ns) / (now_ns - self._sampled_ns)
            self._delays.append(max(0, int(late_ns * idle_share)))
        if len(self._delays) == SAMPLES:
            self.delay_ns = statistics.median_low(self._delays)
        self._sampled_ns, self._used_ns = now_ns, used_ns
        self.due_ns = now_ns - late_ns % PERIOD_NS + PERIOD_NS
