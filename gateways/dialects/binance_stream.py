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

from oms.gateways.api import contract as c
from oms.gateways.api.calls import Asked
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream import Stream
from oms.gateways.dialects import binance_market as market
from oms.gateways.dialects import binance_orders as orders
from oms.gateways.dialects import binance_reports as reports
from oms.gateways.dialects import desk, linked
from oms.gateways.dialects.endpoint import DialectEndpoint
from oms.gateways.dialects.table import Ask, Picture, Side
from oms.gateways.dialects.talk import STREAMS_MAX, Talk, Told, encode, link_of, wait_for_answer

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


class BinanceTalk(Talk):
    """See the module's header."""

    def __init__(self, endpoint: DialectEndpoint, stream: Stream, asked: Asked) -> None:
        super().__init__(endpoint, stream, asked)
        self._wanted: dict[str, Ask] = {}  # by stream: what it is about
        self._said: dict[str, list[Told]] = {}  # candles, by stream
        is_for_several = asked.path["rest"].endswith("/stream")
        self._is_combined = is_for_several or b"streams=" in asked.query

    async def begin(self) -> None:
        """See Talk. Raises: Refusal."""
        said = parse_qs(self.asked.query.decode("latin-1"))
        names = said["streams"][0] if "streams" in said else self.asked.path["rest"]
        await self._subscribe([one for one in names.split("/") if "@" in one])

    async def obey(self, text: bytes) -> None:
        """Carry out a client's request; the answer is the result or a refusal."""
        said: Told = {"id": None}
        try:
            request = msgspec.json.decode(text, type=_Request, strict=False)
            said["id"] = request.id
            said |= await self._execute(request.method, request.params)
        except (Refusal, msgspec.DecodeError) as error:
            refusal = error if isinstance(error, Refusal) else Refusal("MALFORMED", str(error))
            status, problem = market.WORDS.refuse(refusal)
            said |= {"status": status, "error": problem}
        self.stream.say(encode(said))

    async def _execute(self, method: str, params: list[str] | dict[str, str | int]) -> Told:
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
        await self.log_in(self.asked._replace(query=text.encode(), headers=headers), said)
        if self.owner is not None:
            for channel in ("orders", "account"):
                await self.follow(channel, account=desk.own_account(self.owner))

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
            who, _ = self.endpoint.log_in(self.asked, {}, is_public=True)
            self.stream.depend_on(who)
            said = {"symbol": symbol.upper(), "interval": kind.partition("_")[2], "limit": "2"}
            ask = self.endpoint.ask(who, said, self.asked.peer)
            (symbol,) = market.symbols_asked_for(ask)
            if kind == "depth":
                ask.pictures.setdefault(symbol, {})[self] = await market.book_picture(ask, LEVELS)
            self._wanted[name] = ask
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
                    for said in await self._account_events(told):
                        yield encode({"subscriptionId": 0, "event": said})
                elif told["type"] == "error":
                    yield encode({"error": {"code": -1000, "msg": told["detail"]}})
                else:
                    for name, said in await self._market_events(told):
                        yield encode({"stream": name, "data": said} if self._is_combined else said)
        finally:
            for watched in self.endpoint.pictures.values():
                watched.pop(self, None)

    async def _account_events(self, told: Told) -> list[Told]:
        """What has happened to the account, or to one of its orders and that order's list."""
        if (ask := self.owner) is None:
            return []
        at_ms = desk.now_ms(ask)
        if told["type"] == "account":
            held = msgspec.convert(told["account"], c.Account)
            rows = [
                dict(zip("afl", one.values(), strict=True)) for one in orders.balances(ask, held)
            ]
            return [{"e": "outboundAccountPosition", "E": at_ms, "u": at_ms, "B": rows}]
        if not market.WORDS.events[told["event"]]:
            return []
        await wait_for_answer(ask, desk.ms(told["time"]))
        order = msgspec.convert(told["order"], c.Order)
        link = await link_of(ask, order)
        report = await _execution_report(ask, told, reports.order_json(order, link))
        if link is None:
            return [report]
        if told["event"] == "ACCEPTED" and order.order_id == link.link_id:
            return [_list_status(link, told, is_open=True), report]
        if _ends_list(order, link):
            return [report, _list_status(link, told, is_open=False)]
        return [report]

    async def _market_events(self, told: Told) -> list[tuple[str, Told]]:
        """What a message of the API comes to in each stream that the client wants."""
        found = []
        for name, ask in list(self._wanted.items()):
            kind, symbol = name.split("@")[1], ask.said["symbol"]
            says: list[Told] = []
            if told["type"] == "heartbeat" and not _CHANNELS[kind]:
                with contextlib.suppress(Refusal):  # nobody leads: in the next second, then
                    says = await self._ask_each_second(name, kind, ask)
            elif told.get("channel") == f"{_CHANNELS[kind]}:{symbol}":
                if told["type"] == "depth":
                    says = self._book_changes(ask.pictures[symbol], told)
                elif told["type"] == "event":
                    says = _market_event(kind, told)
            head = {"e": kind.partition("_")[0], "E": desk.now_ms(ask), "s": symbol}
            found += [(name, head | said) for said in says]
        return found

    def _book_changes(self, pictures: dict[object, Picture], told: Told) -> list[Told]:
        """The changes in a book since it was last sent."""
        last = pictures[self]
        now = Picture(int(told["seq"]), *(list(map(tuple, told[one])) for one in ("bids", "asks")))
        if now.seq <= last.seq:
            return []
        pictures[self] = now
        sides = {
            "b": _changed_levels(last.bids, now.bids),
            "a": _changed_levels(last.asks, now.asks),
        }
        return [{"e": "depthUpdate", "U": last.seq + 1, "u": now.seq} | sides]

    async def _ask_each_second(self, name: str, kind: str, ask: Ask) -> list[Told]:
        if kind == "ticker":
            row = await market.day_statistics(ask, ask.said["symbol"])
            return [{"e": "24hrTicker"} | _by_letters("day", row)]
        rows = [
            dict(zip("tohlcvTqnVQB", row, strict=True))
            | {"s": ask.said["symbol"], "i": ask.said["interval"], "f": -1, "L": -1, "x": True}
            for row in await market.klines(ask)
        ]
        if rows:
            rows[-1]["x"] = False
        before = self._said.get(name, rows[:-1])
        self._said[name] = rows
        return [{"k": row} for row in rows if row not in before]


