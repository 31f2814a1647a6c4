"""Ordinary clients of the REST and gRPC gateways, and the orders that they send.

Called by bench_api_orders.py. Each client waits for the acceptance of every order, and raises
ConnectionError if an order is rejected.
"""

import itertools
import queue
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http import HTTPStatus
from typing import Final

import grpc
import requests

from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from perf.bench_fix import QTY, SYMBOL

Order = dict[str, str]
Send = Callable[[Sequence[Order], int], None]  # It takes the orders, and how many may be in flight.

TIMEOUT_S: Final = 20.0
_BUY: Final = {"side": "BUY", "account": "R01"}
_SELL: Final = {"side": "SELL", "account": "R02"}
# In both flows, four of five orders trade and the fifth stays open.
FLOWS: Final = {
    "plain": (_BUY, _SELL, _BUY, _SELL, _BUY | {"price": "500"}),
    "terms": (
        _BUY | {"post_only": "CANCEL"},
        _SELL | {"time_in_force": "GTC"},
        _BUY | {"time_in_force": "GTC", "display_qty": str(QTY // 2)},
        _SELL | {"self_trade": "CANCEL_OLDEST"},
        _BUY | {"ord_type": "STOP_LIMIT", "stop_price": "600", "price": "601"},
    ),
}


def orders_of(flow: str, numbers: Iterator[int], count: int) -> list[Order]:
    """Return orders of a flow, with client order IDs as long as a UUID."""
    common = {"symbol": SYMBOL.decode(), "order_qty": str(QTY), "price": "585"}
    kinds = itertools.islice(itertools.cycle(FLOWS[flow]), count)
    return [common | kind | {"client_order_id": f"{next(numbers):036}"} for kind in kinds]


def rest_client(address: str, token: str, stack: ExitStack) -> Send:
    """POST /v1/orders with `requests`, on one thread and connection for each order in flight."""
    sessions: list[requests.Session] = []

    def post(session: requests.Session, orders: Iterator[Order]) -> None:
        for order in orders:
            response = session.post(f"http://{address}/v1/orders", json=order, timeout=TIMEOUT_S)
            if response.status_code != HTTPStatus.CREATED:
                raise ConnectionError(f"an order was not accepted: {response.text}")

    def send(orders: Sequence[Order], in_flight: int) -> None:
        while len(sessions) < in_flight:
            session = stack.enter_context(requests.Session())
            session.trust_env = False  # A proxy must not receive the orders.
            session.headers["Authorization"] = f"Bearer {token}"
            sessions.append(session)
        with ThreadPoolExecutor(in_flight) as pool:
            list(pool.map(post, sessions[:in_flight], itertools.repeat(iter(orders))))

    return send


def unary_client(address: str, token: str, stack: ExitStack) -> Send:
    """EnterOrder with grpcio."""
    enter = _stub(address, stack).EnterOrder
    metadata = [("authorization", f"Bearer {token}")]

    def send(orders: Sequence[Order], in_flight: int) -> None:
        calls: deque[grpc.Future] = deque()
        for order in orders:
            calls.append(enter.future(_entry_of(order), TIMEOUT_S, metadata))
            if len(calls) == in_flight:
                calls.popleft().result()
        for call in calls:
            call.result()

    return send


def trade_client(address: str, token: str, stack: ExitStack) -> Send:
    """One Trade stream with grpcio. It is open only while it sends, so it gets no other events."""
    stub = _stub(address, stack)

    def send(orders: Sequence[Order], in_flight: int) -> None:
        outbox: queue.SimpleQueue[pb.TradeRequest | None] = queue.SimpleQueue()
        outbox.put(pb.TradeRequest(login=pb.TradeLogin()))
        unsent = (pb.TradeRequest(enter=_entry_of(order)) for order in orders)
        metadata = [("authorization", f"Bearer {token}")]
        for message in stub.Trade(iter(outbox.get, None), metadata=metadata):
            events = [event.event for event in message.events]
            if message.HasField("refused") or "REJECTED" in events:
                outbox.put(None)
                raise ConnectionError(f"an order was not accepted: {message}")
            for _ in range(
                in_flight if message.HasField("logged_in") else events.count("ACCEPTED")
            ):
                outbox.put(next(unsent, None))  # None ends the requests.

    return send


def _entry_of(order: Order) -> pb.OrderEntry:
    return pb.OrderEntry(**order)  # type: ignore[arg-type]  # The flows use only text fields.


def _stub(address: str, stack: ExitStack) -> QuorateStub:
    channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)])
    return QuorateStub(stack.enter_context(channel))
