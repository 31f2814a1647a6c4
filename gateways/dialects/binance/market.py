"""What Binance's dialect tells of instruments: books, trades, candles.

Used by the table in `dialect.py`. A coin has three letters here: where a symbol ends in USDT, that
is what its dollars are called.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from decimal import Decimal
from typing import Final, TypeVar

import msgspec

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.gateways.api import contract as c
from oms.gateways.api.names import Names
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects.queries import CURRENCY, MINUTE_MS, candles, ms, now_ms, plain
from oms.gateways.dialects.table import (
    Answers,
    BookSnapshot,
    DialectRequest,
    Operation,
    number,
    read_words,
)
from oms.messages.records import RULES_OF_LINKS

WORDS: Final = read_words("binance")
ROWS: Final = 500
ROWS_MAX: Final = 1_000
INTERVALS: Final = {
    "1m": 1,
    "3m": 3,
    "5m": 5,
    "15m": 15,
    "30m": 30,
    "1h": 60,
    "2h": 120,
    "4h": 240,
    "6h": 360,
    "8h": 480,
    "12h": 720,
    "1d": 1_440,
}
_ONE: Final = "GET /v1/instruments/{symbol}"
_FOREVER_MS: Final = 1 << 62
_symbols = msgspec.json.Decoder(list[str])


_R = TypeVar("_R")
Row = tuple[int, int, _R]  # of a list that is sent in parts: time, number, the row itself


def assets(names: Names, symbol: str) -> tuple[str, str]:
    """The two assets of a symbol: the traded one, and the one it is paid with."""
    currency = names.currencies.get(names.symbols[symbol].currency_id) or CURRENCY
    quote = next((one for one in (f"{currency}T", currency) if symbol.endswith(one)), currency)
    return symbol.removesuffix(quote) or symbol, quote


def rows_asked_for(
    request: DialectRequest, rows: Iterable[Row[_R]], first: str = "fromId"
) -> list[_R]:
    """As many rows as the request wants: from its time or number on, else the newest. Raises:
    Refusal.
    """
    since_ms, least, most = (
        number(request.parameters, "startTime"),
        number(request.parameters, first),
        row_limit(request),
    )
    until_ms = number(request.parameters, "endTime", _FOREVER_MS)
    found = [
        said for time_ms, place, said in rows if since_ms <= time_ms <= until_ms and place >= least
    ]
    return found[:most] if since_ms or least else found[-most:]


def row_limit(request: DialectRequest, default: int = ROWS, most: int = ROWS_MAX) -> int:
    """How many rows there may be. Raises: Refusal."""
    return max(1, min(number(request.parameters, "limit", default), most))


def symbols_asked_for(request: DialectRequest) -> list[str]:
    """Its `symbol` or `symbols`, or else all. Raises: Refusal."""
    names = request.call.venue.names
    if "symbols" in request.parameters:
        try:
            found = _symbols.decode(request.parameters["symbols"])
        except msgspec.DecodeError:
            raise wrong_field("symbols", 'must be a list, such as ["OAK","ELM"]') from None
    else:
        return (
            [request.parameters["symbol"]]
            if "symbol" in request.parameters
            else list(names.symbols)
        )
    for symbol in found:
        if symbol not in names.symbols:
            raise Refusal("UNKNOWN_INSTRUMENT", names.no_instrument(symbol))
    return found


async def _server_time(request: DialectRequest) -> object:
    return {"serverTime": now_ms(request)}


async def _instruments_asked_for(request: DialectRequest) -> list[c.Instrument]:
    symbols = set(symbols_asked_for(request))
    found = await request.perform(c.Instruments, "GET /v1/instruments")
    return [one for one in found.instruments if one.symbol in symbols]


async def _exchange_info(request: DialectRequest) -> object:
    return {
        "timezone": "UTC",
        "serverTime": now_ms(request),
        "rateLimits": [],
        "exchangeFilters": [],
        "symbols": [
            _instrument_json(request, one) for one in await _instruments_asked_for(request)
        ],
    }


def _instrument_json(request: DialectRequest, one: c.Instrument) -> dict[str, object]:
    base, quote = assets(request.call.venue.names, one.symbol)
    tick, lot = one.ticks[0].tick, one.lot_size
    highest = plain(Decimal(PRICE_MAX).scaleb(-one.price_digits))
    most = plain(Decimal(ORDER_QTY_MAX).scaleb(-one.qty_digits))
    has_lists = request.call.venue.names.directory.rule_version >= RULES_OF_LINKS
    return {
        "symbol": one.symbol,
        "status": "TRADING" if one.phase == "CONTINUOUS" else "BREAK",
        "baseAsset": base,
        "baseAssetPrecision": one.qty_digits,
        "quoteAsset": quote,
        "quotePrecision": one.price_digits,
        "quoteAssetPrecision": one.price_digits,
        "orderTypes": list(WORDS.types),
        "filters": [
            {"filterType": "PRICE_FILTER", "minPrice": tick, "maxPrice": highest, "tickSize": tick},
            {"filterType": "LOT_SIZE", "minQty": lot, "maxQty": most, "stepSize": lot},
        ],
        "ocoAllowed": has_lists,
        "otoAllowed": has_lists,
    } | WORDS.same["instrument"]


async def _book(request: DialectRequest, symbol: str, depth: int) -> c.Book:
    return await request.perform(c.Book, f"{_ONE}/book", {"symbol": symbol}, {"depth": depth})


async def book_snapshot(request: DialectRequest, depth: int) -> BookSnapshot:
    """A book. While a stream has it, as it was last sent there: the next increment continues it."""
    (symbol,) = symbols_asked_for(request)
    if told := request.streamed_books.get(symbol):
        return max(told.values())
    found = await _book(request, symbol, depth)
    sides = ([(one.price, one.qty) for one in side] for side in (found.bids, found.asks))
    return BookSnapshot(int(found.seq), *sides)


async def _order_book(request: DialectRequest) -> object:
    most = row_limit(request, c.DEPTH_MAX, c.DEPTH_MAX)
    seq, bids, asks = await book_snapshot(request, most)
    return {"lastUpdateId": seq, "bids": bids[:most], "asks": asks[:most]}


async def _last_trades(request: DialectRequest) -> list[c.Trade]:
    (symbol,) = symbols_asked_for(request)
    return (await request.perform(c.Trades, f"{_ONE}/trades", {"symbol": symbol})).trades


async def _trades(request: DialectRequest) -> object:
    rows = [
        {
            "id": int(one.match_id),
            "price": one.price,
            "qty": one.qty,
            "quoteQty": plain(Decimal(one.price) * Decimal(one.qty)),
            "time": ms(one.time),
            "isBuyerMaker": one.side != "BUY",
            "isBestMatch": True,
        }
        for one in await _last_trades(request)
    ]
    return rows[-row_limit(request) :]


async def _agg_trades(request: DialectRequest) -> object:
    """Binance joins trades of one order; here each is one row."""
    rows = []
    for one in await _last_trades(request):
        number_, time_ms = int(one.match_id), ms(one.time)
        said = {
            "a": number_,
            "p": one.price,
            "q": one.qty,
            "f": number_,
            "l": number_,
            "T": time_ms,
            "m": one.side != "BUY",
            "M": True,
        }
        rows.append((time_ms, number_, said))
    return rows_asked_for(request, rows)


async def klines(request: DialectRequest) -> list[list[object]]:
    """Candles: one for each interval since the first trade, also where nothing was traded."""
    (symbol,) = symbols_asked_for(request)
    minutes = request.word("interval", INTERVALS)
    step_ms, most = minutes * MINUTE_MS, row_limit(request)
    last_ms = min(now_ms(request), number(request.parameters, "endTime", _FOREVER_MS))
    first_ms = last_ms - last_ms % step_ms - (most - 1) * step_ms
    first_ms = -(-number(request.parameters, "startTime", first_ms) // step_ms) * step_ms
    found = await candles(request, symbol, minutes, first_ms)
    first_ms = max(first_ms, min(found, default=_FOREVER_MS))
    last_ms = min(last_ms, first_ms + (most - 1) * step_ms)
    before = [one.close for at_ms, one in found.items() if at_ms < first_ms]
    rows: list[list[object]] = []
    close = before[-1] if before else "0"
    for begins_ms in range(first_ms, last_ms + 1, step_ms):
        one = found.get(begins_ms) or c.Bar("", close, close, close, close, "0")
        close, value = one.close, plain(Decimal(one.close) * Decimal(one.qty))
        amounts = one.open, one.high, one.low, close, one.qty
        rows.append([begins_ms, *amounts, begins_ms + step_ms - 1, value, 0, "0", "0", "0"])
    return rows


# ---- tickers


async def _last_prices(request: DialectRequest) -> object:
    rows = [
        {"symbol": one.symbol, "price": one.last_price or "0"}
        for one in await _instruments_asked_for(request)
    ]
    return rows[0] if "symbol" in request.parameters else rows


async def _best_prices(request: DialectRequest, symbol: str) -> dict[str, object]:
    found = await _book(request, symbol, 1)
    said: dict[str, object] = {"symbol": symbol}
    for name, side in (("bid", found.bids), ("ask", found.asks)):
        best = side[0] if side else c.Level("0", "0", 0)
        said |= {f"{name}Price": best.price, f"{name}Qty": best.qty}
    return said


async def day_statistics(request: DialectRequest, symbol: str) -> dict[str, object]:
    """Prices and volume of the last 24 hours."""
    found = await request.perform(c.Statistics, f"{_ONE}/statistics", {"symbol": symbol})
    prices = (found.open_price, found.high_price, found.low_price, found.last_price)
    open_, high, low, close = (Decimal(one or 0) for one in prices)
    qty, value, change = Decimal(found.qty), Decimal(found.value), close - open_
    amounts = {
        "openPrice": open_,
        "highPrice": high,
        "lowPrice": low,
        "lastPrice": close,
        "volume": qty,
        "quoteVolume": value,
        "priceChange": change,
        "priceChangePercent": round(100 * change / (open_ or 1), 3),
        "weightedAvgPrice": round(value / (qty or 1), 4),
    }
    said = {name: plain(amount) for name, amount in amounts.items()}
    times = {"openTime": ms(found.since), "closeTime": ms(found.until)}
    return await _best_prices(request, symbol) | said | times


def _for_symbols(look: Callable[[DialectRequest, str], Awaitable[object]]) -> Answers:
    """Answer with `look` for the one symbol, or with a list for several."""

    async def answer(request: DialectRequest) -> object:
        rows = await asyncio.gather(
            *(look(request, symbol) for symbol in symbols_asked_for(request))
        )
        return rows[0] if "symbol" in request.parameters else rows

    return answer


MARKET: Final = {
    "GET /api/v3/ping": Operation({}),
    "GET /api/v3/time": Operation(_server_time),
    "GET /api/v3/exchangeInfo": Operation(
        _exchange_info, takes="symbol symbols permissions showPermissionSets"
    ),
    "GET /api/v3/depth": Operation(_order_book, "symbol", "limit"),
    "GET /api/v3/trades": Operation(_trades, "symbol", "limit"),
    "GET /api/v3/aggTrades": Operation(_agg_trades, "symbol", "limit fromId startTime endTime"),
    "GET /api/v3/klines": Operation(klines, "symbol interval", "limit startTime endTime"),
    "GET /api/v3/ticker/price": Operation(_last_prices, takes="symbol symbols"),
    "GET /api/v3/ticker/bookTicker": Operation(_for_symbols(_best_prices), takes="symbol symbols"),
    "GET /api/v3/ticker/24hr": Operation(_for_symbols(day_statistics), takes="symbol symbols"),
    # What ccxt asks before it trades: there are no futures, no margins and no transfers.
    "GET /fapi/v1/exchangeInfo": Operation({"symbols": []}),
    "GET /dapi/v1/exchangeInfo": Operation({"symbols": []}),
    "GET /sapi/v1/margin/allPairs": Operation([]),
    "GET /sapi/v1/margin/isolated/allPairs": Operation([]),
    "GET /sapi/v1/capital/config/getall": Operation([]),
    "GET /sapi/v1/system/status": Operation({"status": 0, "msg": "normal"}),
}
