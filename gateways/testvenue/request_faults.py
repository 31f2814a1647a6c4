"""Injects faults into HTTP requests before they are carried out, in the REST API and the dialects.

The server wraps its routes and dialects with these functions, only in test venues. A fault applies
to a request as the client sent it, after its login, however many routes a dialect calls for it. It
raises a Refusal, which each API then sends in its own error format.
"""

from collections.abc import Mapping
from typing import Final

import msgspec

from oms.gateways.api.calls import Answer, Call, Route, Shared
from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.endpoint import ANYBODY
from oms.gateways.dialects.table import Dialect, DialectRequest, Operation
from oms.gateways.testvenue.api_faults import (
    INJECTED,
    hide_outcome,
    request_kind,
    takes_unknown,
    with_faults,
    with_refusals,
)
from oms.gateways.testvenue.connection_faults import keyless_session
from oms.testvenue.faults.kinds import (
    CANCEL_REPLACE,
    CHANGING_KINDS,
    REASONS,
    FaultRequest,
    is_aimed_at,
)
from oms.testvenue.faults.queue import FaultQueue

_LIMITED: Final = "injected fault; the rate limit is exceeded for another {} s"


class RequestFaults:
    """The faults of one gateway's requests."""

    def __init__(self, faults: FaultQueue, shared: Shared) -> None:
        self._faults = faults
        self._shared = shared

    def in_route(self, route: Route) -> Route:
        """The same route of the REST API, with faults."""
        faults = self._faults
        kind, disturbed = request_kind(route.method, route.path), with_faults(route, faults)

        async def handle(call: Call) -> Answer:
            if faults.is_active and not isinstance(call.who, Refusal):
                self._admit(faults, call.asker.session_id, kind)
            return await disturbed.handle(call)

        return msgspec.structs.replace(route, handle=handle)

    def in_dialect(self, dialect: Dialect) -> Dialect:
        """The same dialect, with faults in each of its operations."""
        faults = self._faults
        routes = {
            is_replace: {
                f"{route.method} {route.path}": with_refusals(route, faults, is_replace=is_replace)
                for route in ROUTES
            }
            for is_replace in (False, True)
        }

        def disturb(operations: Mapping[str, Operation]) -> dict[str, Operation]:
            return {
                name: self._in_operation(faults, name, operation, routes)
                for name, operation in operations.items()
            }

        return dialect._replace(public=disturb(dialect.public), private=disturb(dialect.private))

    def _in_operation(
        self,
        faults: FaultQueue,
        name: str,
        operation: Operation,
        routes: Mapping[bool, Mapping[str, Route]],
    ) -> Operation:
        """The key of `routes` is whether they serve a replace."""
        method, path = name.split()
        refusing_routes = routes[request_kind(method, path) in {"replace", CANCEL_REPLACE}]
        is_refusable = request_kind(method, path) in CHANGING_KINDS

        async def carry_out(request: DialectRequest) -> object:
            if callable(operation.answer):
                return await operation.answer(request)
            return operation.answer

        async def answer(request: DialectRequest) -> object:
            if not faults.is_active:  # The routes also look for faults that were filed meanwhile.
                return await carry_out(request._replace(routes=refusing_routes))
            call, kind = request.call, request_kind(method, path, request.parameters)
            session_id = call.asker.session_id
            if call.who is ANYBODY:
                session_id = keyless_session(call.venue.names, call.peer)
            self._admit(faults, session_id, kind)
            if takes_unknown(faults, session_id, kind):
                await hide_outcome(call, carry_out(request))
            attempts = _Attempts()
            watched = {key: attempts.watch(route) for key, route in refusing_routes.items()}
            try:
                response = await carry_out(request._replace(routes=watched))
            except Refusal:
                if is_refusable and not attempts.count:
                    _refuse_unsent(faults, session_id, kind)
                raise
            if is_refusable and not attempts.count:
                _refuse_unsent(faults, session_id, kind)
            return response

        return operation._replace(answer=answer)

    def _admit(self, faults: FaultQueue, session_id: int, kind: str) -> None:
        """Apply a rate limit, or the rejection of a read. Raises: Refusal."""
        wait_s = faults.rate_limit_s(session_id, kind, self._shared.clock.monotonic_ns())
        if wait_s:
            raise Refusal("TOO_MANY_REQUESTS", _LIMITED.format(wait_s), retry_after_s=wait_s)
        if kind == "read":
            fault_request = faults.take(
                session_id,
                lambda fault_request: (fault_request.fault, fault_request.of) == ("refuse", kind),
            )
            if fault_request is not None:
                raise Refusal(fault_request.reason, INJECTED)


def _refuse_unsent(faults: FaultQueue, session_id: int, kind: str) -> None:
    """Apply a reason of the gateway to a request that a dialect has ended itself. Raises: Refusal.

    Such a request, for example one with a duplicate ID, has met no route and has had no effect.
    """

    def is_meant(fault_request: FaultRequest) -> bool:
        is_of_gateway = fault_request.fault == "refuse" and fault_request.reason not in REASONS
        return is_of_gateway and fault_request.order is None and is_aimed_at(fault_request, kind)

    if (fault_request := faults.take(session_id, is_meant)) is not None:
        raise Refusal(fault_request.reason, INJECTED)


class _Attempts:
    """The changes that a dialect attempts for one request of a client.

    A dialect answers some rejections with another attempt, which would hide an injected one. A
    second attempt therefore meets the same fault.
    """

    def __init__(self) -> None:
        self.count = 0
        self._injected: dict[object, Refusal] = {}

    def watch(self, route: Route) -> Route:
        if route.method == "GET":
            return route

        async def handle(call: Call) -> Answer:
            self.count += 1
            symbol = getattr(call.body, "symbol", None)
            subject = route.method, route.path, symbol, *call.path.values()
            if subject in self._injected:
                raise self._injected[subject]
            try:
                return await route.handle(call)
            except Refusal as refusal:
                if refusal.detail == INJECTED:
                    self._injected[subject] = refusal
                raise

        return msgspec.structs.replace(route, handle=handle)
