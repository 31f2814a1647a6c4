"""Binance's two ways to change an order: a cancel followed by a new order, and a reduction.

The table in `dialect.py` includes `REPLACE`.
"""

from collections.abc import Awaitable
from decimal import Decimal
from http import HTTPStatus
from typing import Final, NamedTuple

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.handlers.idempotency import generated_id
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import queries
from oms.gateways.dialects.binance import client_ids, errors, filters, names, orders, reports
from oms.gateways.dialects.table import DialectRequest, Operation, Response

_STOPS_ON_FAILURE: Final = {"STOP_ON_FAILURE": True, "ALLOW_FAILURE": False}
_FAILED: Final = {"code": -2022, "msg": "Order cancel-replace failed."}
_PARTLY_FAILED: Final = {"code": -2021, "msg": "Order cancel-replace partially failed."}


class _Step(NamedTuple):
    """The outcome of one half of a cancel-replace."""

    result: str
    response: JsonObject | None


async def _cancel_replace(request: DialectRequest) -> object:
    stops_on_failure = request.word("cancelReplaceMode", _STOPS_ON_FAILURE)
    if request.parameters.get("orderRateLimitExceededMode", "DO_NOTHING") != "DO_NOTHING":
        detail = "must be DO_NOTHING at this venue"
        raise wrong_field("orderRateLimitExceededMode", detail, code="NOT_OFFERED")
    new = await orders.read_new_order(request)
    await filters.check_order(request, new.body)
    cancel = await _attempt(
        request,
        "DELETE /api/v3/order",
        orders.cancel(
            request, "cancelOrderId", "cancelOrigClientOrderId", "cancelNewClientOrderId"
        ),
    )
    entry = _Step("NOT_ATTEMPTED", None)
    if cancel.result == "SUCCESS" or not stops_on_failure:
        entry = await _attempt(request, "POST /api/v3/order", orders.enter(request, new))
    data = {
        "cancelResult": cancel.result,
        "newOrderResult": entry.result,
        "cancelResponse": cancel.response,
        "newOrderResponse": entry.response,
    }
    if cancel.result == entry.result == "SUCCESS":
        return data
    if "SUCCESS" in {cancel.result, entry.result}:
        return Response(HTTPStatus.CONFLICT, _PARTLY_FAILED | {"data": data})
    return Response(HTTPStatus.BAD_REQUEST, _FAILED | {"data": data})


async def _attempt(request: DialectRequest, operation: str, step: Awaitable[JsonObject]) -> _Step:
    """Carry out a half, whose errors are those of the operation with that name.

    Raises: Refusal, because an invalid parameter or an unknown outcome ends the whole request.
    """
    try:
        return _Step("SUCCESS", await step)
    except Refusal as refusal:
        if refusal.code in {"MALFORMED", "MISSING", "OUTCOME_UNKNOWN"}:
            raise
        return _Step("FAILURE", errors.translate_error(refusal, operation, request.parameters)[1])


async def _reduce(request: DialectRequest) -> object:
    quantity, new_name = (
        queries.amount(request, "newQty"),
        request.parameters.get("newClientOrderId"),
    )
    if new_name is not None:
        names.check("newClientOrderId", new_name)
    order = await orders.find_open(request, "orderId", "origClientOrderId")
    _check_reduction(order, quantity)
    old_name = names.own_name(order)

    async def send(stored_names: list[str]) -> c.Order:
        body = {"order_qty": queries.plain(quantity), "client_order_id": stored_names[0] or None}
        path = {"order_id": order.order_id}
        return await request.perform(c.Order, f"PATCH {orders.BY_ID}", path, body=body)

    name = "" if new_name == old_name else new_name or generated_id(b"")
    amended = await client_ids.submit(request, [name], send)
    return {
        "transactTime": queries.ms(amended.updated_at),
        "executionId": int(amended.seq),
        "amendedOrder": reports.amended_json(amended, old_name),
    }


def _check_reduction(order: c.Order, quantity: Decimal) -> None:
    if order.link_id:
        raise Refusal("NOT_OFFERED", "an order of a list cannot be amended at this venue")
    if not quantity:
        raise wrong_field("newQty", "must be greater than 0", code="BAD_QUANTITY")
    if quantity >= Decimal(order.order_qty):
        cause = "NOTHING_CHANGES" if quantity == Decimal(order.order_qty) else "QUANTITY_GROWS"
        detail = f"must be less than the order's quantity {order.order_qty}"
        raise errors.wrong_parameter("newQty", detail, cause)


REPLACE: Final = {
    "POST /api/v3/order/cancelReplace": Operation(
        _cancel_replace,
        "symbol side type cancelReplaceMode",
        f"{orders.ENTRY_PARAMETERS} cancelOrderId cancelOrigClientOrderId cancelNewClientOrderId"
        " cancelRestrictions orderRateLimitExceededMode",
    ),
    errors.REDUCE: Operation(
        _reduce, "symbol newQty", "orderId origClientOrderId newClientOrderId", counts_as="orders"
    ),
}
