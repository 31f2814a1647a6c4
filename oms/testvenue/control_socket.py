"""The Unix sockets through which tests control a test venue's processes.

Each request and each reply is one line of JSON. The control process and the
simulated traders first send GREETING, and gateways do not. These bytes must not change, because two
releases meet during a rolling restart. An error while connecting means that nothing was sent, and
`NoReply` means that the outcome is unknown.
"""

import contextlib
import socket
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from typing import Final
lazy import asyncio

import msgspec

from oms.runtime.system import short_socket_path

GREETING: Final = b"ready\n"
_REPLY_BYTES_MAX: Final = 16 << 20

type Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]
type Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None] | None]


class NoReply(OSError):
    """The request may have been carried out, but no valid reply arrived."""


def send(writer: asyncio.StreamWriter, message: msgspec.Struct) -> None:
    """Write a message, unless the peer has gone."""
    if not writer.is_closing():
        writer.write(_line(message))


def _line(message: msgspec.Struct) -> bytes:
    return msgspec.json.encode(message) + b"\n"


@contextlib.asynccontextmanager
async def listening(path: Path, serve: Serve, line_bytes_max: int) -> AsyncIterator[None]:
    """Listen until the end of the block, and then remove the socket's file. Raises: OSError."""
    with short_socket_path(path) as name:
        server = await asyncio.start_unix_server(serve, name, limit=line_bytes_max)
        try:
            yield
        finally:
            server.close()  # The event loop may use the short name here.
            path.unlink(missing_ok=True)  # noqa: ASYNC240 - it must also happen on cancellation


async def listen_until_exit(path: Path, serve: Serve) -> asyncio.AbstractServer:
    """Listen without keeping the short name, which a killed process could leave behind."""
    with short_socket_path(path) as name:
        return await asyncio.start_unix_server(serve, name, cleanup_socket=False)


async def connect(path: Path) -> Streams | None:
    """Return a connection on which a process has sent its greeting, or None."""
    with contextlib.ExitStack() as unless_greeted:
        with contextlib.suppress(FileNotFoundError, ConnectionError):
            with short_socket_path(path) as name:
                reader, writer = await asyncio.open_unix_connection(name, limit=_REPLY_BYTES_MAX)
            unless_greeted.callback(writer.close)
            if await reader.readline() == GREETING:
                unless_greeted.pop_all()
                return reader, writer
        return None


async def exchange[T](
    streams: Streams, request: msgspec.Struct, reply: type[T], timeout_s: float
) -> T:
    """Send a request, return its reply, and close the connection. Raises: NoReply."""
    reader, writer = streams
    with contextlib.closing(writer):
        try:
            send(writer, request)
            line = await asyncio.wait_for(reader.readline(), timeout_s)
            return msgspec.json.decode(line, type=reply)
        except (OSError, ValueError) as error:
            raise NoReply from error


class BlockingConnection:
    """The client for callers without an event loop."""

    def __init__(self) -> None:
        self._socket = socket.socket(socket.AF_UNIX)
        self._reader = self._socket.makefile("rb")

    def connect(self, path: Path, timeout_s: float, *, expects_greeting: bool) -> bool:
        """Return whether a process is listening. Raises: OSError, such as a TimeoutError."""
        self._socket.settimeout(timeout_s)
        try:
            with short_socket_path(path) as name:
                self._socket.connect(name)
            return not expects_greeting or self._reader.readline() == GREETING
        except FileNotFoundError, ConnectionError:
            return False

    def exchange[T](self, request: msgspec.Struct, reply: type[T], timeout_s: float) -> T:
        """Send a request, and return its reply. Raises: NoReply."""
        self._socket.settimeout(timeout_s)
        try:
            self._socket.sendall(_line(request))
            return msgspec.json.decode(self._reader.readline(), type=reply)
        except (OSError, ValueError) as error:
            raise NoReply from error

    def close(self) -> None:
        self._reader.close()
        self._socket.close()
