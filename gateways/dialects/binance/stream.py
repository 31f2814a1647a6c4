"""One WebSocket in Binance's dialect: market data, and an account's events after a signed request.

Messages of the API's stream are translated to Binance's; what it has no events for is read from
the dialect's own paths, each second. Promises: increments continue the book that was asked for.
"""

import contextlib
import json
from collections.abc import AsyncIterator, Mapping
from typing import Final
from urllib.parse import parse_qs

import msgspec

from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream import Stream
from oms.gateways.dialects import queries
from oms.gateways.dialects.binance import market
from oms.gateways.dialects.binance.user_events import UserEvents
from oms.gateways.dialects.connection import STREAMS_MAX, DialectConnection, JsonMessage, encode
from oms.gateways.dialects.endpoint import DialectEndpoint
from oms.gateways.dialects.table import BookSnapshot, DialectRequest, Side

LEVELS: Final = 20  # of a book that is watched
_LOG_IN: Final = "userDataStream.subscribe.signature"
_CHANNELS: Final = {  # of the API; none: the dialect's own path is asked
    "trade": "market", "aggTrade": "market", "bookTicker": "market", "depth": "depth", "ticker": "",
} | {f"kline_{one}": "" for one in market.INTERVALS}  # fmt: skip


class _Request(msgspec.Struct):
    """What a client sends."""

    method: str
    id: int | str | None = None
    params: list[str] | dict[str, str | int] = []


