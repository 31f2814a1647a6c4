"""Measures the CPU time that an order costs the REST and gRPC gateways, with and without terms.

    python perf/bench_api_orders.py [--beside CHECKOUT] [--rounds 7] [--orders 500] [CLIENT ...]

The clients use `requests` and grpcio (api_clients.py), with one order in flight or with many. A
figure is the time of all threads of the gateway, in microseconds per order, as the median of the
rounds. With `--beside`, a venue of another build runs too, and the two take turns in each round.
"""

import argparse
import itertools
import re
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Final

import grpc

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.local.venue import VenueError
from perf import api_clients
from perf.bench_http import NO_LIMIT, token_of
from perf.builds_in_turn import OWN, Run, build_folder, compare, medians
from perf.figures import Figures, progress, show
from perf.started_venue import load_config, run_oms, started_venue

GATEWAYS: Final = {"http": "h1", "grpc": "r1"}
# Each client has a protocol, a function that connects, and a number of orders in flight. Trade
# comes first, because after a unary call the gateway also keeps the state of the accounts' orders.
CLIENTS: Final = {
    "rest_1": ("http", api_clients.rest_client, 1),
    "rest_16": ("http", api_clients.rest_client, 16),
    "trade_1": ("grpc", api_clients.trade_client, 1),
    "trade_250": ("grpc", api_clients.trade_client, 250),
    "unary_1": ("grpc", api_clients.unary_client, 1),
    "unary_16": ("grpc", api_clients.unary_client, 16),
}


class Build:
    """A running venue of one checkout, without rate limits."""

    def __init__(self, checkout: Path, stack: ExitStack) -> None:
        config = load_config(sessions=1)
        self._venue = venue = stack.enter_context(started_venue(checkout, config))
        for name in GATEWAYS.values():
            path = venue.folder.gateway_settings(name)
            lifted = f"orders_per_second = {NO_LIMIT}"
            path.write_text(re.sub("orders_per_second = .*", lifted, path.read_text()))
        run_oms(checkout, venue.folder.path, "down", *GATEWAYS.values())
        run_oms(checkout, venue.folder.path, "up")
        self._token = token_of(venue.addresses_of("http")[0], config.users[0])
        self._numbers = itertools.count()

    def connect(self, client: str, stack: ExitStack) -> api_clients.Send:
        protocol, connect, _ = CLIENTS[client]
        [(host, port)] = self._venue.addresses_of(protocol)
        return connect(f"{host}:{port}", self._token, stack)

    def cpu_us(self, client: str, send: api_clients.Send, flow: str, count: int) -> float:
        """Send orders, and return the gateway's CPU time for each."""
        protocol, _, in_flight = CLIENTS[client]
        orders = api_clients.orders_of(flow, self._numbers, count)
        clock = _cpu_clock(self._venue.pids()[GATEWAYS[protocol]] or 0)
        before_ns = time.clock_gettime_ns(clock)
        send(orders, in_flight)
        return (time.clock_gettime_ns(clock) - before_ns) / count / 1_000


def measure(checkouts: Sequence[Path], clients: Sequence[str], rounds: int, count: int) -> Figures:
    with ExitStack() as stack:
        progress("starting the venues")
        builds = [Build(checkout, stack) for checkout in checkouts]
        return {client: _measure_client(builds, client, rounds, count) for client in clients}


def _measure_client(builds: Sequence[Build], client: str, rounds: int, count: int) -> Figures:
    progress(client)
    runs: dict[Build, list[Run]] = {build: [{} for _ in range(rounds)] for build in builds}
    with ExitStack() as stack:
        senders = {build: build.connect(client, stack) for build in builds}
        for build in builds:
            build.cpu_us(client, senders[build], "terms", count)  # This is the warm-up.
        for number, flow in itertools.product(range(rounds), api_clients.FLOWS):
            for build in reversed(builds) if number % 2 else builds:
                runs[build][number][flow] = build.cpu_us(client, senders[build], flow, count)
    if len(builds) == 1:
        return medians(runs[builds[0]])
    return compare(list(zip(*runs.values(), strict=True)), "ours", "other")


def _cpu_clock(pid: int) -> int:
    """The result of clock_getcpuclockid on Linux. The times in /proc count only whole ticks."""
    return ~pid << 3 | 2


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("clients", nargs="*", metavar="CLIENT", help=", ".join(CLIENTS))
    parser.add_argument("--beside", type=build_folder, help="another checkout, with its .venv")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--orders", type=int, default=500, help="per flow and round")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if unknown := [name for name in options.clients if name not in CLIENTS]:
        parser.error(f"unknown client {unknown[0]}; choose from {', '.join(CLIENTS)}")
    checkouts = [OWN, options.beside] if options.beside else [OWN]
    try:
        figures = measure(checkouts, options.clients or [*CLIENTS], options.rounds, options.orders)
    except (VenueError, OSError, grpc.RpcError, subprocess.CalledProcessError) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
