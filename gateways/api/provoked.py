"""Injects the faults `refuse` and `unknown` into the routes that enter, cancel or change orders.

The HTTP and gRPC servers of a test venue use these routes, and so do the dialects. A request that
is rejected here never reaches the log, because the API has error codes that the log lacks.
"""

from typing import Final

import msgspec

from oms.faults.kinds import REASONS, Wish
from oms.faults.wishes import Wishes
from oms.gateways.api.calls import Answer, Call, Route
from oms.gateways.api.fault_subjects import Subject, subject_of
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time

INJECTED: Final = "injected fault; nothing was sent"
_KINDS: Final = {  # The values are those of `Wish.of`.
    "POST /v1/orders": "order",
    "POST /v1/links": "order",
    "DELETE /v1/orders/{order_id}": "cancel",
    "DELETE /v1/orders/by-client-order-id": "cancel",
    "DELETE /v1/links/{link_id}": "cancel",
    "PATCH /v1/orders/{order_id}": "replace",
    "PATCH /v1/orders/by-client-order-id": "replace",
}


def with_faults(route: Route, wishes: Wishes) -> Route:
    """The same route, with the faults that tests request for its kind of request."""
    kind = _KINDS.get(f"{route.method} {route.path}")
    if kind is None:
        return route

    async def handle(call: Call) -> Answer:
        if kind != "order":
            wishes.update_order_faults()
        wish = await _take(wishes, call, kind) if wishes.queue else None
        if wish is None:
            return await route.handle(call)
        if wish.fault == "refuse":
            raise Refusal(wish.reason, INJECTED)
        try:
            await route.handle(call)
        except Refusal as refusal:  # The client must not learn this outcome either.
            raise _unknown(call) from refusal
        raise _unknown(call)

    return msgspec.structs.replace(route, handle=handle)


async def _take(wishes: Wishes, call: Call, kind: str) -> Wish | None:
    """Remove and return the oldest fault that can happen to this request."""
    session_id, subject = call.asker.session_id, Subject()
    waiting = [wish for wish in wishes.waiting_for(session_id) if wish.of == kind]
    if any(wish.order or wish.reason in REASONS for wish in waiting):
        subject = await subject_of(call, kind)

    def is_meant(wish: Wish) -> bool:
        if wish.of != kind or (wish.reason in REASONS and not subject.has_effect):
            return False
        return wish.order is None or wishes.order_id_of(wish) in subject.order_ids

    return wishes.take(session_id, is_meant)


def _unknown(call: Call) -> Refusal:
    certain_at = write_time(call.venue.requests.log_ns())
    text = f"injected fault; query the order after {certain_at}"
    return Refusal("OUTCOME_UNKNOWN", text, certain_at=certain_at)
