"""Closes a TLS connection without waiting for the client's close_notify alert.

`connection.py` wraps its TLS transports. The event loop sends its own alert, and then keeps the TCP
connection open for 30 seconds unless the client responds. QuickFIX/J 2.3.2 ignores the alert, and
would not reconnect during that time. No output is lost, because the end of the TCP stream is sent
only after the client's host has acknowledged everything else.
"""

import asyncio
import contextlib
import socket
import struct
import sys
from typing import Final

CHECK_EVERY_S: Final = 0.1
# These are tcpi_unacked, tcpi_bytes_acked and tcpi_notsent_bytes of Linux's struct tcp_info.
_TCP_INFO: Final = struct.Struct("=24xI92xQ16xI")


class TlsTransport:
    """A transport of the event loop whose `close` also ends the TCP stream."""

    def __init__(self, transport: asyncio.Transport) -> None:
        self._transport = transport
        self.write = transport.write
        self.get_write_buffer_size = transport.get_write_buffer_size

    def __getattr__(self, name: str) -> object:
        return getattr(self._transport, name)

    def close(self) -> None:
        if not self._transport.is_closing():
            self._transport.close()
            self._check_later(None)

    def _check_later(self, earlier_bytes: int | None) -> None:
        asyncio.get_running_loop().call_later(CHECK_EVERY_S, self._end_if_drained, earlier_bytes)

    def _end_if_drained(self, earlier_bytes: int | None) -> None:
        """Shut down the socket's sending side if all output is acknowledged, or check again later.

        The TLS transport does not report the output that waits in the TCP transport below it.

        That output is known to be empty if the loop has added nothing to an empty socket between
        two checks. Both checks must run from timers, so that the loop has polled the socket in
        between.
        """
        connection = self._transport.get_extra_info("socket")
        if connection is None:
            return
        # Errors are ignored, because the event loop's own timeout still closes the connection.
        with contextlib.suppress(OSError, struct.error):
            delivered_bytes = _delivered_bytes(connection)
            if delivered_bytes is None or delivered_bytes != earlier_bytes:
                self._check_later(delivered_bytes)
                return
            with connection.dup() as duplicate:  # uvloop's own socket has no `shutdown`.
                duplicate.shutdown(socket.SHUT_WR)


def _delivered_bytes(connection: socket.socket) -> int | None:
    """Return the number of acknowledged bytes, or None while the socket has further output."""
    if sys.platform == "linux":
        info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _TCP_INFO.size)
        segments_in_flight, acknowledged_bytes, unsent_bytes = _TCP_INFO.unpack(info)
        return None if segments_in_flight or unsent_bytes else int(acknowledged_bytes)
    raise OSError("TCP_INFO requires Linux")
