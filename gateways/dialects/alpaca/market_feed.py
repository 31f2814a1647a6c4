"""The subscriptions and data messages of one connection to Alpaca's market data stream.

Called by `stream.py`. A subscription takes effect when its confirmation is sent, so no data comes
before the confirmation and none is missing after it. A rejected request changes nothing.
"""

import asyncio
from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import read_time
from oms.gateways.api.venue import Venue
from oms.gateways.dialects.alpaca import market_rows
from oms.gateways.dialects.alpaca.stock_drill import with_whole_sizes
from oms.gateways.dialects.alpaca.streamed_bars import BAR_CHANNELS, StreamedBars
from oms.gateways.dialects.connection import DialectConnection, JsonMessage
from oms.gateways.dialects.history import PublicTrade
from oms.gateways.dialects.table import DialectRequest
from oms.messages import words

CHANNELS: Final = ("trades", "quotes", *BAR_CHANNELS, "statuses")
WILDCARD: Final = "*"
_ALWAYS_CONFIRMED: Final = ("trades", "quotes", "bars")
_WITH_TRADES: Final = ("corrections", "cancelErrors")  # They come with the channel `trades`.
_OF_EVENTS: Final = ("trades", "quotes", "updatedBars", "statuses")
# Status code and text, and reason code and text. The venue records no reason for a halt.
_HALT: Final = ("H", "Trading Halt", "", "")
_INTERRUPTIONS: Final = {
    "HALTED": _HALT,
    "CANCEL_ONLY": _HALT,
    "VOLATILITY_AUCTION": ("P", "Volatility Trading Pause", "LUDP", "Volatility Trading Pause"),
}
_QUOTING: Final = ("Q", "Quotation Resumption", "", "")
_RESUMPTIONS: Final = {
    "PRE_OPEN": _QUOTING,
    "OPENING_AUCTION": _QUOTING,
    "CLOSING_AUCTION": _QUOTING,
    "CONTINUOUS": ("T", "Trading Resumption", "", ""),
}

Subscriptions = dict[str, set[str]]  # symbols by channel


class Tick(NamedTuple):
    """A trade or a quote, whose message is the same for all subscribers."""

    channel: str
    symbol: str
    row: JsonMessage
    trade_ns: int = 0


def tick_of(venue: Venue, event: JsonMessage) -> Tick | None:
    """Translate an event of the channel `market`, if it is a trade or a quote."""
    symbol, kind = event["channel"].partition(":")[2], event["event"]
    if kind == "TOP":
        return Tick("quotes", symbol, with_whole_sizes(venue, _quote(symbol, event)))
    if kind not in {"TRADE", "CALL_TRADE"}:
        return None
    trade = PublicTrade(
        trade_id=int(event["match_id"]),
        time_ns=read_time(event["time"]) or 0,
        price=Decimal(event["price"]),
        qty=Decimal(event["qty"]),
        taker_side=event["side"] if kind == "TRADE" else None,
    )
    row = with_whole_sizes(venue, market_rows.trade_row(trade, venue.instrument(symbol)))
    return Tick("trades", symbol, {"T": "t", "S": symbol} | row, trade.time_ns)


