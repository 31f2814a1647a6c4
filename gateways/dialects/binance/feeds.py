"""Binance's market streams. A feed makes the events of one stream for all its subscribers.

Trades and best prices are translated from the instrument's channel as they happen. The other feeds
are polled, and read the same sources as the REST endpoints.
"""

import abc
from collections.abc import Awaitable, Callable
from datetime import UTC
from decimal import Decimal
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import read_time
from oms.gateways.dialects import queries
from oms.gateways.dialects.binance import depth, klines, market, tickers, trades
from oms.gateways.dialects.binance.amounts import write_amount
from oms.gateways.dialects.connection import JsonMessage
from oms.gateways.dialects.history import PublicTrade
from oms.gateways.dialects.table import DialectRequest
from oms.messages.words import NS_PER_MS
from oms.venue.history.queries.minutes import Bar

SLOW_S: Final = 1.0
FAST_S: Final = 0.1
CATCH_UP_KLINES: Final = 60  # After a pause, a feed sends at most this many missed candles.
_CLOSE_AFTER_NS: Final = 100 * NS_PER_MS  # The time for a candle's last trades to arrive.
_WINDOWS: Final = ("1h", "4h", "1d")
_OFFERED: Final = (
    "trade, aggTrade, bookTicker, depth, depth5, depth10, depth20, kline_INTERVAL, avgPrice,"
    " ticker, ticker_WINDOW, miniTicker, !miniTicker@arr and !ticker_WINDOW@arr"
)
_MINI_LETTERS: Final = {
    "s": "symbol",
    "c": "lastPrice",
    "o": "openPrice",
    "h": "highPrice",
    "l": "lowPrice",
    "v": "volume",
    "q": "quoteVolume",
}
_WINDOW_LETTERS: Final = _MINI_LETTERS | {
    "p": "priceChange",
    "P": "priceChangePercent",
    "w": "weightedAvgPrice",
    "O": "openTime",
    "C": "closeTime",
    "F": "firstId",
    "L": "lastId",
    "n": "count",
}
_DAY_LETTERS: Final = _WINDOW_LETTERS | {
    "x": "prevClosePrice",
    "Q": "lastQty",
    "b": "bidPrice",
    "B": "bidQty",
    "a": "askPrice",
    "A": "askQty",
}


def _head(request: DialectRequest, event: str, symbol: str) -> JsonMessage:
    return {"e": event, "E": queries.now_ms(request), "s": symbol}


class LiveFeed(abc.ABC):
    """A feed that translates the events of an instrument's channel."""

    def __init__(self, request: DialectRequest, symbol: str) -> None:
        self.request = request
        self.symbol = symbol

    @abc.abstractmethod
    def translate(self, events: list[JsonMessage]) -> list[JsonMessage]:
        """Translate events that have arrived together."""


def _trades_in(events: list[JsonMessage]) -> list[PublicTrade]:
    return [
        PublicTrade(
            int(event["match_id"]),
            read_time(event["time"]) or 0,
            Decimal(event["price"]),
            Decimal(event["qty"]),
            event["side"] if event["event"] == "TRADE" else None,
        )
        for event in events
        if event["event"] in {"TRADE", "CALL_TRADE"}
    ]


class _Trades(LiveFeed):
    def translate(self, events: list[JsonMessage]) -> list[JsonMessage]:
        head = _head(self.request, "trade", self.symbol)
        return [
            {
                **head,
                "t": trade.trade_id,
                "p": write_amount(trade.price),
                "q": write_amount(trade.qty),
                "T": trade.time_ns // NS_PER_MS,
                "m": trades.is_buyer_maker(trade),
                "M": True,
            }
            for trade in _trades_in(events)
        ]


class _Aggregates(LiveFeed):
    def translate(self, events: list[JsonMessage]) -> list[JsonMessage]:
        head = _head(self.request, "aggTrade", self.symbol)
        return [head | row for row in trades.aggregate(_trades_in(events))]


class _BestPrices(LiveFeed):
    def translate(self, events: list[JsonMessage]) -> list[JsonMessage]:
        return [
            {
                "u": int(event["seq"]),
                "s": self.symbol,
                "b": write_amount(event.get("bid_price", "0")),
                "B": write_amount(event.get("bid_qty", "0")),
                "a": write_amount(event.get("ask_price", "0")),
                "A": write_amount(event.get("ask_qty", "0")),
            }
            for event in events
            if event["event"] == "TOP"
        ]


