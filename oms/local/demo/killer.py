"""Kills the leader with SIGKILL, starts it again later, and measures the fail-over at the clients.

Called by the demo. Promises: a kill comes at a random moment at which orders have no outcome yet;
the fail-over ends with an acceptance that the new leader stamped, not with a late one of the old
leader. Before and after the kill the robots send orders at an even pace, so that the gap is
visible.
"""

import asyncio
import contextlib
import itertools
import random
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Final

import msgspec

from oms.local.venue import LocalVenue
from oms.testvenue.robots.crowd import Crowd

RESTART_AFTER_S: Final = 3.0
BEFORE_S: Final = 0.25  # of even pace before the kill
BEAT_S: Final = 0.004  # between two orders of the even pace
AIM_TRIES: Final = 200
_MS: Final = 1_000_000


class Kill(msgspec.Struct, frozen=True):
    """The orders around a leader's death."""

    killed: str
    at_ms: float  # wall clock, since 1970
    new_orders_ms: float  # from the kill to the first acceptance by the new leader
    answers: list[tuple[float, float]]  # when an order was sent since then, and how long it took


@dataclass(slots=True)
class Kills:
    """All kills of a demo."""

    count: int = 0
    in_flight: list[int] = field(default_factory=list)
    failover_ms: list[float] = field(default_factory=list)
    last: Kill | None = None


class Killer:
    """Kills the leaders of one demo; on its event loop."""

    def __init__(self, venue: LocalVenue, draw: random.Random) -> None:
        self._venue = venue
        self._draw = draw
        self._killed_ns = 0  # perf_counter at the last kill
        self._dead_from_ns = 0  # wall clock: later stamps are not the old leader's
        self.kills = Kills()
        self.midnight_ns = 0
        self.is_busy = False
        self.has_recovered = asyncio.Event()  # set when the last fail-over was measured

    def on_accepted(self, timestamp_ns: int) -> None:
        """A client has received an acceptance that the venue stamped so long after midnight."""
        if self._dead_from_ns and self.midnight_ns + timestamp_ns > self._dead_from_ns:
            self.kills.failover_ms.append((time.perf_counter_ns() - self._killed_ns) / _MS)
            self._dead_from_ns = 0
            self.has_recovered.set()

    async def kill(self, leader: str, crowd: Crowd) -> None:
        """Kill `leader` with orders under way; start it again RESTART_AFTER_S later."""
        self.is_busy = True
        steady = asyncio.create_task(_send_evenly(crowd))
        try:
            await asyncio.sleep(BEFORE_S)
            await self._aim(crowd)
            in_flight = crowd.note_kill()
            self._killed_ns = time.perf_counter_ns()
            gone = await asyncio.to_thread(lambda: self._venue.kill(leader) and time.time_ns())
            if not gone:
                return
            self._dead_from_ns = gone
            self.kills.count += 1
            self.kills.in_flight.append(in_flight)
            await asyncio.sleep(RESTART_AFTER_S)
            self._venue.start_node(leader)
        finally:
            steady.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await steady
            self.is_busy = False

    def remember(self, killed: str, recent_ns: Iterable[tuple[int, int]]) -> None:
        """Keep the times of the orders around the last kill."""
        since_ms = (time.perf_counter_ns() - self._killed_ns) / _MS
        answers = [((at - took - self._killed_ns) / _MS, took / _MS) for at, took in recent_ns]
        gap_ms = self.kills.failover_ms[-1]
        near = [one for one in answers if -gap_ms < sum(one) and one[0] < 2 * gap_ms]
        self.kills.last = Kill(killed, time.time() * 1000 - since_ms, gap_ms, near)

    async def _aim(self, crowd: Crowd) -> None:
        for _ in range(AIM_TRIES):
            await asyncio.sleep(self._draw.random() * BEAT_S)
            if crowd.in_flight:
                return


async def _send_evenly(crowd: Crowd) -> None:
    began = time.perf_counter()
    for number in itertools.count(1):
        crowd.beat()
        await asyncio.sleep(max(0.0, began + number * BEAT_S - time.perf_counter()))
