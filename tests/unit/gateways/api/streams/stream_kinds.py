"""The table of all kinds of stream, with the way in which U2 opens each for U1's account A1.

`carriers` lists the same from the product's own routes and methods, so a test notices a new kind.
"""

import hmac
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import get_args, get_type_hints

from starlette.routing import WebSocketRoute

from oms.gateways.api.schema.stream_messages import Subscribe
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.grpc import quorate_pb2 as pb
from tests.unit.gateways import served_api
from tests.unit.gateways.api.streams.stream_clients import EventSource, GrpcCall, WebSocket
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID
from tests.unit.gateways.grpc import served_grpc
from tests.unit.gateways.served_api import secret_of

CHANNELS = get_args(get_type_hints(Subscribe)["channel"])
SECRET = secret_of(USER_ID, KEY_ID)


@dataclass(frozen=True)
class Kind:
    """`open` takes an exit stack, the served venue, and whether to replay from the first event."""

    carrier: str
    open: Callable
    is_ready: str  # A message that matches this pattern answers the subscription.
    number: str | None = None  # This pattern finds each event's number, unless states are sent.
    is_private: bool = False
    can_replay: bool = False
    withdrawal: str = ""  # This text announces a lost right. Without it, the stream ends.
    names_account: bool = True  # Otherwise, it shows the user's default account.

    @property
    def play(self):
        return served_grpc.play if self.carrier.startswith("gRPC") else served_api.play

    def numbers(self, text):
        return [int(one) for one in re.findall(self.number, text)]


def _subscription(channel, replays):
    fields = {"channel": channel, "account": "A1", "symbol": "OAK"}
    return fields | ({"after": "0"} if replays else {})


def _websocket(channel, stack, served, replays):
    request = {"op": "subscribe"} | _subscription(channel, replays)
    return WebSocket().open(stack, served, "/v1/stream", request)


def _console(stack, served, _replays):
    return WebSocket().open(stack, served, "/v1/stream", {"op": "console", "show": ["OAK"]})


def _watch(channel, stack, served, replays):
    return GrpcCall().open(stack, served, "Watch", pb.Subscribe(**_subscription(channel, replays)))


def open_trade(stack, served, replays, trading_date=None):
    login = pb.TradeLogin(after="0" if replays else None, trading_date=trading_date)
    return GrpcCall().open(stack, served, "Trade", pb.TradeRequest(login=login))


def _alpaca(path, request, stack, served, _replays):
    login = {"action": "auth", "key": KEY_ID, "secret": SECRET}
    return WebSocket().open(stack, served, path, login, request)


def _alpaca_events(stack, served, replays):
    target = "/alpaca/v2/events/trades" + ("?since=2001-01-01" if replays else "")
    headers = {"apca-api-key-id": KEY_ID, "apca-api-secret-key": SECRET}
    return EventSource().open(stack, served, target, headers)


def _binance_user(stack, served, _replays):
    now_ms = served.server._service.venue.requests.log_ns() // 1_000_000
    text = f"apiKey={KEY_ID}&timestamp={now_ms}".encode()
    signature = hmac.new(SECRET.encode(), text, "sha256").hexdigest()
    params = {"apiKey": KEY_ID, "timestamp": now_ms, "signature": signature}
    request = {"id": 1, "method": "userDataStream.subscribe.signature", "params": params}
    return WebSocket().open(stack, served, "/binance/stream/ws-api/v3", request)


def _binance_market(stack, served, _replays):
    request = {"id": 1, "method": "SUBSCRIBE", "params": ["oak@trade"]}
    return WebSocket().open(stack, served, "/binance/stream/ws", request)


def _channel(carrier, open_channel, channel):
    number = {
        "orders": r'(?s)"ACCEPTED".*?order_qty"?: ?"(\d+)',
        "market": r'(?s)\bTRADE\b.*?\bqty"?: ?"(\d+)',
    }.get(channel)
    return Kind(
        f"{carrier} {channel}",
        partial(open_channel, channel),
        "subscribed|error",
        number,
        is_private=channel in {"orders", "account"},
        can_replay=number is not None,
        withdrawal="NOT_ENTITLED",
    )


_ALPACA_ORDER = r'"event":"new".*?"qty":"(\d+)'
_LISTEN = {"action": "listen", "data": {"streams": ["trade_updates"]}}
_TRADES = {"action": "subscribe", "trades": ["OAK"]}
KINDS = {
    **{f"websocket {one}": _channel("/v1/stream", _websocket, one) for one in CHANNELS},
    **{f"watch {one}": _channel("gRPC Watch", _watch, one) for one in CHANNELS},
    "console": Kind("/v1/stream cluster", _console, "quotes"),
    "trade": Kind(
        "gRPC Trade", open_trade, "logged_in", r'order_id: "\d+"(?s:.*?)order_qty: "(\d+)',
        is_private=True, can_replay=True,
    ),
    "alpaca account": Kind(
        "/alpaca/{rest:path}", partial(_alpaca, "/alpaca/stream", _LISTEN),
        '"listening"|"unauthorized"', _ALPACA_ORDER, is_private=True, withdrawal="unauthorized",
        names_account=False,
    ),
    "alpaca market": Kind(
        "/alpaca/{rest:path}", partial(_alpaca, "/alpaca/v2/iex", _TRADES), '"subscription"',
        r'"T":"t".*?"s":(\d+)',
    ),
    "alpaca events": Kind(
        "GET /v2/events/trades", _alpaca_events, "", _ALPACA_ORDER, is_private=True,
        can_replay=True, names_account=False,
    ),
    "binance account": Kind(
        "/binance/{rest:path}", _binance_user, '"status"', r'"q":"(\d+).*?"x":"NEW"',
        is_private=True, withdrawal="eventStreamTerminated", names_account=False,
    ),
    "binance market": Kind(
        "/binance/{rest:path}", _binance_market, '"result"', r'"e":"trade".*?"q":"(\d+)'
    ),
}  # fmt: skip


def carriers(server):
    """Return every route, operation and method of the product that carries a stream."""
    methods = pb.DESCRIPTOR.services_by_name["Quorate"].methods
    found = {f"gRPC {one.name}" for one in methods if one.server_streaming}
    found |= {one.path for one in server._router.routes if isinstance(one, WebSocketRoute)}
    for dialect in (ALPACA, BINANCE):
        operations = {**dialect.public, **dialect.private}
        found |= {name for name, operation in operations.items() if operation.is_streamed}
    with_channels = {"/v1/stream", "gRPC Watch"}
    return (found - with_channels) | {f"{one} {name}" for one in with_channels for name in CHANNELS}
