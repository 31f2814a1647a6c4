"""OUCH sessions that buy and sell in turn at one price, so that every second order trades.

bench_full.py and the other benchmarks of a plain order's latency send this load through the
compiled client. The floor (floor.c) accepts it too.
"""

import contextlib
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Final, NamedTuple

import numpy as np

from oms.config import UserConfig
from perf import timed_client
from perf.bench_fix import OuchLine
from perf.builds_in_turn import NoFigure, Run
from perf.timed_client import Schedule, Script, Wire

LISTENS_S: Final = 10.0
_LOGINS_PER_HEARTBEAT: Final = 200

Address = tuple[str, int]


class Waits(NamedTuple):
    """Each order's latency in the order of sending, and the host's usage meanwhile."""

    each_us: list[float]
    host: Run


class PairLoad:
    """Each method raises NoFigure unless every order is accepted."""

    def __init__(self, lines: Sequence[OuchLine]) -> None:
        self._lines = lines
        self._next_number = 1

    def at_rate(self, rate: int, seconds: float) -> Waits:
        """Send orders at equal intervals, from the sessions in turn."""
        count = round(rate * seconds)
        return self.by_schedule(timed_client.in_turn(count, scripts=len(self._lines), rate=rate))

    def by_schedule(self, schedule: Schedule) -> Waits:
        return self._play(schedule.senders.tolist(), schedule)

    def one_at_a_time(self, count: int) -> Waits:
        """Send each order from the first session as soon as the previous one is accepted."""
        return self._play([0] * count, 1)

    def _play(self, senders: Sequence[int], pace: Schedule | int) -> Waits:
        orders: list[list[bytes]] = [[] for _ in self._lines]
        for number, sender in enumerate(senders, self._next_number):
            orders[sender].append(self._lines[sender].order(number, is_buy=number % 2 == 1))
        self._next_number += len(senders)
        scripts = [
            Script(line.socket, Wire.OUCH, own, response_count=len(own))
            for line, own in zip(self._lines, orders, strict=True)
        ]
        outcomes, host, _ = timed_client.play(scripts, pace)
        if missing := len(senders) - sum(one.counts["accepted"] for one in outcomes):
            raise NoFigure(f"{missing} orders were not accepted")
        by_time = np.argsort(np.concatenate([one.requested_ns for one in outcomes]), kind="stable")
        return Waits(np.concatenate([one.waits_us for one in outcomes])[by_time].tolist(), host)


@contextlib.contextmanager
def logged_in(addresses: Sequence[Address], users: Sequence[UserConfig]) -> Iterator[PairLoad]:
    """Spread the users over the gateways."""
    lines: list[OuchLine] = []
    spread = [addresses[place % len(addresses)] for place in range(len(users))]
    with contextlib.ExitStack() as sockets:
        with ThreadPoolExecutor(4) as pool:
            for line in pool.map(connected, spread, users):
                sockets.enter_context(line.socket)
                lines.append(line)
                if len(lines) % _LOGINS_PER_HEARTBEAT == 0:
                    for waiting in lines:
                        waiting.keep()
        yield PairLoad(lines)


def connected(address: Address, user: UserConfig) -> OuchLine:
    """Log in. Raises ConnectionRefusedError if no process listens in time."""
    deadline = time.monotonic() + LISTENS_S
    while True:
        try:
            return OuchLine(address, user)
        except ConnectionRefusedError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)
