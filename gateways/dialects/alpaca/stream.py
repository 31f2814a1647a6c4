"""One WebSocket in Alpaca's dialect: `/stream` has an account's orders, `/v2/iex` has market data.

This module authenticates the client, reads its requests, and encodes messages as JSON or as
MessagePack. `trade_updates.py` and `market_feed.py` make the data messages.
"""

import json
from collections.abc import AsyncIterator
from functools import lru_cache
from typing import Final

import msgspec

from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import NS, read_time
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream
from oms.gateways.api.venue import Venue
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.market import FEEDS
from oms.gateways.dialects.alpaca.market_feed import MarketFeed, Tick, tick_of
from oms.gateways.dialects.alpaca.trade_updates import TradeUpdates
from oms.gateways.dialects.connection import DialectConnection, JsonMessage, encode
from oms.gateways.dialects.endpoint import DialectEndpoint
from oms.gateways.dialects.table import DialectRequest

_ACCOUNT_PATH: Final = "stream"
_MARKET_PATHS: Final = tuple(f"v2/{feed}" for feed in FEEDS)
_AUTH_ACTIONS: Final = ("auth", "authenticate")
_TRADE_UPDATES: Final = "trade_updates"
_EVENT: Final = b'{"type":"event"'
_TIMESTAMP_TYPE: Final = -1  # MessagePack's extension type
_SECONDS_BITS: Final = 34
# SDKs recognize an error by its code and its exact text.
_ERRORS: Final = {
    400: "invalid syntax",
    401: "not authenticated",
    402: "auth failed",
    403: "already authenticated",
    404: "auth timeout",
    405: "symbol limit exceeded",
    407: "slow client",
    410: "invalid subscribe action for this feed",
    500: "internal error",
}
_END_CODES: Final = {End.NO_LOGIN: 404, End.TOO_SLOW: 407}
_ERROR_CODES: Final = {
    "MALFORMED": 400,
    "UNKNOWN_INSTRUMENT": 400,
    "UNKNOWN_CREDENTIALS": 402,
    "CAPACITY": 405,
    "NOT_OFFERED": 410,
}


class _Data(msgspec.Struct):
    """The arguments of a request on the account stream."""

    key_id: str = ""
    secret_key: str = ""
    streams: list[str] | None = None


class _Request(msgspec.Struct):
    """A client's request. All its other fields are lists of symbols, named by their channel."""

    action: str
    key: str = ""
    secret: str = ""
    data: _Data = msgspec.field(default_factory=_Data)


