"""The TCP sockets between nodes: how they are made, and every option they have.

Called by raft_transport.py. Promises: none of them ever waits; what the kernel knows of a dead peer
ends the connection within seconds.
"""

import errno
import socket
from typing import Final

from oms.errors import VenueUnavailable
from oms.runtime import system
from oms.venue.replication.errors import SCARCE
from oms.wire.transport import names, own_addresses
from oms.wire.transport.process_start import wait_for_name

# accept(2): what went wrong with the connection that was next in line.
_LOST_ON_ITS_WAY: Final = frozenset(
    {
        errno.ECONNABORTED,
        errno.EPERM,
        errno.ENETDOWN,
        errno.EPROTO,
        errno.ENOPROTOOPT,
        errno.EHOSTDOWN,
        getattr(errno, "ENONET", errno.ENETDOWN),  # Only Linux has it.
        errno.EHOSTUNREACH,
        errno.EOPNOTSUPP,
        errno.ENETUNREACH,
    }
)
_SOCKET_BUFFER_BYTES: Final = 1 << 20


def _family(address: tuple[str, int]) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address[0] else socket.AF_INET


def dial(address: tuple[str, int], silence_s: float) -> socket.socket | None:
    """Connect to `address`, a number. None: refused at once, or the system has no socket left."""
    try:
        sock = socket.socket(_family(address), socket.SOCK_STREAM)
    except OSError as error:
        if error.errno in SCARCE:
            return None
        raise
    _prepare(sock, silence_s)
    if sock.connect_ex(address) in {0, errno.EINPROGRESS}:
        return sock
    sock.close()
    return None


def has_failed(sock: socket.socket) -> bool:
    """Whether a connection that was on its way did not come about."""
    return bool(sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))


def accept(listener: socket.socket, silence_s: float) -> socket.socket | None:
    """The next connection; None: there is none, or it was lost on its way. Raises: OSError when the
    system has too little of something (`errors.SCARCE`): then it still waits.
    """
    try:
        sock, _ = listener.accept()
    except BlockingIOError:
        return None
    except OSError as error:
        if error.errno in _LOST_ON_ITS_WAY:
            return None
        raise
    _prepare(sock, silence_s)
    return sock


def _prepare(sock: socket.socket, silence_s: float) -> None:
    """Never waiting, never holding data back, ended by the kernel when the other side is gone."""
    sock.setblocking(False)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # its port may be a node's own
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, _SOCKET_BUFFER_BYTES)
    system.detect_dead_peer(sock, unacknowledged_ms=round(silence_s * 1_000))


def listen(address: tuple[str, int]) -> list[socket.socket]:
    """The sockets that other nodes can dial. Raises: SettingsError (the address cannot be used)."""
    host, port = address
    wait_for_name(f"{host}:{port}")
    hosts = names.resolve(host), *own_addresses.besides(host)
    return [_listen((one, port), address) for one in hosts]


def _listen(numeric: tuple[str, int], address: tuple[str, int]) -> socket.socket:
    sock = socket.socket(_family(numeric), socket.SOCK_STREAM)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _SOCKET_BUFFER_BYTES)
        sock.bind(numeric)
        sock.listen(16)
    except OSError as error:
        sock.close()
        raise VenueUnavailable(
            what=f"cannot listen for other nodes on {address[0]}:{address[1]}",
            why=error.strerror or str(error),
            do="free the address, or change this node's address in every node's settings",
            read="docs/trouble.md, Startup errors",
        ) from error
    sock.setblocking(False)
    return sock
