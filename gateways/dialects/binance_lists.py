"""Enters, finds and cancels Binance's order lists, which are links at the venue.

The table in `binance.py` includes these paths. As at Binance, the first fill of one order of a pair
ends the other, and pending orders start only when the working order is completely filled.
"""

from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Final, NamedTuple

from oms.gateways.api import contract as c
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects import binance_names, desk, linked
from oms.gateways.dialects import binance_reports as reports
from oms.gateways.dialects.binance_market import WORDS, rows_asked_for
from oms.gateways.dialects.binance_orders import check_rested, read_order
from oms.gateways.dialects.table import Ask, Does, number

_LIST_NAME: Final = "listClientOrderId"
_MAKER: Final = ("LIMIT_MAKER",)
_LIMITS: Final = ("LIMIT", *_MAKER)
_STOPS: Final = ("STOP_LOSS", "STOP_LOSS_LIMIT")
_ACKNOWLEDGED: Final = ("symbol", "orderId", "orderListId", "clientOrderId", "transactTime")


class _Slot(NamedTuple):
    """The place of one order in a request."""

    label: str
    parameters: Mapping[str, str]  # The request's parameter for each one of a single order.


def _slot(prefix: str, **shared: str) -> _Slot:
    """An order whose parameters begin with `prefix`, except for those that are `shared`."""
    names = ("type", "side", "quantity", "price", "stopPrice", "timeInForce", "icebergQty")
    own = {name: prefix + name[0].upper() + name[1:] for name in names}
    own |= {"symbol": "symbol", "newClientOrderId": f"{prefix}ClientOrderId"}
    return _Slot(f"the {prefix} order", own | shared)


_WORKING: Final = _slot("working")
_PENDING: Final = _slot("pending")
_PAIR: Final = tuple(_slot(one, side="side", quantity="quantity") for one in ("above", "below"))
_PENDING_PAIR: Final = tuple(
    _slot(one, side="pendingSide", quantity="pendingQuantity")
    for one in ("pendingAbove", "pendingBelow")
)
# These are the orders of `order/oco`, whose types follow from the other parameters.
_OLD_LIMIT: Final = _slot("limit", side="side", quantity="quantity", price="price")
_OLD_STOP: Final = _slot(
    "stop", side="side", quantity="quantity", price="stopLimitPrice", stopPrice="stopPrice",
    timeInForce="stopLimitTimeInForce",
)  # fmt: skip


# ---- entry


async def _enter_oco(ask: Ask) -> object:
    return await _enter(ask, None, await _read_pair(ask, *_PAIR))


async def _enter_old_oco(ask: Ask) -> object:
    stop_type = "STOP_LOSS_LIMIT" if "stopLimitPrice" in ask.said else "STOP_LOSS"
    ask = ask._replace(said={**ask.said, "stopType": stop_type, "limitType": "LIMIT_MAKER"})
    legs = [await _read_leg(ask, _OLD_STOP, _STOPS), await _read_leg(ask, _OLD_LIMIT, _MAKER)]
    return await _enter(ask, None, legs)


async def _enter_oto(ask: Ask) -> object:
    entry = await _read(ask, _WORKING, _LIMITS)
    return await _enter(ask, entry, [await _read_leg(ask, _PENDING, _LIMITS + _STOPS)])


async def _enter_otoco(ask: Ask) -> object:
    entry = await _read(ask, _WORKING, _LIMITS)
    return await _enter(ask, entry, await _read_pair(ask, *_PENDING_PAIR))


async def _read_pair(ask: Ask, above: _Slot, below: _Slot) -> list[linked.Part]:
    """Read two legs. The stop order comes first, as in Binance's answers. Raises: Refusal."""
    sides = {"BUY": (above, below), "SELL": (below, above)}
    stop, limit = ask.word(above.parameters["side"], sides)
    return [await _read_leg(ask, stop, _STOPS), await _read_leg(ask, limit, _MAKER)]


