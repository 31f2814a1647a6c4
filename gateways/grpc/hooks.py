"""The points at which a test venue changes what a gRPC gateway does.

The classes here are the defaults, which change nothing. `gateways/testvenue` overrides them.
"""

import contextlib
from collections.abc import Callable
from typing import Final

from grpc.aio import ServicerContext

from oms.gateways.api.hooks import ApiHooks
from oms.messages.commands import OrderCommand


class GrpcHooks(ApiHooks):
    """The hooks of a gRPC gateway."""

    async def before_grpc_response(
        self, session_of: Callable[[], int], context: ServicerContext
    ) -> None:
        """Delay or abort a unary call. `session_of` returns 0 if the caller is unknown."""

    def grpc_stream(self, session_id: int, context: ServicerContext) -> StreamOutlet:
        del session_id
        return StreamOutlet(context)


NO_GRPC_HOOKS: Final = GrpcHooks()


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
