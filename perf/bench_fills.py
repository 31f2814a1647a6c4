"""Measures how soon a fill reaches a subscriber, and what subscribers add to the order latency.

    python perf/bench_fills.py [--rounds 10] [--parts delay firehose crowd] [--json]

fills/costs.py describes the parts `firehose` and `crowd`. The rest of this file is `delay`:
One OUCH session buys 50 times a second from a resting order, for ten accounts in turn or for one.
Each round runs every case once, in a rotating order. A ratio is the median of the rounds' ratios of
medians. The subscribers are plain sockets in one other process. Those with a feed key use a
follower, except in the case `account_at_leader`.
"""

import argparse
import multiprocessing
import os
import sys
import tempfile
import time
from multiprocessing.connection import Connection
from pathlib import Path
from statistics import median
from typing import NamedTuple

import msgspec
import zmq

sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.config import NodeAddress
from oms.local import LocalVenue
from oms.messages import link
from oms.wire import frames
from oms.wire.transport import keys, sockets, topics
from perf.figures import progress, show
from perf.fills import costs
from perf.fills.trader import Trader, make_feed_key, trader_config
from perf.host_usage import HostUsage

PERIOD_S = 0.02
FIRMS = [f"A{number}" for number in range(1, 12)]  # The last account sells.
DELAY_RATIO_MAX, ORDER_RATIO_MAX = 2.0, 1.1
PARTS = ("delay", "firehose", "crowd")
COST_RATIOS_MAX = {
    ("firehose", "sub", "main_thread_us_ratio"): 1.5,
    ("firehose", "sub", "leader_us_ratio"): 3.0,
    ("crowd", "accounts", "main_thread_us_ratio"): 1.1,
    ("crowd", "accounts", "order_p50_ms_ratio"): 1.3,
}


class Case(NamedTuple):
    """The kind of subscriber, and the account ID of each subscriber."""

    kind: str
    accounts: tuple[int, ...]
    prefers_leader: bool = False


Job = tuple[Case, NodeAddress, Path, int]  # The last two are the keys and the number of fills.
Arrivals = dict[int, int]  # The time of each fill, by match ID.

CASES = {
    "none": Case("", ()),
    "sub": Case("sub", (1,)),
    "topic": Case("topic", (1,)),
    "account": Case("account", (1,)),
    "account_at_leader": Case("account", (1,), prefers_leader=True),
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


def subscribe(pipe: Connection[Arrivals, Job]) -> None:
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


def run_case(
    trader: Trader, pipe: Connection[Job, Arrivals], case: Case, fills: int
) -> dict[str, float]:
    """Return the medians of one case, in microseconds."""
    pipe.recv()
    times, accounts, host = {}, case.accounts or (1,), HostUsage()
    for number in range(fills):
        time.sleep(PERIOD_S - time.monotonic() % PERIOD_S)
        sent_and_acknowledged = trader.enter(b"B", 1, FIRMS[accounts[number % len(accounts)] - 1])
        times[trader.match_id()] = sent_and_acknowledged
    found = {"order_to_ack": [acked - sent for sent, acked in times.values()]}
    if arrived := pipe.recv():
        found["order_to_fill"] = [arrived[one] - sent for one, (sent, _) in times.items()]
        found["ack_to_fill"] = [arrived[one] - acked for one, (_, acked) in times.items()]
    return {name: median(values) / 1e3 for name, values in found.items()} | host.figures()


def measure(rounds: int, fills: int) -> dict[str, list[dict[str, float]]]:
    pipe, other_end = multiprocessing.Pipe()
    subscribers = multiprocessing.Process(target=subscribe, args=(other_end,), daemon=True)
    subscribers.start()
    other_end.close()
    results: dict[str, list[dict[str, float]]] = {name: [] for name in CASES}
    with LocalVenue.temporary(trader_config(FIRMS)) as venue, tempfile.TemporaryDirectory() as top:
        key = make_feed_key(venue, Path(top))
        trader, names = Trader(venue.gateway_addresses[0]), list(CASES)
        for number in range(rounds):
            leader = next(node for node in venue.nodes if node.node_id == venue.leader())
            follower = next(node for node in venue.nodes if node != leader)
            trader.enter(b"S", fills * len(names), FIRMS[-1])
            names.append(names.pop(0))
            for name in names:
                case = CASES[name]
                node = leader if case.kind == "sub" or case.prefers_leader else follower
                pipe.send((case, node, venue.keys if case.kind == "sub" else key, fills))
                results[name].append(run_case(trader, pipe, case, fills))
            progress(f"round {number + 1} of {rounds} is complete")
    subscribers.terminate()
    return results


def delay_figures(rounds: int, fills: int) -> tuple[dict[str, object], bool]:
    """Return the figures, and whether they miss a target."""
    results = measure(rounds, fills)

    def ratio(figure: str, name: str, base: str) -> float:
        pairs = zip(results[name], results[base], strict=True)
        return round(median(one[figure] / other[figure] for one, other in pairs), 2)

    keyed = ("topic", "account", "account_at_leader")
    delays = {name: ratio("order_to_fill", name, "sub") for name in keyed}
    added = {name: ratio("order_to_ack", name, "none") for name in CASES if name != "none"}
    medians = {
        name: {figure: round(median(one[figure] for one in found)) for figure in found[0]}
        for name, found in results.items()
    }
    cost = max(added["ten_accounts"], added["ten_on_one_account"])
    is_missed = delays["account_at_leader"] > DELAY_RATIO_MAX or cost > ORDER_RATIO_MAX
    ratios = {"order_to_fill_over_sub": delays, "order_to_ack_over_none": added}
    return {"us": medians, **ratios}, is_missed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--fills", type=int, default=50, help="in a round of `delay`")
    parser.add_argument("--burst", type=int, default=16_000, help="orders in a round of `firehose`")
    parser.add_argument("--orders", type=int, default=1_500, help="in a round of `crowd`")
    parser.add_argument("--subscribers", type=int, default=200, help="of `crowd`")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    figures: dict[str, object] = {}
    is_missed, measured = False, {}
    if "delay" in options.parts:
        figures, is_missed = delay_figures(options.rounds, options.fills)
    if "firehose" in options.parts:
        measured["firehose"] = costs.firehose(rounds=options.rounds, orders=options.burst)
    if "crowd" in options.parts:
        measured["crowd"] = costs.crowd(
            rounds=options.rounds, subscribers=options.subscribers, orders=options.orders
        )
    show(figures | measured, as_json=options.json)
    for (part, case, figure), limit in COST_RATIOS_MAX.items():
        is_missed |= part in measured and measured[part][case][figure] > limit
    return int(is_missed)


if __name__ == "__main__":
    sys.exit(main())
