"""What Binance's dialect does with orders, and what it tells of an account.

Used by the table in `binance/dialect.py`.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api import ticks, translate
from oms.gateways.api.calls import JsonObject, convert
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import names as binance_names
from oms.gateways.dialects.binance import reports
from oms.gateways.dialects.binance.market import WORDS, assets, rows_asked_for
from oms.gateways.dialects.queries import ms, plain
from oms.gateways.dialects.table import DialectRequest, Operation
from oms.messages.words import REFUSALS

_BY_ID: Final = "/v1/orders/{order_id}"
_BY_NAME: Final = "/v1/orders/by-client-order-id"
_LIVE: Final = ("NEW", "PARTIALLY_FILLED")


# ---- entry


async def read_order(request: DialectRequest) -> JsonObject:
    """The order in the API's words. Raises: Refusal."""
    said, body = request.parameters, WORDS.read_order(request)
    body["side"] = request.word("side", {word: word for word in ("BUY", "SELL")})
    if said["type"] == "LIMIT_MAKER":
        body["post_only"] = "CANCEL"
    if "quoteOrderQty" in said:
        if said["type"] != "MARKET" or "quantity" in said:
            raise wrong_field(
                "quoteOrderQty", "is allowed only for a MARKET order without quantity"
            )
        is_buy = said["side"] == "BUY"
        body["order_qty"] = await queries.lots_for(request, "quoteOrderQty", is_buy=is_buy)
    return body


async def _enter_order(request: DialectRequest) -> object:
    one = await request.perform(c.Order, "POST /v1/orders", body=await read_order(request))
    check_rested(one)
    return reports.report_json(one) | {"fills": await reports.fills_json(request, one)}


def check_rested(one: c.Order) -> None:
    """Binance rejects a post-only order that the venue accepts and cancels. Raises: Refusal."""
    if one.reason == "POST_ONLY":
        raise Refusal("WOULD_TRADE", f"order {one.order_id} was canceled: {one.reason}")


async def _test_order(request: DialectRequest) -> object:
    """Only check it, as far as that needs no log."""
    entry = convert(await read_order(request), c.OrderEntry)
    venue = request.call.venue
    view, account_id = (
        venue.names.symbols[entry.symbol],
        venue.names.own_account(request.call.asker),
    )
    command = translate.new_order(entry, account_id, view)
    if command.refuse_reason:
        raise Refusal(REFUSALS[command.refuse_reason], ticks.steps(view, venue.names))
    if problem := await venue.check_steps(command, account_id, view):
        raise problem
    return {}


# ---- orders that there are


async def _order_asked_for(request: DialectRequest) -> c.Order:
    """The order with the request's `orderId` or `origClientOrderId`. Raises: Refusal."""
    said = request.parameters
    if "orderId" in said:
        found = await request.perform(c.Order, f"GET {_BY_ID}", {"order_id": said["orderId"]})
    elif "origClientOrderId" in said:
        found = await _named_order(request, said["origClientOrderId"])
    else:
        raise wrong_field("orderId", "or origClientOrderId is required", code="MISSING")
    if found.symbol != said["symbol"]:
        raise Refusal("NOT_FOUND", f"order {found.order_id} is for symbol {found.symbol}")
    return found


async def _named_order(request: DialectRequest, name: str) -> c.Order:
    """An order of a list may have a longer ID at the venue (binance_names.py). Raises: Refusal."""
    try:
        return await request.perform(c.Order, f"GET {_BY_NAME}", query={"client_order_id": name})
    except Refusal as refusal:
        if refusal.code != "NOT_FOUND":
            raise
        for is_open in (True, False):
            async for page in queries.pages(request, c.Orders, open=is_open, newest_first=True):
                for one in page.orders:
                    if (one.client_order_id or "").startswith(name + binance_names.MARK):
                        return one
        raise


async def _show_order(request: DialectRequest) -> object:
    (row,) = await reports.orders_json(request, [await _order_asked_for(request)])
    return row


async def _cancel_order(request: DialectRequest) -> object:
    try:
        found = await _order_asked_for(request)
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            raise Refusal("ORDER_NOT_CANCELABLE", refusal.detail) from None
        raise
    if found.ord_status not in _LIVE:
        raise Refusal("ORDER_NOT_CANCELABLE", f"the order is already {found.ord_status}")
    one = await request.perform(c.Order, f"DELETE {_BY_ID}", {"order_id": found.order_id})
    if one.link_id is None:
        return reports.order_json(one)
    link = await linked.find(request, one.link_id)
    return reports.order_json(one, link) | reports.canceled_list_json(link)


async def _open_orders(request: DialectRequest) -> object:
    return await reports.orders_json(request, await queries.open_orders(request))


