"""The latency of an order when the venue's hosts are 1, 10 and 60 ms apart. It requires root.

    python perf/bench_distance.py [--round-trips 0 1 10 60] [--rounds 3] [--seconds 5] [--json]

Three nodes and an OUCH gateway each have a network namespace, and the client is next to the
gateway. Each round measures every distance in turn: first one order at a time, and then orders that
arrive at random times, so that several entries are in flight.
"""

import argparse
import asyncio
import random
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.chaos import networks
from oms.chaos.relay import Relays
from oms.client.aio import AsyncClient
from oms.config import AccountConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.local.venue import LocalVenue
from perf.delay_line import delayed
from perf.figures import progress, quantiles, show

RATE: Final = 200.0  # The orders a second that arrive at random times.
SETTLE_S: Final = 2.0  # TCP and the gateway adapt to a new distance in this time.
USER: Final = UserConfig(name="NORA", participant="NORTH", password="NORTHWIND", accounts=["N1"])
CONFIG: Final = VenueConfig(
    participants=["NORTH"],
    instruments=[InstrumentConfig(symbol="ALDER", reference_price="25.00")],
    accounts=[AccountConfig(firm="N1", participant="NORTH", cash="1000000000")],
    users=[USER],
)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--round-trips", type=float, nargs="+", default=[0, 1, 10, 60], help="ms")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=5, help="for each kind of load")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if why_not := networks.why_not():
        parser.error(f"cannot create network namespaces: {why_not}")
    times_ms: defaultdict[str, list[float]] = defaultdict(list)
    with _venue() as address:
        for round_trip_ms in options.round_trips * options.rounds:
            progress(f"a round trip of {round_trip_ms:g} ms")
            with delayed(round_trip_ms):
                single, loaded = asyncio.run(_measure(address, options.seconds))
            times_ms[f"rtt_{round_trip_ms:g}_single_ms"] += single
            times_ms[f"rtt_{round_trip_ms:g}_loaded_ms"] += loaded
    show({name: quantiles(values) for name, values in times_ms.items()}, as_json=options.json)
    return 0


@contextmanager
def _venue() -> Iterator[str]:
    """Run a venue behind a router, and yield its gateway's address."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "venue"
        router = stack.enter_context(closing(networks.Router()))
        venue = LocalVenue.format(folder, CONFIG, node_count=3, election_timeout_ms=2_000)
        networks.Networks(venue, stack.enter_context(closing(Relays())), router)
        stack.callback(venue.stop)
        venue.start()
        yield venue.folder.venue.gateways[0].listen


async def _measure(address: str, seconds: float) -> tuple[list[float], list[float]]:
    async with await AsyncClient.connect([address], USER.name, "NORTHWIND") as client:
        await _one_at_a_time(client, SETTLE_S)
        return await _one_at_a_time(client, seconds), await _at_random_times(client, seconds)


async def _one_at_a_time(client: AsyncClient, seconds: float) -> list[float]:
    times_ms, end_s = [], time.perf_counter() + seconds
    while (now_s := time.perf_counter()) < end_s:
        times_ms.append(await _order_ms(client, now_s))
    return times_ms


async def _at_random_times(client: AsyncClient, seconds: float) -> list[float]:
    """An order's time counts from when it was due, so a slow venue cannot lower the load."""
    draw, due_s, orders = random.Random(1), time.perf_counter(), []
    for _ in range(int(seconds * RATE)):
        due_s += draw.expovariate(RATE)
        await asyncio.sleep(due_s - time.perf_counter())
        orders.append(asyncio.create_task(_order_ms(client, due_s)))
    return await asyncio.gather(*orders)


async def _order_ms(client: AsyncClient, since_s: float) -> float:
    await client.enter("ALDER", "BUY", 1, "24.00").outcome(timeout=30)  # A rejection raises.
    return (time.perf_counter() - since_s) * 1_000


if __name__ == "__main__":
    sys.exit(main())
