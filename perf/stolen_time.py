"""Reads the CPU time that a hypervisor has withheld from this host, from /proc/stat.

figures.py prints it with every benchmark's figures, and the latency benchmarks print it for each
round. A stolen interval delays every order that is in flight, whatever the venue does.
"""

import os
from pathlib import Path
from typing import Final

STOLEN: Final = "stolen_ms"  # The key in the figures of one round.
_STAT: Final = Path("/proc/stat")
_STEAL_COLUMN: Final = 8  # proc_stat(5): cpu user nice system idle iowait irq softirq steal


class StolenTime:
    """Counts the stolen time of all cores together, from the creation of this object."""

    def __init__(self, stat: Path = _STAT) -> None:
        self._stat = stat
        self._began_ms = self._total_ms()

    def elapsed_ms(self) -> int:
        """Return the time so far, which is 0 on a system that does not report it."""
        return self._total_ms() - self._began_ms

    def restart(self) -> int:
        """Return the time so far, and count from zero again."""
        elapsed_ms = self.elapsed_ms()
        self._began_ms += elapsed_ms
        return elapsed_ms

    def _total_ms(self) -> int:
        if not self._stat.exists():
            return 0
        ticks = int(self._stat.read_text().split()[_STEAL_COLUMN])
        return ticks * 1_000 // os.sysconf("SC_CLK_TCK")