async def _read_leg(ask: Ask, slot: _Slot, types: Sequence[str]) -> linked.Part:
    part = await _read(ask, slot, types)
    if part.body["time_in_force"] != "GTC":
        name = slot.parameters["timeInForce"]
        raise wrong_field(name, "must be GTC at this venue", code="NOT_OFFERED")
    return part


async def _read(ask: Ask, slot: _Slot, types: Sequence[str]) -> linked.Part:
    """Read one order, which must have one of these types. Raises: Refusal."""
    parameters = slot.parameters
    kind = ask.word(parameters["type"], {one: one for one in types})
    said = {name: ask.said[sent] for name, sent in parameters.items() if sent in ask.said}
    for name in ("price", "stopPrice"):
        if name in said and name not in WORDS.types[kind][2].split():
            raise wrong_field(parameters[name], f"is not allowed for a {kind} order")
    if "newClientOrderId" in said:
        binance_names.check(parameters["newClientOrderId"], said["newClientOrderId"])
    try:
        body = await read_order(ask._replace(said=said))
    except Refusal as refusal:
        (fault,) = refusal.errors
        name = parameters[fault.pointer.removeprefix("/")]
        raise wrong_field(name, fault.detail, refusal.code) from None
    by_field = {field: parameters[name] for field, name in WORDS.fields.items()}
    return linked.Part(slot.label, body, by_field)


async def _enter(ask: Ask, entry: linked.Part | None, legs: list[linked.Part]) -> object:
    form = "FULL"
    if "newOrderRespType" in ask.said:
        form = ask.word("newOrderRespType", {one: one for one in ("ACK", "RESULT", "FULL")})
    if _LIST_NAME in ask.said:
        await _name_list(ask, legs if entry is None else [entry, *legs])
    link = await linked.enter(ask, entry, legs, reduces=False)
    for one in link.legs if link.entry is None else [link.entry]:
        check_rested(one)
    rows = [await _report(ask, one, link, form) for one in linked.orders_of(link)]
    return reports.list_json(link) | {"orderReports": rows}


async def _name_list(ask: Ask, parts: Sequence[linked.Part]) -> None:
    """Store the list's ID in its orders, unless another open list has it. Raises: Refusal."""
    list_name = ask.said[_LIST_NAME]
    binance_names.check(_LIST_NAME, list_name)
    own_names = [str(part.body.get("client_order_id", "")) for part in parts]
    if any(name and own_names.count(name) > 1 for name in own_names):
        raise Refusal("CLIENT_ORDER_ID_USED", "the orders of a list must have different IDs")
    names = binance_names.stored_names(list_name, own_names)
    for part, name in zip(parts, names, strict=True):
        if name:
            part.body["client_order_id"] = name
    async for link in _lists(ask, open=True):
        orders = linked.orders_of(link)
        is_repeat = orders[0].client_order_id == names[0]  # The venue compares the other terms.
        if binance_names.list_name(orders) == list_name and not is_repeat:
            text = f"the open order list {link.link_id} has the same {_LIST_NAME}"
            raise Refusal("CLIENT_ORDER_ID_USED", text)


async def _report(ask: Ask, one: c.Order, link: c.Link, form: str) -> JsonObject:
    row = reports.report_json(one, link)
    if form == "ACK":
        return {name: row[name] for name in _ACKNOWLEDGED}
    return row | {"fills": await reports.fills_json(ask, one)} if form == "FULL" else row


# ---- existing lists


async def _lists(ask: Ask, **query: object) -> AsyncIterator[c.Link]:
    """The account's lists in all symbols, the newest first. Raises: Refusal."""
    seen: set[str] = set()
    async for page in desk.pages(ask._replace(said={}), c.Orders, newest_first=True, **query):
        for one in page.orders:
            if one.link_id and one.link_id not in seen:
                seen.add(one.link_id)
                yield await linked.find(ask, one.link_id)


async def _list_asked_for(ask: Ask, parameter: str) -> c.Link:
    """The list with the request's `orderListId`, or the ID in `parameter`. Raises: Refusal."""
    name = ask.said.get(parameter)
    if "orderListId" in ask.said:
        link = await linked.find(ask, str(number(ask.said, "orderListId")))
        if name not in {None, binance_names.list_name(linked.orders_of(link))}:
            raise Refusal("NOT_FOUND", f"order list {link.link_id} has another {parameter}")
        return link
    if name is None:
        raise wrong_field("orderListId", f"or {parameter} is required", code="MISSING")
    return await _named_list(ask, name)


