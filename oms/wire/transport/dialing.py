"""Records where each connecting ZeroMQ socket leads, and decides when it must be replaced.

`sockets.py` connects a socket to the last known address of its host, or to nothing while the name
is unresolved. The socket's owner calls `must_replace` regularly. The records are kept beside the
sockets, because the data plane calls libzmq directly only for a plain `zmq.Socket`.
"""

from dataclasses import dataclass
from typing import Final
from weakref import WeakKeyDictionary

import zmq

from oms.wire.transport import names
from oms.wire.transport.traffic import Traffic
from oms.wire.transport.watchdog import SILENCE_NS, Watchdog


@dataclass(slots=True)
class Dial:
    """The destination of one socket. `address` is None if `host` had not been resolved."""

    host: str
    address: str | None
    began_s: float
    traffic: Traffic | None = None
    update_at_ns: int = 0


DIALS: Final[WeakKeyDictionary[zmq.Socket[bytes], Dial]] = WeakKeyDictionary()


def must_replace(socket: zmq.Socket[bytes], watchdog: Watchdog, now_ns: int) -> bool:
    """Whether the socket's host has a new address, or its connection has been silent too long."""
    update(socket, now_ns)
    is_overdue = watchdog.is_overdue(now_ns)
    if is_overdue and is_receiving(socket, watchdog.waited_ns(now_ns) // 2):
        watchdog.restart(now_ns)
        return False
    if (is_overdue or is_unresolved(socket)) and has_moved(socket):
        watchdog.received()
        return True
    return watchdog.expire(now_ns)


def update(socket: zmq.Socket[bytes], now_ns: int) -> None:
    """Periodically read the events of the socket's monitor, if any, so they do not accumulate."""
    dial = DIALS.get(socket)
    if dial is not None and dial.traffic is not None and now_ns >= dial.update_at_ns:
        dial.update_at_ns = now_ns + SILENCE_NS
        dial.traffic.update()


def is_unresolved(socket: zmq.Socket[bytes]) -> bool:
    dial = DIALS.get(socket)
    return dial is not None and dial.address is None


def has_moved(socket: zmq.Socket[bytes]) -> bool:
    """Return whether the socket's host now has another address.

    This starts DNS lookups, so call it only when the connection seems to have failed.
    """
    dial = DIALS.get(socket)
    return dial is not None and names.look_up(dial.host) != dial.address


def is_receiving(socket: zmq.Socket[bytes], within_ns: int) -> bool:
    """Return whether a monitored socket has recently received a message, or a part of one."""
    dial = DIALS.get(socket)
    return bool(dial and dial.traffic and dial.traffic.is_receiving(within_ns / 1e9))


def round_trip_ns(socket: zmq.Socket[bytes]) -> int:
    """Return the round trip time of a monitored socket, or 0 while it has no connection."""
    dial = DIALS.get(socket)
    readings = dial.traffic.readings() if dial and dial.traffic else {}
    return round(1e9 * min((one.round_trip_s for one in readings.values()), default=0.0))


def stop_measuring(socket: zmq.Socket[bytes]) -> None:
    """Close the socket's monitor, if it has one. This must precede the closing of the socket."""
    dial = DIALS.get(socket)
    if dial is not None and dial.traffic is not None:
        if not socket.closed:
            # Stop the monitoring first, because libzmq's thread would wait forever to send to a
            # closed monitor.
            socket.monitor(None, 0)
        dial.traffic.monitor.close(0)
        dial.traffic = None


def close(socket: zmq.Socket[bytes]) -> None:
    """Close a ZeroMQ socket, and first its monitor if it has one."""
    stop_measuring(socket)
    socket.close(0)
