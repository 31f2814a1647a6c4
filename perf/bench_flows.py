"""Measures what each kind of order flow costs the venue of `oms up`, at saturation.

    python perf/bench_flows.py [--flows NAME ...] [--rounds 3] [--orders 20000] [--beside BUILD]

For each flow of flows/catalog.py, it prints the accepted orders a second and the CPU time per new
order, which includes the order's 0.9 cancels and replaces. The flows take turns, and the figures
are medians of the rounds. "compiled %" is the share of the compiled path in the gateway and in
`history`. `history-lag` sends post-only OUCH orders, in a short run and in one that is three times
as long. Their rate is 20,000 a second on the reference host (yardsticks.py). The exit code is 1 if
a target is missed.
"""

import argparse
import contextlib
import gc
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from perf.builds_in_turn import OWN, NoFigure, Run, build_folder
from perf.figures import progress, show
from perf.flows.catalog import FLOWS, plain_of
from perf.flows.rounds import SESSIONS, FlowVenue, flows_config
from perf.flows.summary import LAG_RATE, format_table, missed_by_flows, missed_by_lag, summarize
from perf.started_venue import started_venue
from perf.yardsticks import SHORT_SAMPLE, HostSpeed

LAG: Final = "history-lag"
LAG_FLOW: Final = "ouch-post-only"
ORDERS_MIN: Final = 100 * SESSIONS
WARM_UP_ORDERS: Final = 1_000


def main() -> int:
    options = parse_options()
    wanted = {name for one in options.flows if one != LAG for name in (one, plain_of(one))}
    names = [name for name in FLOWS if name in wanted]
    logins = [name for name in FLOWS if name in wanted or name == LAG_FLOW]
    builds = {"venue": OWN} | ({"other": options.beside} if options.beside else {})
    config, lags = flows_config(len(logins)), {}
    gc.disable()  # A collection among the prepared messages would stall the client.
    with contextlib.ExitStack() as stack:
        venues = {}
        for build, folder in builds.items():
            progress(f"starting the venue of {folder}")
            venue = FlowVenue(stack.enter_context(started_venue(folder, config)), config, logins)
            venues[build] = stack.enter_context(contextlib.closing(venue))
        host = HostSpeed()
        rounds = measure_flows(venues, names, host, rounds=options.rounds, orders=options.orders)
        if LAG in options.flows:
            rate = round(LAG_RATE / host.slowness)
            for build, venue in venues.items():
                lags[build] = measure_lag(venue, rate, options.lag_seconds)
    summaries = {"venue": summarize(rounds["venue"], rounds.get("other"))}
    if options.beside:
        summaries["other"] = summarize(rounds["other"])
    missed = missed_by_flows(summaries["venue"]) + (missed_by_lag(lags["venue"]) if lags else [])
    figures: dict[str, object] = {"history_lag": lags} if lags else {}
    if options.json:
        figures |= {**summaries, "missed": missed}
    else:
        figures |= {f"missed {number}": text for number, text in enumerate(missed, 1)}
        if names:
            print_tables(summaries)
    show(figures, as_json=options.json)
    return 1 if missed else 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    choices = [*FLOWS, LAG]
    parser.add_argument(
        "--flows",
        nargs="+",
        choices=choices,
        default=choices,
        metavar="NAME",
        help=f"{', '.join(choices)} (default: all); the protocol's plain flow is always added",
    )
    parser.add_argument("--rounds", type=int, default=3, help="rounds of each flow (default: 3)")
    parser.add_argument(
        "--orders", type=int, default=20_000, help="new orders in a round (default: 20000)"
    )
    parser.add_argument(
        "--lag-seconds", type=float, default=3, help=f"the short run of {LAG} (default: 3)"
    )
    parser.add_argument("--beside", type=build_folder, help="another checkout, with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    if options.orders < ORDERS_MIN or options.orders % ORDERS_MIN:
        parser.error(f"--orders must be a positive multiple of {ORDERS_MIN}")
    if options.lag_seconds * LAG_RATE < ORDERS_MIN:
        parser.error(f"--lag-seconds must be at least {ORDERS_MIN / LAG_RATE}")
    return options


def measure_flows(
    venues: Mapping[str, FlowVenue],
    names: Sequence[str],
    host: HostSpeed,
    *,
    rounds: int,
    orders: int,
) -> dict[str, dict[str, list[Run]]]:
    """Return the rounds by build and flow. The builds alternate in going first."""
    runs = {build: {name: list[Run]() for name in names} for build in venues}
    for venue in venues.values():
        for name in names:
            venue.measure(name, min(orders, WARM_UP_ORDERS))
    for number in range(rounds):
        for name in names:
            for build in sorted(venues, reverse=number % 2 == 0):
                run = venues[build].measure(name, orders)
                runs[build][name].append(run)
                progress(
                    f"round {number + 1}/{rounds}, {build}, {name}: {run['orders_per_s']:,.0f} "
                    f"orders/s, {run['venue_us']:.0f} µs per order"
                )
            host.sample(SHORT_SAMPLE)
    return runs


def measure_lag(venue: FlowVenue, rate: int, seconds: float) -> Run:
    """If `history` keeps up, it needs no longer to catch up after the longer run."""
    progress(LAG)
    orders = max(round(rate * seconds), ORDERS_MIN)  # A slow host has a lower rate.
    short, long = (venue.measure(LAG_FLOW, orders * times, rate) for times in (1, 3))
    return {
        "sent_per_s": rate,
        "orders_per_s": round(long["orders_per_s"]),
        "catch_up_after_short_run_s": round(short["catch_up_s"], 2),
        "catch_up_after_long_run_s": round(long["catch_up_s"], 2),
    }


def print_tables(summaries: Mapping[str, Mapping[str, Run]]) -> None:
    tables = [("This build, with ratios to the plain flow", "venue", "to_plain")]
    if "other" in summaries:
        tables.append(("The other build, with ratios to its plain flow", "other", "to_plain"))
        tables.append(("This build, with ratios to the other build", "venue", "to_other"))
    for title, build, suffix in tables:
        print(f"{title}:\n{format_table(summaries[build], suffix)}\n")


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
