"""Recorded order flow at a fixed rate over many connections, with a reader of the nodes' feed.

Used by floor.py. The recording's orders, cancels and executions are sent in their recorded order,
but evenly spaced. Latency is measured for orders, from when each was due to its acceptance. Cancels
are part of the load only, because a cancel of an order that has traded gets no response.

Run as a program, this file is the feed reader: `python -m perf.recorded_load DATA_DIRECTORY`.
"""

import contextlib
import select
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

import numpy as np

from oms.client.feed import FeedReader
from oms.local.venue import LocalVenue
from oms.replay import recording
from oms.replay.sending.flow import NO_ORDER, build
from perf import timed_client
from perf.bench_fix import SYMBOL, OuchLine
from perf.builds_in_turn import NoFigure
from perf.pair_load import Waits
from perf.timed_client import Schedule, Script, Wire

CONNECTIONS: Final = 10
_ROOT: Final = Path(__file__).resolve().parent.parent
_TOPICS: Final = (f"md.{SYMBOL.decode()}|", "exec.1|")  # The instrument, and one of four accounts.


class Request(NamedTuple):
    """One packet, and whether it enters an order."""

    connection: int
    packet: bytes
    is_order: bool


def read_requests(path: Path, count: int, firms: Sequence[str]) -> list[Request]:
    """The first `count` requests of a recording in LOBSTER's format."""
    messages = recording.read(path).messages[: 2 * count]
    flows = build(messages, symbol=SYMBOL.decode(), firms=firms, session_count=CONNECTIONS)
    timed: list[tuple[int, Request]] = []
    for connection, flow in enumerate(flows):
        flow.number_from(1)
        orders = set(flow.message_of_order.tolist())
        for place, ordinal in enumerate(flow.ordinals.tolist()):
            if ordinal != NO_ORDER:
                packet = bytes(flow.buffer[flow.offsets[place] : flow.offsets[place + 1]])
                request = Request(connection, packet, place in orders)
                timed.append((int(flow.times_ns[place]), request))
    if len(timed) < count:
        sys.exit(f"{path} has only {len(timed)} requests, but {count} are required")
    timed.sort(key=lambda item: item[0])
    return [request for _, request in timed[:count]]


def drive(lines: Sequence[OuchLine], requests: Sequence[Request], rate: int) -> Waits:
    """Send the requests, and return the latency of each order, by connection."""
    scripts, are_orders = [], []
    for place, line in enumerate(lines):
        own = [request for request in requests if request.connection == place]
        are_orders.append(np.array([request.is_order for request in own], bool))
        packets = [request.packet for request in own]
        scripts.append(Script(line.socket, Wire.OUCH, packets, int(are_orders[-1].sum())))
    senders = np.array([request.connection for request in requests], np.int64)
    due_ns = timed_client.in_turn(len(requests), scripts=1, rate=rate).due_ns
    outcomes, host, _ = timed_client.play(scripts, Schedule(senders, due_ns), counts_only_new=True)
    if rejected := sum(one.counts["rejected"] for one in outcomes):
        raise NoFigure(f"{rejected} orders were rejected")
    pairs = zip(outcomes, are_orders, strict=True)
    waits_ns = np.concatenate([one.responded_ns - one.requested_ns[mask] for one, mask in pairs])
    return Waits((waits_ns / 1_000).tolist(), host)


@contextlib.contextmanager
def feed_reader(data: Path) -> Iterator[None]:
    """Run a feed reader in its own process. Raises: RuntimeError if it received nothing."""
    command = [sys.executable, "-m", "perf.recorded_load", str(data)]
    with subprocess.Popen(
        command, cwd=_ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as reader:
        assert reader.stdout is not None, "it is a pipe"
        reader.stdout.readline()
        yield
        if not int(reader.communicate()[0]):
            raise RuntimeError("the feed reader received no message")


def _read_feed(data: Path) -> None:
    """Read until standard input is closed, and print the number of messages."""
    venue, count = LocalVenue.open(data), 0
    with FeedReader(venue.nodes, venue.keys, _TOPICS) as feed:
        print("subscribed", flush=True)
        while not select.select([sys.stdin], [], [], 0)[0]:
            count += feed.next(0.1) is not None
    print(count)


if __name__ == "__main__":
    _read_feed(Path(sys.argv[1]))
