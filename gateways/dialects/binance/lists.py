"""Enters, finds and cancels Binance's order lists, which are links at the venue.

The table in `dialect.py` includes these paths. As at Binance, the first fill of one order of a pair
ends the other, and pending orders start only when the working order is completely filled.
"""

from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Final, NamedTuple

from oms.gateways.api import contract as c
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import names as binance_names
from oms.gateways.dialects.binance import reports
from oms.gateways.dialects.binance.market import WORDS, rows_asked_for
from oms.gateways.dialects.binance.orders import check_rested, read_order
from oms.gateways.dialects.table import DialectRequest, Operation, number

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


async def _enter_oco(request: DialectRequest) -> object:
    return await _enter(request, None, await _read_pair(request, *_PAIR))


async def _enter_old_oco(request: DialectRequest) -> object:
    stop_type = "STOP_LOSS_LIMIT" if "stopLimitPrice" in request.parameters else "STOP_LOSS"
    request = request._replace(
        parameters={**request.parameters, "stopType": stop_type, "limitType": "LIMIT_MAKER"}
    )
    legs = [
        await _read_leg(request, _OLD_STOP, _STOPS),
        await _read_leg(request, _OLD_LIMIT, _MAKER),
    ]
    return await _enter(request, None, legs)


async def _enter_oto(request: DialectRequest) -> object:
    entry = await _read(request, _WORKING, _LIMITS)
    return await _enter(request, entry, [await _read_leg(request, _PENDING, _LIMITS + _STOPS)])


async def _enter_otoco(request: DialectRequest) -> object:
    entry = await _read(request, _WORKING, _LIMITS)
    return await _enter(request, entry, await _read_pair(request, *_PENDING_PAIR))


async def _read_pair(request: DialectRequest, above: _Slot, below: _Slot) -> list[linked.Part]:
    """Read two legs. The stop order comes first, as in Binance's answers. Raises: Refusal."""
    sides = {"BUY": (above, below), "SELL": (below, above)}
    stop, limit = request.word(above.parameters["side"], sides)
    return [await _read_leg(request, stop, _STOPS), await _read_leg(request, limit, _MAKER)]


async def _read_leg(request: DialectRequest, slot: _Slot, types: Sequence[str]) -> linked.Part:
    part = await _read(request, slot, types)
    if part.body["time_in_force"] != "GTC":
        name = slot.parameters["timeInForce"]
        raise wrong_field(name, "must be GTC at this venue", code="NOT_OFFERED")
    return part


async def _read(request: DialectRequest, slot: _Slot, types: Sequence[str]) -> linked.Part:
    """Read one order, which must have one of these types. Raises: Refusal."""
    parameters = slot.parameters
    kind = request.word(parameters["type"], {one: one for one in types})
    said = {
        name: request.parameters[sent]
        for name, sent in parameters.items()
        if sent in request.parameters
    }
    for name in ("price", "stopPrice"):
        if name in said and name not in WORDS.types[kind][2].split():
            raise wrong_field(parameters[name], f"is not allowed for a {kind} order")
    if "newClientOrderId" in said:
        binance_names.check(parameters["newClientOrderId"], said["newClientOrderId"])
    try:
        body = await read_order(request._replace(parameters=said))
    except Refusal as refusal:
        (fault,) = refusal.errors
        name = parameters[fault.pointer.removeprefix("/")]
        raise wrong_field(name, fault.detail, refusal.code) from None
    by_field = {field: parameters[name] for field, name in WORDS.fields.items()}
    return linked.Part(slot.label, body, by_field)


async def _enter(
    request: DialectRequest, entry: linked.Part | None, legs: list[linked.Part]
) -> object:
    form = "FULL"
    if "newOrderRespType" in request.parameters:
        form = request.word("newOrderRespType", {one: one for one in ("ACK", "RESULT", "FULL")})
    if _LIST_NAME in request.parameters:
        await _name_list(request, legs if entry is None else [entry, *legs])
    link = await linked.enter(request, entry, legs, reduces=False)
    for one in link.legs if link.entry is None else [link.entry]:
        check_rested(one)
    rows = [await _report(request, one, link, form) for one in linked.orders_of(link)]
    return reports.list_json(link) | {"orderReports": rows}


async def _name_list(request: DialectRequest, parts: Sequence[linked.Part]) -> None:
    """Store the list's ID in its orders, unless another open list has it. Raises: Refusal."""
    list_name = request.parameters[_LIST_NAME]
    binance_names.check(_LIST_NAME, list_name)
    own_names = [str(part.body.get("client_order_id", "")) for part in parts]
    if any(name and own_names.count(name) > 1 for name in own_names):
        raise Refusal("CLIENT_ORDER_ID_USED", "the orders of a list must have different IDs")
    names = binance_names.stored_names(list_name, own_names)
    for part, name in zip(parts, names, strict=True):
        if name:
            part.body["client_order_id"] = name
    async for link in _lists(request, open=True):
        orders = linked.orders_of(link)
        is_repeat = orders[0].client_order_id == names[0]  # The venue compares the other terms.
        if binance_names.list_name(orders) == list_name and not is_repeat:
            text = f"the open order list {link.link_id} has the same {_LIST_NAME}"
            raise Refusal("CLIENT_ORDER_ID_USED", text)


