"""Measures how soon a fill reaches a subscriber, and what subscribers add to the order latency.

    python perf/bench_fills.py [--rounds 10] [--fills 50] [--json]

One OUCH session buys 50 times a second from a resting order, for ten accounts in turn or for one.
Each round runs every case once, in a rotating order. A ratio is the median of the rounds' ratios of
medians. The subscribers are plain sockets in one other process, connected to the leader.
"""

import argparse
import multiprocessing
import os
import socket
import struct
import sys
import tempfile
import time
from multiprocessing.connection import Connection
from pathlib import Path
from statistics import median
from subprocess import check_output
from typing import NamedTuple

import msgspec
import zmq

sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.config import NodeAddress
from oms.local import LocalVenue, venue_config
from oms.messages import link
from oms.transport import keys, sockets, topics
from oms.wire import frames
from perf.figures import progress, show

PERIOD_S = 0.02
FIRMS = [f"A{number}" for number in range(1, 12)]  # The last account sells.
DELAY_RATIO_MAX, ORDER_RATIO_MAX = 2.0, 1.1


class Case(NamedTuple):
    """The kind of subscriber, and the account ID of each subscriber."""

    kind: str
    accounts: tuple[int, ...]


Job = tuple[Case, NodeAddress, Path, int]  # The last two are the keys and the number of fills.
Arrivals = dict[int, int]  # The time of each fill, by match ID.

CASES = {
    "none": Case("", ()),
    "sub": Case("sub", (1,)),
    "topic": Case("topic", (1,)),
    "account": Case("account", (1,)),
    "ten_accounts": Case("account", tuple(range(1, 11))),
    "ten_on_one_account": Case("account", (1,) * 10),
    "ten_subs_on_one_account": Case("sub", (1,) * 10),
}


class Subscriber:
    """A SUB socket with the venue's key, or a DEALER with a user's key."""

    def __init__(self, kind: str, account_id: int, node: NodeAddress, folder: Path) -> None:
        self._kind, self._account_id, self._topic = kind, account_id, topics.executions(account_id)
        known = keys.KeyFolder(folder)
        context: sockets.Context = zmq.Context.instance()
        public = known.public(keys.node_name(node.node_id))
        pair = known.pair(keys.Role.FEED if kind == "sub" else keys.Role.LOGIN)
        if kind == "sub":
            self.socket = sockets.subscriber(
                context, node.feed, pair=pair, server_public=public, subscriptions=(self._topic,)
            )
        else:
            self.socket = sockets.dealer(
                context, node.router, pair=pair, server_public=public, identity=os.urandom(16)
            )
            self._ask(0, None)
        self.read()

    def read(self) -> tuple[int, list[int]]:
        """Return the time of the next message's arrival, and the match IDs in it."""
        body, now_ns = self.socket.recv_multipart()[-1], time.monotonic_ns()
        if self._kind == "account":
            update = msgspec.msgpack.decode(body)
            events = update["events"]
            self._ask(0, update["cursor"])
        else:
            found = [body]
            if self._kind == "topic":
                found, last_seq, _ = msgspec.msgpack.decode(body)
                self._ask(last_seq + 1, None)
            bodies = [frame[frames.HEADER.size :] for frame in found]
            events = [msgspec.msgpack.decode(one) for one in bodies if one]
        return now_ns, [event["match_id"] for event in events if "match_id" in event]

    def _ask(self, from_seq: int, cursor: bytes | None) -> None:
        request: link.Request = link.FollowAccount(self._account_id, cursor)
        if self._kind == "topic":
            request = link.FollowTopic(self._topic.decode(), from_seq)
        self.socket.send_multipart([bytes(8), msgspec.msgpack.encode(request)])


def subscribe(pipe: "Connection[Arrivals, Job]") -> None:
    """For each case, report when the last subscriber has received each fill."""
    while True:
        case, node, folder, fills = pipe.recv()
        made = [Subscriber(case.kind, number, node, folder) for number in case.accounts]
        by_socket, poller = {one.socket: one for one in made}, zmq.Poller()
        for one in made:
            poller.register(one.socket, zmq.POLLIN)
        pipe.send({})  # The subscribers are ready.
        arrived: Arrivals = {}
        left = fills * case.accounts.count(1)
        while left:
            for ready, _ in poller.poll():
                now_ns, match_ids = by_socket[ready].read()
                arrived |= dict.fromkeys(match_ids, now_ns)
                left -= len(match_ids)
        for one in made:
            one.socket.close(0)
        pipe.send(arrived)