async def _named_list(ask: Ask, name: str) -> c.Link:
    """The open list with that ID, or else the newest one. Raises: Refusal."""
    await desk.catch_up(ask)
    for is_open in (True, False):
        async for link in _lists(ask, open=is_open):
            if binance_names.list_name(linked.orders_of(link)) == name:
                return link
    raise Refusal("NOT_FOUND", f"no accepted order list has the ID {name}")


async def _show_list(ask: Ask) -> object:
    return reports.list_json(await _list_asked_for(ask, "origClientOrderId"))


async def _cancel_list(ask: Ask) -> object:
    try:
        link = await _list_asked_for(ask, _LIST_NAME)
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            raise Refusal("ORDER_NOT_CANCELABLE", refusal.detail) from None
        raise
    symbol = linked.orders_of(link)[0].symbol
    if symbol != ask.said["symbol"]:
        raise Refusal("ORDER_NOT_CANCELABLE", f"order list {link.link_id} is for symbol {symbol}")
    if not link.is_open:
        raise Refusal("ORDER_NOT_CANCELABLE", f"order list {link.link_id} has already ended")
    link = await ask.do(c.Link, "DELETE /v1/links/{link_id}", {"link_id": link.link_id})
    return reports.canceled_list_json(link)


async def _open_lists(ask: Ask) -> object:
    return [reports.list_json(link) async for link in _lists(ask, open=True)][::-1]


async def _all_lists(ask: Ask) -> object:
    if "fromId" in ask.said and {"startTime", "endTime"} & ask.said.keys():
        raise wrong_field("fromId", "cannot be combined with startTime or endTime")
    rows = [
        (desk.ms(linked.orders_of(link)[0].created_at), int(link.link_id), reports.list_json(link))
        async for link in _lists(ask)
    ]
    return rows_asked_for(ask, sorted(rows, key=lambda row: row[1]))


def _optional(needs: str, *slots: _Slot) -> tuple[str, str]:
    """The required and the optional parameters of a request with these orders."""
    names = dict.fromkeys(name for slot in slots for name in slot.parameters.values())
    takes = [name for name in names if name not in needs.split()]
    return needs, " ".join((*takes, _LIST_NAME, "newOrderRespType"))


_OF_WORKING: Final = "symbol workingType workingSide workingPrice workingQuantity"
_OF_PENDING: Final = "pendingSide pendingQuantity"
LISTS: Final = {
    "POST /api/v3/order/oco": Does(
        _enter_old_oco, "symbol side quantity price stopPrice",
        "stopLimitPrice stopLimitTimeInForce limitIcebergQty stopIcebergQty limitClientOrderId"
        f" stopClientOrderId {_LIST_NAME} newOrderRespType",
    ),
    "POST /api/v3/orderList/oco": Does(
        _enter_oco, *_optional("symbol side quantity aboveType belowType", *_PAIR)
    ),
    "POST /api/v3/orderList/oto": Does(
        _enter_oto, *_optional(f"{_OF_WORKING} {_OF_PENDING} pendingType", _WORKING, _PENDING)
    ),
    "POST /api/v3/orderList/otoco": Does(
        _enter_otoco,
        *_optional(
            f"{_OF_WORKING} {_OF_PENDING} pendingAboveType pendingBelowType",
            _WORKING, *_PENDING_PAIR,
        ),
    ),
    "GET /api/v3/orderList": Does(_show_list, takes="orderListId origClientOrderId"),
    "DELETE /api/v3/orderList": Does(_cancel_list, "symbol", f"orderListId {_LIST_NAME}"),
    "GET /api/v3/openOrderList": Does(_open_lists),
    "GET /api/v3/allOrderList": Does(_all_lists, takes="fromId startTime endTime limit"),
}  # fmt: skip
