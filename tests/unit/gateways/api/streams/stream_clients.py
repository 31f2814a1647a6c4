"""Clients for each transport of a stream. Each has a window of 64 KiB, and reads only on request.

A client collects the text of all that it receives, and classifies the stream's ending as the
manual does.
"""

import asyncio
import contextlib
import json
import socket
from enum import Enum, auto

import grpc
import websockets
import websockets.asyncio.client as ws

from oms.grpc.quorate_pb2_grpc import QuorateStub

WINDOW_BYTES = 65_536
WAIT_S = 60
_SMALL_WINDOW = (("grpc.http2.bdp_probe", 0), ("grpc.http2.lookahead_bytes", WINDOW_BYTES))


class Ending(Enum):
    COMPLETE = auto()  # The client is promised that it lacks nothing.
    RESUME = auto()
    REFUSED = auto()


class Client:
    def __init__(self):
        self.texts = []
        self.ending = None

    @property
    def text(self):
        return "\n".join(self.texts)

    async def read_until(self, is_enough=lambda _: False):
        """Read until a message is enough, or until the stream has ended."""
        async with asyncio.timeout(WAIT_S):
            while self.ending is None:
                received = await self._next()
                if isinstance(received, Ending):
                    self.ending = received
                    return
                self.texts.append(received)
                if is_enough(received):
                    return


def _narrow_socket(served):
    narrow = socket.socket()
    narrow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, WINDOW_BYTES // 2)  # Linux doubles it.
    narrow.connect(("127.0.0.1", served.server.port))
    return narrow


def _narrow_the_gateways_buffers(served):
    for connection in served.server._state.connections:
        accepted = connection.transport.get_extra_info("socket")
        accepted.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, WINDOW_BYTES // 2)


class WebSocket(Client):
    async def open(self, stack, served, path, *requests):
        headers = {"Authorization": f"Bearer {served.token}"}
        connecting = ws.connect(
            f"ws://127.0.0.1{path}",
            sock=_narrow_socket(served),
            additional_headers=headers,
            max_queue=1,
            ping_interval=None,
        )
        self._socket = await connecting
        stack.callback(self._socket.transport.abort)
        _narrow_the_gateways_buffers(served)
        for request in requests:
            await self._socket.send(json.dumps(request, separators=(",", ":")))
        return self

    async def _next(self):
        try:
            return await self._socket.recv(decode=True)
        except websockets.ConnectionClosed as closed:
            code = closed.rcvd.code if closed.rcvd else 1006
            return {1001: Ending.RESUME, 1006: Ending.RESUME, 4008: Ending.RESUME}[code]


class EventSource(Client):
    async def open(self, stack, served, target, headers):
        self._reader, writer = await asyncio.open_connection(sock=_narrow_socket(served))
        stack.callback(writer.close)
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        writer.write(f"GET {target} HTTP/1.1\r\nhost: 127.0.0.1\r\n{lines}\r\n".encode())
        head = await asyncio.wait_for(self._reader.readuntil(b"\r\n\r\n"), WAIT_S)
        _narrow_the_gateways_buffers(served)
        if b"text/event-stream" not in head:
            self.texts.append((await self._reader.read(WINDOW_BYTES)).decode())
            self.ending = Ending.REFUSED
        return self

    async def _next(self):
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            size = int(await self._reader.readuntil(b"\r\n"), 16)
            return (await self._reader.readexactly(size + 2)).decode() if size else Ending.COMPLETE
        return Ending.RESUME


class GrpcCall(Client):
    async def open(self, stack, served, method, *requests):
        channel = grpc.aio.insecure_channel(served.address, _SMALL_WINDOW)
        stub = QuorateStub(await stack.enter_async_context(channel))
        self.call = getattr(stub, method)(metadata=tuple(served.metadata.items()))
        for request in requests:
            await self.call.write(request)
        return self

    async def _next(self):
        with contextlib.suppress(grpc.aio.AioRpcError):
            if (message := await self.call.read()) is not grpc.aio.EOF:
                return str(message)
        status, details = (await self.call.code()).name, await self.call.details()
        if status == "OK" or details.startswith("a new trading day has begun"):
            return Ending.COMPLETE
        return {"UNAVAILABLE": Ending.RESUME, "RESOURCE_EXHAUSTED": Ending.RESUME}[status]
