"""The clock and the connections of the blocking client; a market of `oms.lab` has its own."""

import select
import socket
import ssl
import time
from collections.abc import Callable, Iterable
from os import PathLike, fspath
from typing import Final, Protocol

from oms.runtime.addresses import is_loopback

Trust = ssl.SSLContext | str | PathLike[str] | bool | None
UNREAD_S_MAX: Final = 0.05  # The orders of a burst do not each pay for a read.
DIAL_S: Final = 2.0
READ_BYTES: Final = 1 << 18
UNHEARD_MS: Final = 600  # a client sends something every second


def give_up_early(connection: socket.socket, *, has_others: bool) -> None:
    """End a connection whose other machine is off after UNHEARD_MS, not after minutes."""
    if has_others and hasattr(socket, "TCP_USER_TIMEOUT"):  # Only Linux has it.
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, UNHEARD_MS)


def require_protection(addresses: Iterable[tuple[str, int]], tls: Trust) -> None:
    """Raises: ValueError if a password would leave this host in clear text by default."""
    for host, _ in addresses:
        if not tls and tls is not False and not is_loopback(host):
            msg = (
                f'the password would reach {host} in clear text; pass tls="ca.pem" with the'
                " venue's certificate authority, or tls=False if the network is private"
            )
            raise ValueError(msg)


def read_trust(tls: Trust) -> ssl.SSLContext | None:
    """The TLS context for `tls`; None: no encryption. Raises: OSError."""
    if isinstance(tls, ssl.SSLContext):
        return tls
    if not tls:
        return None
    if tls is True:
        return ssl.create_default_context()
    try:
        return ssl.create_default_context(cafile=fspath(tls))
    except OSError as error:
        error.filename = fspath(tls)  # The error of `ssl` does not name the file.
        raise


class Line(Protocol):
    """A connection to a gateway. Only `wait` blocks."""

    @property
    def has_news(self) -> bool:
        """Whether there are bytes to read, or the end of the connection."""

    def may_have_scales(self) -> bool:
        """Whether the client must read before a new order, because a scale may have changed."""

    def wait(self, wait_s: float, *, wants_room: bool) -> tuple[bool, bool]:
        """Wait for received bytes, or room to write if wanted. Returns which of them there is."""

    def skip_heartbeats(self, wait_s: float) -> int:
        """Skip the first part of a long wait, if both sides would only send heartbeats in it.

        Returns the time in nanoseconds by which the caller must postpone its timers.
        """

    def send(self, data: bytes) -> int:
        """Write as much as there is room for; returns the number of bytes. Raises: OSError."""

    def receive(self) -> bytes:
        """The received bytes; b"": the other side has closed. Raises: OSError, BlockingIOError."""

    def has_ended(self) -> bool:
        """Whether the other side has closed the connection. There may still be unread bytes."""

    def close(self) -> None:
        """Close the connection."""


class Outside(Protocol):
    """A clock, and a way to connect. See the file's header."""

    def monotonic_ns(self) -> int:
        """The time of a clock that never goes back."""

    def monotonic(self) -> float:
        """The same in seconds."""

    def sleep(self, seconds: float) -> None:
        """Wait."""

    def connect(self, address: tuple[str, int], *, has_others: bool) -> Line:
        """Connect to a gateway. `has_others`: there are more addresses. Raises: OSError."""


class _Socket:
    def __init__(self, connection: socket.socket) -> None:
        self._connection = connection
        self.send: Callable[[bytes], int] = connection.send
        self.close = connection.close
        self._read_s = time.monotonic()
        self._hang_up = select.poll()
        self._hang_up.register(connection, getattr(select, "POLLRDHUP", select.POLLHUP))

    @property
    def has_news(self) -> bool:
        return self.wait(0, wants_room=False)[0]

    def may_have_scales(self) -> bool:
        return time.monotonic() - self._read_s >= UNREAD_S_MAX and self.has_news

    def has_ended(self) -> bool:
        return bool(self._hang_up.poll(0))

    def wait(self, wait_s: float, *, wants_room: bool) -> tuple[bool, bool]:
        poll = select.poll()  # `select.select` ends at descriptor 1,023
        poll.register(self._connection, select.POLLIN | (select.POLLOUT if wants_room else 0))
        happened = sum(event for _, event in poll.poll(wait_s * 1_000))
        return bool(happened & ~select.POLLOUT), bool(happened & select.POLLOUT)

    def skip_heartbeats(self, wait_s: float) -> int:
        del wait_s  # Only simulated time can be skipped.
        return 0

    def receive(self) -> bytes:
        self._read_s = time.monotonic()
        return self._connection.recv(READ_BYTES)


class _Encrypted(_Socket):
    def __init__(self, connection: ssl.SSLSocket) -> None:
        super().__init__(connection)
        self._tls = connection
        self.send = self._send

    def wait(self, wait_s: float, *, wants_room: bool) -> tuple[bool, bool]:
        if self._tls.pending():
            return True, False
        return super().wait(wait_s, wants_room=wants_room)

    def receive(self) -> bytes:
        """TLS may receive bytes that have no data for the client."""
        try:
            return super().receive()
        except ssl.SSLWantReadError as error:
            raise BlockingIOError from error

    def _send(self, data: bytes) -> int:
        try:
            return self._tls.send(data)
        except ssl.SSLWantWriteError as error:
            raise BlockingIOError from error


class System:
    """This machine; with `tls` all connections are encrypted."""

    def __init__(self, tls: Trust = None) -> None:
        self._tls = read_trust(tls)

    monotonic_ns = staticmethod(time.monotonic_ns)
    monotonic = staticmethod(time.monotonic)
    sleep = staticmethod(time.sleep)

    def connect(self, address: tuple[str, int], *, has_others: bool) -> Line:
        plain = socket.create_connection(address, DIAL_S)
        tls = (
            None if self._tls is None else self._tls.wrap_socket(plain, server_hostname=address[0])
        )
        connection = plain if tls is None else tls
        connection.setblocking(False)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        give_up_early(connection, has_others=has_others)
        return _Socket(plain) if tls is None else _Encrypted(tls)


SYSTEM: Final[Outside] = System()
