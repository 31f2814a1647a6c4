"""Alpaca's dialect: positions and money.

The HTTP gateway serves it, together with the paths of `alpaca/orders.py`.
"""

import hmac
import json
from collections.abc import Mapping
from decimal import Decimal
from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api.calls import HttpRequest, JsonObject
from oms.gateways.api.faults import read_query
from oms.gateways.api.problems import Refusal
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.market import MARKET
from oms.gateways.dialects.alpaca.orders import ORDERS, cancel_all_orders, order_json
from oms.gateways.dialects.alpaca.words import WORDS, asset_id, uuid_of
from oms.gateways.dialects.table import Dialect, DialectRequest, Operation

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
    said = {name: one for name, one in body.items() if one not in (None, "")}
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


ALPACA: Final = Dialect(
    prefix="/alpaca",
    public={},
    private=MARKET | ORDERS | {
        "GET /v2/positions": Operation(_list_positions),
        "DELETE /v2/positions": Operation(_close_all_positions, takes="cancel_orders"),
        "GET /v2/positions/{position}": Operation(_find_position, "position"),
        "DELETE /v2/positions/{position}": Operation(_close_position, "position", "qty"),
        "GET /v2/account": Operation(_describe_account),
        "GET /v2/account/configurations": Operation(WORDS.same["configurations"]),
    },
    read=_read_parameters,
    takes="",
    key_header=b"apca-api-key-id",
    check=_check_secret,
    words=WORDS,
)  # fmt: skip