async def _report(request: DialectRequest, one: c.Order, link: c.Link, form: str) -> JsonObject:
    row = reports.report_json(one, link)
    if form == "ACK":
        return {name: row[name] for name in _ACKNOWLEDGED}
    return row | {"fills": await reports.fills_json(request, one)} if form == "FULL" else row


# ---- existing lists


async def _lists(request: DialectRequest, **query: object) -> AsyncIterator[c.Link]:
    """The account's lists in all symbols, the newest first. Raises: Refusal."""
    seen: set[str] = set()
    async for page in queries.pages(
        request._replace(parameters={}), c.Orders, newest_first=True, **query
    ):
        for one in page.orders:
            if one.link_id and one.link_id not in seen:
                seen.add(one.link_id)
                yield await linked.find(request, one.link_id)


async def _list_asked_for(request: DialectRequest, parameter: str) -> c.Link:
    """The list with the request's `orderListId`, or the ID in `parameter`. Raises: Refusal."""
    name = request.parameters.get(parameter)
    if "orderListId" in request.parameters:
        link = await linked.find(request, str(number(request.parameters, "orderListId")))
        if name not in {None, binance_names.list_name(linked.orders_of(link))}:
            raise Refusal("NOT_FOUND", f"order list {link.link_id} has another {parameter}")
        return link
    if name is None:
        raise wrong_field("orderListId", f"or {parameter} is required", code="MISSING")
    return await _named_list(request, name)


async def _named_list(request: DialectRequest, name: str) -> c.Link:
    """The open list with that ID, or else the newest one. Raises: Refusal."""
    await queries.catch_up(request)
    for is_open in (True, False):
        async for link in _lists(request, open=is_open):
            if binance_names.list_name(linked.orders_of(link)) == name:
                return link
    raise Refusal("NOT_FOUND", f"no accepted order list has the ID {name}")


async def _show_list(request: DialectRequest) -> object:
    return reports.list_json(await _list_asked_for(request, "origClientOrderId"))


async def _cancel_list(request: DialectRequest) -> object:
    try:
        link = await _list_asked_for(request, _LIST_NAME)
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            raise Refusal("ORDER_NOT_CANCELABLE", refusal.detail) from None
        raise
    symbol = linked.orders_of(link)[0].symbol
    if symbol != request.parameters["symbol"]:
        raise Refusal("ORDER_NOT_CANCELABLE", f"order list {link.link_id} is for symbol {symbol}")
    if not link.is_open:
        raise Refusal("ORDER_NOT_CANCELABLE", f"order list {link.link_id} has already ended")
    link = await request.perform(c.Link, "DELETE /v1/links/{link_id}", {"link_id": link.link_id})
    return reports.canceled_list_json(link)


async def _open_lists(request: DialectRequest) -> object:
    return [reports.list_json(link) async for link in _lists(request, open=True)][::-1]


async def _all_lists(request: DialectRequest) -> object:
    if "fromId" in request.parameters and {"startTime", "endTime"} & request.parameters.keys():
        raise wrong_field("fromId", "cannot be combined with startTime or endTime")
    rows = [
        (
            queries.ms(linked.orders_of(link)[0].created_at),
            int(link.link_id),
            reports.list_json(link),
        )
        async for link in _lists(request)
    ]
    return rows_asked_for(request, sorted(rows, key=lambda row: row[1]))


def _optional(needs: str, *slots: _Slot) -> tuple[str, str]:
    """The required and the optional parameters of a request with these orders."""
    names = dict.fromkeys(name for slot in slots for name in slot.parameters.values())
    takes = [name for name in names if name not in needs.split()]
    return needs, " ".join((*takes, _LIST_NAME, "newOrderRespType"))


_OF_WORKING: Final = "symbol workingType workingSide workingPrice workingQuantity"
_OF_PENDING: Final = "pendingSide pendingQuantity"
LISTS: Final = {
    "POST /api/v3/order/oco": Operation(
        _enter_old_oco, "symbol side quantity price stopPrice",
        "stopLimitPrice stopLimitTimeInForce limitIcebergQty stopIcebergQty limitClientOrderId"
        f" stopClientOrderId {_LIST_NAME} newOrderRespType",
    ),
    "POST /api/v3/orderList/oco": Operation(
        _enter_oco, *_optional("symbol side quantity aboveType belowType", *_PAIR)
    ),
    "POST /api/v3/orderList/oto": Operation(
        _enter_oto, *_optional(f"{_OF_WORKING} {_OF_PENDING} pendingType", _WORKING, _PENDING)
    ),
    "POST /api/v3/orderList/otoco": Operation(
        _enter_otoco,
        *_optional(
            f"{_OF_WORKING} {_OF_PENDING} pendingAboveType pendingBelowType",
            _WORKING, *_PENDING_PAIR,
        ),
    ),
    "GET /api/v3/orderList": Operation(_show_list, takes="orderListId origClientOrderId"),
    "DELETE /api/v3/orderList": Operation(_cancel_list, "symbol", f"orderListId {_LIST_NAME}"),
    "GET /api/v3/openOrderList": Operation(_open_lists),
    "GET /api/v3/allOrderList": Operation(_all_lists, takes="fromId startTime endTime limit"),
}  # fmt: skip
