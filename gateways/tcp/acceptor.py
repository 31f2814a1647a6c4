"""Accepts a gateway's TCP connections, with or without TLS.

Called by `listener.py` and by the HTTP server. The event loop's own TLS server reports a connection
only after its handshake and has one context for life, so TLS connections are accepted here.
Promises: a connection counts against the limit from the moment it is accepted; a handshake has a
time limit; each handshake uses the certificate that is current when it begins.
"""

import asyncio
import contextlib
import socket
from collections.abc import Callable
from typing import Final

from oms.gateways.certificate import Certificate
from oms.runtime.process_log import Log
from oms.wire.transport import own_addresses

HANDSHAKE_WITHIN_S: Final = 10.0  # A TLS handshake has the same time limit as a login.
# Accepting pauses for this long after a failure, such as a lack of file descriptors.
_PAUSE_S: Final = 0.1

MakeProtocol = Callable[[], asyncio.BaseProtocol]


class Acceptor:
    """The listening sockets of one address, and the TLS handshakes in progress.

    `capacity` returns how many more connections the server may have; it does not know about
    handshakes. Without TLS the server sees each connection at once and applies its limit itself.
    `note_refusal` receives the address of each client for which there is no capacity.
    """

    def __init__(
        self,
        make_protocol: MakeProtocol,
        capacity: Callable[[], int],
        note_refusal: Callable[[object], None],
        certificate: Certificate | None,
        log: Log,
    ) -> None:
        self._make_protocol = make_protocol
        self._capacity = capacity
        self._note_refusal = note_refusal
        self._certificate = certificate
        self._log = log
        self._loop = asyncio.get_running_loop()
        self._plain: asyncio.Server | None = None
        self._sockets: list[socket.socket] = []
        self._handshakes: set[asyncio.Task[None]] = set()

    @property
    def handshake_count(self) -> int:
        return len(self._handshakes)

    async def listen(self, host: str, port: int, *, backlog: int) -> int:
        """Start to accept connections, and return the port. Raises: OSError."""
        others = own_addresses.besides(host)
        if self._certificate is None:
            make, hosts = self._make_protocol, [host, *others] if others else host
            self._plain = await self._loop.create_server(make, hosts, port, backlog=backlog)
            return int(self._plain.sockets[0].getsockname()[1])
        found = [
            address
            for one in (host or None, *others)
            for address in await self._loop.getaddrinfo(
                one, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
            )
        ]
        try:
            for family, address in dict.fromkeys((one[0], one[4]) for one in found):
                if _is_supported(family):
                    listening = socket.create_server(address, family=family, backlog=backlog)
                    listening.setblocking(False)
                    self._sockets.append(listening)
                    self._watch(listening)
        except OSError:
            self.close()
            raise
        if not self._sockets:
            raise OSError(f"this host does not support the address family of {host}")
        return int(self._sockets[0].getsockname()[1])

    def limit_unacknowledged(self, within_ms: int) -> None:
        """Have Linux close any future connection whose output is unacknowledged for this long."""
        if hasattr(socket, "TCP_USER_TIMEOUT"):
            for listening in self._sockets if self._plain is None else self._plain.sockets:
                listening.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, within_ms)

    def close(self) -> None:
        """Stop listening and abort all handshakes. Established connections stay open."""
        if self._plain is not None:
            self._plain.close()
        while self._sockets:
            listening = self._sockets.pop()
            self._loop.remove_reader(listening.fileno())
            listening.close()
        for handshake in self._handshakes:
            handshake.cancel()

    def _watch(self, listening: socket.socket) -> None:
        if listening in self._sockets:
            self._loop.add_reader(listening.fileno(), self._accept, listening)

    def _accept(self, listening: socket.socket) -> None:
        """Accept one connection per event loop iteration, so that a flood delays no order."""
        try:
            client, peer = listening.accept()
        except BlockingIOError, ConnectionAbortedError:
            return
        except OSError as error:
            self._log.warning("accept_failed", reason=str(error))
            self._loop.remove_reader(listening.fileno())
            self._loop.call_later(_PAUSE_S, self._watch, listening)
            return
        if len(self._handshakes) >= self._capacity():
            self._note_refusal(peer)
            client.close()
            return
        handshake = self._loop.create_task(self._shake_hands(client))
        self._handshakes.add(handshake)
        handshake.add_done_callback(self._handshakes.discard)

    async def _shake_hands(self, client: socket.socket) -> None:
        """Hand the socket to the loop, which closes it if the handshake fails or times out."""
        assert self._certificate is not None, "only TLS connections are accepted here"
        # A failed handshake is ignored here, because the certificate's context logs TLS errors.
        with contextlib.suppress(OSError):
            await self._loop.connect_accepted_socket(
                self._make_protocol,
                client,
                ssl=self._certificate.context,
                ssl_handshake_timeout=HANDSHAKE_WITHIN_S,
            )


def _is_supported(family: socket.AddressFamily) -> bool:
    """Return whether this host can create sockets of this address family.

    A name such as `localhost` may have an IPv6 address on a host without IPv6.
    """
    try:
        socket.socket(family).close()
    except OSError:
        return False
    return True
