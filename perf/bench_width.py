#!/usr/bin/env python3
"""The cost of `history`, a report and a kill switch in a wide venue, relative to a narrow one.

    python perf/bench_width.py [--rounds N] [--seconds S] [--json]
    python perf/bench_width.py --commands [--rounds N] [--seed N] [--beside CHECKOUT] [--json]

The narrow venue has 10 accounts that hold all of its 4 instruments. The wide one has 4,000
instruments, and 1,000 accounts that each hold the same 64. Both run with one node, and take turns.
Each figure is CPU time or peak memory, and each ratio is the median of the rounds' ratios. The exit
code is 1 if a ratio misses its target.

`slow_features.py` then times further features once, with a small and a large input.
"""

import argparse
import contextlib
import os
import random
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.client import Client
from oms.config import AccountConfig, CapacityConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.datadir.processes import HISTORY, Processes
from oms.gateways.http.admin.operation_routes import PREFIX
from oms.lab import Market
from perf import slow_features
from perf.builds_in_turn import OWN, build_folder
from perf.figures import progress, show
from perf.request_cost.venue import (
    ADMINISTRATOR,
    PASSWORD,
    WAIT_S,
    Size,
    SizedVenue,
    held,
    running_venue,
    trader,
)
from perf.slow_commands import measure_commands

SIZES: Final = (Size(10, 4), Size(1_000, 4_000))
POSITIONS_MAX: Final = 64
ORDERS_PER_SECOND: Final = 200
SWITCHES: Final = 50
USER: Final = "TRADER"
TARGETS: Final = {"history_us_per_order": 2.2, "report_cpu_s": 1.5, "report_mib": 1.2}
# A child inherits its parent's peak memory, so a small process starts the report.
_MEASURE_CHILD: Final = """
import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, used.ru_maxrss / 1024)
"""

Figures = dict[str, float]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=4, help="of trading in each round")
    parser.add_argument("--json", action="store_true", help="print only one line of JSON")
    group = parser.add_argument_group("the commands that read a whole day")
    group.add_argument("--commands", action="store_true", help="measure only these commands")
    group.add_argument("--seed", type=int, default=0, help="of the day's orders")
    group.add_argument("--beside", type=build_folder, help="another checkout to compare with")
    asked = parser.parse_args()
    if asked.commands:
        times = measure_commands(rounds=asked.rounds, seed=asked.seed, beside=asked.beside)
        show(times, as_json=asked.json)
        return 0
    if asked.seed or asked.beside:
        parser.error("--seed and --beside require --commands")
    rounds: list[list[Figures]] = []
    with contextlib.ExitStack() as stack:
        venues = [stack.enter_context(running_venue(size, config_of(size))) for size in SIZES]
        markets = [Market(config_of(size)) for size in SIZES]
        for number in range(asked.rounds):
            progress(f"round {number + 1}")
            rounds.append(
                [
                    measure(venue, market, random.Random(number), asked.seconds)
                    for venue, market in zip(venues, markets, strict=True)
                ]
            )
    figures = {
        name: {
            "narrow": round(statistics.median(narrow[name] for narrow, _ in rounds), 2),
            "wide": round(statistics.median(wide[name] for _, wide in rounds), 2),
            "ratio": round(statistics.median(wide[name] / one[name] for one, wide in rounds), 2),
        }
        for name in rounds[0][0]
    }
    figures |= slow_features.measure_inputs()
    show(figures, as_json=asked.json)
    missed = [name for name, target in TARGETS.items() if figures[name]["ratio"] > target]
    for name in missed:
        print(f"the ratio of {name} misses its target of {TARGETS[name]}", file=sys.stderr)
    return 1 if missed else 0


def config_of(size: Size) -> VenueConfig:
    symbols = [held(number) for number in range(size.instruments)]
    accounts = [trader(number) for number in range(size.traders)]
    shares = dict.fromkeys(symbols[:POSITIONS_MAX], 100_000)
    return VenueConfig(
        instruments=[InstrumentConfig(symbol, "100.00") for symbol in symbols],
        participants=["CLASS"],
        accounts=[
            AccountConfig(one, "CLASS", cash="100000000", shares={**shares}) for one in accounts
        ],
        users=[
            UserConfig(USER, "CLASS", PASSWORD, accounts),
            UserConfig(ADMINISTRATOR, "CLASS", PASSWORD, role="admin"),
        ],
        capacity=CapacityConfig(instruments_max=4_096),
    )


def measure(venue: SizedVenue, market: Market, draw: random.Random, seconds: float) -> Figures:
    folder = venue.local.folder
    pid = Processes(folder.run, folder.logs).pid(HISTORY)
    if pid is None:
        sys.exit("no figure: `history` is not running")
    history_clock = ~pid << 3 | 2  # Linux derives a process's CPU clock from its ID in this way.
    venue.await_history(with_balances=True)
    before_ns, orders = time.clock_gettime_ns(history_clock), round(seconds * ORDERS_PER_SECOND)
    filled = trade(venue, draw, orders)
    venue.await_history(with_balances=True)
    history_ns = time.clock_gettime_ns(history_clock) - before_ns
    report_s, report_mib = report_cost(folder.path)
    venue.reconnect()
    venue.bearer(ADMINISTRATOR)
    return {
        "share_of_orders_with_fills": filled / orders,
        "history_us_per_order": history_ns / orders / 1_000,
        "report_cpu_s": report_s,
        "report_mib": report_mib,
        "rest_kill_switch_us": switch_us(
            lambda verb, fields: venue.rest(ADMINISTRATOR, "POST", PREFIX + verb, fields),
            venue.cpu_ns,
        ),
        "lab_kill_switch_us": switch_us(
            lambda verb, fields: getattr(market.administrator, verb)(**fields), time.thread_time_ns
        ),
    }


def trade(venue: SizedVenue, draw: random.Random, count: int) -> int:
    """Send orders from random accounts at a steady rate, and return how many have traded."""
    orders = []
    with Client.connect(venue.local.addresses_of("binary"), USER, PASSWORD) as client:
        began_s = time.monotonic()
        for number in range(count):
            client.sleep(began_s + number / ORDERS_PER_SECOND - time.monotonic())
            side, sign = draw.choice((("BUY", 1), ("SELL", -1)))
            order = client.enter(
                held(draw.randrange(min(POSITIONS_MAX, venue.size.instruments))),
                side,
                draw.choice((5, 10, 10, 20, 100)),
                f"{100 + sign * draw.randint(-2, 4) / 100:.2f}",
                firm=trader(draw.randrange(venue.size.traders)),
            )
            orders.append(order)
        client.settle(WAIT_S)
    return sum(order.cum_qty > 0 for order in orders)


def report_cost(data: Path) -> tuple[float, float]:
    """Return the CPU seconds and the peak memory in MiB of one account's statement."""
    report = [str(OWN / ".venv/bin/oms"), "report", "statement", "--account", trader(3)]
    command = [sys.executable, "-c", _MEASURE_CHILD, *report, "--data", os.fspath(data)]
    seconds, mib = subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout.split()
    return float(seconds), float(mib)


def switch_us(perform: Callable[[str, dict[str, str]], object], cpu_ns: Callable[[], int]) -> float:
    before_ns = cpu_ns()
    for verb in ("kill", "unkill") * (SWITCHES // 2):
        perform(verb, {"scope": "instrument", "name": held(1)})
    return (cpu_ns() - before_ns) / SWITCHES / 1_000


if __name__ == "__main__":
    sys.exit(main())
