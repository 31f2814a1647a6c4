"""Serves bars, trades and quotes in Alpaca's dialect."""

from collections.abc import Awaitable, Callable
from typing import Final

import msgspec

from oms.gateways.api import contract as c
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.assets import ASSETS_AND_HOURS
from oms.gateways.dialects.alpaca.words import time_ms
from oms.gateways.dialects.table import Answers, DialectRequest, Operation, number

_MINUTES: Final = {
    f"{count}{word}": count * minutes
    for word, minutes, most in (("Min", 1, 59), ("Hour", 60, 23), ("Day", 1_440, 1))
    for count in range(1, most + 1)
}
_PAGE: Final = 10_000


async def bars(request: DialectRequest, symbol: str) -> list[JsonObject]:
    """The candles of the period that the request names."""
    now_ms = queries.now_ms(request)
    first = time_ms(request.parameters.get("start")) or now_ms - now_ms % queries.DAY_MS
    last = time_ms(request.parameters.get("end"), is_end=True) or now_ms
    found = await queries.candles(request, symbol, request.word("timeframe", _MINUTES), first)
    rows = [
        dict(zip("ohlcv", map(float, msgspec.structs.astuple(one)[1:]), strict=True))
        | {"t": one.time, "n": 0, "vw": float(one.close)}
        for at, one in found.items()
        if first <= at <= last
    ]
    most = number(request.parameters, "limit", _PAGE)
    return rows[:most] if most < _PAGE else rows  # all rows go into one answer


def trade(time: str, price: str, qty: str, match_id: str) -> JsonObject:
    """A trade in Alpaca's form, for answers and streams."""
    return {"t": time, "p": float(price), "s": float(qty), "x": "V", "c": ["@"], "i": int(match_id),
            "z": "C"}  # fmt: skip


def quote(time: str, bid: tuple[str, str], offer: tuple[str, str]) -> JsonObject:
    """Best prices in the same form. `bid`, `offer`: price and quantity."""
    sides = {"bx": "V", "bp": float(bid[0]), "bs": float(bid[1]), "ax": "V"}
    return sides | {"ap": float(offer[0]), "as": float(offer[1]), "t": time, "c": ["R"], "z": "C"}


async def _trades_of_period(request: DialectRequest, symbol: str) -> list[JsonObject]:
    found = await request.perform(
        c.Trades, "GET /v1/instruments/{symbol}/trades", {"symbol": symbol}
    )
    first, last = (
        time_ms(request.parameters.get("start")),
        time_ms(request.parameters.get("end"), is_end=True),
    )
    rows = [
        trade(one.time, one.price, one.qty, one.match_id)
        for one in found.trades
        if first <= queries.ms(one.time) <= (last or queries.now_ms(request))
    ]
    return rows[: number(request.parameters, "limit", _PAGE)]


async def _last_trade(request: DialectRequest, symbol: str) -> object:
    return next(reversed(await _trades_of_period(request, symbol)), None)


async def _best_prices(request: DialectRequest, symbol: str) -> object:
    path, query = {"symbol": symbol}, {"depth": 1}
    book = await request.perform(c.Book, "GET /v1/instruments/{symbol}/book", path, query)
    best = [(side[0].price, side[0].qty) if side else ("0", "0") for side in (book.bids, book.asks)]
    return quote(write_time(request.call.venue.requests.log_ns()), *best)


def _for_symbols(
    look: Callable[[DialectRequest, str], Awaitable[object]], name: str, one: str
) -> Answers:
    """Answer with `look` for each of `symbols`, or for the one symbol in the path."""

    async def answer(request: DialectRequest) -> object:
        if "symbol" in request.parameters:
            found = await look(request, request.parameters["symbol"])
            return {"symbol": request.parameters["symbol"], one: found, "next_page_token": None}
        symbols = request.parameters["symbols"].split(",")
        for symbol in symbols:
            if symbol not in request.call.venue.names.symbols:
                raise Refusal("UNKNOWN_INSTRUMENT", request.call.venue.names.no_instrument(symbol))
        found = {symbol: await look(request, symbol) for symbol in symbols}
        return {name: found, "next_page_token": None}

    return answer


_PERIOD: Final = "start end limit feed adjustment asof currency"
_PRICES: Final = {
    f"GET /v2/stocks/{where}{path}": Operation(_for_symbols(look, name, one), needs + more, takes)
    for where, needs in (("", "symbols"), ("{symbol}/", "symbol"))
    for path, look, name, one, more, takes in (
        ("bars", bars, "bars", "bars", " timeframe", _PERIOD),
        ("trades", _trades_of_period, "trades", "trades", "", f"{_PERIOD} sort"),
        ("trades/latest", _last_trade, "trades", "trade", "", "feed currency"),
        ("quotes/latest", _best_prices, "quotes", "quote", "", "feed currency"),
    )
}
MARKET: Final = _PRICES | ASSETS_AND_HOURS
