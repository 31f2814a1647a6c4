"""Binance's endpoints that enter, find and cancel single orders.

The table in `dialect.py` includes `ORDERS`, and `replace.py` combines the steps of this module.
"""

from decimal import Decimal
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.steps import in_steps
from oms.gateways.dialects import incomplete, linked, queries
from oms.gateways.dialects.binance import (
    account,
    client_ids,
    filters,
    market_buys,
    names,
    order_terms,
    paging,
    reports,
)
from oms.gateways.dialects.queries import ms
from oms.gateways.dialects.table import DialectRequest, Operation, number

BY_ID: Final = "/v1/orders/{order_id}"
_OPEN: Final = ("NEW", "PARTIALLY_FILLED")
_RESTRICTIONS: Final = {"ONLY_NEW": ("NEW",), "ONLY_PARTIALLY_FILLED": ("PARTIALLY_FILLED",)}


# ---- entry


class NewOrder(NamedTuple):
    """An order that has been read from a request, with the form of its response."""

    body: JsonObject
    form: str


async def read_new_order(request: DialectRequest) -> NewOrder:
    """Raises: Refusal."""
    is_full = request.parameters["type"] in {"LIMIT", "MARKET"}
    form = reports.response_form(request, "FULL" if is_full else "ACK")
    return NewOrder(await order_terms.read_order(request), form)


async def enter(request: DialectRequest, new: NewOrder) -> JsonObject:
    """Enter an order, and return the response. Raises: Refusal."""

    async def send(terms: JsonObject, stored_names: list[str]) -> c.Order:
        body = terms | {"client_order_id": stored_names[0] or None}
        try:
            return await request.perform(c.Order, "POST /v1/orders", body=body)
        except Refusal as refusal:
            if refusal.code != "CLIENT_ORDER_ID_USED" or stored_names[0] or refusal.order is None:
                raise
            # The generated ID shows that this is a repeat, for which the cash or the book differs.
            return refusal.order

    own_names = [request.parameters.get("newClientOrderId", "")]
    async with market_buys.within_cash(request, new.body) as terms:
        order = await client_ids.submit(request, own_names, partial(send, terms))
    check_rested(order)
    if not request.has_safeguards and Decimal(order.cum_qty):
        # Binance's limit applies only to orders that have not traded.
        request.limits.give_back(request.call.asker.user.user_id, "orders")
    return await reports.entered_json(request, order, new.form)


def check_rested(order: c.Order) -> None:
    """Binance rejects a post-only order that the venue accepts and cancels. Raises: Refusal."""
    if order.reason == "POST_ONLY":
        detail = (
            f"the order would trade at once; reports list it as canceled order {order.order_id}"
        )
        raise Refusal("WOULD_TRADE", detail)


async def _enter_order(request: DialectRequest) -> object:
    return await enter(request, await read_new_order(request))


async def _test_order(request: DialectRequest) -> object:
    wants_rates = account.flag(request, "computeCommissionRates")
    await filters.check_order(request, (await read_new_order(request)).body)
    return await account.order_commission(request) if wants_rates else {}


# ---- queries


async def _find(request: DialectRequest, id_parameter: str, name_parameter: str) -> c.Order:
    """The order with the order ID, the client order ID, or both. Raises: Refusal."""
    parameters, name = request.parameters, request.parameters.get(name_parameter)
    if parameters.get(id_parameter):
        order = await queries.find_order(request, number(parameters, id_parameter))
    elif name:
        order = await client_ids.find(request, name)
    else:
        raise wrong_field(id_parameter, f"or {name_parameter} is required", code="MISSING")
    queries.check_not_reset(request, order)
    if order.symbol != parameters["symbol"]:
        raise Refusal("NOT_FOUND", f"order {order.order_id} is for symbol {order.symbol}")
    if reports.was_rejected(order):
        raise Refusal("NOT_FOUND", f"order {order.order_id} was rejected because it would trade")
    if name and name != names.own_name(order):
        text = f"order {order.order_id} has the client order ID {names.own_name(order)}"
        raise Refusal("NOT_FOUND", text, reason="IDS_DIFFER")
    return order


async def find_open(request: DialectRequest, id_parameter: str, name_parameter: str) -> c.Order:
    """The open order that a request is to cancel or amend. Raises: Refusal."""
    try:
        order = await _find(request, id_parameter, name_parameter)
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            raise Refusal("ORDER_NOT_CANCELABLE", refusal.detail) from None
        raise
    if order.ord_status not in _OPEN:
        raise Refusal("ORDER_NOT_CANCELABLE", f"the order is already {order.ord_status}")
    return order


