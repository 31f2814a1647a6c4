"""Faults on demand by HTTP: refuses orders, and finds the user of a connection.

Called by the server, only in venues made for tests.
"""

from typing import Final

import msgspec

from oms.gateways.api.calls import Answer, Call, Route, Shared, identify
from oms.gateways.api.problems import CODES, Refusal
from oms.gateways.api.text import write_time
from oms.gateways.provoked import Provoked

_ENTERS: Final = (("POST", "/v1/orders"), ("POST", "/v1/links"))


def with_faults(route: Route, provoked: Provoked) -> Route:
    """The route; if it enters orders, with the faults that tests ask for."""
    if (route.method, route.path) not in _ENTERS:
        return route
    provoked.reasons = CODES

    async def handle(call: Call) -> Answer:
        wish = provoked.take_order(call.asker.user.name)
        if wish is not None and wish.fault == "refuse":
            raise Refusal(wish.reason, "injected fault; nothing was sent")
        answer = await route.handle(call)
        if wish is not None:
            certain_at = write_time(call.venue.requests.log_ns())
            text = f"injected fault; query the order after {certain_at}"
            raise Refusal("OUTCOME_UNKNOWN", text, certain_at=certain_at)
        return answer

    return msgspec.structs.replace(route, handle=handle)


def user_of(shared: Shared, headers: dict[bytes, bytes]) -> str:
    """The user of a request with these headers. Signatures are not checked."""
    who, _ = identify(shared, headers, "", "", b"", "")
    if isinstance(who, Refusal):
        return headers.get(b"quorate-user", b"").decode("latin-1")
    return who.asker.user.name
