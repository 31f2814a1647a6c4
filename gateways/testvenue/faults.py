"""Fault injection at a gateway: receives the requests of tests, and disturbs a client's responses.

`hooks.py` creates it, only in test venues, and the connections of each protocol use it. It
listens at a Unix socket in the venue's directory, so access to the directory is the permission to
use it. A fault affects one user or session, and the responses to all others pass unchanged.
"""

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import Final, cast
from weakref import WeakSet

import msgspec

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.messages.views import Directory
from oms.runtime.process_log import Log
from oms.testvenue import control_socket
from oms.testvenue.faults.files import FaultFiles, Filed
from oms.testvenue.faults.kinds import FAULTS, FaultRequest, InvalidFault, Reply, read_request
from oms.testvenue.faults.queue import FaultConnection, FaultQueue
from oms.testvenue.faults.responses import Passed

DIRECTORY_WITHIN_S: Final = 1.0  # to learn of a user whom another gateway has just added
_POLL_S: Final = 0.005
SessionOf = Callable[[], int]  # It returns the ID of the session that is logged in, or 0.
KindOfRequest = Callable[[], str]  # It returns the kind of the request that is being answered.
LogOut = Callable[[], bool]  # It has the contract of `FaultConnection.log_out`.


class FaultInjector(FaultQueue):
    """The faults that tests have requested at a gateway, and its connections."""

    def __init__(self, protocol: str, log: Log, run: Path, name: str) -> None:
        self._files = FaultFiles(run)
        super().__init__(protocol, self._files)
        self.connections: WeakSet[FaultConnection] = WeakSet()
        self._log = log
        self._name = name
        self._path = run / f"{name}.sock"
        self._directory_version = 0
        self._seen_tickets: set[str] = set()
        self._server: asyncio.AbstractServer | None = None  # until the process ends

    async def open(self) -> None:
        """Listen for requests, a line each. If that fails, clients are served all the same."""
        try:
            self._resume()
            self._server = await control_socket.listen_until_exit(self._path, self._serve_test)
        except (OSError, ValueError) as error:
            self._log.warning("nothing_provoked", reason=str(error))

    def _resume(self) -> None:
        """Queue the faults that already wait for this gateway."""
        for filed in self._files.waiting():
            if self._name in filed.gateways or self._protocol in filed.protocols:
                self._queue_filed(filed)

    def update_order_faults(self) -> None:
        """A gateway misses the request for a fault while it is suspended or not ready."""
        tickets = self._files.tickets()
        unseen, self._seen_tickets = tickets - self._seen_tickets, tickets
        for filed in self._files.waiting(unseen):
            if self._protocol in filed.protocols:
                with contextlib.suppress(
                    InvalidFault
                ):  # The queue is full; the test gets an error.
                    self._queue_filed(filed)

    def _queue_filed(self, filed: Filed) -> None:
        self.add(read_request(filed.request, self._protocol, [filed.request.reason.upper()]))

    async def _serve_test(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, ValueError):  # the test has gone, or sends no line
            answer = await self._answer(await reader.readline())
            control_socket.send(writer, answer)
            await writer.drain()
        writer.close()

    async def _answer(self, line: bytes) -> Reply:
        try:
            request = msgspec.json.decode(line, type=FaultRequest)
        except msgspec.DecodeError as error:
            return Reply(why_not=str(error))
        if request.is_for_all and request.is_question:
            return Reply(
                session_ids=tuple(
                    sorted({connection.connected_id for connection in self.connections} - {0})
                )
            )
        if request.is_for_all:
            self.cancel_all()
            return Reply(does=FAULTS["none"].does)
        for _ in range(int(DIRECTORY_WITHIN_S / _POLL_S)):
            if self._directory_version >= request.directory_version:
                break
            await asyncio.sleep(_POLL_S)
        reply = self.accept(request, list(self.connections))
        if not request.is_question and not reply.why_not:
            self._log.info("provoked", user=request.user.strip().upper(), fault=request.fault)
        return reply

    def use_directory(self, directory: Directory) -> None:
        super().use_directory(directory)
        self._directory_version = directory.version

    def outlet(
        self,
        transport: asyncio.Transport,
        session_of: SessionOf,
        log_out: LogOut = lambda: False,
        kind_of_request: KindOfRequest = lambda: "",
    ) -> asyncio.Transport:
        outlet = Outlet(self, transport, session_of, log_out, kind_of_request)
        self.connections.add(outlet)
        return cast("asyncio.Transport", outlet)


