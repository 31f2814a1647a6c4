"""The routes under `/v1/test`, with which an administrator controls a test venue.

The gateway checks the caller and the request, and the venue's control process does the work. On any
other venue, the server answers these paths with 404 before it looks at the caller.
"""

import asyncio
import re
from typing import Final, TypeVar

import msgspec

from oms.gateways.api.calls import Answer, Call, Route
from oms.gateways.api.roles import Role, require_administration, require_role
from oms.gateways.api.schema.contract import Fault
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.testvenue.control_client import ControlClient
from oms.gateways.testvenue.counterparty_routes import CounterpartyRoutes
from oms.gateways.testvenue.path_routes import PathRoutes
from oms.testvenue.controls import (
    Control,
    FaultRequest,
    InjectedFault,
    Process,
    Processes,
    ProcessRequest,
    Reply,
    Request,
)

BEGIN_WITHIN_MS: Final = 30_000  # how long a control waits for earlier controls
REPLY_WITHIN_S: Final = 120.0
CATCH_UP_S: Final = 10.0
_POLL_S: Final = 0.002
_PROBLEMS: Final = (
    "FORBIDDEN", "ADMINISTRATION_OFF", "NOT_FOUND", "CONTROL_FAILED", "OUTCOME_UNKNOWN",
)  # fmt: skip
_T = TypeVar("_T", bound=msgspec.Struct)


class ControlRoutes:
    """The routes. Without a `client`, they can only be described."""

    def __init__(self, client: ControlClient | None) -> None:
        self._client = client
        offered = (*_PROBLEMS, "NOT_OFFERED")
        of_process = (*offered, "WRONG_STATE")
        self.routes = (
            Route("GET", "/v1/test/processes", self._processes, Processes, problems=_PROBLEMS),
            Route("POST", "/v1/test/reset", self._reset, Processes, problems=offered),
            Route(
                "POST", "/v1/test/provoke", self._provoke, InjectedFault, takes=FaultRequest,
                problems=(*_PROBLEMS, "WRONG_STATE"),
            ),
            Route(
                "POST", "/v1/test/kill", self._kill, Process, takes=ProcessRequest,
                problems=of_process,
            ),
            Route(
                "POST", "/v1/test/restart", self._restart, Process, takes=ProcessRequest,
                statuses=(200, 202), problems=of_process,
            ),
            *CounterpartyRoutes(self._ask, (*_PROBLEMS, "WRONG_STATE")).routes,
            *PathRoutes(self._ask, of_process).routes,
        )  # fmt: skip

    async def _processes(self, call: Call) -> Answer:
        """List the processes of a test venue.

        The response follows the completion of all earlier test controls. Only for administrators.
        """
        return await self._ask(call, "processes", Processes)

    async def _reset(self, call: Call) -> Answer:
        """Reset a test venue.

        Starts stopped processes, cancels pending faults, price paths and open orders, and restores
        the configured cash, shares, limits, permissions and phases. Users and accounts that were
        added later remain, without cash and shares. Tokens stay valid. Only for administrators.
        """
        return await self._ask(call, "reset", Processes)

    async def _provoke(self, call: Call) -> Answer:
        """Inject a fault into one user's connection to a test venue.

        The fault occurs once, or at `rate` until the fault `none` ends it. With `count`, the
        request only returns how often the fault has happened. Only for administrators.
        """
        return await self._ask(call, "provoke", InjectedFault)

    async def _kill(self, call: Call) -> Answer:
        """Kill a process of a test venue.

        Sends SIGKILL, and responds when the process has exited. It does not wait for a new leader.
        The gateway that carries the request cannot be killed. Only for administrators.
        """
        return await self._ask(call, "kill", Process)

    async def _restart(self, call: Call) -> Answer:
        """Restart a process of a test venue.

        Stops the process if it is running, starts it, and responds when it is ready. The gateway
        that carries the request responds first, with status 202, and is ready again when
        `GET /v1/test/processes` succeeds. Only for administrators.
        """
        return await self._ask(call, "restart", Process)

    async def _ask(self, call: Call, control: Control, kind: type[_T]) -> Answer:
        assert self._client is not None
        require_administration(call)
        require_role(call.asker, Role.ADMINISTRATOR)
        request = Request(
            control=control,
            gateway=call.venue.gateway,
            user=call.asker.user.name.strip(" \0"),
            directory_version=call.venue.names.directory.version,
            begin_within_ms=BEGIN_WITHIN_MS,
            process=call.body.process if isinstance(call.body, ProcessRequest) else "",
            fault=call.body if isinstance(call.body, FaultRequest) else None,
            body=msgspec.Raw(msgspec.json.encode(call.body)),
            path_id=_path_id(call),
        )
        reply = await self._client.ask(request, REPLY_WITHIN_S)
        if reply.code:
            errors = (Fault(f"/{reply.field}", reply.detail),) if reply.field else ()
            detail = f"{reply.field}: {reply.detail}" if reply.field else reply.detail
            raise Refusal(reply.code, detail, errors=errors, reason=reply.reason or None)
        await _catch_up(call, reply)
        result = msgspec.json.decode(reply.result, type=kind)
        return Answer(result, 202 if reply.is_deferred else 200)


def _path_id(call: Call) -> int:
    """Return the ID of the price path in the URL, or 0 for a route that has none."""
    text = call.path.get("path_id", "0")
    if not re.fullmatch(r"[0-9]{1,18}", text):
        raise Refusal("NOT_FOUND", "the ID of a price path is a number")
    return int(text)


async def _catch_up(call: Call, reply: Reply) -> None:
    """Wait until this gateway shows the effect of a control to the caller's next request."""
    venue = call.venue
    for _ in range(int(CATCH_UP_S / _POLL_S)):
        version = venue.names.directory.version
        if venue.seq >= reply.event_seq and version >= reply.directory_version:
            return
        await asyncio.sleep(_POLL_S)
    detail = f"the control took effect, but gateway {venue.gateway} has not received the result"
    raise Refusal("CONTROL_FAILED", detail)
