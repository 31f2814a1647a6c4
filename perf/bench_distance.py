"""The latency of an order when the venue's hosts are 1, 10 and 60 ms apart. It requires root.

    python perf/bench_distance.py [--round-trips 0 1 10 60] [--rounds 3] [--seconds 5] [--json]

Three nodes and an OUCH gateway each have a network namespace, and the client is next to the
gateway. Each round measures every distance in turn: first one order at a time, and then orders that
arrive at random times, so that several entries are in flight.
"""

import argparse
import math
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.check.chaos import networks
from oms.check.chaos.relay import Relays
from oms.local.venue import LocalVenue
from perf.delay_line import delayed
from perf.figures import progress, quantiles, show
from perf.flows.cases import Round, medians_by_case
from perf.pair_load import PairLoad, logged_in
from perf.started_venue import load_config
from perf.timed_client import at_random

RATE: Final = 200.0  # The orders a second that arrive at random times.
SETTLE_S: Final = 2.0  # TCP and the gateway adapt to a new distance in this time.
CONFIG: Final = load_config(1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--round-trips", type=float, nargs="+", default=[0, 1, 10, 60], help="ms")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=5, help="for each kind of load")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if why_not := networks.why_not():
        parser.error(f"cannot create network namespaces: {why_not}")
    rounds: list[Round] = []
    with _venue() as address, logged_in([address], CONFIG.users[:1]) as load:
        for seed in range(options.rounds):
            rounds.append({})
            for round_trip_ms in options.round_trips:
                progress(f"a round trip of {round_trip_ms:g} ms")
                with delayed(round_trip_ms):
                    rounds[-1] |= _measure(load, round_trip_ms, options.seconds, seed)
                    time.sleep(0.1)  # Packets in the delay line are lost when it is removed.
    show(medians_by_case(rounds), as_json=options.json)
    return 0


@contextmanager
def _venue() -> Iterator[tuple[str, int]]:
    """Run a venue behind a router, and yield its gateway's address."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "venue"
        router = stack.enter_context(closing(networks.Router()))
        venue = LocalVenue.format(folder, CONFIG, node_count=3, election_timeout_ms=2_000)
        networks.Networks(venue, stack.enter_context(closing(Relays())), router)
        stack.callback(venue.stop)
        venue.start()
        yield venue.addresses_of("binary")[0]


def _measure(load: PairLoad, round_trip_ms: float, seconds: float, seed: int) -> Round:
    """Measure one distance. An order takes two round trips, and at most about 1 ms without them."""
    orders_per_s = 1_000 / (2 * round_trip_ms + 1)
    load.one_at_a_time(math.ceil(SETTLE_S * orders_per_s))
    single = load.one_at_a_time(math.ceil(seconds * orders_per_s))
    loaded = load.by_schedule(at_random([math.ceil(seconds * RATE)], seconds=seconds, seed=seed))
    return {
        f"rtt_{round_trip_ms:g}_{name}_us": quantiles(waits.each_us) | waits.host
        for name, waits in (("single", single), ("loaded", loaded))
    }


if __name__ == "__main__":
    sys.exit(main())
