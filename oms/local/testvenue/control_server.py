"""Serves the controls of a test venue at a Unix socket, for the venue's HTTP gateways.

It runs in the control process (`oms/local/companions/control.py`), or in `oms demo`, which adds the
requests of the console. Controls are carried out one at a time, in the order of their arrival. A
control that has waited too long is refused, and one that has begun is finished before the server
closes.
"""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

import msgspec

from oms.local.testvenue.controls import Controls
from oms.testvenue import control_socket
from oms.testvenue.controls import SOCKET, Reply, Request

PEER_WITHIN_S: Final = 10.0  # for a gateway to send its request, or to close the connection
REQUEST_BYTES_MAX: Final = 1 << 20  # A request contains the body of an HTTP request.
_OF_DEMO: Final = "demo-"

Record = Callable[[Request, Reply], None]


class ControlServer:
    """`demo` answers the requests that only a demo has. `record` receives each finished control."""

    def __init__(
        self,
        controls: Controls,
        *,
        demo: Mapping[str, Callable[[], object]],
        record: Record = lambda _request, _reply: None,
    ) -> None:
        self._controls = controls
        self._demo = demo
        self._record = record
        self._turn = asyncio.Lock()
        self._worker = ThreadPoolExecutor(max_workers=1, thread_name_prefix="control")
        self._serving: set[asyncio.Task[None]] = set()
        self._used_s = time.monotonic()
        self._is_closing = False

    @property
    def idle_s(self) -> float:
        """For how long the server has had no connection."""
        return 0.0 if self._serving else time.monotonic() - self._used_s

    @contextlib.asynccontextmanager
    async def listening(self, run: Path) -> AsyncIterator[None]:
        """Listen in `run`, the directory of the pid files, until the end of the block."""
        with self._worker:
            try:
                async with control_socket.listening(run / SOCKET, self._accept, REQUEST_BYTES_MAX):
                    yield
            finally:
                self._is_closing = True
                await asyncio.gather(*self._serving)

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self._is_closing:
            writer.close()
            return
        task = asyncio.create_task(self._serve(reader, writer))
        self._serving.add(task)
        task.add_done_callback(self._serving.discard)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer):
            writer.write(control_socket.GREETING)
            try:
                line = await asyncio.wait_for(reader.readline(), PEER_WITHIN_S)
                request = msgspec.json.decode(line, type=Request)
            except OSError, ValueError:  # The gateway has gone, or is of another release.
                return
            if request.control.startswith(_OF_DEMO):
                result = self._demo.get(request.control, lambda: None)()
                control_socket.send(writer, Reply(result=msgspec.Raw(msgspec.json.encode(result))))
            else:
                await self._take_turn(request, reader, writer)
                self._used_s = time.monotonic()

    async def _take_turn(
        self, request: Request, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        try:
            async with asyncio.timeout(request.begin_within_ms / 1_000):
                await self._turn.acquire()
        except TimeoutError:
            control_socket.send(
                writer, Reply(code="UNAVAILABLE", detail="an earlier control is still running")
            )
            return
        try:
            if self._is_closing:
                control_socket.send(
                    writer, Reply(code="UNAVAILABLE", detail="the venue is being stopped")
                )
                return
            run = asyncio.get_running_loop().run_in_executor
            reply = await run(self._worker, self._controls.carry_out, request)
            control_socket.send(writer, reply)
            if reply.is_deferred:
                with contextlib.suppress(OSError):
                    await asyncio.wait_for(reader.read(1), PEER_WITHIN_S)
                reply = await run(self._worker, self._controls.finish, request)
            self._record(request, reply)
        finally:
            self._turn.release()