class Trader:
    """A blocking OUCH session with as little work of its own as possible."""

    def __init__(self, address: tuple[str, int]) -> None:
        self._socket = socket.create_connection(address)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._responses, self._number = self._socket.makefile("rb"), 0
        self._socket.sendall(f"\0\x2fL{'USER':6}{'WORD':10}{'':10}{0:20}".encode())

    def enter(self, side: bytes, qty: int, firm: str) -> tuple[int, int]:
        """Return the times of the order and of its acknowledgment."""
        self._number += 1
        packet = struct.pack(
            ">H2sIcI8sQ19sHBB4s", 54, b"UO", self._number, side, qty, b"OAK     ", 10_000,
            b"0YPNN".ljust(19), 6, 5, 2, firm.ljust(4).encode(),
        )  # fmt: skip
        sent_ns = time.monotonic_ns()
        self._socket.sendall(packet)
        self._next(b"SA")
        return sent_ns, time.monotonic_ns()

    def match_id(self) -> int:
        return int.from_bytes(self._next(b"SE")[27:35])

    def _next(self, kind: bytes) -> bytes:
        while True:
            packet = self._responses.read(int.from_bytes(self._responses.read(2)))
            if packet.startswith(kind):
                return packet
            if not packet or packet.startswith(b"SJ"):
                raise RuntimeError(f"the order was not accepted: {packet!r}")


def run_case(
    trader: Trader, pipe: "Connection[Job, Arrivals]", case: Case, fills: int
) -> dict[str, float]:
    """Return the medians of one case, in microseconds."""
    pipe.recv()
    times, accounts = {}, case.accounts or (1,)
    for number in range(fills):
        time.sleep(PERIOD_S - time.monotonic() % PERIOD_S)
        sent_and_acknowledged = trader.enter(b"B", 1, FIRMS[accounts[number % len(accounts)] - 1])
        times[trader.match_id()] = sent_and_acknowledged
    found = {"order_to_ack": [acked - sent for sent, acked in times.values()]}
    if arrived := pipe.recv():
        found["order_to_fill"] = [arrived[one] - sent for one, (sent, _) in times.items()]
        found["ack_to_fill"] = [arrived[one] - acked for one, (_, acked) in times.items()]
    return {name: median(values) / 1e3 for name, values in found.items()}


def measure(rounds: int, fills: int) -> dict[str, list[dict[str, float]]]:
    funds = {"participant": "P", "cash": "1000000", "all_shares": 100_000}
    config = {
        "participants": ["P"],
        "instruments": [{"symbol": "OAK", "reference_price": "1.00"}],
        "accounts": [{"firm": firm, **funds} for firm in FIRMS],
        "users": [{"name": "USER", "participant": "P", "password": "WORD", "accounts": FIRMS}],
    }
    pipe, other_end = multiprocessing.Pipe()
    multiprocessing.Process(target=subscribe, args=(other_end,), daemon=True).start()
    other_end.close()
    results: dict[str, list[dict[str, float]]] = {name: [] for name in CASES}
    with LocalVenue.temporary(venue_config(config)) as venue, tempfile.TemporaryDirectory() as top:
        key, oms = Path(top) / "key", Path(sys.executable).with_name("oms")
        check_output([oms, "admin", "feed-key", "USER", "--out", key, "--data", venue.folder.path])
        trader, names = Trader(venue.gateway_addresses[0]), list(CASES)
        for number in range(rounds):
            leader = next(node for node in venue.nodes if node.node_id == venue.leader())
            trader.enter(b"S", fills * len(names), FIRMS[-1])
            names.append(names.pop(0))
            for name in names:
                case = CASES[name]
                pipe.send((case, leader, venue.keys if case.kind == "sub" else key, fills))
                results[name].append(run_case(trader, pipe, case, fills))
            progress(f"round {number + 1} of {rounds} is complete")
    return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--fills", type=int, default=50, help="for each case in each round")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    results = measure(options.rounds, options.fills)

    def ratio(figure: str, name: str, base: str) -> float:
        pairs = zip(results[name], results[base], strict=True)
        return round(median(one[figure] / other[figure] for one, other in pairs), 2)

    delays = {name: ratio("order_to_fill", name, "sub") for name in ("topic", "account")}
    costs = {name: ratio("order_to_ack", name, "none") for name in CASES if name != "none"}
    medians = {
        name: {figure: round(median(one[figure] for one in found)) for figure in found[0]}
        for name, found in results.items()
    }
    figures = {"us": medians, "order_to_fill_over_sub": delays, "order_to_ack_over_none": costs}
    show(figures, as_json=options.json)
    cost = max(costs["ten_accounts"], costs["ten_on_one_account"])
    return int(max(delays.values()) > DELAY_RATIO_MAX or cost > ORDER_RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