class MarketFeed:
    """The market data of a connection that has logged in as `request`."""

    def __init__(self, connection: DialectConnection, request: DialectRequest) -> None:
        self._connection = connection
        self._venue = request.call.venue
        self._bars = StreamedBars(request)
        self._requested: Subscriptions = {channel: set() for channel in CHANNELS}
        self._confirmed: Subscriptions = {channel: set() for channel in CHANNELS}
        self._followed: set[str] = set()  # the symbols whose events the connection receives
        self._interrupted: set[str] = set()  # the symbols whose resumption is to be reported
        self._turn = asyncio.Lock()

    async def change(self, lists: Mapping[str, list[str]], *, is_added: bool) -> JsonMessage:
        """Subscribe or unsubscribe, and return the confirmation. Raises: Refusal."""
        async with self._turn:
            requested = {channel: set(symbols) for channel, symbols in self._requested.items()}
            for channel, symbols in lists.items():
                if is_added:
                    self._check(channel, symbols)
                if channel not in requested:
                    continue
                if is_added:
                    requested[channel].update(symbols)
                elif WILDCARD in symbols:
                    requested[channel].clear()
                else:
                    requested[channel].difference_update(symbols)
            await self._follow(requested)
            self._requested = requested
        confirmed = requested | dict.fromkeys(_WITH_TRADES, requested["trades"])
        return {"T": "subscription"} | {
            channel: sorted(symbols)
            for channel, symbols in confirmed.items()
            if symbols or channel in _ALWAYS_CONFIRMED
        }

    def _check(self, channel: str, symbols: list[str]) -> None:
        if channel not in CHANNELS and channel not in _WITH_TRADES:
            text = f"this venue has no channel {channel}; its channels are {', '.join(CHANNELS)}"
            raise Refusal("NOT_OFFERED", text)
        for symbol in symbols:
            if symbol != WILDCARD and symbol not in self._venue.names.symbols:
                raise Refusal("UNKNOWN_INSTRUMENT", self._venue.names.no_instrument(symbol))

    async def _follow(self, requested: Subscriptions) -> None:
        """Receive the events of exactly the symbols that need them. Raises: Refusal."""
        stream = self._connection.stream
        needed = self._expand(symbol for channel in _OF_EVENTS for symbol in requested[channel])
        if len(needed) > stream.most:
            raise Refusal("CAPACITY", f"a connection can follow at most {stream.most} symbols")
        added = sorted(needed - self._followed)
        for symbol in added:  # This step can fail, so it comes before any change.
            await self._venue.market(symbol)
        for symbol in sorted(self._followed - needed):
            stream.leave(f"market:{symbol}")
            self._interrupted.discard(symbol)
        for symbol in added:
            view = self._venue.instrument(symbol)
            phase = self._venue.reader.phases.get(view.instrument_id, view.phase)
            if words.PHASES[phase] in _INTERRUPTIONS:
                self._interrupted.add(symbol)
            await self._connection.subscribe("market", symbol=symbol)
        self._followed = needed

    def _expand(self, symbols: Iterable[str]) -> set[str]:
        found = set(symbols)
        return set(self._venue.names.symbols) if WILDCARD in found else found

    def confirm(self, confirmation: JsonMessage) -> None:
        """Let a change take effect, because its confirmation is being sent."""
        if not any(self._confirmed[channel] for channel in BAR_CHANNELS):
            self._bars.start()
        self._confirmed = {channel: set(confirmation.get(channel, ())) for channel in CHANNELS}

    async def tick(self) -> list[JsonMessage]:
        """Return the bars that are due. A wildcard also gets newly listed instruments here."""
        if not self._turn.locked() and any(WILDCARD in self._requested[one] for one in _OF_EVENTS):
            async with self._turn:
                await self._follow(self._requested)
        wanted = {channel: self._expand(self._confirmed[channel]) for channel in BAR_CHANNELS}
        return [with_whole_sizes(self._venue, bar) for bar in await self._bars.due(wanted)]

    def take(self, tick: Tick) -> bool:
        """Note a trade or a quote, and return whether the client is to get it."""
        if tick.trade_ns:
            self._bars.note_trade(tick.symbol, tick.trade_ns)
        return self._has(tick.channel, tick.symbol)

    def translate(self, event: JsonMessage) -> JsonMessage | None:
        """The message for any other event of the channel `market`, if the client is to get one."""
        symbol, kind = event["channel"].partition(":")[2], event["event"]
        if kind == "PHASE":
            status = self._status(symbol, event)
            return status if self._has("statuses", symbol) else None
        if kind == "TRADE_BUSTED":
            self._bars.recheck(symbol)
            return _canceled_trade(symbol, event) if self._has("trades", symbol) else None
        return None

    def _has(self, channel: str, symbol: str) -> bool:
        return symbol in self._confirmed[channel] or WILDCARD in self._confirmed[channel]

    def _status(self, symbol: str, event: JsonMessage) -> JsonMessage | None:
        """Halts and their ends are reported, and the phases of a regular day are not."""
        status = _INTERRUPTIONS.get(event["phase"])
        if status is not None:
            self._interrupted.add(symbol)
        elif symbol in self._interrupted:
            status = _RESUMPTIONS.get(event["phase"])
        if event["phase"] == "CONTINUOUS":
            self._interrupted.discard(symbol)
        if status is None:
            return None
        codes = dict(zip(("sc", "sm", "rc", "rm"), status, strict=True))
        return {"T": "s", "S": symbol, **codes, "t": event["time"], "z": market_rows.TAPE}


def _quote(symbol: str, event: JsonMessage) -> JsonMessage:
    bid = event.get("bid_price", "0"), event.get("bid_qty", "0")
    ask = event.get("ask_price", "0"), event.get("ask_qty", "0")
    return {"T": "q", "S": symbol} | market_rows.quote_row(event["time"], bid=bid, ask=ask)


def _canceled_trade(symbol: str, event: JsonMessage) -> JsonMessage:
    return {
        "T": "x",
        "S": symbol,
        "i": int(event["match_id"]),
        "x": market_rows.EXCHANGE_CODE,
        "p": float(event["price"]),
        "s": market_rows.size(Decimal(event["qty"])),
        "a": "C",
        "z": market_rows.TAPE,
        "t": event["time"],
    }
