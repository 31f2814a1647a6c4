"""Attaches fault injection to an OUCH or FIX gateway. The hooks of HTTP and gRPC extend it."""

import asyncio
from collections.abc import Collection
from pathlib import Path

from oms.datadir import paper_mark
from oms.gateways.hooks import Hooks
from oms.gateways.testvenue.faults import FaultInjector, LogOut, Outlet, SessionOf
from oms.gateways.testvenue.missing_close import MissingClose
from oms.messages.commands import OrderCommand
from oms.messages.views import Directory
from oms.runtime.process_log import Log
from oms.testvenue.faults.kinds import REASONS, FaultRequest
from oms.venue.link.commands import VenueLink


class FaultHooks(Hooks):
    """The hooks of the gateway `name`, in the test venue whose directory is `data`."""

    injects_faults = True
    reasons: Collection[str] = REASONS  # A fault can reject a request for these reasons.

    def __init__(self, protocol: str, log: Log, data: Path, name: str) -> None:
        self._data = data
        self._injector = FaultInjector(protocol, log, data / "run", name)
        self._injector.reasons = self.reasons
        self._close = MissingClose(data)
        self._is_paper = paper_mark.read(data) is not None
        self.edit_commands = self._edit_on_paper if self._is_paper else self._injector.submit

    def _edit_on_paper(self, session_id: int, commands: list[OrderCommand]) -> None:
        commands[:] = map(self._close.marked, commands)
        self._injector.submit(session_id, commands)

    def use_link(self, link: VenueLink) -> None:
        link.watch_events(self._watch_on_paper if self._is_paper else self._injector.read_events)

    def _watch_on_paper(self, data: bytes) -> None:
        self._close.read_events(data)
        self._injector.read_events(data)

    async def open(self) -> None:
        await self._injector.open()

    def use_directory(self, directory: Directory) -> None:
        self._injector.use_directory(directory)
        self._close.use_directory(directory)

    def wrap_transport(
        self, transport: asyncio.Transport, session_of: SessionOf, log_out: LogOut
    ) -> asyncio.Transport:
        return self._injector.outlet(transport, session_of, log_out)

    def close_reason(self, transport: object) -> str:
        if isinstance(transport, Outlet) and transport.is_closed_by_fault:
            return "the venue closed the connection because of an injected fault"
        return ""

    def wants_pending_report(self, session_id: int, reserved_count: int) -> bool:
        if not self._injector.queue:
            return False
        waiting = list(filter(_is_pending, self._injector.waiting_for(session_id)))
        return len(waiting) > reserved_count or any(request.rate for request in waiting)

    def take_pending_report(self, session_id: int) -> bool:
        return self._injector.take(session_id, _is_pending) is not None


def _is_pending(request: FaultRequest) -> bool:
    return request.fault == "pending"
