"""Injects the faults `refuse` and `unknown` into the routes that enter, cancel or change orders.

The HTTP and gRPC servers of a test venue use these routes, and so do the dialects. A request that
is rejected here never reaches the log, because the API has error codes that the log lacks.
"""

import contextlib
from collections.abc import Awaitable, Mapping
from typing import Final, NoReturn

import msgspec

from oms.gateways.api.calls import Answer, Call, Route
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.testvenue.fault_subjects import Subject, subject_of
from oms.testvenue.faults.kinds import (
    CANCEL_AND_CLOSE,
    CANCEL_REPLACE,
    REASONS,
    REQUESTS,
    FaultRequest,
    is_aimed_at,
)
from oms.testvenue.faults.queue import FaultQueue

INJECTED: Final = "injected fault; nothing was sent"
_REFUSABLE: Final = {  # The values are those of `FaultRequest.of`.
    "POST /v1/orders": "order",
    "POST /v1/links": "order",
    "POST /v1/orders/cancel": "cancel",
    "DELETE /v1/orders/{order_id}": "cancel",
    "DELETE /v1/orders/by-client-order-id": "cancel",
    "DELETE /v1/links/{link_id}": "cancel",
    "PATCH /v1/orders/{order_id}": "replace",
    "PATCH /v1/orders/by-client-order-id": "replace",
}
_PARTS_OF_ORDER_PATHS: Final = frozenset(("order", "orders", "openOrders", "orderList", "links"))
_PARTS_OF_OTHER_PATHS: Final = frozenset(("test", "admin"))  # Binance's test order enters nothing.


def request_kind(method: str, path: str, parameters: Mapping[str, str] | None = None) -> str:
    """The kind of a request to any of the APIs, or an empty string if it has none.

    A kind is a value of `FaultRequest.of`, CANCEL_REPLACE or CANCEL_AND_CLOSE. The path can have
    variables or their values.
    """
    if method in {"GET", "HEAD"}:
        return "read"
    parts = set(path.split("/"))
    if method == "DELETE" and "positions" in parts:  # Alpaca closes a position with an order.
        cancels = (parameters or {}).get("cancel_orders", "").lower() == "true"
        return CANCEL_AND_CLOSE if cancels else "order"
    if not parts & _PARTS_OF_ORDER_PATHS or parts & _PARTS_OF_OTHER_PATHS:
        return ""
    if method in {"PATCH", "PUT"}:
        return "replace"
    if "cancelReplace" in parts:
        return CANCEL_REPLACE
    return "cancel" if method == "DELETE" or "cancel" in parts else "order"


def with_faults(route: Route, faults: FaultQueue) -> Route:
    """The same route, with the faults `refuse` and `unknown` for its kind of request."""
    kind = request_kind(route.method, route.path)
    if kind not in REQUESTS:
        return route
    refusing = with_refusals(route, faults)

    async def handle(call: Call) -> Answer:
        if faults.queue and takes_unknown(faults, call.asker.session_id, kind):
            await hide_outcome(call, route.handle(call))
        return await refusing.handle(call)

    return msgspec.structs.replace(route, handle=handle)


def with_refusals(route: Route, faults: FaultQueue, *, is_replace: bool = False) -> Route:
    """The same route, with the fault `refuse`.

    With `is_replace`, a dialect calls the route for a client's replace. If it does that with a
    cancel and a new order, the cancel takes the faults for a replace, and not those for any cancel.
    """
    kind = _REFUSABLE.get(f"{route.method} {route.path}")
    if kind is None:
        return route
    aim = "replace" if is_replace and kind == "cancel" else kind

    async def handle(call: Call) -> Answer:
        if kind != "order":
            faults.update_order_faults()
        request = await _take_refusal(faults, call, kind, aim) if faults.queue else None
        if request is not None:
            raise Refusal(request.reason, INJECTED)
        return await route.handle(call)

    return msgspec.structs.replace(route, handle=handle)


async def _take_refusal(faults: FaultQueue, call: Call, kind: str, aim: str) -> FaultRequest | None:
    """Return the oldest `refuse` fault that happens to this request."""

    def is_for_kind(request: FaultRequest) -> bool:
        is_for_this_step = request.of == kind and request.order is not None
        return request.fault == "refuse" and (request.of == aim or is_for_this_step)

    session_id, subject = call.asker.session_id, Subject()
    waiting = filter(is_for_kind, faults.waiting_for(session_id))
    if any(request.order or request.reason in REASONS for request in waiting):
        subject = await subject_of(call, kind)

    def is_meant(request: FaultRequest) -> bool:
        if not is_for_kind(request) or (request.reason in REASONS and not subject.has_effect):
            return False
        return request.order is None or faults.order_id_of(request) in subject.order_ids

    return faults.take(session_id, is_meant)


def takes_unknown(faults: FaultQueue, session_id: int, kind: str) -> bool:
    """Whether the fault `unknown` happens to a request. An older `refuse` fault goes first."""
    single_faults = (
        request.fault
        for request in faults.waiting_for(session_id)
        if request.fault in {"refuse", "unknown"}
        and is_aimed_at(request, kind)
        and not (request.rate or request.order)
    )
    if next(single_faults, "") == "refuse":
        return False
    taken = faults.take(
        session_id, lambda request: request.fault == "unknown" and is_aimed_at(request, kind)
    )
    return taken is not None


async def hide_outcome(call: Call, outcome: Awaitable[object]) -> NoReturn:
    """Let a request finish, and tell its client nothing. Raises: Refusal."""
    with contextlib.suppress(Refusal):  # The client must not learn of a rejection either.
        await outcome
    certain_at = write_time(call.venue.requests.log_ns())
    text = f"injected fault; query the order after {certain_at}"
    raise Refusal("OUTCOME_UNKNOWN", text, certain_at=certain_at)
