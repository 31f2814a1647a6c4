"""Measures how one client's large request delays the orders of other members.

    python perf/bench_stalls.py [--events NAME ...] [--orders 100000] [--build BUILD]

The venue has the production configuration, and four members have each sent `--orders` orders. Three
others trade during each event, and during an undisturbed period before it. `p50_ratio` compares the
two periods for the protocol that suffers most. A turn's time is CPU time (turn_timer.c), and is 0
below 2 ms. A probe measures the disk's longest sync. The exit code is 1 if a target is missed.
"""

import argparse
import contextlib
import gc
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Mapping
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from perf.bench_pauses import preload_turn_timer
from perf.builds_in_turn import OWN, NoFigure, Run, build_folder
from perf.disk import SyncProbe
from perf.figures import progress, show
from perf.flows.members import production_config
from perf.host_usage import HostUsage
from perf.stalls.aged_venue import OPEN_EVERY, AgedVenue
from perf.stalls.bystanders import Latencies, bystanders
from perf.started_venue import started_venue
from perf.yardsticks import SHORT_SAMPLE, HostSpeed

RATIO: Final = "p50_ratio"
TURN: Final = "leader_turn_ms"
RATIO_MAX: Final = 3
TURN_MS_MAX: Final = 5  # This applies to the reference host.
PERIOD_S_MIN: Final = 0.1  # Each protocol has orders in such a period.
RATE_MIN: Final = 100
LOGGED_TURN_US: Final = 2_000  # Logging every step of a replay would slow the replay.
BACKLOG_S_MAX: Final = 60


class Event(NamedTuple):
    """`target` names the figure that has a limit."""

    run: Callable[[AgedVenue], None]
    target: str = ""


EVENTS: Final = {
    "fix-resend": Event(AgedVenue.resend, RATIO),
    "copy-resend": Event(AgedVenue.resend_copies, RATIO),
    "ouch-replay": Event(AgedVenue.replay, RATIO),
    "ouch-orders": Event(AgedVenue.list_orders, RATIO),
    "mass-status": Event(AgedVenue.mass_status, RATIO),
    "account-load": Event(lambda aged: aged.get("/v1/orders?open=true"), RATIO),
    "first-bars": Event(lambda aged: aged.get("/v1/instruments/S2/bars"), RATIO),
    "first-depth": Event(lambda aged: aged.get("/binance/api/v3/depth?symbol=S1"), RATIO),
    "show-orders": Event(lambda aged: aged.run("admin", "show", "orders", "M1", "--json"), TURN),
    "health": Event(lambda aged: aged.run("cluster", "health"), TURN),
    "snapshot": Event(AgedVenue.snapshot),
}


def main() -> int:
    options = parse_options()
    config, host = production_config(), HostSpeed()
    runs: dict[str, Run] = {}
    missed: list[str] = []
    gc.disable()  # A collection among the prepared messages would stall the client.
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory()))
        turn_log = preload_turn_timer(folder, logged_us=LOGGED_TURN_US)
        venue = stack.enter_context(started_venue(options.build, config))
        aged = AgedVenue(venue, config, stack, build=options.build, orders=options.orders)
        progress("aging the venue")
        aged.age()
        since = stack.enter_context(bystanders(venue, config.users[-3:], options.rate))
        time.sleep(options.seconds)
        for name in options.events:
            try:
                runs[name] = measure(EVENTS[name], aged, since, turn_log, options.seconds)
            except (OSError, subprocess.CalledProcessError) as error:
                missed.append(f"{name} failed: {error}")
            progress(f"{name}: {runs.get(name) or missed[-1]}")
            host.sample(SHORT_SAMPLE)
    missed += missed_targets(runs, host.slowness)
    show({"events": runs, "host_slowness": host.slowness, "missed": missed}, as_json=options.json)
    return 1 if missed else 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--events",
        nargs="+",
        choices=EVENTS,
        default=list(EVENTS),
        metavar="NAME",
        help=f"{', '.join(EVENTS)} (default: all)",
    )
    parser.add_argument(
        "--orders", type=int, default=100_000, help="orders of each busy member (default: 100000)"
    )
    parser.add_argument(
        "--rate", type=int, default=1_000, help="the others' orders a second (default: 1000)"
    )
    parser.add_argument(
        "--seconds", type=float, default=2, help="length of an undisturbed period (default: 2)"
    )
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    for name, least in (("orders", OPEN_EVERY), ("rate", RATE_MIN), ("seconds", PERIOD_S_MIN)):
        if getattr(options, name) < least:
            parser.error(f"--{name} must be at least {least}")
    return options


def measure(
    event: Event,
    aged: AgedVenue,
    since: Callable[[float], Latencies],
    turn_log: Path,
    undisturbed_s: float,
) -> Run:
    venue = aged.venue
    leader, pids = venue.leader(), venue.pids()
    with SyncProbe(turn_log.parent) as probe:
        wait_for_backlog(since)
        began_s = time.monotonic()
        time.sleep(undisturbed_s)
        before = since(began_s)
        turn_log.write_bytes(b"")
        host, began_s, began_ns = HostUsage(), time.monotonic(), time.time_ns()
        event.run(aged)
        took_s = time.monotonic() - began_s
        time.sleep(max(0, PERIOD_S_MIN - took_s))
        during, usage = since(began_s), host.figures()
        turns_us = longest_turns_us(turn_log)
    if leader is None or venue.leader() != leader:
        raise ConnectionError("the leader changed")
    syncs_ns = [len(span) for span in probe.loaded_spans if span.stop > began_ns]
    gateways = [one.name for one in venue.folder.venue.gateways]
    figures = {
        "seconds": took_s,
        RATIO: max(median(during[protocol]) / median(before[protocol]) for protocol in before),
        **{f"{protocol}_p50_ms": median(own) for protocol, own in during.items()},
        **{f"{protocol}_before_ms": median(own) for protocol, own in before.items()},
        "longest_order_ms": max(map(max, during.values())),
        TURN: turns_us[pids[leader]] / 1_000,
        "gateway_turn_ms": max(turns_us[pids[name]] for name in gateways) / 1_000,
        "longest_sync_ms": max(syncs_ns, default=0) / 1e6,
        **usage,
    }
    return {name: round(value, 2) for name, value in figures.items()}


def wait_for_backlog(since: Callable[[float], Latencies]) -> None:
    """Orders that still queue after the previous event would spoil the undisturbed period."""
    until_s = time.monotonic() + BACKLOG_S_MAX
    while (began_s := time.monotonic()) < until_s:
        since(began_s)
        if time.monotonic() - began_s < PERIOD_S_MIN:
            return
    raise NoFigure("the venue does not keep up with the other members; use a lower --rate")


def longest_turns_us(turn_log: Path) -> Counter[int | None]:
    """Return the longest turn of each process's main thread, by process ID."""
    longest = Counter[int | None]()
    for line in turn_log.read_text().split("\n")[:-1]:
        thread, _, used_us = map(int, line.split())
        longest[thread] = max(longest[thread], used_us)
    return longest


def missed_targets(runs: Mapping[str, Run], slowness: float) -> list[str]:
    limits = {RATIO: RATIO_MAX, TURN: TURN_MS_MAX * slowness}
    return [
        f"{name}: {target} is {run[target]}, above {limits[target]:g}"
        for name, run in runs.items()
        if (target := EVENTS[name].target) and run[target] > limits[target]
    ]


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
