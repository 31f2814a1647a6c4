"""Enters, finds and cancels Binance's order lists, which are links at the venue.

The table in `dialect.py` includes these paths. As at Binance, the first fill of one order of a pair
ends the other, and pending orders start only when the working order is completely filled.
"""

from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Final, NamedTuple

from oms.gateways.api.handlers.links import find_own
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import incomplete, linked, queries
from oms.gateways.dialects.binance import client_ids, names, paging, reports, self_trade
from oms.gateways.dialects.binance.market import WORDS, refuse_combination
from oms.gateways.dialects.binance.order_terms import read_order
from oms.gateways.dialects.binance.orders import check_rested
from oms.gateways.dialects.table import Answers, DialectRequest, Operation, number

_LIST_NAME: Final = "listClientOrderId"
_MAKER: Final = ("LIMIT_MAKER",)
_LIMITS: Final = ("LIMIT", *_MAKER)
_STOPS: Final = ("STOP_LOSS", "STOP_LOSS_LIMIT")
_TAKE_PROFITS: Final = ("TAKE_PROFIT", "TAKE_PROFIT_LIMIT")
_TERMS: Final = "type side quantity price stopPrice trailingDelta timeInForce icebergQty"


class _Slot(NamedTuple):
    """The place of one order in a request."""

    label: str
    parameters: Mapping[str, str]  # The request's parameter for each one of a single order.


def _slot(prefix: str, **shared: str) -> _Slot:
    """An order whose parameters begin with `prefix`, except for those that are `shared`."""
    own = {name: prefix + name[0].upper() + name[1:] for name in _TERMS.split()}
    own |= {name: name for name in ("symbol", self_trade.PARAMETER)}
    own["newClientOrderId"] = f"{prefix}ClientOrderId"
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
    "stop",
    side="side",
    quantity="quantity",
    price="stopLimitPrice",
    stopPrice="stopPrice",
    timeInForce="stopLimitTimeInForce",
)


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
    pending = await _read_leg(request, _PENDING, _LIMITS + _STOPS + _TAKE_PROFITS)
    return await _enter(request, entry, [pending])


async def _enter_otoco(request: DialectRequest) -> object:
    entry = await _read(request, _WORKING, _LIMITS)
    return await _enter(request, entry, await _read_pair(request, *_PENDING_PAIR))


async def _read_pair(request: DialectRequest, above: _Slot, below: _Slot) -> list[linked.Part]:
    """Read two legs. The stop order comes first, as in Binance's answers. Raises: Refusal."""
    sides = {"BUY": (above, below), "SELL": (below, above)}
    stop, profit = request.word(above.parameters["side"], sides)
    return [
        await _read_leg(request, stop, _STOPS),
        await _read_leg(request, profit, _MAKER + _TAKE_PROFITS),
    ]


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
    terms = {
        name: request.parameters[sent]
        for name, sent in parameters.items()
        if sent in request.parameters
    }
    if terms.get("timeInForce") == "GTC" and not kind.endswith("LIMIT"):
        del terms["timeInForce"]  # Such an order is GTC in any case.
    try:
        body = await read_order(request._replace(parameters=terms))
    except Refusal as refusal:
        if not refusal.errors:
            raise
        (fault,) = refusal.errors
        name = parameters[fault.pointer.removeprefix("/")]
        raise linked.blaming(refusal, name, fault.detail) from None
    by_field = {field: parameters[name] for field, name in WORDS.fields.items()}
    return linked.Part(slot.label, body, by_field)


async def _enter(
    request: DialectRequest, entry: linked.Part | None, legs: list[linked.Part]
) -> object:
    form = reports.response_form(request, "RESULT")
    parts = legs if entry is None else [entry, *legs]
    own_names = [str(part.body.get("client_order_id", "")) for part in parts]
    list_name = request.parameters.get(_LIST_NAME)
    if list_name is not None:
        await _check_list_name(request, list_name)
        own_names[0] = own_names[0] or list_name
    if any(name and own_names.count(name) > 1 for name in own_names):
        raise Refusal("CLIENT_ORDER_ID_USED", "the orders of a list must have different IDs")

    async def send(unused_names: list[str]) -> c.Link:
        stored_names = names.stored_names(list_name or "", unused_names)
        for part, name in zip(parts, stored_names, strict=True):
            part.body["client_order_id"] = name or None
        return await linked.enter(request, entry, legs, reduces=False)

    link = await client_ids.submit(request, own_names, send)
    for order in link.legs if link.entry is None else [link.entry]:
        check_rested(order)
    rows = [await reports.entered_json(request, one, form, link) for one in linked.orders_of(link)]
    return reports.list_json(link) | {"orderReports": rows}


async def _check_list_name(request: DialectRequest, list_name: str) -> None:
    """Reject an invalid ID, or one that another open list has. Raises: Refusal."""
    names.check(_LIST_NAME, list_name)
    async for link in _visible_lists(request, is_open=True):
        if names.list_name(linked.orders_of(link)) == list_name:
            text = f"the open order list {link.link_id} has the same {_LIST_NAME}"
            raise Refusal("CLIENT_ORDER_ID_USED", text)


# ---- existing lists


