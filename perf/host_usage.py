"""Measures how busy the host's cores were. Every benchmark of a latency prints that with it.

On a saturated host, an order mostly waits for a core, so figures.py marks such figures. The usage
is the sum of the CPU clocks of all visible processes, plus the stolen time. /proc/stat is not used
for it, because many kernels only sample that file at their ticks. Evenly paced orders keep their
phase to the ticks, and a usage of 30% then appears as anything from 0% to 60%.
"""

import contextlib
import os
import time
from pathlib import Path
from typing import Final

from perf.process_usage import cpu_ns
from perf.stolen_time import STOLEN, StolenTime

HOST_CPU: Final = "host_cpu_percent"  # The key in the figures of one round.
SATURATED_PERCENT: Final = 70

_PROC: Final = Path("/proc")
_IS_REPORTED: Final = (_PROC / "stat").exists()
# A benchmark that was started on some of the cores is saturated when those are full. Its usage is
# then an upper bound, because a process that may run on them counts wherever it has run.
_CORES: Final = os.sched_getaffinity(0) if _IS_REPORTED else set[int]()
_CHILDREN_TICKS: Final = slice(13, 15)  # proc_pid_stat(5): cutime and cstime, after the name.


class HostUsage:
    """Measures from the creation of this object. A reading takes a few milliseconds."""

    def __init__(self) -> None:
        self._stolen = StolenTime()
        self.restart()

    def restart(self) -> None:
        self._stolen.restart()
        self._used_s, self._began_s = _used_s(), time.monotonic()

    def figures(self) -> dict[str, float]:
        """Return the usage so far, or nothing on a system that does not report it."""
        if not _IS_REPORTED:
            return {}
        available_s = len(_CORES) * (time.monotonic() - self._began_s)
        stolen_ms = self._stolen.elapsed_ms()
        share = (_used_s() - self._used_s + stolen_ms / 1_000) / available_s
        return {HOST_CPU: round(100 * min(1, max(0, share))), STOLEN: stolen_ms}


def _used_s() -> float:
    """Sum the processes that may run on the usable cores, including their children that exited."""
    used_s, ticks_per_s = 0.0, os.sysconf("SC_CLK_TCK")
    for stat in _PROC.glob("[0-9]*/stat"):
        pid = int(stat.parent.name)
        with contextlib.suppress(OSError):  # The process has just exited.
            if os.sched_getaffinity(pid) & _CORES:
                fields = stat.read_bytes().rpartition(b")")[2].split()
                used_s += cpu_ns(pid) / 1e9 + sum(map(int, fields[_CHILDREN_TICKS])) / ticks_per_s
    return used_s
