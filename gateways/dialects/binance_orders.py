"""What Binance's dialect does with orders, and what it tells of an account.

Used by the table in `binance.py`.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api import ticks, translate
from oms.gateways.api.calls import JsonObject, convert
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects import desk
from oms.gateways.dialects.binance_market import WORDS, assets, rows_asked_for
from oms.gateways.dialects.desk import ms, plain
from oms.gateways.dialects.table import Ask, Does
from oms.messages.words import REFUSALS

_BY_ID: Final = "/v1/orders/{order_id}"
_BY_NAME: Final = "/v1/orders/by-client-order-id"
_LIVE: Final = ("NEW", "PARTIALLY_FILLED")
_STOPS: Final = ("STOP_LOSS", "STOP_LOSS_LIMIT")


def order_json(one: c.Order) -> dict[str, object]:
    kind = WORDS.types_shown[one.ord_type]
    created_ms = ms(one.created_at)
    return {
        "symbol": one.symbol, "orderId": int(one.order_id), "orderListId": -1,
        "clientOrderId": one.client_order_id or "",
        "origClientOrderId": one.client_order_id or "", "price": one.price or "0",
        "origQty": one.order_qty, "executedQty": one.cum_qty, "origQuoteOrderQty": "0",
        "cummulativeQuoteQty": plain(Decimal(one.avg_price or 0) * Decimal(one.cum_qty)),
        "status": one.ord_status, "timeInForce": WORDS.times_shown[one.time_in_force],
        "type": "LIMIT_MAKER" if kind == "LIMIT" and one.post_only else kind,
        "side": "BUY" if one.side == "BUY" else "SELL", "stopPrice": one.stop_price or "0",
        "icebergQty": one.display_qty or "0", "time": created_ms, "updateTime": ms(one.updated_at),
        "isWorking": kind not in _STOPS or one.is_triggered, "workingTime": created_ms,
    }  # fmt: skip


# ---- entry


async def _read_order(ask: Ask) -> JsonObject:
    """The order in the API's words. Raises: Refusal."""
    said, body = ask.said, WORDS.read_order(ask)
    body["side"] = ask.word("side", {word: word for word in ("BUY", "SELL")})
    if said["type"] == "LIMIT_MAKER":
        body["post_only"] = "CANCEL"
    if "quoteOrderQty" in said:
        if said["type"] != "MARKET" or "quantity" in said:
            raise wrong_field(
                "quoteOrderQty", "is allowed only for a MARKET order without quantity"
            )
        is_buy = said["side"] == "BUY"
        body["order_qty"] = await desk.lots_for(ask, "quoteOrderQty", is_buy=is_buy)
    return body


async def _enter_order(ask: Ask) -> object:
    one = await ask.do(c.Order, "POST /v1/orders", body=await _read_order(ask))
    if one.post_only and one.ord_status == "CANCELED" and one.cum_qty == "0":
        raise Refusal("WOULD_TRADE", f"order {one.order_id} was canceled: {one.reason}")
    left = Decimal(one.cum_qty)
    said: list[dict[str, object]] = []
    if left:
        async for row in desk.newest_fills(ask, one.symbol):  # its own are the first, as a rule
            if row.order_id == one.order_id:
                said.insert(0, fill_json(ask, row))
                left -= Decimal(row.last_qty)
                if not left:
                    break
    return order_json(one) | {"transactTime": ms(one.updated_at), "fills": said}


async def _test_order(ask: Ask) -> object:
    """Only check it, as far as that needs no log."""
    entry = convert(await _read_order(ask), c.OrderEntry)
    venue = ask.call.venue
    view, account_id = venue.names.symbols[entry.symbol], venue.names.own_account(ask.call.asker)
    request = translate.new_order(entry, account_id, view)
    if request.refuse_reason:
        raise Refusal(REFUSALS[request.refuse_reason], ticks.steps(view, venue.names))
    if problem := await venue.check_steps(request, account_id, view):
        raise problem
    return {}


# ---- orders that there are


async def _order_asked_for(ask: Ask) -> c.Order:
    """The order with the request's `orderId` or `origClientOrderId`. Raises: Refusal."""
    said = ask.said
    if "orderId" in said:
        found = await ask.do(c.Order, f"GET {_BY_ID}", {"order_id": said["orderId"]})
    elif "origClientOrderId" in said:
        query = {"client_order_id": said["origClientOrderId"]}
        found = await ask.do(c.Order, f"GET {_BY_NAME}", query=query)
    else:
        raise wrong_field("orderId", "or origClientOrderId is required", code="MISSING")
    if found.symbol != said["symbol"]:
        raise Refusal("NOT_FOUND", f"order {found.order_id} is for symbol {found.symbol}")
    return found