class Outlet(FaultConnection):
    """A client's transport, whose writing and closing can be disturbed.

    Writes that wait behind a delay meet their own faults only when the delay is over. If the client
    disconnects meanwhile, those faults therefore stay in the queue.
    """

    def __init__(
        self,
        faults: FaultQueue,
        transport: asyncio.Transport,
        session_of: SessionOf,
        log_out: LogOut,
        kind_of_request: KindOfRequest,
    ) -> None:
        self._faults = faults
        self._transport = transport
        self._session_of = session_of
        self._log_out = log_out
        self._kind_of_request = kind_of_request
        self._halves_next_write = False
        self._timer: asyncio.TimerHandle | None = None  # Nothing is written until it expires.
        self._until_s = 0.0
        self._delayed = b""  # This response has had its fault.
        self._behind: deque[bytes] = deque()
        self._behind_bytes = 0
        self._is_over = False
        self.is_closed_by_fault = False

    def __getattr__(self, name: str) -> object:
        return getattr(self._transport, name)

    @property
    def connected_id(self) -> int:
        return 0 if self._is_over or self._transport.is_closing() else self._session_of()

    def log_out(self) -> bool:
        return self._log_out()

    def close_within_next_write(self) -> None:
        self._halves_next_write = True

    def write(self, data: bytes) -> None:
        if self._is_over:
            return
        if self._halves_next_write:
            self.do(Passed(data[: len(data) // 2], ends=True))
            return
        if self._timer is None and not self._faults.queue:
            self._transport.write(data)
            return
        self._behind.append(data)
        self._behind_bytes += len(data)
        self._write_behind()
        if self._behind_bytes > SEND_BUFFER_BYTES_MAX:
            self._transport.abort()

    def _write_behind(self) -> None:
        while self._behind and self._timer is None and not self._transport.is_closing():
            data = self._behind.popleft()
            passed = self._faults.pass_on(self._session_of(), data, self._kind_of_request())
            self._behind_bytes -= len(data) - len(passed.rest)
            if passed.rest:
                self._behind.appendleft(passed.rest)
            self.do(passed)

    def do(self, passed: Passed) -> None:
        """Write what is due now, and hold the rest. A delay never shortens an earlier one."""
        if passed.now:
            self._transport.write(passed.now)
        self._delayed += passed.then
        if passed.logs_out:  # The session may be in the middle of a write.
            asyncio.get_running_loop().call_soon(self._log_out_if_connected)
        if passed.ends:
            self._is_over = self.is_closed_by_fault = True
            self._transport.close()
        elif passed.wait_ms:
            if self._timer is not None:
                self._timer.cancel()
            loop = asyncio.get_running_loop()
            self._until_s = max(self._until_s, loop.time() + passed.wait_ms / 1_000)
            self._timer = loop.call_at(self._until_s, self._end_delay)

    def _log_out_if_connected(self) -> None:
        if self.connected_id:
            self._log_out()

    def _end_delay(self) -> None:
        self._timer, delayed, self._delayed = None, self._delayed, b""
        if delayed and not self._transport.is_closing():  # The client may have given up.
            self._transport.write(delayed)
        self._write_behind()
        if self._is_over:
            self.close()

    def close(self) -> None:
        """Close, after held bytes were written."""
        self._is_over = True
        if self._timer is None:
            self._transport.close()
