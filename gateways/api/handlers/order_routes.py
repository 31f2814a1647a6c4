"""The routes of orders and executions.

Part of the table in `routes.py`. Requests name an order by its number or by one of the user's ids.
"""

from typing import Final, TypeVar

import msgspec

from oms.gateways.api.calls import Answer, Call, NoParameters, Route, WithDeadline, read_deadline
from oms.gateways.api.entry import link_members
from oms.gateways.api.handlers import final_lookup, links
from oms.gateways.api.handlers.idempotency import KEY_PARAMETER, default_id
from oms.gateways.api.handlers.order_life import order_life
from oms.gateways.api.handlers.order_lists import (
    ExecutionsWanted,
    OrdersWanted,
    list_executions,
    list_orders,
)
from oms.gateways.api.handlers.rejections import RejectionsWanted, list_rejections
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.fields import ClientOrderId
from oms.gateways.api.schema.problems import Refusal
from oms.messages.enums import Entitlement

_R = TypeVar("_R", c.OrderEntry, c.OrderChange, c.LinkEntry)


class NamedOrder(WithDeadline, frozen=True, kw_only=True):
    """An order by one of the user's own ids."""

    client_order_id: ClientOrderId


class NamedOrderWanted(NamedOrder, frozen=True, kw_only=True):
    """A query by client order ID. Its deadline is that of the request that it asks about."""


async def _enter(call: Call) -> Answer:
    """Place an order.

    Returns the order after matching, with status 201. A repeated request with the same
    `client_order_id` places no second order, and returns the first order with status 200. With
    `take_profit` or `stop_loss`, the order becomes the entry of a link, and has a `link_id`.
    """
    entry = in_time(call, call.expect(c.OrderEntry))
    name = entry.client_order_id or default_id(call)
    bracket = link_members.of_order(entry, name)
    if bracket is None:
        order, is_repeat = await call.venue.order_commands.enter(call.asker, entry, name)
    else:
        link, is_repeat = await links.enter(call.venue, call.asker, bracket)
        if link.entry is None:
            raise Refusal("NOT_FOUND", f"the entry of link {link.link_id} is no longer kept")
        order = link.entry
    return Answer(order, 200 if is_repeat else 201, is_repeat)


def in_time(call: Call, request: _R) -> _R:
    """Shorten the time within which a request may take effect to that of its call."""
    if request.enter_within_ms <= call.within_ms:
        return request
    return msgspec.structs.replace(request, enter_within_ms=call.within_ms)


async def _look(call: Call) -> Answer:
    """Get an order by its order ID."""
    return Answer(await _order(call))


async def _look_by_name(call: Call) -> Answer:
    """Get an order by its client order ID.

    The ID can be that of the order's entry or of an accepted modification. The ID of a rejected
    request returns its rejection, or status 404 with its `reason`. Status 404 proves that a request
    had no effect only if the response has `is_final` set to true.
    """
    wanted = call.expect(NamedOrderWanted)
    venue, name = call.venue, wanted.client_order_id
    if wanted.deadline is None:
        return Answer(await final_lookup.find(venue, call.asker, name))
    deadline_ns = read_deadline(wanted.deadline)
    return Answer(await final_lookup.find_or_rule_out(venue, call.asker, name, deadline_ns))


async def _life(call: Call) -> Answer:
    """List an order's events.

    Returns the same messages as the WebSocket channel `orders`. The order must have been entered
    on the current or previous trading day.
    """
    return Answer(await order_life(call.venue, call.asker, await _order(call)))


async def _change(call: Call) -> Answer:
    """Modify an open order.

    Omitted fields keep their values, except for `min_qty`. Set a new `client_order_id` to make
    the request safe to repeat.
    """
    order = await order_to_change(call)
    change = in_time(call, call.expect(c.OrderChange))
    order, is_repeat = await call.venue.order_commands.change(call.asker, order, change)
    return Answer(order, is_repeat=is_repeat)


async def _cancel(call: Call) -> Answer:
    """Cancel an order by its order ID.

    Cancels the remaining quantity. Canceling an order that is already canceled also succeeds.
    """
    order = await order_to_change(call)
    return Answer(
        await call.venue.order_commands.cancel(call.asker, order, call.within_ms, call.cancel_id)
    )


async def _cancel_by_name(call: Call) -> Answer:
    """Cancel an order by its client order ID.

    Cancels the remaining quantity. Canceling an order that is already canceled also succeeds.
    """
    return await _cancel(call)


