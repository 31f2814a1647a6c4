"""Attaches fault injection, `/v1/test` and `/v1/demo` to an HTTP gateway."""

import asyncio
from collections.abc import Sequence
from functools import partial
from typing import Final

from starlette.types import Receive, Scope, Send

from oms.datadir import control_on_demand, paper_mark
from oms.datadir.drill_mark import MarkReader
from oms.gateways.api.calls import Route
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.service import ApiService
from oms.gateways.api.venue_facts import Simulation
from oms.gateways.dialects.table import Dialect
from oms.gateways.http.endpoint import login_of
from oms.gateways.http.hooks import DemoControl, HttpHooks
from oms.gateways.http.protocol import LatestRequest
from oms.gateways.testvenue.api_hooks import ApiFaultHooks
from oms.gateways.testvenue.connection_faults import ConnectionFaults
from oms.gateways.testvenue.control_client import ControlClient
from oms.gateways.testvenue.control_routes import ControlRoutes
from oms.gateways.testvenue.midnight_hold import MidnightHold
from oms.gateways.testvenue.request_faults import RequestFaults
from oms.testvenue.controls import NULL, SOCKET, Request
from oms.venue.timetable import paper_days

DEMO_TIMEOUT_S: Final = 2.0


class HttpFaultHooks(ApiFaultHooks, HttpHooks):
    """A venue on several hosts has faults, but no control process."""

    def simulation(self) -> Simulation:
        facts, drill = super().simulation(), MarkReader(self._data).read
        return facts._replace(
            drill=drill,
            paper=paper_mark.read(self._data),
            # A drill prints a remedy of its own.
            symbol_advice=lambda: facts.symbol_advice() if drill() is None else "",
        )

    def use_api(self, service: ApiService) -> None:
        self._shared = service.shared
        self._connections = ConnectionFaults(self._injector, service.shared, service.streams)
        self._requests = RequestFaults(self._injector, service.shared)
        paper = service.venue.paper
        is_scheduled = partial(paper_days.is_followed, self._data)
        self._hold = MidnightHold(service.venue, paper.symbols, is_scheduled) if paper else None
        self._controls: ControlClient | None = None
        if control_on_demand.is_offered(self._data):
            start = partial(control_on_demand.start, self._data)
            self._controls = ControlClient(self._data / "run" / SOCKET, start)

    def wrap_route(self, route: Route) -> Route:
        route = self._requests.in_route(route)
        return route if self._hold is None else self._hold.in_route(route)

    def wrap_dialect(self, dialect: Dialect) -> Dialect:
        dialect = self._requests.in_dialect(dialect._replace(has_safeguards=False))
        return dialect if self._hold is None else self._hold.in_dialect(dialect)

    def extra_routes(self) -> Sequence[Route]:
        return () if self._controls is None else ControlRoutes(self._controls).routes

    def wrap_http_transport(
        self, transport: asyncio.Transport, latest: LatestRequest
    ) -> asyncio.Transport:
        return self._connections.outlet(transport, latest)

    def wrap_messages(self, scope: Scope, receive: Receive, send: Send) -> tuple[Receive, Send]:
        return self._connections.around_messages(scope, receive, send)

    async def ask_demo(self, control: DemoControl, scope: Scope) -> bytes:
        """The process of `oms demo` is its venue's control process."""
        if self._controls is None or not self._controls.may_be_running:
            return bytes(NULL)
        login_of(self._shared, scope)
        try:
            reply = await self._controls.ask_if_running(Request(control=control), DEMO_TIMEOUT_S)
        except OSError:
            raise Refusal("UNAVAILABLE", "the demo is not responding") from None
        return bytes(NULL if reply is None else reply.result)
