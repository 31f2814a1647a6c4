"""Enters, lists, replaces and cancels orders in Alpaca's dialect.

The table in `alpaca/dialect.py` includes these paths.
"""

from decimal import Decimal
from typing import Final
from uuid import UUID

from oms.gateways.api import contract as c
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.alpaca import classes as alpaca_classes
from oms.gateways.dialects.alpaca.words import WORDS, asset_id, time_ms, uuid_of
from oms.gateways.dialects.table import DialectRequest, Operation, number

_OVER: Final = WORDS.events
_ENTER: Final = "POST /v1/orders"
_OTHER_SALE: Final[dict[object, str]] = {"SELL": "SELL_SHORT", "SELL_SHORT": "SELL"}
_CHANGES: Final = {  # These are the parameters of a replace, by the fields of the REST API.
    "order_qty": "qty", "price": "limit_price", "stop_price": "stop_price", "trail": "trail",
    "client_order_id": "client_order_id",
}  # fmt: skip


def order_json(one: c.Order, link: c.Link | None = None) -> JsonObject:
    """An order without its legs. `link` is its link, if it has one."""
    kind = WORDS.types_shown[linked.shown_type(one)]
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
        "stop_price": one.stop_price, "status": alpaca_classes.status_of(one, link),
        "trail_percent": None, "trail_price": one.trail, "hwm": None,
        "order_class": alpaca_classes.class_of(link),
    } | WORDS.same["order"]  # fmt: skip


def _with_legs(one: c.Order, link: c.Link | None) -> JsonObject:
    """The first order of a link is the parent, and has the others as its legs."""
    parent, *legs = [one] if link is None else linked.orders_of(link)
    if not legs or parent.order_id != one.order_id:
        return order_json(one, link)
    return order_json(parent, link) | {"legs": [order_json(leg, link) for leg in legs]}


async def _look_up_link(
    request: DialectRequest, one: c.Order, *, is_nested: bool = True
) -> JsonObject:
    """Describe an order with what is known of its link. Raises: Refusal."""
    link = (await linked.links_of(request, [one])).get(one.link_id)
    return _with_legs(one, link) if is_nested else order_json(one, link)


def _is_nested(request: DialectRequest, *, default: bool) -> bool:
    """Python's SDKs write a boolean with a capital letter. Raises: Refusal."""
    text = request.parameters.get("nested", str(default)).lower()
    return request._replace(parameters={"nested": text}).word(
        "nested", {"true": True, "false": False}
    )


# ---- entry


async def _enter_order(request: DialectRequest) -> object:
    said, symbol = request.parameters, request.parameters["symbol"]
    order_class = alpaca_classes.class_asked_for(request)
    if order_class == "oco":
        link = await alpaca_classes.enter_oco(request)
        return _with_legs(link.legs[0], link)
    is_buy = request.word("side", {"buy": True, "sell": False})
    if "trail_percent" in said:
        request = request._replace(
            parameters={**said, "trail_price": await _trail_of_percent(request)}
        )
    body = WORDS.read_order(request)
    if (body["ord_type"], body["time_in_force"]) == ("MARKET", "GTC"):
        body["time_in_force"] = "DAY"  # it waits for nothing here, however long it may
    if "notional" in said:
        if "qty" in said:
            raise wrong_field("notional", "cannot be combined with qty")
        body["order_qty"] = await queries.lots_for(request, "notional", is_buy=is_buy)
    body["side"] = "BUY"
    if not is_buy:  # they have one word; a refused order would use up its client order id
        held = {one.symbol: Decimal(one.qty) for one in (await queries.held(request)).positions}
        body["side"] = "SELL" if held.get(symbol, 0) > 0 else "SELL_SHORT"
    try:
        return await _submit(request, body, order_class)
    except Refusal as refusal:
        if (refusal.code, body["ord_type"]) != ("INSUFFICIENT_CASH", "MARKET"):
            raise
        if "client_order_id" in said or not (
            price := await _affordable_price(request, body["order_qty"])
        ):
            raise  # the refused order has used up its name
    body |= {"ord_type": "LIMIT", "price": price}  # what nobody sells yet waits
    return await _submit(request, body, order_class)


async def _submit(request: DialectRequest, body: JsonObject, order_class: str) -> JsonObject:
    """Enter an order, with the legs that its class has. Raises: Refusal."""

    async def enter(entry: JsonObject) -> JsonObject:
        if order_class == alpaca_classes.SIMPLE:
            return order_json(await request.perform(c.Order, _ENTER, body=entry))
        link = await alpaca_classes.enter_with_legs(request, entry)
        return _with_legs(linked.orders_of(link)[0], link)

    try:
        return await enter(body)
    except Refusal as refusal:
        if refusal.code != "CLIENT_ORDER_ID_USED" or body["side"] not in _OTHER_SALE:
            raise
    # The position may have changed since the first request, and with it the kind of sale.
    return await enter(body | {"side": _OTHER_SALE[body["side"]]})


async def _affordable_price(request: DialectRequest, qty: object) -> str:
    """The highest price at which its cash buys `qty`; empty, if nobody sells at that price."""
    one, tick = await _instrument_and_tick(request)
    money = (await queries.held(request)).balances[0]
    price = (Decimal(money.cash) - Decimal(money.hold)) / Decimal(str(qty)) // tick * tick
    return queries.plain(price) if one.ask_price and price >= Decimal(one.ask_price) else ""


async def _instrument_and_tick(request: DialectRequest) -> tuple[c.Instrument, Decimal]:
    """The request's instrument, and its tick at the last price."""
    one = await request.perform(
        c.Instrument, "GET /v1/instruments/{symbol}", {"symbol": request.parameters["symbol"]}
    )
    price = Decimal(one.last_price or one.reference_price or 0)
    return one, [Decimal(row.tick) for row in one.ticks if Decimal(row.price) <= price][-1]