async def order_to_change(call: Call) -> c.Order:
    """The order that a request to cancel or change names. Raises: Refusal."""
    return await _order(call, is_target=True)


async def _order(call: Call, *, is_target: bool = False) -> c.Order:
    """The order that the request names; `is_target`: it is to be changed. Raises: Refusal."""
    if isinstance(call.parameters, NamedOrder):
        name = call.parameters.client_order_id
        return await call.venue.orders.by_name(call.asker, name, is_target=is_target)
    return await call.venue.orders.by_id(
        call.asker, id_in_path(call, "order_id"), reads=not is_target
    )


def id_in_path(call: Call, variable: str) -> int:
    """The order ID or link ID in the request's path. Raises: Refusal."""
    text = call.path[variable]
    if not text.isascii() or not text.isdigit() or len(text) > 20:
        raise Refusal("NOT_FOUND", f"{variable} must be a number, not {text!r}")
    return int(text)


async def _cancel_all(call: Call) -> Answer:
    """Cancel all open orders of an account.

    Cancels the matching orders of every user and protocol, and responds when all are canceled.
    """
    request = call.expect(c.MassCancel)
    return Answer(
        c.Canceled(await call.venue.order_commands.cancel_all(call.asker, request, call.within_ms))
    )


ENTRY_PROBLEMS: Final = ("CLIENT_ORDER_ID_USED", "TOO_LATE", "OUTCOME_UNKNOWN", "UNAVAILABLE")
CHANGE_PROBLEMS: Final = (*ENTRY_PROBLEMS, "NOT_FOUND", "ORDER_NOT_CANCELABLE")
_BY_ID: Final = "/v1/orders/{order_id}"
_BY_NAME: Final = "/v1/orders/by-client-order-id"


def _changes(path: str, parameters: type[NoParameters]) -> tuple[Route, Route]:
    """The routes that change and cancel an order."""
    return (
        Route(
            "PATCH", path, _change, c.Order, takes=c.OrderChange, parameters=parameters,
            needs=Entitlement.ENTER, counts_as="orders", problems=CHANGE_PROBLEMS,
        ),
        Route(
            "DELETE", path, _cancel_by_name if path == _BY_NAME else _cancel, c.Order,
            parameters=parameters,
            needs=Entitlement.CANCEL, counts_as="cancels", problems=CHANGE_PROBLEMS,
        ),
    )  # fmt: skip


_OF_DAY: Final = ("NOT_OFFERED",)
ORDER_ROUTES: Final = (
    Route(
        "POST", "/v1/orders", _enter, c.Order, takes=c.OrderEntry, needs=Entitlement.ENTER,
        counts_as="orders", statuses=(201, 200), problems=ENTRY_PROBLEMS, headers=(KEY_PARAMETER,),
        parameters=WithDeadline,
    ),
    Route(
        "GET", "/v1/orders", list_orders, c.Orders,
        parameters=OrdersWanted, needs=Entitlement.READ, problems=_OF_DAY,
    ),
    Route(
        "POST", "/v1/orders/cancel", _cancel_all, c.Canceled, takes=c.MassCancel,
        needs=Entitlement.CANCEL, counts_as="cancels", parameters=WithDeadline,
        problems=("TOO_LATE", "OUTCOME_UNKNOWN", "UNAVAILABLE"),
    ),
    Route(
        "GET", _BY_NAME, _look_by_name, c.Order,
        parameters=NamedOrderWanted, problems=("NOT_FOUND", "OUTCOME_UNKNOWN", "UNAVAILABLE"),
    ),
    *_changes(_BY_NAME, NamedOrder),
    Route("GET", _BY_ID, _look, c.Order, needs=Entitlement.READ, problems=("NOT_FOUND",)),
    *_changes(_BY_ID, WithDeadline),
    Route(
        "GET", f"{_BY_ID}/events", _life, c.OrderEvents,
        needs=Entitlement.READ, problems=("NOT_FOUND", "NOT_OFFERED", "CAPACITY"),
    ),
    Route(
        "GET", "/v1/executions", list_executions, c.Executions,
        parameters=ExecutionsWanted, needs=Entitlement.READ, problems=_OF_DAY,
    ),
    Route(
        "GET", "/v1/rejections", list_rejections, c.Rejections,
        parameters=RejectionsWanted, needs=Entitlement.READ,
    ),
)  # fmt: skip
