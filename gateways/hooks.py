"""The points at which a test venue changes what a gateway does.

The methods here are the defaults, which change nothing. `gateways/testvenue` overrides them. Most
hooks run once, when a server or a connection is created, so they cost an order nothing. The
directories `api`, `http` and `grpc` each add their own hooks, in a file of the same name.
"""

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Callable

    from oms.messages.commands import OrderCommand
    from oms.messages.views import Directory
    from oms.venue.link.commands import VenueLink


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


NO_HOOKS: Final = Hooks()
