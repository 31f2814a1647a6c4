"""The subscriptions to an account's or an instrument's stream.

A request connects, subscribes, waits for the confirmation and any initial state, and disconnects.
Most requests name another account or instrument, so that the gateway has to load its channel.
"""

import json
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import Final, get_args, get_type_hints

from websockets.sync.client import ClientConnection, connect

from oms.gateways.api.schema.stream_messages import Subscribe
from oms.gateways.api.streams.state_channels import KINDS
from oms.grpc import quorate_pb2
from perf.bench_dialects import STREAMS
from perf.request_cost.case import Case, Request
from perf.request_cost.queries import values_of
from perf.request_cost.venue import WAIT_S, RequestFailed, SizedVenue, held, trader

_CHANNELS: Final[tuple[str, ...]] = get_args(get_type_hints(Subscribe)["channel"])
_BINANCE_STREAMS: Final = ("trade", "bookTicker", "depth", "kline_1m", "ticker")


def stream_cases() -> Iterator[Case]:
    for channel in _CHANNELS:
        yield Case(f"WebSocket stream {channel}", partial(_native, channel))
        yield Case(f"gRPC stream {channel}", partial(_watch, channel))
    for api in STREAMS:
        yield Case(f"{api.title()} stream of an account", partial(_of_account, api))
    for kind in _BINANCE_STREAMS:
        yield Case(f"Binance stream {kind}", partial(_binance_market, kind))
    yield Case("Alpaca stream of an instrument", _alpaca_market)


def _subscription(channel: str, number: int) -> dict[str, str]:
    subject = {"account": trader(number), "symbol": held(number)}
    return {"op": "subscribe", "channel": channel, **subject}


def _last_message(channel: str) -> str:
    """The confirmation of a channel of states is followed by the present state."""
    return channel if channel in KINDS else "subscribed"


def _native(channel: str, venue: SizedVenue, number: int) -> Request:
    def subscribe(socket: ClientConnection) -> None:
        _exchange(socket, _subscription(channel, number), f'"type":"{_last_message(channel)}"')

    return partial(_connected, venue, "/v1/stream", venue.bearer(trader(number)), subscribe)


def _watch(channel: str, venue: SizedVenue, number: int) -> Request:
    message = quorate_pb2.Subscribe(**_subscription(channel, number))
    metadata = [*venue.bearer(trader(number)).items()]

    def subscribe() -> None:
        call = venue.stub.Watch(iter([message]), metadata=metadata, timeout=WAIT_S)
        for response in call:
            if response.HasField("error"):
                break
            if response.HasField(_last_message(channel)):
                call.cancel()
                return
        raise RequestFailed(f"the subscription to {channel} failed")

    return subscribe


def _of_account(api: str, venue: SizedVenue, _: int) -> Request:
    (path, subscribe, _text), values = STREAMS[api], values_of(venue)
    return partial(
        _connected, venue, path, {}, lambda one: subscribe(one, values["key_id"], values["secret"])
    )


def _binance_market(kind: str, venue: SizedVenue, number: int) -> Request:
    request = {"id": 1, "method": "SUBSCRIBE", "params": [f"{held(number).lower()}@{kind}"]}
    subscribe = partial(_exchange, request=request, awaited='"result":null')
    return partial(_connected, venue, "/binance/stream/ws", {}, subscribe)


def _alpaca_market(venue: SizedVenue, number: int) -> Request:
    values, kinds = values_of(venue), dict.fromkeys(("trades", "quotes", "bars"), (held(number),))

    def subscribe(socket: ClientConnection) -> None:
        login = {"action": "auth", "key": values["key_id"], "secret": values["secret"]}
        _exchange(socket, login, '"authenticated"')
        _exchange(socket, {"action": "subscribe", **kinds}, '"subscription"')

    return partial(_connected, venue, "/alpaca/v2/iex", {}, subscribe)


def _connected(
    venue: SizedVenue, path: str, headers: Mapping[str, str],
    subscribe: Callable[[ClientConnection], None],
) -> None:  # fmt: skip
    host, port = venue.http_address
    with connect(f"ws://{host}:{port}{path}", additional_headers=headers, proxy=None) as socket:
        subscribe(socket)


def _exchange(socket: ClientConnection, request: object, awaited: str) -> None:
    socket.send(json.dumps(request))
    while awaited not in (text := socket.recv(WAIT_S, decode=True)):
        if '"error"' in text:
            raise RequestFailed(f"a subscription returned {text}")
