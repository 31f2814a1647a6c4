"""Injects faults into the responses of gRPC calls.

The library does not expose connections, so a fault affects calls. A call that loses its connection
ends with the status UNAVAILABLE and without error details, as it does after a real disconnect. A
user counts as connected while a `Trade` or `Watch` call is open.
"""

import asyncio
import contextlib
from collections.abc import Callable, Iterator
from typing import Final

from grpc import StatusCode
from grpc.aio import ServicerContext

from oms.gateways.api.calls import Route
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.grpc.hooks import GrpcHooks, StreamOutlet
from oms.gateways.testvenue.api_faults import INJECTED, with_faults
from oms.gateways.testvenue.api_hooks import ApiFaultHooks
from oms.gateways.testvenue.faults import FaultInjector, SessionOf
from oms.gateways.testvenue.missing_close import MissingClose
from oms.messages.commands import OrderCommand
from oms.testvenue.faults.kinds import FAULTS, REASONS, FaultRequest, waits_for
from oms.testvenue.faults.queue import FaultConnection
from oms.testvenue.faults.refusals import refused
from oms.testvenue.faults.responses import Passed

_CLOSED: Final = "injected fault; the connection was closed"


class GrpcFaultHooks(ApiFaultHooks, GrpcHooks):
    """Attaches fault injection to a gRPC gateway."""

    def wrap_route(self, route: Route) -> Route:
        return with_faults(route, self._injector)

    async def before_grpc_response(self, session_of: SessionOf, context: ServicerContext) -> None:
        """Delay or lose the response of a unary call. Raises: grpc.aio's AbortError."""
        if not self._injector.queue or not (session_id := session_of()):
            return
        request = self._injector.take(session_id, _is_of_response)
        if request is not None and FAULTS[request.fault].ends:
            await context.abort(StatusCode.UNAVAILABLE, _CLOSED)
        elif request is not None:
            await asyncio.sleep(request.ms / 1_000)

    def grpc_stream(self, session_id: int, context: ServicerContext) -> StreamOutlet:
        close = self._close if self._is_paper else None
        return DisturbedOutlet(self._injector, session_id, context, close)


class DisturbedOutlet(StreamOutlet, FaultConnection):
    """The messages of one streaming call, which faults can delay or cut off."""

    def __init__(
        self,
        injector: FaultInjector,
        session_id: int,
        context: ServicerContext,
        close: MissingClose | None,
    ) -> None:
        super().__init__(context)
        self._close = close
        self._injector = injector
        self._session_id = session_id
        self._end_call: Callable[[], None] | None = None  # It is set while the call is open.
        self._until_s = 0.0
        self._cut = asyncio.Event()

    @contextlib.contextmanager
    def connected(self, end_call: Callable[[], None]) -> Iterator[None]:
        """Let the faults `cut` and `stall` reach the call. `end_call` ends its loop of writes."""
        self._end_call = end_call
        self._injector.connections.add(self)
        try:
            yield
        finally:
            self._end_call = None

    @property
    def connected_id(self) -> int:
        return 0 if self._end_call is None or self._cut.is_set() else self._session_id

    def with_fault(
        self, command: OrderCommand, withdraw: Callable[[], None]
    ) -> tuple[OrderCommand, bool]:
        """The command, marked for rejection if a fault waits for it, and whether a fault hides its
        outcome from the client.

        Raises: Refusal, after calling `withdraw`, if the log has no code for the fault's reason.
        """
        if self._close is not None:
            command = self._close.marked(command)
        request = self._injector.take_for_command(self._session_id, command)
        if request is None or request.fault == "unknown":
            return command, request is not None
        if request.reason in REASONS:
            return refused(command, REASONS[request.reason]), False
        withdraw()
        raise Refusal(request.reason, INJECTED)

    def do(self, passed: Passed) -> None:
        now_s = asyncio.get_running_loop().time()
        self._until_s = max(self._until_s, now_s + passed.wait_ms / 1_000)
        if passed.ends and self._end_call is not None:
            self._cut.set()
            self._end_call()

    async def write(self, message: bytes, *, is_response: bool = False) -> None:
        await self._wait()
        if is_response and self.connected_id and self._injector.queue:
            request = self._injector.take(self._session_id, _is_of_response)
            if request is not None:
                self.do(Passed(wait_ms=request.ms, ends=FAULTS[request.fault].ends))
                await self._wait()
        if not self._cut.is_set():
            await self._context.write(message)

    async def _wait(self) -> None:
        loop = asyncio.get_running_loop()
        while not self._cut.is_set() and loop.time() < self._until_s:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._cut.wait(), self._until_s - loop.time())

    async def abort_if_cut(self) -> None:
        """Raises: grpc.aio's AbortError."""
        if self._cut.is_set():
            await self._context.abort(StatusCode.UNAVAILABLE, _CLOSED)


def _is_of_response(request: FaultRequest) -> bool:
    return waits_for(request) == "response"
