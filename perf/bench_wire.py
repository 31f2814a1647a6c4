"""Order to acceptance through gateway and three nodes, open loop.

    python perf/bench_wire.py --rate 5000 --seconds 30 [--beside BUILD | --floor] [--json]

Orders are due at fixed times whether or not earlier ones were answered, and an order's latency
counts from when it was due: what waited because the venue (or this client) was slow is in the
figures. Buyer and seller alternate at one price, so every second order trades. Two seconds at
the same rate come first and are not counted. `fdatasync` of 4 KiB into a written file on the
nodes' disk is measured beside it: alone, before the load, and 20 times a second under it.

`--rate 0` sends as fast as the venue answers, and prints that rate. `--beside BUILD` measures
another checkout too, in turn with this one, and prints how they compare. `--floor` does so with the
least that an order has to wait for on this machine (floor.py), also for one lone order at a time.
`--floor --recording FILE` sends recorded flow with cancels over ten connections instead.
`bench_full.py` measures a venue with all the processes that `oms up` starts.
"""

import argparse
import sys
import time
from pathlib import Path

import numpy as np

from oms.bounds import ELECTION_TIMEOUT_MS

# Behind PYTHONPATH, by which builds_in_turn.py names the build whose venue is measured.
sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.client.latency import LatencyHistogram
from oms.local.venue import LocalVenue
from oms.replay import runner
from oms.replay.flow import Flow, build
from oms.replay.lobster import MESSAGE, Kind
from oms.replay.stream import SessionStream
from perf import builds_in_turn, floor
from perf.bench_rest import processor_s
from perf.disk import SyncProbe
from perf.figures import progress, show

SYMBOL = "AAPL"
PRICE = 5_850_000
QTY = 100
WARM_UP_S = 2
FULL_RATE = 40_000  # orders prepared for each second of `--rate 0`
NS = 1_000_000_000


def orders_flow(rate: int, seconds: int, firms: list[str]) -> Flow:
    """`rate` orders a second, evenly spaced; each pair trades."""
    count = rate * seconds
    messages = np.zeros(count, MESSAGE)
    numbers = np.arange(count)
    messages["time_ns"] = numbers * NS // rate
    messages["kind"] = Kind.NEW
    messages["direction"] = np.where(numbers % 2 == 0, 1, -1)
    messages["size"] = QTY
    messages["order_id"] = numbers + 1
    messages["price"] = PRICE
    return build(messages, symbol=SYMBOL, firms=firms)[0]


def due_latencies(stream: SessionStream, started_ns: int) -> LatencyHistogram:
    """From when each order was due to its answer."""
    flow = stream.flow
    first_ns = int(flow.times_ns[0])
    histogram = LatencyHistogram()
    for message, answered_ns in zip(flow.message_of_order, stream.tally.answered_ns, strict=True):
        due_ns = started_ns + int(flow.times_ns[message]) - first_ns
        histogram.record(answered_ns - due_ns)
    return histogram


def measure(rate: int, seconds: int) -> dict[str, object]:
    """One run on a private venue. Rate 0: as fast as it goes."""
    config = replay_config(symbol=SYMBOL)
    firms = [account.firm for account in config.accounts]
    user = config.users[0]
    speed = 1.0 if rate else None
    warm_up = orders_flow(rate or FULL_RATE, WARM_UP_S, firms)
    flow = orders_flow(rate or FULL_RATE, seconds, firms)
    progress("starting a venue")
    with LocalVenue.temporary(config, election_timeout_ms=ELECTION_TIMEOUT_MS) as venue:
        probe = SyncProbe(venue.folder.path)
        probe.measure_alone()
        address = venue.gateway_addresses[0]
        with probe:
            stream = SessionStream(address, user.name, user.password, warm_up)
            stream.log_in()
            runner.run_once([stream], speed=speed)
            stream.close()
            probe.loaded = LatencyHistogram()
            stream = SessionStream(address, user.name, user.password, flow)
            stream.log_in()
            progress(f"{flow.order_count} orders at {rate or 'any number'} a second")
            before_s = venue_processor_s(venue)
            started_ns = runner.run_once([stream], speed=speed)
            ended_ns = time.monotonic_ns()
            used_s = venue_processor_s(venue) - before_s
            stream.close()
        venue.wait_equal()
    latencies = due_latencies(stream, started_ns).summary_us() if rate else {}
    return {
        "rate": rate,
        "seconds": seconds,
        "orders": flow.order_count,
        "accepted": stream.tally.accepted_count,
        "orders_per_s": round(stream.tally.accepted_count * NS / (ended_ns - started_ns), 1),
        "processor_us_per_order": round(used_s * 1e6 / flow.order_count, 1),
        "ack_us": latencies,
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
    names = ("orders_per_s", "processor_us_per_order")
    return {
        **{f"{name}_us": float(latencies[name]) for name in ("p50", "p99") if name in latencies},
        **{name: float(str(figures[name])) for name in names},
    }


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description="order to acceptance, open loop")
    parser.add_argument(
        "--rate", type=int, default=5_000, help="orders a second; 0: as fast as it goes"
    )
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument(
        "--beside", type=builds_in_turn.build_folder, help="another build, with its .venv"
    )
    parser.add_argument("--floor", action="store_true", help="the same way in C beside it")
    parser.add_argument("--recording", type=Path, help="with --floor: send this LOBSTER file")
    parser.add_argument("--rounds", type=int, default=5, help="of both")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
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
    figures = measure(options.rate, options.seconds)
    show(figures, as_json=options.json)
    return 0 if figures["accepted"] == figures["orders"] else 1


if __name__ == "__main__":
    sys.exit(main())