async def _cancel_open_orders(request: DialectRequest) -> object:
    """Answer with each canceled order and list. Those that were filled meanwhile are left out."""
    found = await queries.open_orders(request)
    if not found:
        raise Refusal("ORDER_NOT_CANCELABLE", "there are no open orders")
    body = {"account": found[0].account, "symbol": found[0].symbol}
    await request.perform(c.Canceled, "POST /v1/orders/cancel", body=body)
    done = [
        await request.perform(c.Order, f"GET {_BY_ID}", {"order_id": one.order_id}) for one in found
    ]
    canceled = [one for one in done if one.ord_status == "CANCELED"]
    links = await linked.links_of(request, canceled)
    rows = [reports.order_json(one) for one in canceled if one.link_id not in links]
    return rows + [reports.canceled_list_json(link) for link in links.values()]


async def _all_orders(request: DialectRequest) -> object:
    rows = [
        (ms(one.created_at), int(one.order_id), one)
        async for page in queries.pages(request, c.Orders)
        for one in page.orders
    ]
    return await reports.orders_json(request, rows_asked_for(request, rows, "orderId"))


# ---- trades and money


async def _own_fills(request: DialectRequest) -> object:
    rows = [
        (ms(one.time), int(one.match_id), one)
        async for page in queries.pages(request, c.Executions)
        for one in page.executions
        if request.parameters.get("orderId") in {None, one.order_id} and not one.is_busted
    ]
    fills = rows_asked_for(request, rows)
    link_ids = await _link_ids(request, fills)
    return [reports.fill_json(request, one, link_ids.get(one.order_id)) for one in fills]


async def _link_ids(request: DialectRequest, fills: list[c.Execution]) -> dict[str, str | None]:
    """The link ID of each order that has one of these fills, by its order ID. Raises: Refusal."""
    found: dict[str, str | None] = {}
    for order_id in dict.fromkeys(one.order_id for one in fills):
        try:
            order = await request.perform(c.Order, f"GET {_BY_ID}", {"order_id": order_id})
            found[order_id] = order.link_id
        except Refusal as refusal:
            if refusal.code != "NOT_FOUND":  # A replace over OUCH gives an order another ID.
                raise
    return found


def balances(request: DialectRequest, held: c.Account) -> list[dict[str, str]]:
    """Money under each name that instruments have for it; one coin in several pairs is one."""
    names = request.call.venue.names
    pairs = {symbol: assets(names, symbol) for symbol in names.symbols}
    amounts: dict[str, tuple[Decimal, Decimal]] = {}  # free, locked
    for money in held.balances:
        code = money.currency or queries.CURRENCY
        quotes = {quote for _, quote in pairs.values() if quote in {code, f"{code}T"}}
        locked = Decimal(money.hold)
        for asset in sorted(quotes or {code}):
            amounts[asset] = Decimal(money.cash) - locked, locked
    for one in held.positions:
        base, locked = pairs[one.symbol][0], Decimal(one.open_sell_qty)
        before = amounts.get(base, (Decimal(), Decimal()))
        amounts[base] = before[0] + Decimal(one.qty) - locked, before[1] + locked
    return [
        {"asset": asset, "free": plain(free), "locked": plain(locked)}
        for asset, (free, locked) in amounts.items()
    ]


async def _describe_account(request: DialectRequest) -> object:
    held = await queries.held(request)
    return {
        "canTrade": not held.is_killed, "balances": balances(request, held),
        "updateTime": queries.now_ms(request), "uid": request.call.asker.user.user_id,
    } | WORDS.same["account"]  # fmt: skip


_ONE: Final = "orderId origClientOrderId"
_TERMS: Final = " ".join(WORDS.fields.values()) + " timeInForce quoteOrderQty newOrderRespType"
ORDERS: Final = {
    "POST /api/v3/order": Operation(_enter_order, "symbol side type", _TERMS),
    "POST /api/v3/order/test": Operation(_test_order, "symbol side type", _TERMS),
    "GET /api/v3/order": Operation(_show_order, "symbol", _ONE),
    "DELETE /api/v3/order": Operation(_cancel_order, "symbol", _ONE),
    "GET /api/v3/openOrders": Operation(_open_orders, takes="symbol"),
    "DELETE /api/v3/openOrders": Operation(_cancel_open_orders, "symbol"),
    "GET /api/v3/allOrders": Operation(_all_orders, "symbol", "orderId startTime endTime limit"),
    "GET /api/v3/myTrades": Operation(
        _own_fills, "symbol", "orderId startTime endTime fromId limit"
    ),
    "GET /api/v3/account": Operation(_describe_account, takes="omitZeroBalances"),
}
