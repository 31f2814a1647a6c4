"""Order to acceptance through gateway and three nodes, open loop.

    python perf/bench_wire.py --rate 5000 --seconds 30 [--beside BUILD | --floor] [--json]

Orders are due at fixed times whether or not earlier ones were answered, and an order's latency
counts from when it was due: what waited because the venue (or this client) was slow is in the
figures. Buyer and seller alternate at one price, so every second order trades. Two seconds at
the same rate come first and are not counted. `fdatasync` of 4 KiB into a written file on the
nodes' disk is measured beside it: alone, before the load, and 20 times a second under it.

`--beside BUILD` measures another checkout too, in turn with this one, and prints how they compare.
`--floor` does so with the least that an order has to wait for on this machine (floor.py), also for
one lone order at a time.
`--floor --recording FILE` sends recorded flow with cancels over ten connections instead.
`bench_full.py` measures a venue with all the processes that `oms up` starts.
"""

import argparse
import sys
from pathlib import Path

from oms.bounds import ELECTION_TIMEOUT_MS

# Behind PYTHONPATH, by which builds_in_turn.py names the build whose venue is measured.
sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.client.latency import LatencyHistogram
from oms.local.venue import LocalVenue
from perf import builds_in_turn, floor
from perf.bench_rest import processor_s
from perf.disk import SyncProbe
from perf.figures import progress, quantiles, show
from perf.host_usage import HOST_CPU
from perf.pair_flow import SYMBOL
from perf.pair_load import logged_in

WARM_UP_S = 2


def measure(rate: int, seconds: int) -> dict[str, object]:
    """One run on a private venue."""
    config = replay_config(symbol=SYMBOL)
    progress("starting a venue")
    with LocalVenue.temporary(config, election_timeout_ms=ELECTION_TIMEOUT_MS) as venue:
        probe = SyncProbe(venue.folder.path)
        probe.measure_alone()
        with probe, logged_in(venue.gateway_addresses[:1], config.users[:1]) as load:
            load.at_rate(rate, WARM_UP_S)
            probe.loaded = LatencyHistogram()
            progress(f"{rate * seconds} orders at {rate} a second")
            before_s = venue_processor_s(venue)
            took_us, host = load.at_rate(rate, seconds)
            used_s = venue_processor_s(venue) - before_s
        venue.wait_equal()
    return {
        "rate": rate,
        "seconds": seconds,
        "orders": len(took_us),
        "processor_us_per_order": round(used_s * 1e6 / len(took_us), 1),
        "ack_us": quantiles(took_us),
        **host,
        "fdatasync_us": probe.alone.summary_us(),
        "fdatasync_loaded_us": probe.loaded.summary_us(),
    }


def venue_processor_s(venue: LocalVenue) -> float:
    """What all processes of the venue have taken so far."""
    return sum(processor_s(pid) for pid in venue.pids().values() if pid is not None)


def compared(figures: dict[str, object]) -> builds_in_turn.Run:
    """What two builds are judged by."""
    latencies = figures["ack_us"]
    assert isinstance(latencies, dict), "`measure` makes one"
    names = ("processor_us_per_order", HOST_CPU)
    return {
        **{f"{name}_us": float(latencies[name]) for name in ("p50", "p99")},
        **{name: float(str(figures[name])) for name in names},
    }


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description="order to acceptance, open loop")
    parser.add_argument("--rate", type=int, default=5_000, help="orders a second")
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument(
        "--beside", type=builds_in_turn.build_folder, help="another build, with its .venv"
    )
    parser.add_argument("--floor", action="store_true", help="the same way in C beside it")
    parser.add_argument("--recording", type=Path, help="with --floor: send this LOBSTER file")
    parser.add_argument("--rounds", type=int, default=5, help="of both")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.rate < 1:
        parser.error("--rate must be positive; bench_saturation.py measures the highest rate")
    if options.recording is not None and not options.floor:
        parser.error("--recording requires --floor")
    if options.beside is not None:
        wanted = ["--rate", str(options.rate), "--seconds", str(options.seconds)]
        try:
            compared_figures = builds_in_turn.in_turn(
                Path(__file__).resolve(), wanted, options.beside, rounds=options.rounds,
                read=compared,
            )  # fmt: skip
        except builds_in_turn.NoFigure as error:
            print(f"no figure: {error}", file=sys.stderr)
            return 1
        show(compared_figures, as_json=options.json)
        return 0
    if options.floor:
        figures = floor.in_turn(options.rate, options.seconds, options.rounds, options.recording)
        show(figures, as_json=options.json)
        return 0
    show(measure(options.rate, options.seconds), as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
