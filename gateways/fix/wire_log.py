"""Writes every message of a FIX gateway's connections to its wire log, with secrets masked.

Called by `process.py`, which uses `LoggedConnection` only if the log is on. That class is next to
the socket, so it logs messages as injected faults have changed them. Promises: a message is in the
file before the client can receive it or its answer, and the reason for a close before the client
can notice it; a line that cannot be written stops nothing.
"""

import asyncio
import os
import re
import time
from collections.abc import Callable
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Final, cast

from oms.datadir.wire_log import Event, generations, line
from oms.gateways.tcp.actions import Close
from oms.gateways.tcp.connection import Connection
from oms.gateways.tcp.listener import TcpListener
from oms.runtime.process_log import LOG_BYTES_MAX, Log
from oms.wire.fix_masking import Splitter, is_intact, masked

_SENDER: Final = re.compile(rb"[\x01|]49=([^\x01|]{1,64})")
_LOGON: Final = b"\x0135=A\x01"
_INTACT: Final[dict[Event, Event]] = {"in!": "in", "out!": "out"}


class WireLog:
    """One gateway's file of FIX messages, which is rotated like the gateway's own log."""

    def __init__(self, path: Path, log: Log, bytes_max: int = LOG_BYTES_MAX) -> None:
        self._path = path
        self._log = log
        self._bytes_max = bytes_max
        self._has_failed = False

    def append(self, lines: bytes) -> None:
        """Append lines to the file, and rotate it when it is full. Errors are only logged.

        The file is opened for each write, so that an operator can remove it at any time.
        """
        try:
            if self._write(b"\n" + lines if self._has_failed else lines) >= self._bytes_max:
                for newer, older in reversed(list(pairwise(generations(self._path)))):
                    if newer.exists():
                        newer.replace(older)
                self._write(b"")
        except OSError as error:
            if not self._has_failed:
                self._log.warning("wire_log_failed", file=str(self._path), reason=str(error))
            self._has_failed = True
        else:
            self._has_failed = False

    def _write(self, data: bytes) -> int:
        """Append to the file, and return its size. Raises: OSError."""
        descriptor = os.open(self._path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        try:
            if os.write(descriptor, data) < len(data):
                raise OSError("a line was written in part")
            return os.fstat(descriptor).st_size
        finally:
            os.close(descriptor)


class Tap:
    """Turns the bytes that one connection sends and receives into lines of the wire log."""

    def __init__(self, wire_log: WireLog, peer: str) -> None:
        self._wire_log = wire_log
        self._peer = peer.encode()
        self._sender = b""  # This is the SenderCompID (49) of the first message that has one.
        self._received, self._sent = Splitter(), Splitter()
        self._has_data = False
        self._is_logged_on = False

    def received(self, data: bytes) -> None:
        self._has_data = True
        self._write("in!", self._received.add(data))

    def sent(self, data: bytes) -> None:
        self._is_logged_on = self._is_logged_on or _LOGON in data
        self._write("out!", self._sent.add(data))

    def flush(self) -> None:
        """Log the buffered bytes of incomplete messages, whose rest will never arrive."""
        self._write("in!", self._received.rest())
        self._write("out!", self._sent.rest())

    def ended(self, reason: str, *, is_by_venue: bool) -> None:
        """Log the end of the connection, unless it never received data, as in a port check."""
        if self._has_data:
            self._write("in!", self._received.rest())
            event: Event = "refused" if is_by_venue and not self._is_logged_on else "closed"
            self._wire_log.append(self._line(event, reason.encode()))

    def _write(self, garbled: Event, pieces: list[bytes]) -> None:
        if pieces:
            self._wire_log.append(b"".join([self._line_of(garbled, piece) for piece in pieces]))

    def _line_of(self, garbled: Event, piece: bytes) -> bytes:
        # Bytes that are not FIX are logged only by their length, because secrets in another
        # protocol cannot be masked.
        if not piece.startswith(b"8="):
            return self._line("unreadable", b"%d bytes that are not a FIX message" % len(piece))
        shown = masked(piece)
        if not self._sender and (sender := _SENDER.search(shown)):
            self._sender = sender[1]
        return self._line(_INTACT[garbled] if is_intact(piece) else garbled, shown)

    def _line(self, event: Event, data: bytes) -> bytes:
        return line(time.time_ns(), event, sender=self._sender, peer=self._peer, data=data)


class _TappedTransport:
    def __init__(self, transport: asyncio.Transport, tap: Tap) -> None:
        self._transport = transport
        self._tap = tap
        # While a close is pending, this callback writes the wire log's line about it.
        self.end: Callable[[], None] | None = None

    def __getattr__(self, name: str) -> object:
        return getattr(self._transport, name)

    def write(self, data: bytes) -> None:
        if not self._transport.is_closing():
            self._tap.sent(data)
        self.write_end()
        self._transport.write(data)

    def close(self) -> None:
        # The close is logged first, because TLS notifies the client at once, and not in the event
        # loop's next iteration.
        self.write_end()
        self._transport.close()

    def write_end(self) -> None:
        end, self.end = self.end, None
        if end is not None:
            end()


class LoggedConnection(Connection):
    """A connection whose messages and end are written to the wire log."""

    def __init__(self, shared: TcpListener, *, wire_log: WireLog) -> None:
        super().__init__(shared)
        self._wire_log = wire_log

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        host, port, *_ = transport.get_extra_info("peername") or ("?", 0)
        self._tap = Tap(self._wire_log, f"[{host}]:{port}" if ":" in host else f"{host}:{port}")
        self._tapped = _TappedTransport(cast("asyncio.Transport", transport), self._tap)
        super().connection_made(cast("asyncio.Transport", self._tapped))

    def buffer_updated(self, nbytes: int) -> None:
        self._tap.received(bytes(self._read_buffer[:nbytes]))
        super().buffer_updated(nbytes)

    def connection_lost(self, exc: Exception | None) -> None:
        self._tap.flush()
        super().connection_lost(exc)

    def _close(self, action: Close) -> None:
        is_by_venue = self._transport is not None
        self._tapped.end = partial(self._tap.ended, action.reason, is_by_venue=is_by_venue)
        super()._close(action)
        # The close has not been logged yet if the client is already gone, or if an injected fault
        # delays the close.
        self._tapped.write_end()
