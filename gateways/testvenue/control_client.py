"""Sends a request to the control process of a test venue, and returns its reply.

Called by the routes of `/v1/test` and `/v1/demo`. A request is sent at most once. If no reply
arrives after it was sent, the outcome is reported as unknown.
"""

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Final

from oms.gateways.api.schema.problems import Refusal
from oms.testvenue import control_socket
from oms.testvenue.controls import Reply, Request

START_WITHIN_S: Final = 30.0
STARTS_MAX: Final = 3  # for one request: an idle process may just be exiting
_RETRY_S: Final = 0.02


class ControlClient:
    """`start` starts the control process unless it is running, and returns its process ID."""

    def __init__(self, socket: Path, start: Callable[[], int]) -> None:
        self._socket = socket
        self._start = start

    @property
    def may_be_running(self) -> bool:
        return self._socket.exists()

    async def ask(self, request: Request, within_s: float) -> Reply:
        """Ask the control process, which is started if necessary. Raises: Refusal."""
        try:
            async with asyncio.timeout(START_WITHIN_S):
                connection = await self._connect_or_start()
        except OSError as error:
            reason = str(error) or f"it was not ready within {START_WITHIN_S:.0f} s"
            detail = f"the control process did not start: {reason}; see logs/control.log"
            raise Refusal("UNAVAILABLE", detail) from None
        try:
            return await control_socket.exchange(connection, request, Reply, within_s)
        except control_socket.NoReply:
            detail = "the control process did not reply; check with GET /v1/test/processes"
            raise Refusal("OUTCOME_UNKNOWN", detail) from None

    async def ask_if_running(self, request: Request, within_s: float) -> Reply | None:
        """Ask whichever process is listening, or return None. Raises: OSError."""
        connection = await asyncio.wait_for(control_socket.connect(self._socket), within_s)
        if connection is None:
            return None
        return await control_socket.exchange(connection, request, Reply, within_s)

    async def _connect_or_start(self) -> control_socket.Streams:
        pids: set[int] = set()
        while (connection := await control_socket.connect(self._socket)) is None:
            if len(pids) > STARTS_MAX:
                raise ChildProcessError("it exits immediately")
            pids.add(await asyncio.to_thread(self._start))
            await asyncio.sleep(_RETRY_S)
        return connection