class PolledFeed(abc.ABC):
    """A feed that is asked for its events at a fixed period."""

    period_s = SLOW_S

    async def start(self) -> None:  # noqa: B027 - Most feeds need no preparation.
        """Prepare the feed before its subscription is confirmed. Raises: Refusal."""

    @abc.abstractmethod
    async def poll(self) -> list[object]:
        """The events that are due. Raises: Refusal, and then the next call makes up for it."""

    def first_events(self, events: list[object]) -> list[object]:
        """What a new subscriber gets instead of the `events` of the latest poll."""
        return events


class _DepthUpdates(PolledFeed):
    def __init__(self, request: DialectRequest, symbol: str, period_s: float) -> None:
        self.period_s = period_s
        self._head = partial(_head, request, "depthUpdate", symbol)
        self._updates = depth.DepthUpdates(request.call.venue, symbol)

    async def start(self) -> None:
        await self._updates.start()

    async def poll(self) -> list[object]:
        update = await self._updates.next_update()
        return [] if update is None else [self._head() | update]


class _PartialDepth(PolledFeed):
    def __init__(self, request: DialectRequest, symbol: str, levels: int, period_s: float) -> None:
        self.period_s = period_s
        self._snapshot = partial(depth.snapshot, request.call.venue, symbol, levels)

    async def poll(self) -> list[object]:
        return [await self._snapshot()]


class _Klines(PolledFeed):
    """Sends a candle when it has changed, and a last time when it has closed."""

    def __init__(self, request: DialectRequest, symbol: str, name: str, zone: str) -> None:
        self._request = request
        self._symbol = symbol
        self._name = name
        self._interval = klines.read_interval(name, market.read_time_zone(zone) if zone else UTC)
        self._open_ns = self._interval.start_of(self._now_ns())  # The first candle not yet closed.
        self._sent: JsonMessage = {}

    def _now_ns(self) -> int:
        return self._request.call.venue.requests.log_ns() - _CLOSE_AFTER_NS

    async def poll(self) -> list[object]:
        now_ns = self._now_ns()
        present_ns = self._interval.start_of(now_ns)
        count, start_ns = 1, present_ns
        while start_ns > self._open_ns and count < CATCH_UP_KLINES:
            count, start_ns = count + 1, self._interval.start_of(start_ns - 1)
        found = await klines.read_klines(
            self._request, self._symbol, self._interval, limit=count, until_ns=now_ns
        )
        rows = [self._describe(one, is_closed=one.start_ns < present_ns) for one in found]
        changed = [row for row in rows if row != self._sent]
        self._open_ns, self._sent = present_ns, rows[-1] if rows else {}
        return [self._event(row) for row in changed]

    def first_events(self, events: list[object]) -> list[object]:
        return [self._event(self._sent)] if self._sent and not events else events

    def _event(self, row: JsonMessage) -> JsonMessage:
        return _head(self._request, "kline", self._symbol) | {"k": row}

    def _describe(self, candle: Bar, *, is_closed: bool) -> JsonMessage:
        row = dict(zip("tohlcvTqnVQB", klines.write_row(candle, self._interval), strict=True))
        ids = {"f": candle.first_id, "L": candle.last_id}
        return row | ids | {"s": self._symbol, "i": self._name, "x": is_closed}


class _AveragePrice(PolledFeed):
    def __init__(self, request: DialectRequest, symbol: str) -> None:
        self._request = request
        self._symbol = symbol

    async def poll(self) -> list[object]:
        found = await tickers.average_price(self._request, self._symbol)
        fields = {"i": f"{found['mins']}m", "w": found["price"], "T": found["closeTime"]}
        return [_head(self._request, "avgPrice", self._symbol) | fields]


class _StatisticsKind(NamedTuple):
    event: str
    letters: dict[str, str]  # The name of each field in the REST response, by its letter.
    read: Callable[[DialectRequest, str], Awaitable[JsonMessage]]