class AlpacaConnection(DialectConnection):
    """A connection to the account stream or to the market data stream."""

    def __init__(
        self, endpoint: DialectEndpoint, stream: Stream, http_request: HttpRequest
    ) -> None:
        super().__init__(endpoint, stream, http_request)
        self._is_packed = b"msgpack" in http_request.headers.get(b"content-type", b"")
        self._path = http_request.path["rest"].strip("/")
        self.is_binary = self._is_packed or self._path == _ACCOUNT_PATH
        self._trade_updates = TradeUpdates()
        self._account: str | None = None  # whose trade updates the client listens to
        self._feed: MarketFeed | None = None  # once the client has logged in for market data
        self.has_heartbeats = self._path != _ACCOUNT_PATH

    async def begin(self) -> None:
        """Greet the client. Raises: Refusal, for an unknown path."""
        self.stream.require_login()
        if self._path in _MARKET_PATHS:
            self._reply([{"T": "success", "msg": "connected"}])
        elif self._path != _ACCOUNT_PATH:
            paths = ", ".join((_ACCOUNT_PATH, *_MARKET_PATHS))
            text = f"{self._path} is not supported by this venue; the streams are {paths}"
            raise Refusal("NOT_OFFERED", text)

    # ---- from the client

    async def obey(self, text: bytes) -> None:
        action = "authenticate"
        try:
            request, lists = self._decode(text)
            if self._path != _ACCOUNT_PATH:
                await self._obey_on_market(request, lists)
            elif request.action in _AUTH_ACTIONS:
                await self._authenticate(request)
                self._reply(_authorization("authorized", action))
            else:
                action = request.action
                await self._listen(request)
        except Refusal as refusal:
            self._reply(self._rejection(refusal, action))

    def _decode(self, text: bytes) -> tuple[_Request, dict[str, list[str]]]:
        """The request, and its lists that are neither null nor empty. Raises: Refusal."""
        is_json = not self._is_packed or text.startswith(b"{")
        decode = msgspec.json.decode if is_json else msgspec.msgpack.decode
        try:
            fields = decode(text, type=dict[str, object])
            lists = {
                name: msgspec.convert(value, list[str])
                for name, value in fields.items()
                if value and name not in _Request.__struct_fields__
            }
            return msgspec.convert(fields, _Request), lists
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
            raise Refusal("MALFORMED", f"the message is not a valid request: {error}") from None

    async def _authenticate(self, request: _Request) -> DialectRequest:
        headers = {
            self.endpoint.dialect.key_header: (request.key or request.data.key_id).encode(),
            b"apca-api-secret-key": (request.secret or request.data.secret_key).encode(),
        }
        await self.log_in(self.http_request._replace(headers=headers), {})
        assert self.owner is not None
        return self.owner

    async def _listen(self, request: _Request) -> None:
        """Listen to exactly the named streams. A request without a list gets the only one."""
        if request.action != "listen":
            raise Refusal("MALFORMED", "action must be auth, authenticate or listen")
        if self.owner is None:
            raise Refusal("UNKNOWN_CREDENTIALS", "not authenticated")
        is_wanted = request.data.streams is None or _TRADE_UPDATES in request.data.streams
        self.owner = self.act_as(self.owner)
        before, account = self._account, queries.own_account(self.owner) if is_wanted else None
        if account is not None and not self.stream.follows(f"orders:{account}"):
            await self.subscribe("orders", account=account)
        if before not in {None, account}:
            self.stream.leave(f"orders:{before}")
        self._account = account
        streams = [_TRADE_UPDATES] if is_wanted else []
        self._reply({"stream": "listening", "data": {"streams": streams}})

    async def _obey_on_market(self, request: _Request, lists: dict[str, list[str]]) -> None:
        if request.action in _AUTH_ACTIONS:
            if self._feed is None:
                self._feed = MarketFeed(self, await self._authenticate(request))
                self._reply([{"T": "success", "msg": "authenticated"}])
            else:
                self._reply([_error(403)])
        elif request.action not in {"subscribe", "unsubscribe"}:
            raise Refusal("MALFORMED", "action must be auth, subscribe or unsubscribe")
        elif self._feed is None:
            self._reply([_error(401)])
        else:
            self._reply([await self._feed.change(lists, is_added=request.action == "subscribe")])

    def _reply(self, message: object) -> None:
        """Queue a response behind the events that came before it."""
        self.stream.say(encode(message))

    def _rejection(self, refusal: Refusal, action: str = "listen") -> object:
        if self._path == _ACCOUNT_PATH:
            return _authorization("unauthorized", action, message=refusal.detail)
        return [_market_error(refusal)]

    # ---- to the client

    def translate_now(self, texts: list[bytes]) -> list[bytes] | None:
        venue, feed, ready = self.endpoint.shared.venue, self._feed, []
        for text in texts:
            if not (feed and text.startswith(_EVENT) and (shared := _shared_tick(venue, text))):
                return None
            tick, as_json, packed = shared
            if feed.take(tick):
                ready.append(packed if self._is_packed else as_json)
        return ready

    async def translate(self, text: bytes) -> list[bytes]:
        return [self._encode(message) async for message in self._translate(json.loads(text))]

    def last_messages(self, why: End) -> list[bytes]:
        if self._path != _ACCOUNT_PATH:
            return [self._encode([_error(_END_CODES[why])])] if why in _END_CODES else []
        if why is not End.NO_LOGIN:
            return []
        return [self._encode(_authorization("unauthorized", "authenticate", message=why.value))]

    async def _translate(self, message: JsonMessage | list[JsonMessage]) -> AsyncIterator[object]:
        if isinstance(message, list):
            if self._feed is not None and message[0]["T"] == "subscription":
                self._feed.confirm(message[0])
            yield message
        elif "type" not in message:
            yield message
        elif message["type"] == "error":
            yield self._rejection(Refusal(message["code"], message["detail"]))
        elif self._path == _ACCOUNT_PATH:
            if "order" in message and self.owner is not None:
                for update in await self._trade_updates.translate(self.owner, message):
                    yield {"stream": _TRADE_UPDATES, "data": update}
        elif self._feed is not None and (rows := await _market_rows(self._feed, message)):
            yield rows

    def _encode(self, message: object) -> bytes:
        return _pack(message) if self._is_packed else encode(message)


@lru_cache(maxsize=4_096)
def _shared_tick(venue: Venue, text: bytes) -> tuple[Tick, bytes, bytes] | None:
    """Translate a market event once for all connections, into JSON and MessagePack."""
    tick = tick_of(venue, msgspec.json.decode(text))
    return None if tick is None else (tick, encode([tick.row]), _pack([tick.row]))


def _pack(message: object) -> bytes:
    if isinstance(message, list):
        message = [row | {"t": _packed_time(row["t"])} if "t" in row else row for row in message]
    return msgspec.msgpack.encode(message)


async def _market_rows(feed: MarketFeed, message: JsonMessage) -> list[JsonMessage]:
    if message["type"] == "event":
        row = feed.translate(message)
        return [] if row is None else [row]
    if message["type"] != "heartbeat":
        return []
    try:
        return await feed.tick()
    except Refusal as refusal:
        if refusal.code in {"UNAVAILABLE", "NOT_YET"}:  # The next heartbeat tries again.
            return []
        return [_market_error(refusal)]


def _authorization(status: str, action: str, **more: str) -> JsonMessage:
    return {"stream": "authorization", "data": {"status": status, "action": action} | more}


def _market_error(refusal: Refusal) -> JsonMessage:
    error = _error(_ERROR_CODES.get(refusal.code, 500))
    if refusal.code == "UNKNOWN_INSTRUMENT":  # Alpaca has no such error, and SDKs log only `msg`.
        error["msg"] = refusal.detail
    return error | {"quorate": {"code": refusal.code, "detail": refusal.detail}}


def _error(code: int) -> JsonMessage:
    return {"T": "error", "code": code, "msg": _ERRORS[code]}


def _packed_time(text: str) -> msgspec.msgpack.Ext:
    """MessagePack's timestamp of 64 bits, which keeps the nanoseconds."""
    seconds, nanoseconds = divmod(read_time(text) or 0, NS)
    packed = nanoseconds << _SECONDS_BITS | seconds
    return msgspec.msgpack.Ext(_TIMESTAMP_TYPE, packed.to_bytes(8))
