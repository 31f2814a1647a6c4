"""Finds out whether a ZeroMQ server rejects a key, which only a socket's monitor reports.

A feed reader runs a `KeyProbe` while the reader has no connection to any server. libzmq does not
connect again after a rejection, so each attempt has its own socket. A node that is behind may not
know a new key yet, and the caller must therefore decide by the duration of the rejections.
"""

from collections.abc import Callable
from typing import Final

import zmq

from oms.wire.transport import dialing
from oms.wire.transport.sockets import Socket
from oms.wire.transport.traffic import Traffic

# Each connection attempt gets this long, which is enough for a handshake over the longest supported
# round trip.
ATTEMPT_S: Final = 2.0
# This many attempts in a row may report no rejection without resetting the probe, because a
# handshake can end before its monitor starts.
MISSES_MAX: Final = 1


class KeyProbe:
    """Connects to one server repeatedly, to measure for how long it keeps rejecting the key."""

    def __init__(self, connect: Callable[[], Socket]) -> None:
        self._connect = connect
        # These are the socket of the current connection attempt, and its monitor.
        self._attempt: tuple[Socket, Socket] | None = None
        self._began_at = 0.0
        self._first_rejected_at: float | None = None
        self._misses = 0
        self.rejected_s = 0.0  # This is the time between the first and the last rejected attempt.

    def run(self, now: float) -> None:
        if self._attempt is not None:
            if self._attempt[1].poll(0):
                if self._first_rejected_at is None:
                    self._first_rejected_at = self._began_at
                self.rejected_s, self._misses = self._began_at - self._first_rejected_at, 0
                self._end_attempt()
            elif now - self._began_at >= ATTEMPT_S:
                self._misses += 1
                self._end_attempt()
                if self._misses > MISSES_MAX:
                    self.reset()
        if now - self._began_at >= ATTEMPT_S:
            socket = self._connect()
            address = f"inproc://key-probe.{id(self)}.{now}"
            monitor = socket.get_monitor_socket(zmq.EVENT_HANDSHAKE_FAILED_AUTH, address)
            # Register the monitor, so that `dialing.close` closes it before the socket.
            dialing.DIALS[socket].traffic = Traffic(monitor)
            self._attempt, self._began_at = (socket, monitor), now

    def reset(self) -> None:
        """Close the socket, and discard the results."""
        self._end_attempt()
        self._first_rejected_at, self.rejected_s = None, 0.0

    def _end_attempt(self) -> None:
        if self._attempt is not None:
            dialing.close(self._attempt[0])
            self._attempt = None
