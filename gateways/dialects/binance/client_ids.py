"""Finds orders by Binance's client order IDs, which are unique only among the open orders.

The operations for orders and lists call this module. `names.py` describes how an ID that is used
again is stored. Everything here follows from the account's events, so all gateways agree.
"""

import os
from collections.abc import Awaitable, Callable, Sequence
from typing import Final

import msgspec

from oms.gateways.api import access
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import names
from oms.gateways.dialects.table import DialectRequest
from oms.messages.order import OrderState

_ATTEMPTS: Final = 3
_SEED_BYTES: Final = 8
_NO_ANSWER: Final = ("UNAVAILABLE", "OUTCOME_UNKNOWN")


async def find(request: DialectRequest, name: str) -> c.Order:
    """The newest order with this ID. The result is final for earlier requests. Raises: Refusal."""
    order_ids = []
    try:
        query = {"client_order_id": name}
        order = await request.perform(c.Order, "GET /v1/orders/by-client-order-id", query=query)
        order_ids = [int(order.order_id)] if names.own_name(order) == name else []
    except Refusal as refusal:
        if refusal.code in _NO_ANSWER:
            raise
        # Otherwise the log does not know the ID, or has repeated the rejection of its request.
    known = await _last_users(request, name)
    order_ids += [one.order_id for one in known if names.shown(one.client_order_id) == name]
    if not order_ids:
        raise Refusal("NOT_FOUND", f"no accepted order has the client order ID {name}")
    return await queries.find_order(request, max(order_ids))


async def submit[T: (c.Order, c.Link)](
    request: DialectRequest, own_names: Sequence[str], send: Callable[[list[str]], Awaitable[T]]
) -> T:
    """Call `send` with unused IDs for the venue. An empty text is no ID. Raises: Refusal.

    The gateway does not know the IDs of rejected requests. If the log has one of them, nothing is
    entered, and the request is sent again with other tags.
    """
    for attempt in range(_ATTEMPTS):
        stored = [name and await _unused(request, name, attempt) for name in own_names]
        seq_before = request.call.venue.seq
        try:
            result = await send(stored)
        except Refusal as refusal:
            is_used = refusal.is_replayed or refusal.code == "CLIENT_ORDER_ID_USED"
            if not (is_used and any(own_names)):
                raise
        else:
            if not any(own_names) or _last_seq(result) > seq_before:  # It is no repeat.
                return result
    raise Refusal("CLIENT_ORDER_ID_USED", "the client order ID is used by another request")


def _last_seq(result: c.Order | c.Link) -> int:
    orders = linked.orders_of(result) if isinstance(result, c.Link) else [result]
    return max(int(one.seq) for one in orders)


def with_cancel_id(request: DialectRequest, parameter: str) -> DialectRequest:
    """Make the log record the client's ID for a cancel, if it has sent one. Raises: Refusal."""
    name = request.parameters.get(parameter)
    if name is None:
        return request
    names.check(parameter, name)
    cancel_id = names.tagged(name, os.urandom(_SEED_BYTES))
    return request._replace(call=msgspec.structs.replace(request.call, cancel_id=cancel_id))


async def _unused(request: DialectRequest, name: str, attempt: int) -> str:
    """Equal requests at the same time get the same result at first. Raises: Refusal."""
    known = await _last_users(request, name)
    if _open_order(known, name):
        await queries.catch_up(request)  # The order may have ended at another gateway.
        known = await _last_users(request, name)
    if order := _open_order(known, name):
        text = f"the open order {order.order_id} has the client order ID {name}"
        raise Refusal("CLIENT_ORDER_ID_USED", text)
    if attempt:
        return names.tagged(name, os.urandom(_SEED_BYTES))
    return names.tagged(name, b"%d" % max(one.order_id for one in known)) if known else name


async def _last_users(request: DialectRequest, name: str) -> list[OrderState]:
    """The last order that got this ID without a suffix, and the last one with a suffix."""
    venue, asker = request.call.venue, request.call.asker
    states = await venue.accounts.orders_of(asker, venue.names.own_account(asker))
    tagged = (one for one in states.with_suffix(name) if access.may_see(venue.names, asker, one))
    found = states.named(venue.names.sharing(asker), name), next(tagged, None)
    return [one for one in found if one is not None]


def _open_order(orders: Sequence[OrderState], name: str) -> OrderState | None:
    holders = (one for one in orders if names.shown(one.client_order_id) == name)
    return next((one for one in holders if not one.is_over), None)
