"""The figures of a run, for `run.json` and its page.

Called by `run.py`. The proof is in the histories and the log, not here. Everything is counted at
the clients; latency, from writing an order to its acceptance, counts in the second of the latter.
"""

import time
from array import array
from typing import Final

import msgspec

from oms.check.chaos.kinds import KINDS, NODE_COUNTS
from oms.testvenue.robots.tally import Tally, percentile

RECORD_FILE: Final = "run.json"
_NS: Final = 1_000_000_000
_MS: Final = 1_000_000


class Second(msgspec.Struct, frozen=True, array_like=True):
    """One second of trading; latencies in milliseconds, 0 without acceptances."""

    acknowledged: int
    p50_ms: float
    p99_ms: float
    max_ms: float


class Mark(msgspec.Struct, frozen=True):
    """A fault, in seconds from the start of trading."""

    name: str
    from_s: float
    to_s: float  # all ended processes are started again
    told: str

    @property
    def family(self) -> str:
        return KINDS[self.name].family.value


class RunRecord(msgspec.Struct, frozen=True):
    """A run."""

    command: str
    seed: int
    ended: str  # UTC
    machine: str
    why_no_power: str  # empty: power can be cut
    networks: str  # how they are cut
    trading_s: float
    acknowledged: int
    lost: int
    duplicated: int
    reordered: int
    other_violations: int
    unknown_resolved: int
    kills: int
    power_cuts: int
    faults: dict[str, int]
    in_flight: list[int]  # at each kill or power cut
    failover_ms: list[float]
    broken: list[str]  # broken promises
    proves_nothing: list[str]  # why the run is no proof; empty: it is one
    seconds: list[Second]
    marks: list[Mark]
    nodes: int = NODE_COUNTS[0]


class Timeline(Tally):
    """The robots' counters, also by second."""

    def __init__(self) -> None:
        super().__init__()
        self._began_ns = time.perf_counter_ns()
        self._seconds: list[array[int]] = []
        self.marks: list[Mark] = []

    def begin(self) -> None:
        self._began_ns = time.perf_counter_ns()

    @property
    def now_s(self) -> float:
        """Seconds since the start of trading."""
        return (time.perf_counter_ns() - self._began_ns) / _NS

    def acknowledge(self, elapsed_ns: int) -> None:
        super().acknowledge(elapsed_ns)
        second = (time.perf_counter_ns() - self._began_ns) // _NS
        while len(self._seconds) <= second:
            self._seconds.append(array("q"))
        self._seconds[second].append(elapsed_ns)

    def seconds(self) -> list[Second]:
        return [
            Second(
                len(one), *(round(percentile(one, share) / _MS, 2) for share in (0.5, 0.99, 1.0))
            )
            for one in self._seconds
        ]