async def _trail_of_percent(request: DialectRequest) -> str:
    """`trail_percent` of the last price, rounded to ticks. Raises: Refusal."""
    one, tick = await _instrument_and_tick(request)
    price = Decimal(one.last_price or one.reference_price or 0)
    ticks = price * queries.amount(request, "trail_percent") / 100 // tick
    return queries.plain(max(ticks, Decimal(1)) * tick)


# ---- existing orders


async def _list_orders(request: DialectRequest) -> object:
    said = request.parameters
    status = said.get("status", "open")
    symbols = set(filter(None, said.get("symbols", "").split(",")))
    first, last = time_ms(said.get("after")), time_ms(said.get("until")) or queries.now_ms(request)
    only = {"open": status == "open"} if status in {"open", "closed"} else {}
    orders = [
        one
        async for page in queries.pages(request, c.Orders, **only)
        for one in page.orders
        if (not symbols or one.symbol in symbols) and first <= queries.ms(one.created_at) <= last
    ]  # fmt: skip
    is_nested = _is_nested(request, default=False)
    if is_nested:  # A leg whose parent does not match the request keeps its own row.
        parents = {one.order_id for one in orders if one.order_id == one.link_id}
        orders = [one for one in orders if one.order_id in parents or one.link_id not in parents]
    if said.get("direction", "desc") == "desc":
        orders.reverse()
    orders = orders[: number(said, "limit", 50)]
    links = await linked.links_of(request, orders)
    describe = _with_legs if is_nested else order_json
    return [describe(one, links.get(one.link_id)) for one in orders]


def _order_number(request: DialectRequest) -> str:
    """Our number in the request's `order_id`. Raises: Refusal."""
    try:
        return str(UUID(request.parameters["order_id"]).int & (1 << 64) - 1)
    except ValueError:
        raise Refusal(
            "NOT_FOUND", f"{request.parameters['order_id']!r} is not a valid order ID"
        ) from None


async def _order_by_id(request: DialectRequest) -> object:
    one = await request.perform(
        c.Order, "GET /v1/orders/{order_id}", {"order_id": _order_number(request)}
    )
    return await _look_up_link(request, one, is_nested=_is_nested(request, default=True))


async def _order_by_client_id(request: DialectRequest) -> object:
    one = await request.perform(
        c.Order, "GET /v1/orders/by-client-order-id", query=request.parameters
    )
    return await _look_up_link(request, one)


async def _replace_order(request: DialectRequest) -> object:
    """The order keeps its ID, so that it stays in its link."""
    path, said = {"order_id": _order_number(request)}, request.parameters
    body: JsonObject = {field: said[name] for field, name in _CHANGES.items() if name in said}
    if "time_in_force" in said:
        body["time_in_force"] = request.word("time_in_force", WORDS.times)
    if not body:
        raise wrong_field("qty", "or another parameter to change is required", code="MISSING")
    try:
        _check_type(request, await request.perform(c.Order, "GET /v1/orders/{order_id}", path))
        one = await request.perform(c.Order, "PATCH /v1/orders/{order_id}", path, body=body)
    except Refusal as refusal:
        # An error about this field would otherwise call it `trail_price`, as in a new order.
        if refusal.errors and refusal.errors[0].pointer == "/trail":
            raise Refusal(refusal.code, refusal.detail) from None
        raise
    return await _look_up_link(request, one)


def _check_type(request: DialectRequest, one: c.Order) -> None:
    """Reject the change of a price that the order's type does not have. Raises: Refusal."""
    kind = WORDS.types_shown[one.ord_type]
    has = {"limit_price": one.price, "stop_price": "stop" in kind, "trail": one.trail}
    for name, is_there in has.items():
        if name in request.parameters and not is_there:
            raise wrong_field(name, f"cannot be changed for a {kind} order")


async def _cancel_order(request: DialectRequest) -> object:
    path = {"order_id": _order_number(request)}
    if (await request.perform(c.Order, "GET /v1/orders/{order_id}", path)).ord_status in _OVER:
        raise Refusal("ORDER_NOT_CANCELABLE", "the order is no longer open")
    await request.perform(c.Order, "DELETE /v1/orders/{order_id}", path)
    return {}


async def cancel_all_orders(request: DialectRequest) -> object:
    live = await queries.open_orders(request)
    await request.perform(
        c.Canceled, "POST /v1/orders/cancel", body={"account": queries.own_account(request)}
    )
    return [{"id": uuid_of(1, int(one.order_id)), "status": 200} for one in live]


_TERMS: Final = "qty limit_price stop_price trail_price trail_percent client_order_id notional"
ORDERS: Final = {
    "POST /v2/orders": Operation(
        _enter_order,
        "symbol side type time_in_force",
        f"{_TERMS} order_class take_profit stop_loss extended_hours",
    ),
    "GET /v2/orders": Operation(
        _list_orders, takes="status limit after until direction nested symbols"
    ),
    "DELETE /v2/orders": Operation(cancel_all_orders),
    "GET /v2/orders:by_client_order_id": Operation(_order_by_client_id, "client_order_id"),
    "GET /v2/orders/{order_id}": Operation(_order_by_id, "order_id", "nested"),
    "PATCH /v2/orders/{order_id}": Operation(
        _replace_order, "order_id", " ".join((*_CHANGES.values(), "time_in_force"))
    ),
    "DELETE /v2/orders/{order_id}": Operation(_cancel_order, "order_id"),
}
