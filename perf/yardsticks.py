"""Measures the host with jobs that contain none of Quorate's code, in the run of a benchmark.

A time in nanoseconds says as much about the processor as about the product. The benchmarks
therefore divide their times by these yardsticks before they compare them with a target.
perf/running.md, Targets, explains the reference host.
"""

import csv
import statistics
import time
from typing import Final

import numpy as np

REFERENCE_JOB_MS: Final = 11.4
_JOB_LINES: Final = [f"{number},{number * 7_919 % 1_009},{number % 97}" for number in range(20_000)]
LONG_SAMPLE: Final = 100  # The speed of a shared core changes from one second to the next.
SHORT_SAMPLE: Final = 10
_CACHE_LINE_WORDS: Final = 8
_READS: Final = 200_000


class HostSpeed:
    """The speed of the processor. Call `sample` between the rounds of a benchmark."""

    def __init__(self) -> None:
        self._job_ms: list[float] = []
        self.sample()

    def sample(self, jobs: int = LONG_SAMPLE) -> None:
        self._job_ms += [_time_job_ms() for _ in range(jobs)]

    def slowness_now(self) -> float:
        """Time one job, for a measurement that is shorter than the host's changes of speed."""
        self.sample(1)
        return max(1.0, self._job_ms[-1] / REFERENCE_JOB_MS)

    @property
    def slowness(self) -> float:
        """The multiple of the reference host's time that this host needs, and at least 1."""
        return round(max(1.0, statistics.mean(self._job_ms) / REFERENCE_JOB_MS), 2)


def _time_job_ms() -> float:
    """Parse rows of text, add them up by key, and sort the sums."""
    began_ns = time.thread_time_ns()
    sums: dict[str, int] = {}
    for number, key, amount in csv.reader(_JOB_LINES):
        sums[key] = sums.get(key, 0) + int(number) * int(amount)
    sorted(sums.values())
    return (time.thread_time_ns() - began_ns) / 1e6


class MemoryReads:
    """Reads a table of this size at random. Each read gives the address of the next one."""

    def __init__(self, table_bytes: int) -> None:
        self._large, self._cached = _random_cycle(table_bytes), _random_cycle(4_096)
        self._place = 0

    def time_ns(self) -> float:
        """The time that one read waits for the memory, without the interpreter's own time."""
        large_ns, self._place = _follow(self._large, self._place)
        cached_ns, _ = _follow(self._cached, 0)
        return large_ns - cached_ns


def _random_cycle(table_bytes: int) -> memoryview:
    table = np.zeros(table_bytes // 8, np.int64)
    order = np.random.default_rng(1).permutation(np.arange(0, len(table), _CACHE_LINE_WORDS))
    table[order] = np.roll(order, -1)
    return table.data


def _follow(table: memoryview, place: int) -> tuple[float, int]:
    """Return the time of one read, and the place at which the reads have ended."""
    began_ns = time.thread_time_ns()
    for _ in range(_READS):
        place = table[place]
    return (time.thread_time_ns() - began_ns) / _READS, place