async def _query_order(request: DialectRequest) -> object:
    order = await _find(request, "orderId", "origClientOrderId")
    (row,) = await reports.orders_json(request, [order])
    return row


async def _open_orders(request: DialectRequest) -> object:
    return await reports.orders_json(request, await queries.open_orders(request))


async def _all_orders(request: DialectRequest) -> object:
    if paging.has_period(request):  # Binance then ignores `orderId`.
        others = {name: text for name, text in request.parameters.items() if name != "orderId"}
        request = request._replace(parameters=others)
    entries = [
        (int(order.order_id), ms(order.created_at), ms(order.updated_at), order)
        async for order in queries.orders(request)
        if not reports.was_rejected(order)
    ]
    rows = paging.history_rows(request, entries)
    body = await reports.orders_json(request, paging.select(request, rows, "orderId"))
    cutoff = (await queries.own_states(request)).orders_cutoff()
    since_ns = paging.start_ns(request, rows, "orderId")
    return incomplete.account_list(request, body, "orders", cutoff, since_ns=since_ns)


# ---- cancels


async def cancel(
    request: DialectRequest, id_parameter: str, name_parameter: str, cancel_id_parameter: str
) -> JsonObject:
    """Cancel an order, and with it its list. Returns the response. Raises: Refusal."""
    statuses: tuple[str, ...] = _OPEN
    if "cancelRestrictions" in request.parameters:
        statuses = request.word("cancelRestrictions", _RESTRICTIONS)
    named_request = client_ids.with_cancel_id(request, cancel_id_parameter)
    order = await find_open(request, id_parameter, name_parameter)
    if order.ord_status not in statuses:
        text = f"the order is {order.ord_status}"
        raise Refusal("ORDER_NOT_CANCELABLE", text, reason="CANCEL_RESTRICTED")
    order = await named_request.perform(c.Order, f"DELETE {BY_ID}", {"order_id": order.order_id})
    cancel_id = request.parameters.get(cancel_id_parameter)
    if order.link_id is None:
        return reports.canceled_json(order, cancel_id)
    link = await linked.find(request, order.link_id)
    report = reports.canceled_json(order, cancel_id, link)
    return report | reports.canceled_list_json(link, cancel_id)


async def _cancel_order(request: DialectRequest) -> object:
    return await cancel(request, "orderId", "origClientOrderId", "newClientOrderId")


async def _cancel_open_orders(request: DialectRequest) -> object:
    """Answer with each canceled order and list. Those that were filled meanwhile are left out."""
    if not queries.may_read(request):
        body = {"account": queries.own_account(request), "symbol": request.parameters["symbol"]}
        await request.perform(c.Canceled, "POST /v1/orders/cancel", body=body)
        return []
    before = await queries.open_orders(request)
    if not before:
        raise Refusal("ORDER_NOT_CANCELABLE", "there are no open orders")
    body = {"account": before[0].account, "symbol": before[0].symbol}
    await request.perform(c.Canceled, "POST /v1/orders/cancel", body=body)
    after = [
        await request.perform(c.Order, f"GET {BY_ID}", {"order_id": one.order_id})
        async for one in in_steps(before)
    ]
    canceled = [one for one in after if one.ord_status == "CANCELED"]
    links = await linked.links_of(request, canceled)
    rows = [
        reports.canceled_json(one, None)
        async for one in in_steps(canceled)
        if one.link_id not in links
    ]
    return rows + [reports.canceled_list_json(link, None) for link in links.values()]


ENTRY_PARAMETERS: Final = f"{order_terms.PARAMETERS} newOrderRespType"
ORDERS: Final = {
    "POST /api/v3/order": Operation(_enter_order, "symbol side type", ENTRY_PARAMETERS),
    "POST /api/v3/order/test": Operation(
        _test_order, "symbol side type", f"{ENTRY_PARAMETERS} computeCommissionRates"
    ),
    "GET /api/v3/order": Operation(_query_order, "symbol", "orderId origClientOrderId"),
    "DELETE /api/v3/order": Operation(
        _cancel_order, "symbol", "orderId origClientOrderId newClientOrderId cancelRestrictions"
    ),
    "GET /api/v3/openOrders": Operation(_open_orders, takes="symbol"),
    "DELETE /api/v3/openOrders": Operation(_cancel_open_orders, "symbol"),
    "GET /api/v3/allOrders": Operation(_all_orders, "symbol", "orderId startTime endTime limit"),
}
