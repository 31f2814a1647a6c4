"""Binance's tickers: the last and best prices, and the statistics of a period.

A rolling period starts on a whole minute. If it has no trades, all its prices are the last price.
"""

import asyncio
import re
from collections.abc import Awaitable, Callable
from decimal import Decimal
from typing import Final

from oms.gateways.api.prices.candles import Candle
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import history, incomplete
from oms.gateways.dialects.binance import klines, market
from oms.gateways.dialects.binance.amounts import write_amount, write_units
from oms.gateways.dialects.connection import JsonMessage
from oms.gateways.dialects.table import Answers, DialectRequest
from oms.messages.words import NS_PER_MS

AVERAGE_MINUTES: Final = 5
SYMBOLS_MAX: Final = 100  # The limit of the endpoints that require a list of symbols.
_SYMBOLS_AT_ONCE: Final = 32  # Each read has a time limit, which a longer queue could use up.
_PERCENT_DIGITS: Final = 3
_MINUTE_NS: Final = 60_000_000_000
_WINDOW: Final = re.compile(r"([1-9][0-9]?)([mhd])")
_UNITS: Final = {"m": (1, 59), "h": (60, 23), "d": (1_440, 7)}  # The minutes, and the most units.
_IS_MINI: Final = {"FULL": False, "MINI": True}
_CHANGES: Final = ("priceChange", "priceChangePercent", "weightedAvgPrice")
_NO_LEVEL: Final = c.Level("0", "0", 0)

SymbolReader = Callable[[DialectRequest, str], Awaitable[JsonMessage]]


def for_symbols(read: SymbolReader, *, needs_symbols: bool = False) -> Answers:
    """An endpoint that returns one ticker for `symbol`, and otherwise a list of tickers."""

    async def answer(request: DialectRequest) -> object:
        if needs_symbols and not request.parameters.keys() & {"symbol", "symbols"}:
            raise wrong_field("symbol", "or symbols is required", code="MISSING")
        symbols = await market.symbols_asked_for(request)
        if needs_symbols and len(symbols) > SYMBOLS_MAX:
            raise Refusal("MALFORMED", f"symbols must have at most {SYMBOLS_MAX} names")
        if "symbol" in request.parameters:
            return await read(request, symbols[0])
        tickers: list[JsonMessage] = []
        for first in range(0, len(symbols), _SYMBOLS_AT_ONCE):
            batch = symbols[first : first + _SYMBOLS_AT_ONCE]
            tickers += await asyncio.gather(*(read(request, symbol) for symbol in batch))
        return tickers

    return answer


def statistics_for_symbols(read: SymbolReader, *, needs_symbols: bool = False) -> Answers:
    """Like `for_symbols`, with a notice if trades or splits are missing and will not be stored."""

    async def answer(request: DialectRequest) -> object:
        venue, unadjusted = request.call.venue, set[str]()
        shortened_to_ns = list[int]()
        has_writer = venue.past_days.is_offered and not venue.past_days.is_turned_off()

        async def read_and_check(request: DialectRequest, symbol: str) -> JsonMessage:
            if not has_writer and await venue.history.offered_splits(symbol, 0) is None:
                unadjusted.add(symbol)
            figures = await read(request, symbol)
            available_ns = await history.available_since(request, symbol)
            if "openTime" in figures and figures["openTime"] * NS_PER_MS < available_ns:
                shortened_to_ns.append(available_ns)
            return figures

        body = await for_symbols(read_and_check, needs_symbols=needs_symbols)(request)
        if shortened_to_ns:
            body = incomplete.marked_before(request, body, max(shortened_to_ns))
        return incomplete.marked(request, body, "adjustments for splits") if unadjusted else body

    return answer


async def _last_price(request: DialectRequest, symbol: str) -> str:
    """A reset clears an instrument's last price, but market data keeps the last trade."""
    venue = request.call.venue
    units = venue.last_price(symbol)
    if not units and venue.reset_ns() and (trade := await history.latest_trade(request, symbol)):
        return write_amount(trade.price)
    return write_units(units, venue.instrument(symbol).price_scale)


async def last_price(request: DialectRequest, symbol: str) -> JsonMessage:
    return {"symbol": symbol, "price": await _last_price(request, symbol)}


async def best_prices(request: DialectRequest, symbol: str) -> JsonMessage:
    route = "GET /v1/instruments/{symbol}/book"
    book = await request.perform(c.Book, route, {"symbol": symbol}, {"depth": 1})
    bid, ask = (side[0] if side else _NO_LEVEL for side in (book.bids, book.asks))
    return {
        "symbol": symbol,
        "bidPrice": write_amount(bid.price),
        "bidQty": write_amount(bid.qty),
        "askPrice": write_amount(ask.price),
        "askQty": write_amount(ask.qty),
    }