_STATISTICS: Final = {
    "ticker": _StatisticsKind("24hrTicker", _DAY_LETTERS, tickers.day_statistics),
    "miniTicker": _StatisticsKind(
        "24hrMiniTicker", _MINI_LETTERS, partial(tickers.window_statistics, window="1d")
    ),
} | {
    f"ticker_{window}": _StatisticsKind(
        f"{window}Ticker", _WINDOW_LETTERS, partial(tickers.window_statistics, window=window)
    )
    for window in _WINDOWS
}


async def _statistics_event(
    request: DialectRequest, kind: _StatisticsKind, symbol: str
) -> JsonMessage:
    figures = await kind.read(request, symbol)
    fields = {letter: figures[name] for letter, name in kind.letters.items()}
    return _head(request, kind.event, symbol) | fields


class _Statistics(PolledFeed):
    def __init__(self, request: DialectRequest, kind: _StatisticsKind, symbol: str) -> None:
        self._event = partial(_statistics_event, request, kind, symbol)

    async def poll(self) -> list[object]:
        return [await self._event()]


class _AllStatistics(PolledFeed):
    """Sends the tickers of all symbols once, and afterwards those that have changed."""

    def __init__(self, request: DialectRequest, kind: _StatisticsKind) -> None:
        self._request = request
        self._kind = kind
        self._sent: dict[str, JsonMessage] = {}  # Each symbol's last event, without its times.
        self._latest: list[JsonMessage] = []

    async def poll(self) -> list[object]:
        symbols = list(self._request.call.venue.names.symbols)
        events = [await _statistics_event(self._request, self._kind, symbol) for symbol in symbols]
        self._latest, changed = events, []
        for event in events:
            figures = {letter: value for letter, value in event.items() if letter not in "EOC"}
            if figures != self._sent.get(event["s"]):
                self._sent[event["s"]] = figures
                changed.append(event)
        return [changed] if changed else []

    def first_events(self, events: list[object]) -> list[object]:
        return [self._latest] if self._latest else events


Feed = LiveFeed | PolledFeed
_LIVE: Final[dict[str, Callable[[DialectRequest, str], LiveFeed]]] = {
    "trade": _Trades,
    "aggTrade": _Aggregates,
    "bookTicker": _BestPrices,
}
_PARTIAL_DEPTHS: Final = {"depth5": 5, "depth10": 10, "depth20": 20}


def make_feed(request: DialectRequest, name: str) -> Feed:
    """The feed of the stream with that name. Raises: Refusal."""
    subject, _, rest = name.partition("@")
    kind, _, option = rest.partition("@")
    if subject.startswith("!"):
        kind = subject.removeprefix("!")
        if rest == "arr" and kind in _STATISTICS and kind != "ticker":
            return _AllStatistics(request, _STATISTICS[kind])
    elif feed := _symbol_feed(request, _read_symbol(request, subject), kind, option):
        return feed
    text = f"{name} is not supported by this venue; the streams are {_OFFERED}"
    raise Refusal("NOT_OFFERED", text)


def _read_symbol(request: DialectRequest, text: str) -> str:
    names = request.call.venue.names
    if text.upper() not in names.symbols:
        raise Refusal("UNKNOWN_INSTRUMENT", names.no_instrument(text.upper()))
    if text != text.lower() and not request.has_safeguards:
        raise Refusal("MALFORMED", f"a stream's symbol must be in lowercase: use {text.lower()}")
    return text.upper()


def _symbol_feed(request: DialectRequest, symbol: str, kind: str, option: str) -> Feed | None:
    period_s = {"": SLOW_S, "1000ms": SLOW_S, "100ms": FAST_S}.get(option)
    feed: Feed | None = None
    if kind.startswith("kline_"):
        feed = _Klines(request, symbol, kind.removeprefix("kline_"), option)
    elif kind == "depth" and period_s:
        feed = _DepthUpdates(request, symbol, period_s)
    elif kind in _PARTIAL_DEPTHS and period_s:
        feed = _PartialDepth(request, symbol, _PARTIAL_DEPTHS[kind], period_s)
    elif kind in _LIVE and not option:
        feed = _LIVE[kind](request, symbol)
    elif kind in _STATISTICS and not option:
        feed = _Statistics(request, _STATISTICS[kind], symbol)
    elif kind == "avgPrice" and not option:
        feed = _AveragePrice(request, symbol)
    return feed
