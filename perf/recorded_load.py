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
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from oms.client.feed import FeedReader
from oms.local.venue import LocalVenue
from oms.replay import recording
from oms.replay.flow import NO_ORDER, build
from perf.bench_fix import ANSWER_S, NS, SYMBOL, OuchLine

CONNECTIONS: Final = 10
_ROOT: Final = Path(__file__).resolve().parent.parent
_TOPICS: Final = (f"md.{SYMBOL.decode()}|", "exec.1|")  # The instrument, and one of four accounts.


class Request(NamedTuple):
    """One packet. `number` is the UserRefNum of an order, or 0 for any other request."""

    connection: int
    packet: bytes
    number: int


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
                request = Request(connection, packet, ordinal + 1 if place in orders else 0)
                timed.append((int(flow.times_ns[place]), request))
    if len(timed) < count:
        sys.exit(f"{path} has only {len(timed)} requests, but {count} are required")
    timed.sort(key=lambda item: item[0])
    return [request for _, request in timed[:count]]


def drive(lines: Sequence[OuchLine], requests: Sequence[Request], rate: int) -> list[float]:
    """Send the requests. Return the latency of each order in microseconds."""
    connections = {line.socket: place for place, line in enumerate(lines)}
    due_ns: dict[tuple[int, int], int] = {}
    took_us: list[float] = []
    sent, began_ns = 0, time.perf_counter_ns()
    while sent < len(requests) or due_ns:
        wait_s = ANSWER_S
        if sent < len(requests):
            next_ns = began_ns + sent * NS // rate
            wait_s = (next_ns - time.perf_counter_ns()) / NS
            if wait_s <= 0:
                request = requests[sent]
                lines[request.connection].socket.sendall(request.packet)
                if request.number:
                    due_ns[request.connection, request.number] = next_ns
                sent += 1
                continue
        readable = select.select(list(connections), (), (), wait_s)[0]
        if not readable and sent == len(requests):
            raise ConnectionError(f"{len(due_ns)} orders were not accepted")
        for socket in readable:
            data, now_ns, place = socket.recv(1 << 18), time.perf_counter_ns(), connections[socket]
            if not data:
                raise ConnectionError("the gateway closed the connection")
            numbers = lines[place].accepted(data)
            took_us += [(now_ns - due_ns.pop((place, number))) / 1_000 for number in numbers]
    return took_us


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
