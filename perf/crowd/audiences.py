"""The subscriptions of each kind of user, and the times in their messages."""

import json
from collections.abc import Awaitable, Callable, Mapping
from datetime import datetime
from functools import partial
from typing import Final, NamedTuple

from oms.grpc import quorate_pb2 as pb
from perf import console_traffic
from perf.bench_dialects import signed
from perf.crowd.clients import Client, Watch, WebSocket, await_text
from perf.crowd.venue import SYMBOL, SYMBOLS, Trader

Address = tuple[str, int]
EventTime = tuple[str, float] | None  # "market" or "own", and the Unix time in the log.
CHANNELS: Final = ("market", "depth", "orders")


class Audience(NamedTuple):
    """`join` returns one user's connections when their subscriptions are confirmed."""

    protocol: str
    join: Callable[[Address, Trader], Awaitable[list[Client]]]
    event_time: Callable[[bytes], EventTime]
    periods_s: Mapping[tuple[str, str], int] = {}  # Of each user's requests, by method and path.


def subscriptions(trader: Trader, channels: tuple[str, ...]) -> list[dict[str, str]]:
    subject = {"account": trader.name, "symbol": SYMBOL}
    return [{"op": "subscribe", "channel": channel, **subject} for channel in channels]


async def _join_native(channels: tuple[str, ...], address: Address, trader: Trader) -> list[Client]:
    socket = await WebSocket.open(address, "/v1/stream", trader.token)
    socket.send(subscriptions(trader, channels))
    await await_text(socket, f"{channels[-1]}:".encode())
    return [socket]


async def _join_console(address: Address, trader: Trader) -> list[Client]:
    socket = await WebSocket.open(address, "/v1/stream", trader.token)
    requests = console_traffic.stream_requests(account=trader.name, symbol=SYMBOL, symbols=SYMBOLS)
    socket.send(map(json.loads, requests))
    await await_text(socket, b'"quotes"')
    return [socket]


async def _join_grpc(channels: tuple[str, ...], address: Address, trader: Trader) -> list[Client]:
    wanted = [pb.Subscribe(**one) for one in subscriptions(trader, channels)]
    call = Watch(address, trader.token, wanted)
    await await_text(call, f"{channels[-1]}:".encode())
    return [call]


async def _join_binance(address: Address, trader: Trader) -> list[Client]:
    names = "/".join(f"{SYMBOL.lower()}@{one}" for one in ("trade", "bookTicker", "depth@100ms"))
    market = await WebSocket.open(address, f"/binance/stream/ws/{names}")
    own = await WebSocket.open(address, "/binance/stream/ws-api/v3")
    params = signed({"apiKey": trader.key_id}, trader.secret)
    own.send([{"id": 1, "method": "userDataStream.subscribe.signature", "params": params}])
    await await_text(own, b"subscriptionId")
    return [market, own]


async def _join_alpaca(address: Address, trader: Trader) -> list[Client]:
    login = {"action": "auth", "key": trader.key_id, "secret": trader.secret}
    market = await WebSocket.open(address, "/alpaca/v2/iex")
    market.send([login, {"action": "subscribe", "trades": [SYMBOL], "quotes": [SYMBOL]}])
    own = await WebSocket.open(address, "/alpaca/stream")
    own.send([login, {"action": "listen", "data": {"streams": ["trade_updates"]}}])
    await await_text(market, b"subscription")
    await await_text(own, b"listening")
    return [market, own]


def _seconds(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


def _native_time(text: bytes) -> EventTime:
    message = json.loads(text)
    if message["type"] != "event":
        return None
    return "own" if "order" in message else "market", _seconds(message["time"])


def _grpc_time(data: bytes) -> EventTime:
    message = pb.WatchMessage.FromString(data)
    if message.HasField("order_event"):
        return "own", _seconds(message.order_event.time)
    return ("market", _seconds(message.market_event.time)) if message.market_event.time else None


def _binance_time(text: bytes) -> EventTime:
    message = json.loads(text)
    if message.get("event", {}).get("e") == "executionReport":
        return "own", message["event"]["E"] / 1_000
    return ("market", message["T"] / 1_000) if message.get("e") == "trade" else None


def _alpaca_time(text: bytes) -> EventTime:
    message = json.loads(text)
    if isinstance(message, list):
        return "market", _seconds(message[0]["t"])
    return "own", _seconds(message["data"]["timestamp"])


AUDIENCES: Final = {
    "websocket": Audience("http", partial(_join_native, CHANNELS), _native_time),
    "console": Audience("http", _join_console, _native_time, console_traffic.PERIODS_S),
    "binance": Audience("http", _join_binance, _binance_time),
    "alpaca": Audience("http", _join_alpaca, _alpaca_time),
    "grpc": Audience("grpc", partial(_join_grpc, CHANNELS), _grpc_time),
}
QUIET_ACCOUNTS: Final = Audience("http", partial(_join_native, ("account",)), _native_time)