async def day_statistics(request: DialectRequest, symbol: str) -> JsonMessage:
    """The statistics of the last 24 hours, with the best prices and the neighboring trades."""
    figures = await window_statistics(request, symbol, "1d")
    if _is_mini(request):
        return figures
    opened_ns = figures["openTime"] * NS_PER_MS
    before = await history.latest_trade(request, symbol, until_ns=opened_ns - 1)
    latest = await history.latest_trade(request, symbol)
    previous_close = Decimal(0)
    if before is not None:
        previous_close = await history.price_in_present_shares(request, symbol, before)
    neighbors = {
        "prevClosePrice": write_amount(previous_close),
        "lastQty": write_amount("0" if latest is None else latest.qty),
    }
    return figures | neighbors | await best_prices(request, symbol)


async def rolling_statistics(request: DialectRequest, symbol: str) -> JsonMessage:
    return await window_statistics(request, symbol, request.parameters.get("windowSize", "1d"))


async def window_statistics(request: DialectRequest, symbol: str, window: str) -> JsonMessage:
    """The statistics of a period that ends now. `window` is a length such as `4h`."""
    now_ns = request.call.venue.requests.log_ns()
    since_ns = now_ns - now_ns % _MINUTE_NS - _window_minutes(window) * _MINUTE_NS
    return await _statistics(request, symbol, since_ns, now_ns)


def _window_minutes(window: str) -> int:
    if match := _WINDOW.fullmatch(window):
        minutes, most = _UNITS[match[2]]
        if int(match[1]) <= most:
            return int(match[1]) * minutes
    raise market.invalid_parameter("windowSize", "must be 1m to 59m, 1h to 23h, or 1d to 7d")


async def trading_day_statistics(request: DialectRequest, symbol: str) -> JsonMessage:
    """The statistics of the present calendar day in the request's time zone."""
    day = klines.read_interval("1d", market.read_time_zone(request.parameters.get("timeZone", "0")))
    since_ns = day.start_of(request.call.venue.requests.log_ns())
    return await _statistics(request, symbol, since_ns, day.shift(since_ns, 1) - 1)


def _is_mini(request: DialectRequest) -> bool:
    return "type" in request.parameters and request.word("type", _IS_MINI)


async def _summary(request: DialectRequest, symbol: str, since_ns: int) -> Candle:
    since_ns = max(since_ns, await history.available_since(request, symbol))
    found = await history.summary(request, symbol, since_ns=since_ns)
    if found is not None:
        return found
    price, zero, no_id = Decimal(await _last_price(request, symbol)), Decimal(0), klines.NO_TRADE
    return Candle(since_ns, price, price, price, price, zero, zero, 0, no_id, no_id, zero, zero)


def _average(candle: Candle) -> str:
    return write_amount(candle.value / candle.qty if candle.qty else candle.close)


async def _statistics(
    request: DialectRequest, symbol: str, since_ns: int, until_ns: int
) -> JsonMessage:
    candle = await _summary(request, symbol, since_ns)
    last_price = Decimal(await _last_price(request, symbol)) or candle.close
    change = last_price - candle.open
    percent = round(100 * change / (candle.open or 1), _PERCENT_DIGITS)
    figures = {
        "symbol": symbol,
        "priceChange": write_amount(change),
        "priceChangePercent": f"{percent + 0:.3f}",  # The addition removes the sign of a zero.
        "weightedAvgPrice": _average(candle),
        "openPrice": write_amount(candle.open),
        "highPrice": write_amount(candle.high),
        "lowPrice": write_amount(candle.low),
        "lastPrice": write_amount(last_price),
        "volume": write_amount(candle.qty),
        "quoteVolume": write_amount(candle.value),
        "openTime": since_ns // NS_PER_MS,
        "closeTime": until_ns // NS_PER_MS,
        "firstId": candle.first_id,
        "lastId": candle.last_id,
        "count": candle.trade_count,
    }
    left_out = _CHANGES if _is_mini(request) else ()
    return {name: value for name, value in figures.items() if name not in left_out}


async def average_price(request: DialectRequest, symbol: str) -> JsonMessage:
    """The volume-weighted average price of the last minutes, and the time of the last trade."""
    now_ns = request.call.venue.requests.log_ns()
    since_ns = now_ns - now_ns % _MINUTE_NS - AVERAGE_MINUTES * _MINUTE_NS
    latest = await history.latest_trade(request, symbol)
    return {
        "mins": AVERAGE_MINUTES,
        "price": _average(await _summary(request, symbol, since_ns)),
        "closeTime": 0 if latest is None else latest.time_ns // NS_PER_MS,
    }