async def _show_order(ask: Ask) -> object:
    return order_json(await _order_asked_for(ask))


async def _cancel_order(ask: Ask) -> object:
    try:
        found = await _order_asked_for(ask)
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            raise Refusal("ORDER_NOT_CANCELABLE", refusal.detail) from None
        raise
    if found.ord_status not in _LIVE:
        raise Refusal("ORDER_NOT_CANCELABLE", f"the order is already {found.ord_status}")
    return order_json(await ask.do(c.Order, f"DELETE {_BY_ID}", {"order_id": found.order_id}))


async def _open_orders(ask: Ask) -> object:
    return [order_json(one) for one in await desk.open_orders(ask)]


async def _cancel_open_orders(ask: Ask) -> object:
    """Answer with each order as it was canceled; those that were filled meanwhile are left out."""
    found = await desk.open_orders(ask)
    if not found:
        raise Refusal("ORDER_NOT_CANCELABLE", "there are no open orders")
    body = {"account": found[0].account, "symbol": found[0].symbol}
    await ask.do(c.Canceled, "POST /v1/orders/cancel", body=body)
    done = [await ask.do(c.Order, f"GET {_BY_ID}", {"order_id": one.order_id}) for one in found]
    return [order_json(one) for one in done if one.ord_status == "CANCELED"]


async def _all_orders(ask: Ask) -> object:
    rows = [
        (ms(one.created_at), int(one.order_id), order_json(one))
        async for page in desk.pages(ask, c.Orders)
        for one in page.orders
    ]
    return rows_asked_for(ask, rows, "orderId")


# ---- trades and money


def fill_json(ask: Ask, one: c.Execution) -> dict[str, object]:
    return {
        "symbol": one.symbol, "id": int(one.match_id), "tradeId": int(one.match_id),
        "orderId": int(one.order_id), "orderListId": -1, "price": one.last_price,
        "qty": one.last_qty, "quoteQty": plain(Decimal(one.last_price) * Decimal(one.last_qty)),
        "commission": one.fee, "commissionAsset": assets(ask.call.venue.names, one.symbol)[1],
        "time": ms(one.time), "isBuyer": one.side == "BUY", "isMaker": one.liquidity == "ADDED",
        "isBestMatch": True,
    }  # fmt: skip


async def _own_fills(ask: Ask) -> object:
    rows = [
        (ms(one.time), int(one.match_id), fill_json(ask, one))
        async for page in desk.pages(ask, c.Executions)
        for one in page.executions
        if ask.said.get("orderId") in {None, one.order_id} and not one.is_busted
    ]
    return rows_asked_for(ask, rows)


def balances(ask: Ask, held: c.Account) -> list[dict[str, str]]:
    """Money under each name that instruments have for it; one coin in several pairs is one."""
    names = ask.call.venue.names
    pairs = {symbol: assets(names, symbol) for symbol in names.symbols}
    amounts: dict[str, tuple[Decimal, Decimal]] = {}  # free, locked
    for money in held.balances:
        code = money.currency or desk.CURRENCY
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


async def _describe_account(ask: Ask) -> object:
    held = await desk.held(ask)
    return {
        "canTrade": not held.is_killed, "balances": balances(ask, held),
        "updateTime": desk.now_ms(ask), "uid": ask.call.asker.user.user_id,
    } | WORDS.same["account"]  # fmt: skip


_ONE: Final = "orderId origClientOrderId"
_TERMS: Final = " ".join(WORDS.fields.values()) + " timeInForce quoteOrderQty newOrderRespType"
ORDERS: Final = {
    "POST /api/v3/order": Does(_enter_order, "symbol side type", _TERMS),
    "POST /api/v3/order/test": Does(_test_order, "symbol side type", _TERMS),
    "GET /api/v3/order": Does(_show_order, "symbol", _ONE),
    "DELETE /api/v3/order": Does(_cancel_order, "symbol", _ONE),
    "GET /api/v3/openOrders": Does(_open_orders, takes="symbol"),
    "DELETE /api/v3/openOrders": Does(_cancel_open_orders, "symbol"),
    "GET /api/v3/allOrders": Does(_all_orders, "symbol", "orderId startTime endTime limit"),
    "GET /api/v3/myTrades": Does(_own_fills, "symbol", "orderId startTime endTime fromId limit"),
    "GET /api/v3/account": Does(_describe_account, takes="omitZeroBalances"),
}