async def _execution_report(ask: Ask, told: Told, shown: Told) -> Told:
    """An order's event. `shown` is the order after the event, in Binance's form."""
    kind = market.WORDS.events[told["event"]]
    if told["cause"] == "RELEASED" or (told["cause"] == "ELECTED" and told["order"]["link_id"]):
        kind = "NEW"
    elif kind == "CANCELED" and told["order"]["leaves_qty"] != "0":
        kind = "REPLACED"
    elif kind == "CANCELED" and told["order"]["link_id"]:
        kind = shown["status"]
    said = {"e": "executionReport", "E": desk.ms(told["time"])} | _by_letters("report", shown)
    said |= {"x": kind, "r": told["reason"] or "NONE", "N": None, "I": int(told["seq"])}
    said |= market.WORDS.same["report"]
    if kind == "TRADE":
        async for one in desk.newest_fills(ask, told["order"]["symbol"]):
            if one.exec_id == told["exec_id"]:
                said |= _by_letters("fill", reports.fill_json(ask, one))
                break
    return said


def _ends_list(order: c.Order, link: c.Link) -> bool:
    """Whether the order's event was the list's last. `link` may be newer than that event."""
    others = [one for one in linked.orders_of(link) if one.order_id != order.order_id]
    has_ended = not link.is_open and order.leaves_qty == "0"
    return has_ended and all(int(one.seq) < int(order.seq) for one in others)


def _list_status(link: c.Link, told: Told, *, is_open: bool) -> Told:
    """The event for the start or the end of a list."""
    shown: Told = reports.list_json(msgspec.structs.replace(link, is_open=is_open))
    at_ms = desk.ms(told["time"])
    members = [_by_letters("member", one) for one in shown["orders"]]
    head = {"e": "listStatus", "E": at_ms, "T": at_ms, "r": "NONE", "O": members}
    return head | _by_letters("list", shown)


def _by_letters(kind: str, said: Mapping[str, object]) -> Told:
    """The fields under the letters that Binance's streams have for them."""
    return {letter: said[name] for letter, name in market.WORDS.letters[kind].items()}


def _changed_levels(before: Side, now: Side) -> Side:
    gone = {price for price, _ in before} - {price for price, _ in now}
    return [one for one in now if one not in before] + [(price, "0") for price in gone]


def _market_event(kind: str, told: Told) -> list[Told]:
    """A trade, or the best prices."""
    if kind == "bookTicker" and told["event"] == "TOP":
        names = {"b": "bid_price", "B": "bid_qty", "a": "ask_price", "A": "ask_qty"}
        said = {short: told.get(long, "0") for short, long in names.items()}
        return [{"u": int(told["seq"])} | said]
    if kind == "bookTicker" or told["event"] not in {"TRADE", "CALL_TRADE"}:
        return []
    number = int(told["match_id"])
    numbers = {"t": number} if kind == "trade" else {"a": number, "f": number, "l": number}
    time_ms, is_maker = desk.ms(told["time"]), told.get("side") != "BUY"
    amounts = {"p": told["price"], "q": told["qty"]}
    return [numbers | amounts | {"T": time_ms, "m": is_maker, "M": True}]
