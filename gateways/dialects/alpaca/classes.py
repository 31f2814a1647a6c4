"""Translates Alpaca's order classes `bracket`, `oco` and `oto` into links.

`entry.py` calls this module. As at Alpaca, a fill of one leg reduces the other, and the
legs start only when the entry is completely filled.
"""

import json
from decimal import Decimal
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.alpaca import amounts
from oms.gateways.dialects.alpaca.words import WORDS
from oms.gateways.dialects.table import DialectRequest

SIMPLE: Final = "simple"
_CLASSES: Final = (SIMPLE, "bracket", "oco", "oto")
_LEG_FIELDS: Final = {"take_profit": ("limit_price",), "stop_loss": ("stop_price", "limit_price")}
_ENTRY_TYPES: Final = ("market", "limit", "stop", "stop_limit")
_STOP_DISTANCE: Final = Decimal("0.01")
_NOT_WITH_LEGS: Final = ("notional", "trail_price", "trail_percent")


def class_asked_for(request: DialectRequest) -> str:
    """The request's order class, once its parameters are known to suit it. Raises: Refusal."""
    given = request.parameters
    order_class = SIMPLE
    if given.get("order_class"):
        order_class = request.word("order_class", {one: one for one in _CLASSES})
    legs = [name for name in _LEG_FIELDS if name in given]
    if order_class == SIMPLE:
        if legs:
            raise wrong_field(legs[0], "requires the order_class bracket, oco or oto")
        return order_class
    if order_class == "oto":
        if len(legs) != 1:
            raise wrong_field("order_class", "oto requires either take_profit or stop_loss")
    elif missing := [name for name in _LEG_FIELDS if name not in legs]:
        raise wrong_field(missing[0], f"is required for the order_class {order_class}", "MISSING")
    allowed = {
        "type": ("limit",) if order_class == "oco" else _ENTRY_TYPES,
        "time_in_force": ("day", "gtc"),
        "extended_hours": ("false",),
    }
    for name, words in allowed.items():
        if given.get(name, words[0]) not in words:
            detail = f"must be {' or '.join(words)} for the order_class {order_class}"
            raise wrong_field(name, detail)
    for name in (*_NOT_WITH_LEGS, *(("stop_price",) if order_class == "oco" else ())):
        if name in given:
            raise wrong_field(name, f"is not allowed for the order_class {order_class}")
    return order_class


async def enter_with_legs(request: DialectRequest, entry: JsonObject) -> c.Link:
    """Enter a bracket or an OTO order whose entry has already been read. Raises: Refusal."""
    side = "SELL" if entry["side"] == "BUY" else "BUY"
    legs = [_read_leg(request, name, side) for name in _LEG_FIELDS if name in request.parameters]
    part = linked.Part("the entry order", entry, WORDS.fields)
    return await linked.enter(request, part, legs, reduces=True)


async def enter_oco(request: DialectRequest, note: str | None) -> c.Link:
    """Enter two exits. The take-profit order is the parent, and comes first. Raises: Refusal."""
    side = request.word("side", {"buy": "BUY", "sell": "SELL"})
    take_profit, stop_loss = (_read_leg(request, name, side) for name in _LEG_FIELDS)
    limit = Decimal(str(take_profit.body["price"]))
    if "limit_price" in request.parameters and queries.amount(request, "limit_price") != limit:
        raise wrong_field("limit_price", "must be omitted, or equal to take_profit.limit_price")
    if "client_order_id" in request.parameters:
        take_profit.body["client_order_id"] = request.parameters["client_order_id"]
    take_profit.body["note"] = note
    return await linked.enter(request, None, [take_profit, stop_loss], reduces=True)


async def stop_rejection(request: DialectRequest) -> Refusal | None:
    """Alpaca's rejection of a stop-loss that the market has reached. Raises: Refusal.

    The engine compares the stop price only with the expected price of the entry, which for a limit
    order is its limit.
    """
    given = request.parameters
    if "stop_loss" not in given or given["type"] != "limit":
        return None
    last_price = (await amounts.instrument(request, given["symbol"])).last_price
    if last_price is None:
        return None
    distance = Decimal(last_price) - Decimal(_read_prices(request, "stop_loss")["stop_price"])
    is_below = given["side"] == "buy"
    if (distance if is_below else -distance) >= _STOP_DISTANCE:
        return None
    where = f"{'below' if is_below else 'above'} the market price {last_price}"
    return wrong_field("stop_loss.stop_price", f"must be at least {_STOP_DISTANCE} {where}")


def _read_leg(request: DialectRequest, name: str, side: str) -> linked.Part:
    """Read `take_profit` or `stop_loss`. Raises: Refusal."""
    prices = _read_prices(request, name)
    ord_type = "LIMIT"
    if "stop_price" in prices:
        ord_type = "STOP_LIMIT" if "limit_price" in prices else "STOP"
    if "qty" not in request.parameters:
        raise wrong_field("qty", "is required", code="MISSING")
    body: JsonObject = {
        "symbol": request.parameters["symbol"],
        "side": side,
        "order_qty": request.parameters["qty"],
        "ord_type": ord_type,
        "time_in_force": request.word("time_in_force", WORDS.times),
        "price": prices.get("limit_price"),
        "stop_price": prices.get("stop_price"),
    }
    own = {"price": f"{name}.limit_price", "stop_price": f"{name}.stop_price"}
    return linked.Part(name, body, WORDS.fields | own)


def _read_prices(request: DialectRequest, name: str) -> dict[str, str]:
    """The prices in a leg's object, of which the first is required. Raises: Refusal."""
    fields = _LEG_FIELDS[name]
    try:
        found = json.loads(request.parameters[name])
    except ValueError, RecursionError:
        found = None
    if not isinstance(found, dict):
        raise wrong_field(name, f"must be an object with the field {fields[0]}")
    prices = {field: str(value) for field, value in found.items() if value not in (None, "")}
    if fields[0] not in prices:
        raise wrong_field(f"{name}.{fields[0]}", "is required", code="MISSING")
    for field, text in prices.items():
        path = f"{name}.{field}"
        if field not in fields:
            hint = f"the fields are {', '.join(fields)}"
            raise Refusal("NOT_OFFERED", f"{path} is not supported by this venue; {hint}")
        queries.amount(request._replace(parameters={path: text}), path)
    return prices


def class_of(link: c.Link | None) -> str:
    if link is None:
        return SIMPLE
    if not linked.has_entry(link):
        return "oco"
    return "oto" if linked.leg_count(link) == 1 else "bracket"


def status_of(order: c.Order, link: c.Link | None) -> str:
    """Of two legs, Alpaca sends only the limit order to the market, and holds the stop order."""
    if order.is_dormant:
        return "held" if order.link_role == "LEG" else "accepted"
    if _has_expired_with_link(order, link):
        return "expired"
    is_waiting = order.ord_status == "NEW" and order.stop_price and not order.is_triggered
    return "held" if is_waiting and is_one_of_two_legs(order, link) else order.ord_status.lower()


def _has_expired_with_link(order: c.Order, link: c.Link | None) -> bool:
    """When one order of a link expires, the venue cancels the others in the same moment."""
    if link is None or order.reason != "LINKED":
        return False
    return any(
        one.ord_status == "EXPIRED" and one.ended_at == order.ended_at
        for one in linked.orders_of(link)
    )


def is_one_of_two_legs(order: c.Order, link: c.Link | None) -> bool:
    return order.link_role == "LEG" and link is not None and linked.leg_count(link) > 1
