"""One WebSocket in Alpaca's dialect: `/stream` has an account's orders, `/v2/iex` has prices.

Messages of the API's stream are translated to Alpaca's, as JSON or as MessagePack.
"""

import json
from collections.abc import AsyncIterator
from datetime import datetime
from functools import partial
from typing import Any, Final

import msgspec

from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream import Stream
from oms.gateways.api.text import write_time
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca import market as alpaca
from oms.gateways.dialects.alpaca.trade_updates import TradeUpdates
from oms.gateways.dialects.connection import (
    DialectConnection,
    JsonMessage,
    ask_until_answered,
    encode,
)
from oms.gateways.dialects.endpoint import DialectEndpoint
from oms.gateways.dialects.table import DialectRequest
from oms.messages.words import NS_PER_MS

_ACCOUNT: Final = "stream"
_MARKETS: Final = ("v2/iex", "v2/sip")
_MICROSECONDS: Final = len("2026-03-02T09:30:00.123456")  # as fine as MessagePack's times are here
_REFUSED: Final = {"UNKNOWN_CREDENTIALS": (402, "auth failed"), "MALFORMED": (400, "")}


class _Request(msgspec.Struct, forbid_unknown_fields=True):
    """What a client sends."""

    action: str
    key: str = ""
    secret: str = ""
    data: dict[str, str | list[str]] = {}
    trades: list[str] = []
    quotes: list[str] = []
    bars: list[str] = []


