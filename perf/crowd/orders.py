"""Sends the orders of random traders on a schedule, by REST or by gRPC."""

import asyncio
import contextlib
import itertools
import json
import random
import time
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable
from http import HTTPStatus
from typing import Final

import grpc

from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from perf.crowd.venue import SYMBOL, CrowdVenue, Trader

ORDERS_PER_S: Final = 50
Order = dict[str, str]
Enter = Callable[[Trader, Order], Awaitable[None]]


class Rest:
    """A pool of HTTP connections, which grows with the requests in flight."""

    def __init__(self, address: tuple[str, int]) -> None:
        self._address = address
        self._idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def request(self, trader: Trader, line: str, body: str = "") -> tuple[int, bytes]:
        """`line` has the method and the path. Returns the status and the body."""
        reader, writer = (
            self._idle.pop() if self._idle else await asyncio.open_connection(*self._address)
        )
        writer.write(
            f"{line} HTTP/1.1\r\nHost: {self._address[0]}\r\nAuthorization: Bearer {trader.token}"
            "\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}".encode()
        )
        head = await reader.readuntil(b"\r\n\r\n")
        response = await reader.readexactly(int(head.split(b"content-length:")[1].split()[0]))
        self._idle.append((reader, writer))
        return int(head.split()[1]), response

    async def enter(self, trader: Trader, order: Order) -> None:
        status, body = await self.request(trader, "POST /v1/orders", json.dumps(order))
        if status != HTTPStatus.CREATED:
            raise ConnectionError(f"an order was not accepted: {body!r}")

    def close(self) -> None:
        for _, writer in self._idle:
            writer.close()


@contextlib.asynccontextmanager
async def order_entry(venue: CrowdVenue, protocol: str) -> AsyncIterator[Enter]:
    host, port = venue.address(protocol)
    if protocol == "http":
        with contextlib.closing(Rest((host, port))) as rest:
            yield rest.enter
        return
    options = [("grpc.enable_http_proxy", 0)]
    async with grpc.aio.insecure_channel(f"{host}:{port}", options) as channel:
        call = QuorateStub(channel).EnterOrder

        async def enter(trader: Trader, order: Order) -> None:
            entry = pb.OrderEntry(**order)  # type: ignore[arg-type]  # All fields are texts.
            await call(entry, metadata=[("authorization", f"Bearer {trader.token}")])

        await channel.channel_ready()
        yield enter


async def repeat_request(venue: CrowdVenue, line: str, *, per_s: float, seconds: float) -> None:
    """Let one trader after another send a request, at this total rate."""
    with contextlib.closing(Rest(venue.address("http"))) as rest:
        for trader in itertools.islice(itertools.cycle(venue.traders), int(per_s * seconds)):
            (status, body), _ = await asyncio.gather(
                rest.request(trader, line), asyncio.sleep(1 / per_s)
            )
            if status != HTTPStatus.OK:
                raise ConnectionError(f"{line} failed: {body!r}")


def random_order(dice: random.Random, trader: Trader) -> Order:
    """About two of three such orders trade."""
    side, sign = dice.choice((("BUY", 1), ("SELL", -1)))
    return {
        "account": trader.name,
        "symbol": SYMBOL,
        "side": side,
        "order_qty": str(dice.choice((5, 10, 10, 20, 100))),
        "price": f"{100 + sign * dice.randint(-2, 4) / 100:.2f}",
        "client_order_id": str(uuid.uuid4()),
    }


async def trade(enter: Enter, traders: list[Trader], seconds: float, seed: int) -> list[float]:
    """Return the seconds from each order's scheduled time to its acceptance."""

    async def send(trader: Trader, order: Order, since_s: float) -> float:
        await enter(trader, order)
        return time.monotonic() - since_s

    dice, due_s, tasks = random.Random(seed), time.monotonic(), []
    for _ in range(round(seconds * ORDERS_PER_S)):
        due_s += dice.uniform(0, 2 / ORDERS_PER_S)
        trader = dice.choice(traders)
        order = random_order(dice, trader)
        await asyncio.sleep(due_s - time.monotonic())
        tasks.append(asyncio.create_task(send(trader, order, min(due_s, time.monotonic()))))
    return await asyncio.gather(*tasks)
