"""One session of a replay: sends a flow's packets and receives its stream, over one socket.

Called by the runner. `oms.client.connection` handles login, heartbeats and numbering. Packets are
sent in large slices, up to REPLAY_IN_FLIGHT_MAX messages ahead.
"""

import socket
import ssl
import time
from bisect import bisect_right
from collections.abc import Iterable
from typing import Final

import numpy as np

from oms.bounds import REPLAY_IN_FLIGHT_MAX
from oms.client.connection import Connection, Link
from oms.client.errors import ConnectionLost
from oms.client.requests import QUERY_PACKET
from oms.replay.sending.flow import Flow
from oms.replay.sending.packets import Integers
from oms.replay.sending.tally import Tally

DIAL_S: Final = 5.0
LOGIN_S: Final = 15.0
READ_BYTES: Final = 1 << 18
_QUERY_ANSWER: Final = ord("Q")
_NEXT_URN_OFFSET: Final = 10
_NS: Final = 1_000_000_000


class SessionStream:
    """A login and its flow."""

    def __init__(
        self,
        address: tuple[str, int],
        user: str,
        password: str,
        flow: Flow,
        tls: ssl.SSLContext | None = None,
    ) -> None:
        self.flow = flow
        self.tally = Tally(flow, 1)
        self.marks: list[tuple[int, int]] = []  # number of messages written before each time
        self._offsets = flow.offsets.data  # a view of plain integers is faster for bisect
        self._times_ns = flow.times_ns.data
        self._connection = Connection(user, password, next_seq=0)
        self._next_urn = 0
        self._sent_bytes = 0
        self._sent_count = 0
        self._view = memoryview(b"")
        self._is_blocked = False  # TLS requires that the next write repeats the one that failed.
        try:
            self.socket = socket.create_connection(address, DIAL_S)
            if tls is not None:
                self.socket = tls.wrap_socket(self.socket, server_hostname=address[0])
        except OSError as error:
            raise ConnectionLost(f"cannot connect to {address[0]}:{address[1]}: {error}") from error
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def log_in(self) -> None:
        self.socket.settimeout(LOGIN_S)
        self.socket.sendall(self._connection.login(time.monotonic_ns()))
        while self._connection.link is Link.LOGIN_SENT:
            self.receive()
        self.settle(QUERY_PACKET)
        self.socket.setblocking(False)

    def receive(self) -> list[bytes]:
        """Wait until something was received."""
        try:
            data = self.socket.recv(READ_BYTES)
        except TimeoutError as error:
            raise ConnectionLost(
                f"the venue did not respond to the login within {LOGIN_S} s"
            ) from error
        return self._frames(data, time.monotonic_ns())

    def settle(self, packets: bytes) -> None:
        """Send packets that end in a query, and wait for its answer."""
        self.socket.settimeout(LOGIN_S)
        self.socket.sendall(packets)
        is_answered = False
        while not is_answered:
            for frame in self.receive():
                if frame[1] == _QUERY_ANSWER:
                    end = _NEXT_URN_OFFSET + 4
                    self._next_urn = int.from_bytes(frame[_NEXT_URN_OFFSET:end], "big")
                    is_answered = True
        self.socket.setblocking(False)

    def start(self) -> None:
        """Number the packets from the session's next UserRefNum, and start with the first."""
        self.flow.number_from(self._next_urn)
        self.tally = Tally(self.flow, self._next_urn)
        self.marks = []
        self._sent_bytes = 0
        self._sent_count = 0
        self._view = memoryview(self.flow.buffer)

    @property
    def next_time_ns(self) -> int | None:
        """Recorded time of the next message; None: all were sent."""
        times = self._times_ns
        return times[self._sent_count] if self._sent_count < len(times) else None

    def write(self, recorded_ns: int | None, now_ns: int) -> bool:
        """Send messages up to `recorded_ns` (None: all). Returns whether there is no room."""
        times = self._times_ns
        limit = len(times)
        if recorded_ns is not None:
            limit = bisect_right(times, recorded_ns, self._sent_count)
        limit = min(limit, self.tally.done_count + REPLAY_IN_FLIGHT_MAX)
        end = self._offsets[limit]
        if self._sent_bytes >= end:
            return False
        try:
            sent = self.socket.send(self._view[self._sent_bytes : end])
        except BlockingIOError, ssl.SSLWantWriteError:
            self._is_blocked = True
            return True
        except OSError as error:
            raise ConnectionLost(str(error)) from error
        self._is_blocked = False
        self._sent_bytes += sent
        self._sent_count = bisect_right(self._offsets, self._sent_bytes, self._sent_count) - 1
        self.marks.append((self._sent_count, now_ns))
        self._connection.sent(now_ns)
        return self._sent_bytes < end

    def read(self, now_ns: int) -> None:
        try:
            data = self.socket.recv(READ_BYTES)
        except BlockingIOError, ssl.SSLWantReadError:
            return
        except OSError as error:
            raise ConnectionLost(str(error)) from error
        self.tally.take(self._frames(data, now_ns), now_ns)

    def tick(self, now_ns: int) -> None:
        """Send a heartbeat when due. Raises: ConnectionLost when the venue is silent."""
        if self._connection.is_silent(now_ns):
            raise ConnectionLost("no data was received from the venue for 15 s")
        # Only between packets: the socket may have sent a part of one.
        if self._sent_bytes == self._offsets[self._sent_count] and not self._is_blocked:
            heartbeat = self._connection.tick(now_ns)
            if heartbeat:
                self.socket.send(heartbeat)

    def ack_latencies_ns(self) -> Iterable[int]:
        """The time from writing to the answer, for each answered order of this run."""
        answered_ns = np.frombuffer(self.tally.answered_ns, np.int64)
        is_answered = answered_ns != 0
        count, written_ns = np.array([(0, 0), *self.marks], np.int64).T
        mark = np.searchsorted(count, self.flow.message_of_order[is_answered], "right")
        latencies: Integers = answered_ns[is_answered] - written_ns[mark]
        return latencies.data

    def finish(self) -> None:
        """The next run continues with the following UserRefNum."""
        self._next_urn += self.flow.order_count

    def close(self) -> None:
        self.socket.close()

    def _frames(self, data: bytes, now_ns: int) -> list[bytes]:
        if not data:
            raise ConnectionLost("the venue closed the connection")
        return self._connection.receive(data, now_ns)