class AlpacaConnection(DialectConnection):
    """See the module's header."""

    def __init__(
        self, endpoint: DialectEndpoint, stream: Stream, http_request: HttpRequest
    ) -> None:
        super().__init__(endpoint, stream, http_request)
        self.is_packed = b"msgpack" in http_request.headers.get(b"content-type", b"")
        self._place = http_request.path["rest"].strip("/")
        self._wanted: dict[str, set[str]] = {"trades": set(), "quotes": set(), "bars": set()}
        self._trade_updates = TradeUpdates()
        self._told_ms = 0  # up to where bars were sent

    async def begin(self) -> None:
        """Raises: Refusal, for any other address."""
        if self._place in _MARKETS:
            self._send([{"T": "success", "msg": "connected"}])
        elif self._place != _ACCOUNT:
            raise Refusal("NOT_OFFERED", f"{self._place} is not supported by this venue")

    def _send(self, said: object) -> None:
        self.stream.say(encode(said))

    async def obey(self, text: bytes) -> None:
        """See Talk."""
        read = msgspec.msgpack.decode if self.is_packed else msgspec.json.decode
        try:
            command = read(text, type=_Request)
            if command.action in {"auth", "authenticate"}:
                await self._authenticate(command)
            elif self.owner is None:
                self._refuse(Refusal("UNKNOWN_CREDENTIALS", "not authenticated"))
            elif self._place == _ACCOUNT:
                await self.follow("orders", account=queries.own_account(self.owner))
                self._send({"stream": "listening", "data": {"streams": ["trade_updates"]}})
            else:
                self._told_ms = self._told_ms or _last_finished_minute_ms(self.owner)
                await self._subscribe(command)
        except (Refusal, msgspec.DecodeError) as error:
            refusal = error if isinstance(error, Refusal) else Refusal("MALFORMED", str(error))
            self._refuse(refusal)

    def _refuse(self, refusal: Refusal) -> None:
        number, text = _REFUSED.get(refusal.code, (405, ""))
        if self._place == _ACCOUNT:
            said = {"status": "unauthorized", "action": "authenticate", "message": refusal.detail}
            self._send({"stream": "authorization", "data": said})
        else:
            self._send([{"T": "error", "code": number, "msg": text or refusal.detail}])

    async def _authenticate(self, command: _Request) -> None:
        key, secret = (
            str(one or command.data.get(name, "")).encode()
            for one, name in ((command.key, "key_id"), (command.secret, "secret_key"))
        )
        headers = {self.endpoint.dialect.key_header: key, b"apca-api-secret-key": secret}
        await self.log_in(self.http_request._replace(headers=headers), {})
        if self._place == _ACCOUNT:
            said = {"status": "authorized", "action": "authenticate"}
            self._send({"stream": "authorization", "data": said})
        else:
            self._send([{"T": "success", "msg": "authenticated"}])

    async def _subscribe(self, command: _Request) -> None:
        """Subscribe to prices, or end that. Raises: Refusal."""
        names = self.endpoint.request(self.stream.who, {}, self.http_request.peer).call.venue.names
        for kind, wanted in self._wanted.items():
            symbols = set(getattr(command, kind))
            if "*" in symbols:
                symbols = set(names.symbols)
            if command.action == "unsubscribe":
                wanted.difference_update(symbols)
                continue
            for symbol in symbols - wanted:
                if symbol not in names.symbols:
                    raise Refusal("UNKNOWN_INSTRUMENT", names.no_instrument(symbol))
                await self.follow("market", symbol=symbol)
                wanted.add(symbol)
        self._send([{"T": "subscription"} | {k: sorted(v) for k, v in self._wanted.items()}])

    # ---- to the client

    async def messages(self) -> AsyncIterator[bytes]:
        """See Talk."""
        async for text in self.stream.messages():
            told = json.loads(text)
            if "type" not in told:
                yield self._encode_message(told)  # an answer
            elif told["type"] == "error":
                self._refuse(Refusal(told["code"], told["detail"]))
            elif "order" in told and self.owner is not None:
                for update in await self._trade_updates.translate(self.owner, told):
                    yield self._encode_message({"stream": "trade_updates", "data": update})
            elif rows := await self._market_rows(told):
                yield self._encode_message(rows)

    def _encode_message(self, said: Any) -> bytes:  # type: ignore[explicit-any]  # JSON
        if not self.is_packed:
            return encode(said)
        for row in said:
            if "t" in row:
                row["t"] = datetime.fromisoformat(row["t"][:_MICROSECONDS] + "+00:00")
        return msgspec.msgpack.encode(said)

    async def _market_rows(self, told: JsonMessage) -> list[JsonMessage]:
        """A trade, the best prices, or what a minute came to."""
        if told["type"] == "heartbeat":
            return await self._finished_bars()
        symbol = told["channel"].partition(":")[2]
        if told.get("event") in {"TRADE", "CALL_TRADE"} and symbol in self._wanted["trades"]:
            names = ("time", "price", "qty", "match_id")
            return [{"T": "t", "S": symbol} | alpaca.trade(*(told[name] for name in names))]
        if told.get("event") == "TOP" and symbol in self._wanted["quotes"]:
            sides = [
                (told.get(f"{side}_price", "0"), told.get(f"{side}_qty", "0"))
                for side in ("bid", "ask")
            ]
            return [{"T": "q", "S": symbol} | alpaca.quote(told["time"], *sides)]
        return []

    async def _finished_bars(self) -> list[JsonMessage]:
        if not self._wanted["bars"] or self.owner is None:
            return []
        last_ms = _last_finished_minute_ms(self.owner)
        if last_ms <= self._told_ms:
            return []
        period = {"start": self._told_ms + queries.MINUTE_MS, "end": last_ms}
        said = {name: write_time(at_ms * NS_PER_MS) for name, at_ms in period.items()}
        request = self.owner._replace(parameters=said | {"timeframe": "1Min"})
        rows = [
            {"T": "b", "S": symbol} | row
            for symbol in sorted(self._wanted["bars"])
            for row in await ask_until_answered(partial(alpaca.bars, request, symbol))
        ]
        self._told_ms = last_ms
        return rows


def _last_finished_minute_ms(request: DialectRequest) -> int:
    """When it began."""
    return queries.now_ms(request) // queries.MINUTE_MS * queries.MINUTE_MS - queries.MINUTE_MS
