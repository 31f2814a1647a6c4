"""Measures what the venue of the pytest fixture costs to start, and how it behaves when idle.

    python perf/bench_start.py [--quiet-seconds 4] [--beside BUILD] [--rounds 5] [--json]

The start is the CPU time of all new processes up to the first acknowledgment. The other figures
each follow a quiet period with one client connected: the CPU time per second, the median
latency of an order, and the time from suspending or killing the leader to the next acknowledgment.
"""

import argparse
import signal
import statistics
import sys
import time
from pathlib import Path
from typing import Final, cast

import psutil

from oms.bounds import ELECTION_TIMEOUT_MS  # With --beside, this selects the other build's `oms`.

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.client import Client
from oms.local.venue import LocalVenue
from perf.builds_in_turn import Run, build_folder, in_turn
from perf.figures import show

SYMBOL: Final = "AAPL"
SETTLE_S: Final = 2.0  # A process slows its timers after one second without work.
FIRST_ORDERS: Final = 5
TIMEOUT_S: Final = 30.0


def main() -> None:
    parser = argparse.ArgumentParser(
        description="The cost of starting a venue, and of an idle one."
    )
    parser.add_argument("--quiet-seconds", type=float, default=4, help="the first quiet period")
    parser.add_argument("--beside", type=build_folder, help="another checkout, with its .venv")
    parser.add_argument("--rounds", type=int, default=5, help="with --beside (default: 5)")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.quiet_seconds <= SETTLE_S:
        parser.error(f"--quiet-seconds must be more than {SETTLE_S:g}")
    figures: dict[str, object]
    if options.beside is None:
        figures = {"venue": measure(options.quiet_seconds)}
    else:
        figures = in_turn(
            Path(__file__).resolve(),
            ["--quiet-seconds", str(options.quiet_seconds)],
            options.beside,
            rounds=options.rounds,
            read=lambda printed: cast("Run", printed["venue"]),
        )
    show(figures, as_json=options.json)


def measure(quiet_s: float) -> Run:
    config, began_s = replay_config(symbol=SYMBOL, session_count=1), time.perf_counter()
    [user] = config.users
    with (
        LocalVenue.temporary(
            config,
            gateway_count=2,
            others=["fix", "http", "grpc"],
            election_timeout_ms=ELECTION_TIMEOUT_MS,
        ) as venue,
        Client.connect(venue.gateway_addresses, user.name, user.password) as client,
    ):
        order_ms(client)
        run = {"start_ms": 1_000 * (time.perf_counter() - began_s), "start_cpu_ms": cpu_ms()}
        time.sleep(SETTLE_S)
        before_ms = cpu_ms()
        time.sleep(quiet_s - SETTLE_S)
        run["idle_cpu_ms_per_s"] = (cpu_ms() - before_ms) / (quiet_s - SETTLE_S)
        first_orders_ms = [order_ms(client)]
        for _ in range(FIRST_ORDERS - 1):
            time.sleep(SETTLE_S)
            first_orders_ms.append(order_ms(client))
        run["first_order_ms"] = statistics.median(first_orders_ms)
        run["suspended_leader_ms"] = failover_ms(venue, client, signal.SIGSTOP)
        run["killed_leader_ms"] = failover_ms(venue, client, signal.SIGKILL)
    return {name: round(value, 2) for name, value in run.items()}


def order_ms(client: Client) -> float:
    began_s = time.perf_counter()
    order = client.enter(SYMBOL, "BUY", 100, "1.00")
    order.outcome(timeout=TIMEOUT_S)
    if not order.is_open:
        sys.exit(f"the order was not accepted: {order}")
    return 1_000 * (time.perf_counter() - began_s)


def failover_ms(venue: LocalVenue, client: Client, number: signal.Signals) -> float:
    leader = venue.leader()
    time.sleep(SETTLE_S)
    began_s = time.perf_counter()
    venue.kill(leader, number)
    order_ms(client)
    elapsed_ms = 1_000 * (time.perf_counter() - began_s)
    venue.kill(leader, signal.SIGCONT)
    return elapsed_ms


def cpu_ms() -> float:
    """Return the CPU time of all descendants, from the clocks of clock_getcpuclockid(3)."""
    children = psutil.Process().children(recursive=True)
    return sum(time.clock_gettime_ns(~child.pid << 3 | 2) for child in children) / 1e6


if __name__ == "__main__":
    main()
