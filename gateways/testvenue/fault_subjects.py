"""Finds out what a request to the API is about, before a fault rejects it.

`api_faults.py` uses it, only in test venues. The venue's own reasons never apply to a repeated
request or to one that names no open order, so such a request leaves the fault waiting.
"""

from functools import partial
from typing import NamedTuple

from oms.gateways.api.calls import Call
from oms.gateways.api.entry import link_members
from oms.gateways.api.handlers.idempotency import default_id
from oms.gateways.api.handlers.order_routes import id_in_path, order_to_change
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.messages.enums import Side


class Subject(NamedTuple):
    """The open orders that a request names, and whether the request could have any effect."""

    order_ids: frozenset[int] = frozenset()
    has_effect: bool = False


async def subject_of(call: Call, kind: str) -> Subject:
    """`kind` is a value of `Wish.of`. A request that is invalid has no effect."""
    try:
        if kind == "order":
            return Subject(has_effect=not await _is_repeat(call))
        if isinstance(call.body, c.MassCancel):  # It names no order, so it has no `order_ids`.
            return Subject(has_effect=await _matches_open_order(call, call.body))
        order_ids = await _open_order_ids(call)
        is_repeat = kind == "replace" and await _is_repeat(call)
    except Refusal as refusal:
        if refusal.code in {"UNAVAILABLE", "OUTCOME_UNKNOWN"}:  # The request was not sent.
            raise Refusal("UNAVAILABLE", "the venue did not respond; nothing was sent") from None
        return Subject()
    return Subject(order_ids, has_effect=bool(order_ids) and not is_repeat)


async def _is_repeat(call: Call) -> bool:
    body = call.body
    if isinstance(body, c.LinkEntry):
        name = link_members.of_link(body, partial(default_id, call)).members[0].name
    elif isinstance(body, c.OrderEntry):
        name = body.client_order_id or default_id(call)
    else:
        name = call.expect(c.OrderChange).client_order_id or ""
    return bool(name) and await call.venue.orders.is_known(call.asker, name)


async def _matches_open_order(call: Call, request: c.MassCancel) -> bool:
    venue = call.venue
    account_id = venue.accounts.id_of(call.asker, request.account, reads=False)
    instrument_id = venue.instrument_id(request.symbol)
    states = await venue.accounts.orders_of(call.asker, account_id)
    return any(
        instrument_id in {0, order.instrument_id}
        and request.side in {None, "BUY" if order.side == Side.BUY else "SELL"}
        for order in states.open_orders()
    )


async def _open_order_ids(call: Call) -> frozenset[int]:
    if "link_id" not in call.path:
        order = await order_to_change(call)
        is_open = order.ord_status not in {"FILLED", "CANCELED", "EXPIRED", "REJECTED"}
        return frozenset((int(order.order_id),) if is_open else ())
    link_id = id_in_path(call, "link_id")
    async for states in call.venue.orders.search(call.asker, link_id, reads=False):
        if orders := states.of_link(link_id):
            return frozenset(order.order_id for order in orders if not order.is_over)
    return frozenset()
