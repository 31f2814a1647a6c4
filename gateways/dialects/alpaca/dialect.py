"""Alpaca's dialect: positions, money, instruments, prices.

The HTTP gateway serves it, together with the paths of `alpaca/orders.py`.
"""

import hmac
import json
from collections.abc import Awaitable, Callable, Mapping
from datetime import UTC, datetime
from decimal import Decimal
from typing import Final
from zoneinfo import ZoneInfo

import msgspec

from oms.gateways.api import contract as c
from oms.gateways.api.calls import HttpRequest, JsonObject
from oms.gateways.api.faults import read_query
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.orders import ORDERS, cancel_all_orders, order_json
from oms.gateways.dialects.alpaca.words import WORDS, asset_id, time_ms, uuid_of
from oms.gateways.dialects.table import Answers, Dialect, DialectRequest, Operation, number
from oms.messages.words import NS_PER_MS

_MINUTES: Final = {
    f"{count}{word}": count * minutes
    for word, minutes, most in (("Min", 1, 59), ("Hour", 60, 23), ("Day", 1_440, 1))
    for count in range(1, most + 1)
}
_PAGE: Final = 10_000
_DIGITS: Final = 9  # 271.52000000000004 is 271.52 as a float


def _read_parameters(http_request: HttpRequest) -> dict[str, str]:
    """Query, and a body of JSON. Raises: Refusal."""
    exact = lambda text: queries.plain(round(Decimal(text), _DIGITS))  # noqa: E731
    try:
        body = json.loads(http_request.body or b"{}", parse_float=exact, parse_int=str)
    except ValueError as error:
        raise Refusal("MALFORMED", f"the body is not valid JSON: {error}") from None
    if not isinstance(body, dict):
        raise Refusal("MALFORMED", "the body must be a JSON object")
    said = {name: one for name, one in body.items() if one is not None}
    texts = {k: one if isinstance(one, str) else json.dumps(one) for k, one in said.items()}
    return read_query(http_request.query) | texts


def _check_secret(
    http_request: HttpRequest, said: Mapping[str, str], secret: str, now_ms: int
) -> bytes:
    """Compare the secret, which the request has in a header. Raises: Refusal."""
    del said, now_ms
    if not hmac.compare_digest(
        http_request.headers.get(b"apca-api-secret-key", b""), secret.encode()
    ):
        raise Refusal("UNKNOWN_CREDENTIALS", "request is not authorized")
    return b""


# ---- what the account has


async def _account_and_positions(request: DialectRequest) -> tuple[c.Account, list[JsonObject]]:
    held = await queries.held(request)
    rows: list[JsonObject] = []
    listed = (await request.perform(c.Instruments, "GET /v1/instruments")).instruments
    prices = {one.symbol: Decimal(one.last_price or one.reference_price or 0) for one in listed}
    for one in held.positions:
        qty, cost, price = Decimal(one.qty), Decimal(one.cost), prices[one.symbol]
        if not qty:
            continue
        amounts = {
            "avg_entry_price": round(abs(cost / qty), 6), "qty": qty, "market_value": qty * price,
            "cost_basis": cost, "unrealized_pl": Decimal(one.unrealised), "current_price": price,
            "unrealized_plpc": round(Decimal(one.unrealised) / (abs(cost) or Decimal(1)), 6),
            "qty_available": qty - Decimal(one.open_sell_qty), "lastday_price": price,
            "unrealized_intraday_pl": Decimal(one.unrealised),
        }  # fmt: skip
        rows.append({name: queries.plain(amount) for name, amount in amounts.items()} | {
            "asset_id": asset_id(one.symbol), "symbol": one.symbol,
            "side": "long" if qty > 0 else "short",
        } | WORDS.same["position"])  # fmt: skip
    return held, rows


async def _list_positions(request: DialectRequest) -> object:
    return (await _account_and_positions(request))[1]


async def _find_position(request: DialectRequest) -> JsonObject:
    for row in (await _account_and_positions(request))[1]:
        if request.parameters["position"] in {row["symbol"], row["asset_id"]}:
            return row
    raise Refusal("NOT_FOUND", "position does not exist")


async def _close_position(request: DialectRequest) -> object:
    row = await _find_position(request)
    side = "SELL" if row["side"] == "long" else "BUY"
    quantity = request.parameters.get("qty", str(row["qty"]).lstrip("-"))
    body = {"symbol": row["symbol"], "side": side, "ord_type": "MARKET", "order_qty": quantity}
    return order_json(await request.perform(c.Order, "POST /v1/orders", body=body))


