"""A process's log that counts its lines, and the metrics that every process has.

Lines are rare, so that counting them costs an order nothing. The metrics have the names of
Prometheus' own clients.
"""

import os
import time
from collections import Counter
from dataclasses import dataclass
from typing import Final, TextIO

from oms.runtime import system
from oms.runtime.process_log import Log, Value
from oms.venue.metrics.sheet import Sheet


@dataclass(slots=True)
class _Start:
    """This module is imported when the process starts, or before a launcher forks the process."""

    time_s: float

    def restart(self) -> None:
        self.time_s = time.time()


_START: Final = _Start(time.time())
os.register_at_fork(after_in_child=_START.restart)


class CountedLog(Log):
    """See the module's header. `levels` and `events` count every line."""

    def __init__(self, name: str, stream: TextIO, *, role: str = "node") -> None:
        super().__init__(name, stream, role=role)
        self.levels = dict.fromkeys(("info", "warning", "error"), 0)
        self.events: Counter[str] = Counter()

    def info(self, event: str, **values: Value) -> None:
        """Log an expected change."""
        self._count("info", event, values)
        super().info(event, **values)

    def warning(self, event: str, **values: Value) -> None:
        """Log a mistake of a peer, or a bound that was reached."""
        self._count("warning", event, values)
        super().warning(event, **values)

    def error(self, event: str, **values: Value) -> None:
        """Log a fault of this process."""
        self._count("error", event, values)
        super().error(event, **values)

    def _count(self, level: str, event: str, values: dict[str, Value]) -> None:
        """Count a line. Subclasses may use the values, too."""
        del values
        self.levels[level] += 1
        self.events[event] += 1


def describe(sheet: Sheet, log: Log) -> None:
    """Add start time, processor time, memory, and the log's counters."""
    sheet.gauge(
        "process_start_time_seconds", "Unix time at which the process started.", _START.time_s
    )
    sheet.counter("process_cpu_seconds_total", "CPU time used, in seconds.", time.process_time())
    sheet.gauge(
        "process_resident_memory_bytes", "Resident memory in bytes.", system.resident_bytes()
    )
    if isinstance(log, CountedLog):
        means = "Lines written to the log."
        sheet.counters("quorate_log_lines_total", means, "level", dict(log.levels))
    means = "Log lines dropped because of a full disk or a blocked pipe."
    sheet.counter("quorate_log_lines_dropped_total", means, log.dropped_count)