async def _lists(request: DialectRequest, **query: object) -> AsyncIterator[c.Link]:
    """The account's lists in all symbols, the newest first. Raises: Refusal."""
    seen: set[str] = set()
    async for one in queries.orders(request._replace(parameters={}), newest_first=True, **query):
        if one.link_id and one.link_id not in seen:
            seen.add(one.link_id)
            yield await linked.find(request, one.link_id)


async def _visible_lists(request: DialectRequest, *, is_open: bool) -> AsyncIterator[c.Link]:
    """The account's lists, or the login's own if it may not read the account. Raises: Refusal."""
    if queries.may_read(request):
        async for link in _lists(request, open=is_open):
            yield link
        return
    orders = await queries.visible_orders(request, is_open=is_open)
    for link_id in dict.fromkeys(one.link_id for one in orders if one.link_id):
        yield await find_own(request.call.venue, request.call.asker, int(link_id))


async def _list_asked_for(request: DialectRequest, parameter: str) -> c.Link:
    """The list with the request's `orderListId`, or the ID in `parameter`. Raises: Refusal."""
    name = request.parameters.get(parameter)
    if "orderListId" in request.parameters:
        link = await linked.find(request, str(number(request.parameters, "orderListId")))
        queries.check_not_reset(request, linked.orders_of(link)[-1])
        if name not in {None, names.list_name(linked.orders_of(link))}:
            raise Refusal("NOT_FOUND", f"order list {link.link_id} has another {parameter}")
        return link
    if name is None:
        raise wrong_field("orderListId", f"or {parameter} is required", code="MISSING")
    return await _named_list(request, name)


async def _named_list(request: DialectRequest, name: str) -> c.Link:
    """The open list with that ID, or else the newest one. Raises: Refusal."""
    await queries.catch_up(request)
    for is_open in (True, False):
        async for link in _visible_lists(request, is_open=is_open):
            if names.list_name(linked.orders_of(link)) == name:
                return link
    raise Refusal("NOT_FOUND", f"no accepted order list has the ID {name}")


async def _show_list(request: DialectRequest) -> object:
    return reports.list_json(await _list_asked_for(request, "origClientOrderId"))


async def _cancel_list(request: DialectRequest) -> object:
    request = client_ids.with_cancel_id(request, "newClientOrderId")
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
    return reports.canceled_list_json(link, request.parameters.get("newClientOrderId"))


async def _open_lists(request: DialectRequest) -> object:
    return [reports.list_json(link) async for link in _lists(request, open=True)][::-1]


async def _all_lists(request: DialectRequest) -> object:
    refuse_combination(request, "fromId", *paging.PERIOD)
    entries = []
    async for link in _lists(request):
        created_ms = queries.ms(linked.orders_of(link)[0].created_at)
        entries.append((int(link.link_id), created_ms, reports.list_updated_ms(link), link))
    rows = paging.history_rows(request, entries)
    body = [reports.list_json(link) for link in paging.select(request, rows, "fromId")]
    cutoff = (await queries.own_states(request)).orders_cutoff()
    since_ns = paging.start_ns(request, rows, "fromId")
    return incomplete.account_list(request, body, "orders", cutoff, since_ns=since_ns)


def _entry(answer: Answers, needs: str, *slots: _Slot, without: str = "") -> Operation:
    """An operation that enters these orders. It takes all their parameters, except `without`."""
    of_orders = dict.fromkeys(name for slot in slots for name in slot.parameters.values())
    takes = [name for name in of_orders if name not in f"{needs} {without}".split()]
    return Operation(answer, needs, " ".join((*takes, _LIST_NAME, "newOrderRespType")))


_OF_ENTRY: Final = (
    "symbol workingType workingSide workingPrice workingQuantity pendingSide pendingQuantity"
)
_NOT_OF_ENTRY: Final = "workingStopPrice workingTrailingDelta"
LISTS: Final = {
    "POST /api/v3/order/oco": _entry(
        _enter_old_oco,
        "symbol side quantity price stopPrice",
        _OLD_STOP,
        _OLD_LIMIT,
        without="stopType limitType limitStopPrice limitTrailingDelta limitTimeInForce"
        " stopTrailingDelta",
    ),
    "POST /api/v3/orderList/oco": _entry(
        _enter_oco, "symbol side quantity aboveType belowType", *_PAIR
    ),
    "POST /api/v3/orderList/oto": _entry(
        _enter_oto, f"{_OF_ENTRY} pendingType", _WORKING, _PENDING, without=_NOT_OF_ENTRY
    ),
    "POST /api/v3/orderList/otoco": _entry(
        _enter_otoco,
        f"{_OF_ENTRY} pendingAboveType pendingBelowType",
        _WORKING,
        *_PENDING_PAIR,
        without=_NOT_OF_ENTRY,
    ),
    "GET /api/v3/orderList": Operation(_show_list, takes="orderListId origClientOrderId"),
    "DELETE /api/v3/orderList": Operation(
        _cancel_list, "symbol", f"orderListId {_LIST_NAME} newClientOrderId"
    ),
    "GET /api/v3/openOrderList": Operation(_open_lists),
    "GET /api/v3/allOrderList": Operation(_all_lists, takes="fromId startTime endTime limit"),
}
