"""The points at which a test venue changes what a gateway does.

The classes here are the defaults, which change nothing. `gateways/testvenue` overrides them. Most
hooks run once, when a server or a connection is created, so they cost an order nothing.
"""

import contextlib
from typing import TYPE_CHECKING, Final, Literal

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Callable, Sequence

    from grpc.aio import ServicerContext
    from starlette.types import Receive, Scope, Send

    from oms.gateways.api.calls import Route
    from oms.gateways.api.service import ApiService
    from oms.gateways.dialects.table import Dialect
    from oms.gateways.http.protocol import LatestRequest
    from oms.link.commands import VenueLink
    from oms.messages.commands import OrderCommand
    from oms.messages.views import Directory

DemoControl = Literal["demo-audit", "demo-last-kill", "demo-kill"]


class Hooks:
    """The hooks of one gateway."""

    # If set, it receives a session's ID and commands on OUCH or FIX, and may replace commands.
    edit_commands: Callable[[int, list[OrderCommand]], None] | None = None
    # Unless it is set, the gateway skips the hooks that would run for each FIX or gRPC request.
    injects_faults = False

    # ---- every gateway

    def use_link(self, link: VenueLink) -> None:
        """Receive the link before it delivers any event."""

    async def open(self) -> None:
        """Start, once the event loop is running."""

    def use_directory(self, directory: Directory) -> None:
        """Receive the venue's users and sessions after each change."""

    # ---- OUCH and FIX

    def wrap_transport(
        self,
        transport: asyncio.Transport,
        session_of: Callable[[], int],
        log_out: Callable[[], bool],
    ) -> asyncio.Transport:
        """Return the transport to which a new connection writes."""
        del session_of, log_out
        return transport

    def close_reason(self, transport: object) -> str:
        """Return why the hooks closed a transport, or an empty string if they did not."""
        del transport
        return ""

    def wants_pending_report(self, session_id: int, reserved_count: int) -> bool:
        """Return whether the session's next FIX request should reserve a pending report."""
        del session_id, reserved_count
        return False

    def take_pending_report(self, session_id: int) -> bool:
        """Return whether to send a reserved pending report."""
        del session_id
        return False

    # ---- HTTP and gRPC

    def use_api(self, service: ApiService) -> None:
        """Receive the API before any of the following hooks is called."""

    def wrap_route(self, route: Route) -> Route:
        return route

    def wrap_dialect(self, dialect: Dialect) -> Dialect:
        return dialect

    def extra_routes(self) -> Sequence[Route]:
        return ()

    def wrap_http_transport(
        self, transport: asyncio.Transport, latest: LatestRequest
    ) -> asyncio.Transport:
        del latest
        return transport

    def wrap_messages(self, scope: Scope, receive: Receive, send: Send) -> tuple[Receive, Send]:
        del scope
        return receive, send

    async def ask_demo(self, control: DemoControl, scope: Scope) -> bytes:
        """Return the JSON response of `/v1/demo`. Raises: Refusal.

        Without a demo it is null, because a browser would report a 404 in its own console.
        """
        del control, scope
        return b"null"

    async def before_grpc_response(
        self, session_of: Callable[[], int], context: ServicerContext
    ) -> None:
        """Delay or abort a unary call. `session_of` returns 0 if the caller is unknown."""

    def grpc_stream(self, session_id: int, context: ServicerContext) -> StreamOutlet:
        del session_id
        return StreamOutlet(context)


NO_HOOKS: Final = Hooks()


class StreamOutlet:
    """Writes the messages of one streaming gRPC call."""

    def __init__(self, context: ServicerContext) -> None:
        self._context = context

    def connected(self, end_call: Callable[[], None]) -> contextlib.AbstractContextManager[None]:
        """Enclose the time in which the call is open. `end_call` ends its loop of writes."""
        del end_call
        return contextlib.nullcontext()

    def with_fault(
        self, command: OrderCommand, withdraw: Callable[[], None]
    ) -> tuple[OrderCommand, bool]:
        """Return the command to submit, and whether to hide its outcome. Raises: Refusal."""
        del withdraw
        return command, False

    async def write(self, message: bytes, *, is_response: bool = False) -> None:
        del is_response
        await self._context.write(message)

    async def abort_if_cut(self) -> None:
        """Abort the call if a fault has ended it."""
