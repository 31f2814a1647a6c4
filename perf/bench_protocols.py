"""Compares the CPU time of an order by OUCH, FIX, REST and gRPC, with equal clients.

    python perf/bench_protocols.py [--rounds 5] [--tls] [--json]

Every protocol gets the same orders from its own 50 users, in each pattern of connections and orders
in flight. Buys and sells alternate at one price, so all orders trade. The protocols take turns
in each round. gRPC uses `Trade`. REST clients have one request in flight on a connection, so REST
is left out of the pattern with batches. The figures are medians, in microseconds per order.

With --tls, OUCH and FIX gateways with and without TLS take turns instead. The figures are the
ratios of TLS to clear text in each round: the median latency of single orders, the throughput of
batches, and the gateway's CPU time. The client's own encryption is included.
"""

import argparse
import itertools
import select
import selectors
import ssl
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.config import UserConfig
from oms.datadir.listening import split
from oms.local.authority import TRUSTED_FILE
from oms.local.venue import LocalVenue, VenueError
from perf.bench_fix import ANSWER_S, FixLine, Line, OuchLine
from perf.bench_grpc import TradeLine
from perf.bench_http import HttpLine, token_of
from perf.builds_in_turn import OWN, Run, medians, spread
from perf.figures import Figures, progress, show
from perf.peers.grpc_wire import CallFailed
from perf.traders_venue import cpu_us, traders_config, traders_venue


class Pattern(NamedTuple):
    """The number of connections, and each one's orders in flight and orders per round."""

    connections: int
    in_flight: int
    orders: int


class Gateway(NamedTuple):
    """A gateway's name in the venue, and the function that logs a client in."""

    name: str
    connect: Callable[[tuple[str, int], UserConfig], Line]


def _rest_line(address: tuple[str, int], user: UserConfig) -> Line:
    return HttpLine(address, token_of(address, user), user.accounts[0])


SETTLE_S: Final = 0.05  # The gateways finish the previous turn's events in this time.
PATTERNS: Final = (Pattern(1, 1, 150), Pattern(50, 1, 20), Pattern(4, 250, 750))
TLS_PATTERNS: Final = (Pattern(1, 1, 40), Pattern(4, 250, 1_500))
GATEWAYS: Final = {
    "ouch": Gateway("g1", OuchLine),
    "fix": Gateway("f1", FixLine),
    "rest": Gateway("h1", _rest_line),
    "grpc": Gateway("r1", TradeLine),
}


def measure(rounds: int) -> Figures:
    config = traders_config(len(GATEWAYS) * max(one.connections for one in PATTERNS))
    progress("starting a venue")
    with traders_venue(OWN, config, ["fix", "http", "grpc"]) as venue, ExitStack() as stack:
        clients = Clients(venue, GATEWAYS)
        for name, user in zip(itertools.cycle(GATEWAYS), config.users):
            clients.connect(name, user, stack)
        return {
            f"{one.connections}x{one.in_flight}": clients.compare(one, rounds) for one in PATTERNS
        }


def measure_tls(rounds: int) -> Figures:
    config = traders_config(4 * max(one.connections for one in TLS_PATTERNS))
    progress("starting a venue")
    others, encrypted = ["binary", "fix", "fix"], ["g2", "f2"]
    with traders_venue(OWN, config, others, encrypted) as venue, ExitStack() as stack:
        tls = ssl.create_default_context(cafile=venue.folder.path / TRUSTED_FILE)
        gateways = {
            "ouch": GATEWAYS["ouch"],
            "ouch_tls": Gateway("g2", partial(OuchLine, tls=tls)),
            "fix": GATEWAYS["fix"],
            "fix_tls": Gateway("f2", partial(FixLine, tls=tls)),
        }
        clients = Clients(venue, gateways)
        for name, user in zip(itertools.cycle(gateways), config.users):
            clients.connect(name, user, stack)
        return {
            f"{one.connections}x{one.in_flight}": {
                name: clients.compare_tls(name, one, rounds) for name in ("ouch", "fix")
            }
            for one in TLS_PATTERNS
        }


