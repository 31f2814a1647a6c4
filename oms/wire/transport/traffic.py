"""Reads what the kernel has measured on the TCP connections of a ZeroMQ socket.

ZeroMQ delivers only complete messages, so a large response on a slow link looks like silence. The
kernel's counters tell the two apart. They are read only when a response is overdue. Only Linux has
them. Elsewhere, a connection to another host is assumed to have the longest supported round trip.
"""

import socket
import struct
import sys
from ipaddress import ip_address
from typing import Final, NamedTuple

import zmq

ROUND_TRIP_MAX_S: Final = 0.3
EVENTS: Final = int(zmq.EVENT_CONNECTED | zmq.EVENT_DISCONNECTED)
_HANDSHAKE_BYTES_MAX: Final = 1_024
# A ZeroMQ monitor's message begins with the event's code and the connection's descriptor.
_EVENT: Final = struct.Struct("=HI")
# These are tcpi_last_data_recv, tcpi_bytes_received and tcpi_min_rtt of Linux's struct tcp_info.
_TCP_INFO: Final = struct.Struct("=52xI72xQ12xI")
_UNMEASURED_US: Final = 0xFFFF_FFFF
# When a descriptor is wrapped in a socket of this type, Python leaves its flags unchanged even if
# there is a default timeout.
BORROWED_TYPE: Final[int] = socket.SOCK_STREAM | getattr(socket, "SOCK_NONBLOCK", 0)


class Reading(NamedTuple):
    """The state of one connection. `quiet_s` is the time since its last data arrived."""

    round_trip_s: float
    received_bytes: int
    quiet_s: float


class Traffic:
    """Tracks the TCP connections of one ZeroMQ socket, to read the kernel's measurements.

    A socket has two connections while the server's key is being changed.
    """

    def __init__(self, monitor: zmq.Socket[bytes]) -> None:
        self.monitor = monitor
        self._opened_count = 0
        self._numbers: dict[int, int] = {}  # The serial number of each connection, by descriptor.

    def update(self) -> None:
        """Read the monitor's events, which would otherwise accumulate."""
        while self.monitor.poll(0):
            event, fd = _EVENT.unpack(self.monitor.recv_multipart()[0])
            if event == zmq.EVENT_CONNECTED:
                self._opened_count += 1
                self._numbers[fd] = self._opened_count
            else:
                self._numbers.pop(fd, None)

    def readings(self) -> dict[int, Reading]:
        """Return the state of each open connection, by its serial number."""
        self.update()
        return {number: found for fd, number in self._numbers.items() if (found := _read(fd))}

    def is_receiving(self, within_s: float) -> bool:
        """Whether bytes of a message have arrived recently. Handshakes do not count."""
        return any(
            one.received_bytes > _HANDSHAKE_BYTES_MAX and one.quiet_s < within_s
            for one in self.readings().values()
        )


def _read(fd: int) -> Reading | None:
    """Return the connection's TCP statistics, or None if libzmq has closed its descriptor."""
    try:
        borrowed = socket.socket(type=BORROWED_TYPE, fileno=fd)
        try:
            return _measure(borrowed)
        finally:
            borrowed.detach()
    except OSError, ValueError, IndexError:
        return None


def _measure(connection: socket.socket) -> Reading:
    if sys.platform == "linux":
        info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _TCP_INFO.size)
        if len(info) == _TCP_INFO.size:
            quiet_ms, received_bytes, round_trip_us = _TCP_INFO.unpack(info)
            is_measured = round_trip_us != _UNMEASURED_US
            round_trip_s = round_trip_us / 1e6 if is_measured else ROUND_TRIP_MAX_S
            return Reading(round_trip_s, received_bytes, quiet_ms / 1e3)
    is_local = ip_address(connection.getpeername()[0]).is_loopback
    return Reading(0.0 if is_local else ROUND_TRIP_MAX_S, 0, float("inf"))
