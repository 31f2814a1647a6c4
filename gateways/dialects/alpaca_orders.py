"""Enters, lists, replaces and cancels orders in Alpaca's dialect.

The table in `alpaca.py` includes these paths.
"""

from decimal import Decimal
from typing import Final
from uuid import UUID

from oms.gateways.api import contract as c
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects import desk
from oms.gateways.dialects.alpaca_words import WORDS, asset_id, time_ms, uuid_of
from oms.gateways.dialects.table import Ask, Does, number

_OVER: Final = WORDS.events
_ENTER: Final = "POST /v1/orders"


def order_json(one: c.Order) -> dict[str, object]:
    kind = WORDS.types_shown[one.ord_type]
    said = dict.fromkeys((*_OVER.values(), "replaced_at", "replaced_by", "replaces", "notional"))
    if one.ord_status in _OVER:
        said[_OVER[one.ord_status]] = one.updated_at
    return said | {
        "id": uuid_of(1, int(one.order_id)), "client_order_id": one.client_order_id or "",
        "created_at": one.created_at, "submitted_at": one.created_at, "updated_at": one.updated_at,
        "asset_id": asset_id(one.symbol), "symbol": one.symbol, "legs": None,
        "qty": one.order_qty, "filled_qty": one.cum_qty, "filled_avg_price": one.avg_price,
        "order_type": kind, "type": kind, "side": "buy" if one.side == "BUY" else "sell",
        "time_in_force": WORDS.times_shown[one.time_in_force], "limit_price": one.price,
        "stop_price": one.stop_price, "status": one.ord_status.lower(), "trail_percent": None,
        "trail_price": one.trail, "hwm": None,
    } | WORDS.same["order"]  # fmt: skip


async def _enter_order(ask: Ask) -> object:
    said, symbol = ask.said, ask.said["symbol"]
    if said.get("order_class", "simple") != "simple":
        raise Refusal("NOT_OFFERED", "linked orders are not supported by this venue")
    is_buy = ask.word("side", {"buy": True, "sell": False})
    if "trail_percent" in said:
        ask = ask._replace(said={**said, "trail_price": await _trail_of_percent(ask)})
    body = WORDS.read_order(ask)
    if (body["ord_type"], body["time_in_force"]) == ("MARKET", "GTC"):
        body["time_in_force"] = "DAY"  # it waits for nothing here, however long it may
    if "notional" in said:
        if "qty" in said:
            raise wrong_field("notional", "cannot be combined with qty")
        body["order_qty"] = await desk.lots_for(ask, "notional", is_buy=is_buy)
    body["side"] = "BUY"
    if not is_buy:  # they have one word; a refused order would use up its client order id
        held = {one.symbol: Decimal(one.qty) for one in (await desk.held(ask)).positions}
        body["side"] = "SELL" if held.get(symbol, 0) > 0 else "SELL_SHORT"
    try:
        return order_json(await ask.do(c.Order, _ENTER, body=body))
    except Refusal as refusal:
        if (refusal.code, body["ord_type"]) != ("INSUFFICIENT_CASH", "MARKET"):
            raise
        if "client_order_id" in said or not (
            price := await _affordable_price(ask, body["order_qty"])
        ):
            raise  # the refused order has used up its name
    body |= {"ord_type": "LIMIT", "price": price}  # what nobody sells yet waits
    return order_json(await ask.do(c.Order, _ENTER, body=body))


async def _affordable_price(ask: Ask, qty: object) -> str:
    """The highest price at which its cash buys `qty`; empty, if nobody sells at that price."""
    one, tick = await _instrument_and_tick(ask)
    money = (await desk.held(ask)).balances[0]
    price = (Decimal(money.cash) - Decimal(money.hold)) / Decimal(str(qty)) // tick * tick
    return desk.plain(price) if one.ask_price and price >= Decimal(one.ask_price) else ""


async def _instrument_and_tick(ask: Ask) -> tuple[c.Instrument, Decimal]:
    """The request's instrument, and its tick at the last price."""
    one = await ask.do(c.Instrument, "GET /v1/instruments/{symbol}", {"symbol": ask.said["symbol"]})
    price = Decimal(one.last_price or one.reference_price or 0)
    return one, [Decimal(row.tick) for row in one.ticks if Decimal(row.price) <= price][-1]


async def _trail_of_percent(ask: Ask) -> str:
    """`trail_percent` of the last price, rounded to ticks. Raises: Refusal."""
    one, tick = await _instrument_and_tick(ask)
    price = Decimal(one.last_price or one.reference_price or 0)
    ticks = price * desk.amount(ask, "trail_percent") / 100 // tick
    return desk.plain(max(ticks, Decimal(1)) * tick)


async def _list_orders(ask: Ask) -> object:
    said = ask.said
    status = said.get("status", "open")
    symbols = set(filter(None, said.get("symbols", "").split(",")))
    first, last = time_ms(said.get("after")), time_ms(said.get("until")) or desk.now_ms(ask)
    only = {"open": status == "open"} if status in {"open", "closed"} else {}
    rows = [
        order_json(one)
        async for page in desk.pages(ask, c.Orders, **only)
        for one in page.orders
        if (not symbols or one.symbol in symbols) and first <= desk.ms(one.created_at) <= last
    ]  # fmt: skip
    if said.get("direction", "desc") == "desc":
        rows.reverse()
    return rows[: number(said, "limit", 50)]


def _order_number(ask: Ask) -> str:
    """Our number in the request's `order_id`. Raises: Refusal."""
    try:
        return str(UUID(ask.said["order_id"]).int & (1 << 64) - 1)
    except ValueError:
        raise Refusal("NOT_FOUND", f"{ask.said['order_id']!r} is not a valid order ID") from None


async def _order_by_id(ask: Ask) -> object:
    return order_json(
        await ask.do(c.Order, "GET /v1/orders/{order_id}", {"order_id": _order_number(ask)})
    )


async def _order_by_client_id(ask: Ask) -> object:
    return order_json(await ask.do(c.Order, "GET /v1/orders/by-client-order-id", query=ask.said))


async def _cancel_order(ask: Ask) -> object:
    path = {"order_id": _order_number(ask)}
    if (await ask.do(c.Order, "GET /v1/orders/{order_id}", path)).ord_status in _OVER:
        raise Refusal("ORDER_NOT_CANCELABLE", "the order is no longer open")
    await ask.do(c.Order, "DELETE /v1/orders/{order_id}", path)
    return {}


async def cancel_all_orders(ask: Ask) -> object:
    live = await desk.open_orders(ask)
    await ask.do(c.Canceled, "POST /v1/orders/cancel", body={"account": desk.own_account(ask)})
    return [{"id": uuid_of(1, int(one.order_id)), "status": 200} for one in live]


_TERMS: Final = "qty limit_price stop_price trail_price trail_percent client_order_id notional"
ORDERS: Final = {
    "POST /v2/orders": Does(
        _enter_order, "symbol side type time_in_force", f"{_TERMS} order_class extended_hours"
    ),
    "GET /v2/orders": Does(_list_orders, takes="status limit after until direction nested symbols"),
    "DELETE /v2/orders": Does(cancel_all_orders),
    "GET /v2/orders:by_client_order_id": Does(_order_by_client_id, "client_order_id"),
    "GET /v2/orders/{order_id}": Does(_order_by_id, "order_id", "nested"),
    "DELETE /v2/orders/{order_id}": Does(_cancel_order, "order_id"),
}
