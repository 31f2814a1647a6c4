"""Sends a request to the control process of a test venue, and returns its reply.

Called by the routes of `/v1/test` and `/v1/demo`. A request is sent at most once. If no reply
arrives after it was sent, the outcome is reported as unknown.
"""

import asyncio
import contextlib
from collections.abc import Callable
from pathlib import Path
from typing import Final

import msgspec

from oms.gateways.api.problems import Refusal
from oms.runtime.system import short_socket_path
from oms.testvenue.controls import GREETING, Reply, Request

START_WITHIN_S: Final = 30.0
STARTS_MAX: Final = 3  # for one request: an idle process may just be exiting
_RETRY_S: Final = 0.02
_REPLY_BYTES_MAX: Final = 16 << 20

_Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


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
            return await _exchange(connection, request, within_s)
        except (OSError, ValueError):
            detail = "the control process did not reply; check with GET /v1/test/processes"
            raise Refusal("OUTCOME_UNKNOWN", detail) from None

    async def ask_if_running(self, request: Request, within_s: float) -> Reply | None:
        """Ask whichever process is listening, or return None. Raises: OSError, ValueError."""
        connection = await asyncio.wait_for(self._connect(), within_s)
        return None if connection is None else await _exchange(connection, request, within_s)

    async def _connect_or_start(self) -> _Connection:
        pids: set[int] = set()
        while (connection := await self._connect()) is None:
            if len(pids) > STARTS_MAX:
                raise ChildProcessError("it exits immediately")
            pids.add(await asyncio.to_thread(self._start))
            await asyncio.sleep(_RETRY_S)
        return connection

    async def _connect(self) -> _Connection | None:
        """A connection on which a process has sent its greeting, or None."""
        with contextlib.ExitStack() as unless_greeted:
            with contextlib.suppress(FileNotFoundError, ConnectionError):
                with short_socket_path(self._socket) as name:
                    reader, writer = await asyncio.open_unix_connection(
                        name, limit=_REPLY_BYTES_MAX
                    )
                unless_greeted.callback(writer.close)
                if await reader.readline() == GREETING:
                    unless_greeted.pop_all()
                    return reader, writer
            return None


async def _exchange(connection: _Connection, request: Request, within_s: float) -> Reply:
    reader, writer = connection
    with contextlib.closing(writer):
        writer.write(msgspec.json.encode(request) + b"\n")
        line = await asyncio.wait_for(reader.readline(), within_s)
        return msgspec.json.decode(line, type=Reply)
