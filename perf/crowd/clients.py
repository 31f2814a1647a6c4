"""Light stream clients, of which one process can run a thousand beside the venue.

A client only stores what it receives, with the time. The messages are decoded after a measurement.
"""

import asyncio
import time
from collections.abc import Iterable
from typing import Final, Protocol, Self, cast

from msgspec.json import encode

from oms.grpc import quorate_pb2 as pb
from perf.grpc_stream import Stream

WAIT_S: Final = 60
_TEXT, _BINARY, _CLOSE, _PING, _PONG = 0x81, 0x82, 0x88, 0x89, 0x8A
_PING_HEADER: Final = bytes([_PING, 4])
Received = tuple[float, bytes]  # The Unix time of a message's arrival, and the message.


class Client(Protocol):
    """One connection."""

    def take(self) -> list[Received]:
        """Return the messages since the last call. Raises: ConnectionError if it has ended."""

    def close(self) -> None:
        """Disconnect."""


class WebSocket(asyncio.Protocol):
    """It splits the received bytes into messages only in `take`, or to answer a ping."""

    def __init__(self) -> None:
        self._chunks: list[Received] = []
        self._messages: list[Received] = []
        self._rest = b""
        self._has_handshake = asyncio.Event()

    @classmethod
    async def open(cls, address: tuple[str, int], path: str, token: str = "") -> Self:
        transport, self = await asyncio.get_running_loop().create_connection(cls, *address)
        transport.write(
            f"GET {path} HTTP/1.1\r\nHost: {address[0]}\r\nUpgrade: websocket\r\n"
            f"Connection: Upgrade\r\nSec-WebSocket-Key: {'A' * 22}==\r\n"
            f"Sec-WebSocket-Version: 13\r\nAuthorization: Bearer {token}\r\n\r\n".encode()
        )
        await asyncio.wait_for(self._has_handshake.wait(), WAIT_S)
        head, _, rest = b"".join(data for _, data in self._chunks).partition(b"\r\n\r\n")
        if not head.startswith(b"HTTP/1.1 101"):
            raise ConnectionError(f"the handshake failed: {head + rest!r}")
        self._chunks = [(time.time(), rest)]
        return self

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        self._chunks.append((time.time(), data))
        self._has_handshake.set()
        if _PING_HEADER in data:
            self._split()

    def send(self, requests: Iterable[object]) -> None:
        self._transport.write(b"".join(_frame(_TEXT, encode(one)) for one in requests))

    def take(self) -> list[Received]:
        self._split()
        messages, self._messages = self._messages, []
        if self._transport.is_closing():
            raise ConnectionError(f"the server closed a stream after {messages[-1:]}")
        return messages

    def _split(self) -> None:
        for arrived_s, chunk in self._chunks:
            data, at = self._rest + chunk, 0
            while at + 2 <= len(data):
                size, start = data[at + 1], at + 2
                if size > 125:
                    start += 2 if size == 126 else 8
                    size = int.from_bytes(data[at + 2 : start])
                if start + size > len(data):
                    break
                kind, payload, at = data[at], data[start : start + size], start + size
                if kind in {_TEXT, _BINARY}:
                    self._messages.append((arrived_s, payload))
                elif kind == _PING:
                    self._transport.write(_frame(_PONG, payload))
                elif kind == _CLOSE:
                    self.close()
            self._rest = data[at:]
        self._chunks.clear()

    def close(self) -> None:
        self._transport.abort()


def _frame(kind: int, payload: bytes) -> bytes:
    """The mask consists of zeros, so it leaves the payload unchanged."""
    size = len(payload)
    length = bytes([0x80 | size]) if size < 126 else b"\xfe" + size.to_bytes(2)
    return bytes([kind]) + length + bytes(4) + payload


class Watch:
    """A gRPC call `Watch` on a connection of its own."""

    def __init__(self, address: tuple[str, int], token: str, wanted: list[pb.Subscribe]) -> None:
        self._call = call = Stream(address, "/quorate.v1.Quorate/Watch", token)
        self._messages: list[Received] = []
        self._is_open = True
        call.socket.sendall(b"".join(call.message(one.SerializeToString()) for one in wanted))
        call.socket.settimeout(None)
        asyncio.get_running_loop().add_reader(call.socket, self._read)

    def _read(self) -> None:
        self._is_open = False
        try:
            data, now_s = self._call.socket.recv(1 << 16), time.time()
            self._messages += [(now_s, one) for one in self._call.receive(data)]
            self._is_open = bool(data)
        finally:
            if not self._is_open:
                asyncio.get_running_loop().remove_reader(self._call.socket)

    def take(self) -> list[Received]:
        if not self._is_open:
            raise ConnectionError("the server ended a call")
        messages, self._messages = self._messages, []
        return messages

    def close(self) -> None:
        asyncio.get_running_loop().remove_reader(self._call.socket)
        self._call.close()


async def await_text(client: Client, text: bytes) -> float:
    """Return when a message with this text arrived, and discard all messages so far.

    Raises: ConnectionError, TimeoutError.
    """
    async with asyncio.timeout(WAIT_S):
        while True:
            for arrived_s, message in client.take():
                if b'"error"' in message:
                    raise ConnectionError(f"a subscription failed: {message!r}")
                if text in message:
                    return arrived_s
            await asyncio.sleep(0.02)
