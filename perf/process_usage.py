"""Reads a running process's CPU time, wake-ups and memory. The benchmarks of the venue use it."""

import contextlib
import re
import time
from pathlib import Path


def cpu_ns(pid: int) -> int:
    """Read the clock that clock_getcpuclockid(3) returns on Linux. /proc counts only in 10 ms."""
    return time.clock_gettime_ns(~pid << 3 | 2)


def wakeups(pid: int) -> int:
    """Return how often the process's present threads have gone to sleep."""
    count = 0
    for status in Path(f"/proc/{pid}/task").glob("*/status"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has exited.
            count += _number_after("voluntary_ctxt_switches", status)
    return count


def pss_mib(pid: int) -> float:
    """Return the proportional set size, which divides each shared page among its processes.

    A venue's processes are forked from one launcher, so a sum of their resident sizes would count
    many pages several times.
    """
    return _number_after("Pss", Path(f"/proc/{pid}/smaps_rollup")) / 1_024


def _number_after(name: str, path: Path) -> int:
    [number] = re.findall(rf"^{name}:\s*(\d+)", path.read_text(), re.MULTILINE)
    return int(number)
