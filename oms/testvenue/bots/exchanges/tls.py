"""The server's side of TLS on a bot's connection, as a pair of asyncio streams.

asyncio's own TLS waits for the peer when it closes, and its transports fail if they are used after
that. These streams keep the plain transport, so a relay can close or abort them like any other.
"""

import asyncio
import contextlib
import ssl
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Final
from weakref import WeakKeyDictionary

_READ_BYTES: Final = 1 << 16
_server_names: Final[WeakKeyDictionary[object, str | None]] = WeakKeyDictionary()


def server_context(server_pem: bytes, folder: Path) -> ssl.SSLContext:
    """Offer only HTTP/1.1, which the gateway and the drill can read."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    with tempfile.NamedTemporaryFile(dir=folder, buffering=0) as file:  # `ssl` reads only files.
        file.write(server_pem)
        context.load_cert_chain(file.name)
    context.set_alpn_protocols(["http/1.1"])
    # A client that reads and writes in two threads, as that of `websockets` does, can lose its
    # first request if a session ticket arrives at the same moment.
    context.num_tickets = 0
    context.sni_callback = lambda tls, name, _: _server_names.__setitem__(tls, name)
    return context


class Session:
    """One TLS session on a plain connection."""

    def __init__(
        self, context: ssl.SSLContext, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.has_begun = False  # The client has sent something.
        self._reader, self._writer = reader, writer
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_side=True)

    @property
    def server_name(self) -> str:
        """The host name that the client has asked for, or an empty string."""
        return _server_names.get(self._tls) or ""

    async def shake_hands(self) -> None:
        """Raises: OSError."""
        while True:
            try:
                return self._tls.do_handshake()
            except ssl.SSLWantReadError:
                pass
            finally:
                self._flush()
            await self._receive()

    def streams(
        self, translate: Callable[[bytes], bytes]
    ) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Return the decrypted connection. The reader returns its data through `translate`."""
        return _Reader(self, translate), _Writer(self, self._writer.transport, self._reader)

    async def read(self) -> bytes:
        """Return the next data, which is empty at the end. Raises: OSError."""
        while True:
            try:
                return self._tls.read(_READ_BYTES)
            except ssl.SSLWantReadError:
                self._flush()
            except ssl.SSLEOFError, ssl.SSLZeroReturnError:
                return b""
            await self._receive()

    def write(self, data: bytes) -> None:
        """Raises: OSError."""
        if data and not self._writer.is_closing():
            self._tls.write(data)
            self._flush()

    def close(self) -> None:
        """Send the closing alert, and do not wait for the client's."""
        with contextlib.suppress(ssl.SSLError):
            self._tls.unwrap()
        self._flush()
        self._writer.close()

    async def _receive(self) -> None:
        if data := await self._reader.read(_READ_BYTES):
            self.has_begun = True
            self._incoming.write(data)
        else:
            self._incoming.write_eof()

    def _flush(self) -> None:
        if (data := self._outgoing.read()) and not self._writer.is_closing():
            self._writer.write(data)


class _Reader(asyncio.StreamReader):
    """Supports only `read`, which is all that a relay uses."""

    def __init__(self, session: Session, translate: Callable[[bytes], bytes]) -> None:
        super().__init__()
        self._session, self._translate = session, translate
        self._unread = b""

    async def read(self, n: int = _READ_BYTES) -> bytes:
        while not self._unread and (data := await self._session.read()):
            self._unread = self._translate(data)
        piece, self._unread = self._unread[:n], self._unread[n:]
        return piece


class _Writer(asyncio.StreamWriter):
    """Encrypts what `write` gets. Flow control is that of the plain transport."""

    def __init__(
        self, session: Session, transport: asyncio.WriteTransport, reader: asyncio.StreamReader
    ) -> None:
        super().__init__(transport, transport.get_protocol(), reader, asyncio.get_running_loop())
        self._session = session

    def __del__(self, _warnings: object = None, /) -> None:
        """The plain writer owns the transport, which the base class would close with a warning."""

    def write(self, data: bytes | bytearray | memoryview) -> None:
        self._session.write(bytes(data))

    def close(self) -> None:
        self._session.close()