class Clients:
    """The connections of all protocols."""

    def __init__(self, venue: LocalVenue, gateways: Mapping[str, Gateway]) -> None:
        self._gateways = gateways
        self._addresses = {one.name: split(one.listen) for one in venue.folder.venue.gateways}
        self._pids = {name: pid or 0 for name, pid in venue.pids().items()}
        self._lines: dict[str, list[Line]] = defaultdict(list)
        self._numbers = itertools.count(1)

    def connect(self, name: str, user: UserConfig, stack: ExitStack) -> None:
        gateway = self._gateways[name]
        line = gateway.connect(self._addresses[gateway.name], user)
        stack.enter_context(line.socket)
        self._lines[name].append(line)
        _trade([line], Pattern(1, 1, 2), self._numbers)  # This is the warm-up.
        self._keep_alive()

    def compare(self, pattern: Pattern, rounds: int) -> Figures:
        progress(str(pattern))
        names = [name for name in GATEWAYS if name != "rest" or pattern.in_flight == 1]
        runs = [{name: self._run(name, pattern)[0] for name in names} for _ in range(rounds)]
        return {name: medians([one[name] for one in runs]) for name in names}

    def compare_tls(self, name: str, pattern: Pattern, rounds: int) -> Figures:
        """The two gateways of a protocol alternate in going first."""
        progress(f"{name}, {pattern}")
        runs: dict[str, list[Run]] = {name: [], f"{name}_tls": []}
        for number in range(rounds):
            for side in sorted(runs, reverse=number % 2 == 1):
                cpu, speed = self._run(side, pattern)
                runs[side].append(speed | {"gateway_us": cpu["gateway_us"]})
        clear, encrypted = runs.values()
        ratios = {
            figure: spread([b[figure] / a[figure] for a, b in zip(clear, encrypted, strict=True)])
            for figure in clear[0]
        }
        return {"clear": medians(clear), "tls": medians(encrypted), "ratio": ratios}

    def _run(self, name: str, pattern: Pattern) -> tuple[Run, Run]:
        """Return the CPU times, and the latency of single orders or the throughput of batches."""
        self._keep_alive()
        time.sleep(SETTLE_S)
        pids = {"gateway_us": self._pids[self._gateways[name].name], "node_us": self._pids["n1"]}
        before_us = {figure: cpu_us(pid) for figure, pid in pids.items()}
        times_s = _trade(self._lines[name][: pattern.connections], pattern, self._numbers)
        count = pattern.connections * pattern.orders
        cpu = {figure: (cpu_us(pid) - before_us[figure]) / count for figure, pid in pids.items()}
        if pattern.connections * pattern.in_flight > 1:
            return cpu, {"orders_per_s": count / (times_s[-1] - times_s[0])}
        waits_s = [later - earlier for earlier, later in itertools.pairwise(times_s)]
        return cpu, {"p50_us": statistics.median(waits_s) * 1e6}

    def _keep_alive(self) -> None:
        """Send heartbeats, and read what has arrived for the waiting clients."""
        for line in itertools.chain(*self._lines.values()):
            line.keep()
            if select.select([line.socket], (), (), 0)[0]:
                line.accepted(line.socket.recv(1 << 18))


def _trade(lines: Sequence[Line], pattern: Pattern, numbers: Iterator[int]) -> list[float]:
    """Each connection sends another order for each acceptance that it receives.

    Returns the time of the start, and that of each read with an acceptance.
    """
    unsent = {
        line: iter([line.order(next(numbers), is_buy=n % 2 == 0) for n in range(pattern.orders)])
        for line in lines
    }

    def send(line: Line, count: int) -> None:
        if data := b"".join(itertools.islice(unsent[line], count)):
            line.socket.sendall(data)

    times_s = [time.perf_counter()]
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
                if count:
                    times_s.append(time.perf_counter())
                send(key.data, count)
    return times_s


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--tls", action="store_true", help="Measure the cost of TLS.")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    try:
        figures = (measure_tls if options.tls else measure)(options.rounds)
    except (VenueError, OSError, CallFailed, subprocess.CalledProcessError) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