async def _close_all_positions(request: DialectRequest) -> object:
    if request.parameters.get("cancel_orders", "").lower() == "true":
        await cancel_all_orders(request)
    found = [str(row["symbol"]) for row in (await _account_and_positions(request))[1]]
    closed = [
        await _close_position(request._replace(parameters={"position": symbol})) for symbol in found
    ]
    return [{"symbol": k, "status": 200, "body": v} for k, v in zip(found, closed, strict=True)]


async def _describe_account(request: DialectRequest) -> object:
    held, rows = await _account_and_positions(request)
    money = held.balances[0]
    cash, values = Decimal(money.cash), [Decimal(str(row["market_value"])) for row in rows]
    free, equity = cash - Decimal(money.hold), cash + sum(values)
    amounts = {
        "cash": cash, "buying_power": free, "regt_buying_power": free, "equity": equity,
        "non_marginable_buying_power": free, "portfolio_value": equity, "last_equity": equity,
        "long_market_value": Decimal(sum(one for one in values if one > 0)),
        "short_market_value": Decimal(sum(one for one in values if one < 0)),
    }  # fmt: skip
    return {name: queries.plain(amount) for name, amount in amounts.items()} | {
        "id": uuid_of(3, request.call.venue.names.account_id(held.account)),
        "account_number": held.account, "currency": money.currency or queries.CURRENCY,
        "trading_blocked": held.is_killed, "account_blocked": held.is_killed,
    } | WORDS.same["account"]  # fmt: skip


# ---- the venue


async def _list_assets(request: DialectRequest) -> list[dict[str, object]]:
    return [
        {
            "id": asset_id(one.symbol), "name": one.symbol, "symbol": one.symbol,
            "fractionable": one.qty_digits > 0, "min_order_size": one.lot_size,
            "min_trade_increment": one.lot_size, "price_increment": one.ticks[0].tick,
        } | WORDS.same["asset"]
        for one in (await request.perform(c.Instruments, "GET /v1/instruments")).instruments
    ]  # fmt: skip


async def _find_asset(request: DialectRequest) -> object:
    return next(
        one for one in await _list_assets(request) if one["symbol"] == request.parameters["symbol"]
    )


async def _market_clock(request: DialectRequest) -> object:
    """Without an end it is tomorrow: a bot that sells out near the close would do so all day."""
    found = await request.perform(c.Clock, "GET /v1/clock")
    tomorrow = write_time((queries.now_ms(request) + queries.DAY_MS) * NS_PER_MS)
    return {
        "timestamp": found.time, "is_open": found.is_open,
        "next_open": found.next_open or tomorrow, "next_close": found.next_close or tomorrow,
    }  # fmt: skip


async def _market_calendar(request: DialectRequest) -> object:
    """In the timetable's own time; where none is followed, every day is one."""
    now_ms = queries.now_ms(request)
    first = time_ms(request.parameters.get("start")) or now_ms
    last = min(time_ms(request.parameters.get("end")) or now_ms, first + 365 * queries.DAY_MS)
    days = [
        datetime.fromtimestamp(at / 1_000, UTC) for at in range(first, last + 1, queries.DAY_MS)
    ]
    if not days:
        return []
    query = {"trading_date": f"{days[0]:%Y%m%d}", "days": len(days)}
    found = await request.perform(c.Calendar, "GET /v1/calendar", query=query)
    if found.time_zone is None:
        return [{"date": f"{day:%Y-%m-%d}", "open": "00:00", "close": "23:59"} for day in days]
    there = UTC if found.time_zone == "UTC" else ZoneInfo(found.time_zone)
    hours = [
        [datetime.fromtimestamp(queries.ms(at) / 1_000, there) for at in (one.open, one.close)]
        for one in found.days
    ]
    return [
        {"date": f"{opens:%Y-%m-%d}", "open": f"{opens:%H:%M}", "close": f"{closes:%H:%M}"}
        for opens, closes in hours
    ]


# ---- prices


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
ALPACA: Final = Dialect(
    prefix="/alpaca",
    public={},
    private=_PRICES | ORDERS | {
        "GET /v2/positions": Operation(_list_positions),
        "DELETE /v2/positions": Operation(_close_all_positions, takes="cancel_orders"),
        "GET /v2/positions/{position}": Operation(_find_position, "position"),
        "DELETE /v2/positions/{position}": Operation(_close_position, "position", "qty"),
        "GET /v2/account": Operation(_describe_account),
        "GET /v2/account/configurations": Operation(WORDS.same["configurations"]),
        "GET /v2/assets": Operation(_list_assets, takes="status asset_class exchange"),
        "GET /v2/assets/{symbol}": Operation(_find_asset, "symbol"),
        "GET /v2/clock": Operation(_market_clock),
        "GET /v2/calendar": Operation(_market_calendar, takes="start end"),
    },
    read=_read_parameters,
    takes="",
    key_header=b"apca-api-key-id",
    check=_check_secret,
    words=WORDS,
)  # fmt: skip