class BinanceConnection(DialectConnection):
    """See the module's header."""

    def __init__(
        self, endpoint: DialectEndpoint, stream: Stream, http_request: HttpRequest
    ) -> None:
        super().__init__(endpoint, stream, http_request)
        self._wanted: dict[str, DialectRequest] = {}  # by stream: what it is about
        self._said: dict[str, list[JsonMessage]] = {}  # candles, by stream
        self._user_events = UserEvents()
        is_for_several = http_request.path["rest"].endswith("/stream")
        self._is_combined = is_for_several or b"streams=" in http_request.query

    async def begin(self) -> None:
        """See Talk. Raises: Refusal."""
        said = parse_qs(self.http_request.query.decode("latin-1"))
        names = said["streams"][0] if "streams" in said else self.http_request.path["rest"]
        await self._subscribe([one for one in names.split("/") if "@" in one])

    async def obey(self, text: bytes) -> None:
        """Carry out a client's request; the answer is the result or a refusal."""
        said: JsonMessage = {"id": None}
        try:
            command = msgspec.json.decode(text, type=_Request, strict=False)
            said["id"] = command.id
            said |= await self._execute(command.method, command.params)
        except (Refusal, msgspec.DecodeError) as error:
            refusal = error if isinstance(error, Refusal) else Refusal("MALFORMED", str(error))
            status, problem = market.WORDS.refuse(refusal)
            said |= {"status": status, "error": problem}
        self.stream.say(encode(said))

    async def _execute(self, method: str, params: list[str] | dict[str, str | int]) -> JsonMessage:
        if method == _LOG_IN and isinstance(params, dict):
            await self._log_in_signed({name: str(value) for name, value in sorted(params.items())})
            return {"status": 200, "result": {"subscriptionId": 0}}
        if method == "SUBSCRIBE" and isinstance(params, list):
            await self._subscribe(params)
        elif method == "userDataStream.unsubscribe":
            self.owner = None
        elif method == "UNSUBSCRIBE" and isinstance(params, list):
            for name in params:
                self._wanted.pop(name, None)
        else:
            raise Refusal("NOT_OFFERED", f"{method} is not supported by this venue")
        return {"result": None}

    async def _log_in_signed(self, said: dict[str, str]) -> None:
        """Raises: Refusal."""
        text = "&".join(f"{name}={value}" for name, value in said.items() if name != "signature")
        headers = {self.endpoint.dialect.key_header: said.get("apiKey", "").encode()}
        await self.log_in(self.http_request._replace(query=text.encode(), headers=headers), said)
        if self.owner is not None:
            for channel in ("orders", "account"):
                await self.follow(channel, account=queries.own_account(self.owner))

    async def _subscribe(self, names: list[str]) -> None:
        """Raises: Refusal."""
        for name in names:
            symbol, _, kind = name.partition("@")
            kind = kind.partition("@")[0]
            if kind not in _CHANNELS:
                text = (
                    f"{name} is not supported by this venue; the streams are {', '.join(_CHANNELS)}"
                )
                raise Refusal("NOT_OFFERED", text)
            if len(self._wanted) >= STREAMS_MAX:
                raise Refusal("CAPACITY", f"a connection can have at most {STREAMS_MAX} streams")
            who, _ = self.endpoint.log_in(self.http_request, {}, is_public=True)
            self.stream.depend_on(who)
            said = {"symbol": symbol.upper(), "interval": kind.partition("_")[2], "limit": "2"}
            request = self.endpoint.request(who, said, self.http_request.peer)
            (symbol,) = market.symbols_asked_for(request)
            if kind == "depth":
                request.streamed_books.setdefault(symbol, {})[self] = await market.book_snapshot(
                    request, LEVELS
                )
            self._wanted[name] = request
            if channel := _CHANNELS[kind]:
                await self.follow(channel, symbol=symbol)

    # ---- to the client

    async def messages(self) -> AsyncIterator[bytes]:
        """See Talk."""
        try:
            async for text in self.stream.messages():
                told = json.loads(text)
                if "type" not in told:
                    yield text  # an answer
                elif "order" in told or told["type"] == "account":
                    if self.owner is not None:
                        for said in await self._user_events.translate(self.owner, told):
                            yield encode({"subscriptionId": 0, "event": said})
                elif told["type"] == "error":
                    yield encode({"error": {"code": -1000, "msg": told["detail"]}})
                else:
                    for name, said in await self._market_events(told):
                        yield encode({"stream": name, "data": said} if self._is_combined else said)
        finally:
            for watched in self.endpoint.streamed_books.values():
                watched.pop(self, None)

    async def _market_events(self, told: JsonMessage) -> list[tuple[str, JsonMessage]]:
        """What a message of the API comes to in each stream that the client wants."""
        found = []
        for name, request in list(self._wanted.items()):
            kind, symbol = name.split("@")[1], request.parameters["symbol"]
            says: list[JsonMessage] = []
            if told["type"] == "heartbeat" and not _CHANNELS[kind]:
                with contextlib.suppress(Refusal):  # nobody leads: in the next second, then
                    says = await self._ask_each_second(name, kind, request)
            elif told.get("channel") == f"{_CHANNELS[kind]}:{symbol}":
                if told["type"] == "depth":
                    says = self._book_changes(request.streamed_books[symbol], told)
                elif told["type"] == "event":
                    says = _market_event(kind, told)
            head = {"e": kind.partition("_")[0], "E": queries.now_ms(request), "s": symbol}
            found += [(name, head | said) for said in says]
        return found

    def _book_changes(
        self, streamed_books: dict[object, BookSnapshot], told: JsonMessage
    ) -> list[JsonMessage]:
        """The changes in a book since it was last sent."""
        last = streamed_books[self]
        now = BookSnapshot(
            int(told["seq"]), *(list(map(tuple, told[one])) for one in ("bids", "asks"))
        )
        if now.seq <= last.seq:
            return []
        streamed_books[self] = now
        sides = {
            "b": _changed_levels(last.bids, now.bids),
            "a": _changed_levels(last.asks, now.asks),
        }
        return [{"e": "depthUpdate", "U": last.seq + 1, "u": now.seq} | sides]

    async def _ask_each_second(
        self, name: str, kind: str, request: DialectRequest
    ) -> list[JsonMessage]:
        if kind == "ticker":
            row = await market.day_statistics(request, request.parameters["symbol"])
            return [{"e": "24hrTicker"} | _by_letters("day", row)]
        rows = [
            dict(zip("tohlcvTqnVQB", row, strict=True))
            | {
                "s": request.parameters["symbol"],
                "i": request.parameters["interval"],
                "f": -1,
                "L": -1,
                "x": True,
            }
            for row in await market.klines(request)
        ]
        if rows:
            rows[-1]["x"] = False
        before = self._said.get(name, rows[:-1])
        self._said[name] = rows
        return [{"k": row} for row in rows if row not in before]


def _by_letters(kind: str, said: Mapping[str, object]) -> JsonMessage:
    """The fields under the letters that Binance's streams have for them."""
    return {letter: said[name] for letter, name in market.WORDS.letters[kind].items()}


def _changed_levels(before: Side, now: Side) -> Side:
    gone = {price for price, _ in before} - {price for price, _ in now}
    return [one for one in now if one not in before] + [(price, "0") for price in gone]


def _market_event(kind: str, told: JsonMessage) -> list[JsonMessage]:
    """A trade, or the best prices."""
    if kind == "bookTicker" and told["event"] == "TOP":
        names = {"b": "bid_price", "B": "bid_qty", "a": "ask_price", "A": "ask_qty"}
        said = {short: told.get(long, "0") for short, long in names.items()}
        return [{"u": int(told["seq"])} | said]
    if kind == "bookTicker" or told["event"] not in {"TRADE", "CALL_TRADE"}:
        return []
    number = int(told["match_id"])
    numbers = {"t": number} if kind == "trade" else {"a": number, "f": number, "l": number}
    time_ms, is_maker = queries.ms(told["time"]), told.get("side") != "BUY"
    amounts = {"p": told["price"], "q": told["qty"]}
    return [numbers | amounts | {"T": time_ms, "m": is_maker, "M": True}]
