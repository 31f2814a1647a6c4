"""Compares the CPU time of an order by OUCH, FIX, REST and gRPC, with equal clients.

    python perf/bench_protocols.py [--rounds 5] [--json]

Every protocol gets the same orders from its own 50 users, in each pattern of connections and orders
in flight. Buys and sells alternate at one price, so all orders trade. The protocols take turns
in each round. gRPC uses `Trade`. REST clients have one request in flight on a connection, so REST
is left out of the pattern with batches. The figures are medians, in microseconds per order.
"""

import argparse
import itertools
import select
import selectors
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Final, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.config import UserConfig
from oms.local.venue import LocalVenue, VenueError
from perf.bench_fix import ANSWER_S, FixLine, Line, OuchLine
from perf.bench_grpc import TradeLine
from perf.bench_http import HttpLine, token_of
from perf.builds_in_turn import OWN, Run, medians
from perf.figures import Figures, progress, show
from perf.peers.grpc_wire import CallFailed
from perf.traders_venue import cpu_us, traders_config, traders_venue


class Pattern(NamedTuple):
    """The number of connections, and each one's orders in flight and orders per round."""

    connections: int
    in_flight: int
    orders: int


class Gateway(NamedTuple):
    """A gateway's protocol and name in the venue, and the function that logs a client in."""

    protocol: str
    name: str
    connect: Callable[[tuple[str, int], UserConfig], Line]


def _rest_line(address: tuple[str, int], user: UserConfig) -> Line:
    return HttpLine(address, token_of(address, user), user.accounts[0])


SETTLE_S: Final = 0.05  # The gateways finish the previous turn's events in this time.
PATTERNS: Final = (Pattern(1, 1, 150), Pattern(50, 1, 20), Pattern(4, 250, 750))
GATEWAYS: Final = {
    "ouch": Gateway("binary", "g1", OuchLine),
    "fix": Gateway("fix", "f1", FixLine),
    "rest": Gateway("http", "h1", _rest_line),
    "grpc": Gateway("grpc", "r1", TradeLine),
}


def measure(rounds: int) -> Figures:
    config = traders_config(len(GATEWAYS) * max(one.connections for one in PATTERNS))
    progress("starting a venue")
    with traders_venue(OWN, config, ["fix", "http", "grpc"]) as venue, ExitStack() as stack:
        clients = Clients(venue)
        for name, user in zip(itertools.cycle(GATEWAYS), config.users):
            clients.connect(name, user, stack)
        return {
            f"{one.connections}x{one.in_flight}": clients.compare(one, rounds) for one in PATTERNS
        }


class Clients:
    """The connections of all protocols."""

    def __init__(self, venue: LocalVenue) -> None:
        self._venue = venue
        self._pids = {name: pid or 0 for name, pid in venue.pids().items()}
        self._lines: dict[str, list[Line]] = defaultdict(list)
        self._numbers = itertools.count(1)

    def connect(self, name: str, user: UserConfig, stack: ExitStack) -> None:
        [address] = self._venue.addresses_of(GATEWAYS[name].protocol)
        line = GATEWAYS[name].connect(address, user)
        stack.enter_context(line.socket)
        self._lines[name].append(line)
        _trade([line], Pattern(1, 1, 2), self._numbers)  # This is the warm-up.
        self._keep_alive()

    def compare(self, pattern: Pattern, rounds: int) -> Figures:
        progress(str(pattern))
        names = [name for name in GATEWAYS if name != "rest" or pattern.in_flight == 1]
        runs = [{name: self._run(name, pattern) for name in names} for _ in range(rounds)]
        return {name: medians([one[name] for one in runs]) for name in names}

    def _run(self, name: str, pattern: Pattern) -> Run:
        self._keep_alive()
        time.sleep(SETTLE_S)
        pids = {"gateway_us": self._pids[GATEWAYS[name].name], "node_us": self._pids["n1"]}
        before_us = {figure: cpu_us(pid) for figure, pid in pids.items()}
        _trade(self._lines[name][: pattern.connections], pattern, self._numbers)
        count = pattern.connections * pattern.orders
        return {figure: (cpu_us(pid) - before_us[figure]) / count for figure, pid in pids.items()}

    def _keep_alive(self) -> None:
        """Send heartbeats, and read what has arrived for the waiting clients."""
        for line in itertools.chain(*self._lines.values()):
            line.keep()
            if select.select([line.socket], (), (), 0)[0]:
                line.accepted(line.socket.recv(1 << 18))


def _trade(lines: Sequence[Line], pattern: Pattern, numbers: Iterator[int]) -> None:
    """Each connection sends another order for each acceptance that it receives."""
    unsent = {
        line: iter([line.order(next(numbers), is_buy=n % 2 == 0) for n in range(pattern.orders)])
        for line in lines
    }

    def send(line: Line, count: int) -> None:
        if data := b"".join(itertools.islice(unsent[line], count)):
            line.socket.sendall(data)

    with selectors.DefaultSelector() as selector:
        for line in lines:
            selector.register(line.socket, selectors.EVENT_READ, line)
            send(line, pattern.in_flight)
        missing, until_s = len(lines) * pattern.orders, time.monotonic() + ANSWER_S
        while missing:
            if time.monotonic() > until_s:
                raise ConnectionError(f"{missing} orders were not accepted")
            for key, _ in selector.select(ANSWER_S):
                if not (data := key.data.socket.recv(1 << 18)):
                    raise ConnectionError("the gateway has closed a connection")
                count = len(key.data.accepted(data))
                missing -= count
                send(key.data, count)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    try:
        figures = measure(options.rounds)
    except (VenueError, OSError, CallFailed, subprocess.CalledProcessError) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
