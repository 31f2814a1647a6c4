"""Three members who trade by OUCH, FIX and REST while another client keeps the venue busy.

They run in a forked process, so that the other client's work does not delay them. Orders are due
at fixed times, and each latency counts from that time. The OUCH member buys from the FIX member.
"""

import contextlib
import gc
import itertools
import json
import math
import multiprocessing
import select
import socket
import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from http import HTTPStatus
from multiprocessing.connection import Connection
from typing import Final, NamedTuple

from oms.check.chaos.http_requests import AnswerReader, bearer, write_request
from oms.config import UserConfig
from oms.local.venue import LocalVenue
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from perf.bench_fix import ANSWER_S, OuchLine
from perf.bench_http import token_of
from perf.builds_in_turn import NoFigure
from perf.flows.catalog import FLOWS, Kind
from perf.flows.plan import Action, Order, Request
from perf.flows.sessions import FixClient

SYMBOL: Final = b"S0"
PRICE: Final = 100_0000
REST_PER_S: Final = 40  # This is below a user's default rate limit.
REST_CONNECTIONS: Final = 8  # A connection serves one request at a time.

Latencies = dict[str, list[float]]  # They are in milliseconds, by protocol.
Address = tuple[str, int]


class Trader(NamedTuple):
    """One member's connection. Its responses arrive in the order of its requests."""

    protocol: str
    connection: socket.socket
    next_order: Callable[[], bytes]
    count_responses: Callable[[bytes], int]


@contextlib.contextmanager
def bystanders(
    venue: LocalVenue, users: Sequence[UserConfig], rate: int
) -> Iterator[Callable[[float], Latencies]]:
    """Provide a function that returns the latencies of the orders due since a monotonic time."""
    by_ouch = _ouch_trader(venue.addresses_of("binary")[0], users[0])
    by_fix = _fix_trader(venue.addresses_of("fix")[0], users[1])
    [address] = venue.addresses_of("http")
    token = token_of(address, users[2])
    turns: list[Trader] = []
    for _ in range(REST_CONNECTIONS):
        turns += [by_ouch, by_fix] * math.ceil((rate / REST_PER_S - 1) / 2)
        turns.append(_rest_trader(address, token))
    here, there = multiprocessing.Pipe()
    fork = multiprocessing.get_context("fork")
    process = fork.Process(target=_trade, args=(turns, rate, there), daemon=True)
    process.start()
    there.close()
    for trader in turns:
        trader.connection.close()

    def since(began_s: float) -> Latencies:
        try:
            here.send((began_s, time.monotonic()))
            latencies: Latencies = here.recv()
        except EOFError, ConnectionError:
            raise NoFigure("the other members could not trade") from None
        return latencies

    try:
        yield since
    finally:
        process.kill()
        process.join()


def _trade(
    turns: Sequence[Trader], rate: int, pipe: Connection[Latencies, tuple[float, float]]
) -> None:
    gc.disable()
    traders = {one.connection.fileno(): one for one in turns}
    waiting = {one.connection: deque[float]() for one in turns}
    answered: list[tuple[str, float, float]] = []
    period: tuple[float, float] | None = None
    due_s = time.monotonic()
    for trader in itertools.cycle(turns):
        while (left_s := due_s - time.monotonic()) > 0:
            for ready in select.select([*traders, pipe.fileno()], (), (), left_s)[0]:
                if ready not in traders:
                    period = pipe.recv()
                    continue
                protocol, connection, _, count_responses = traders[ready]
                data, now_s = receive(connection), time.monotonic()
                responses = range(count_responses(data))
                answered += [(protocol, waiting[connection].popleft(), now_s) for _ in responses]
        trader.connection.sendall(trader.next_order())
        waiting[trader.connection].append(due_s)
        due_s += 1 / rate
        oldest_s = min(times[0] for times in waiting.values() if times)
        if due_s - oldest_s > 3 * ANSWER_S:
            raise TimeoutError("an order has received no response")
        if period is not None and oldest_s > period[1]:
            latencies: Latencies = {one.protocol: [] for one in turns}
            for protocol, from_s, until_s in answered:
                if period[0] <= from_s <= period[1]:
                    latencies[protocol].append(1_000 * (until_s - from_s))
            pipe.send(latencies)
            period, answered = None, []


def receive(connection: socket.socket) -> bytes:
    if data := connection.recv(1 << 18):
        return data
    raise ConnectionError("the gateway closed the connection")


def _ouch_trader(address: Address, user: UserConfig) -> Trader:
    line, numbers = OuchLine(address, user), itertools.count(1)

    def next_order() -> bytes:
        order = m.EnterOrder(next(numbers), m.SIDE_BUY, 1, SYMBOL, PRICE)
        return soupbin.unsequenced(ouch.encode(order))

    def count_responses(data: bytes) -> int:
        return len(line.accepted(data))

    return Trader("ouch", line.socket, next_order, count_responses)


def _fix_trader(address: Address, user: UserConfig) -> Trader:
    client = FixClient(address, user, FLOWS["fix-plain"])
    request = Request(Action.NEW, Order(Kind.TRADING, SYMBOL, is_buy=False, qty=1, price=PRICE))

    def count_responses(data: bytes) -> int:
        if b"\x01150=8" in data:
            raise ConnectionError(f"a FIX order was rejected: {data!r}")
        return client.receive(data)

    return Trader("fix", client.socket, lambda: client.prepare([request])[0], count_responses)


def _rest_trader(address: Address, token: str) -> Trader:
    order = {"symbol": SYMBOL.decode(), "side": "BUY", "price": "99", "order_qty": "1"}
    body = json.dumps(order | {"time_in_force": "IOC"}).encode()
    request = write_request("POST", "/v1/orders", body, [bearer(token)])
    connection, reader = socket.create_connection(address, ANSWER_S), AnswerReader()
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def count_responses(data: bytes) -> int:
        responses = reader.receive(data)
        for response in responses:  # The backlog after a long stall can exceed the rate limit.
            if response.status not in {HTTPStatus.CREATED, HTTPStatus.TOO_MANY_REQUESTS}:
                raise ConnectionError(f"a REST order was rejected: {response}")
        return len(responses)

    return Trader("rest", connection, lambda: request, count_responses)
