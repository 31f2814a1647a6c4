"""One TCP connection of the log and what waits on either side of it.

Made and read by raft_transport.py. Promises: writing never blocks; what the socket does not take
waits, up to a bound.
"""

import socket
from collections import deque

from oms import bounds
from oms.venue.plane.log import LinkBase, LinkError
from oms.venue.replication.keepalive import Keepalive
from oms.venue.replication.raft_session import RaftSession


class Link(LinkBase):
    """A connection, dialed (`dials` names the peer) or accepted."""

    session: RaftSession

    def __init__(self, sock: socket.socket, session: RaftSession, dials: str | None) -> None:
        del sock  # The compiled base has stored it.
        self.session = session
        self.dials = dials
        self.is_connecting = dials is not None
        self.deadline_s = 0.0  # of the handshake
        self.keepalive = Keepalive()
        self.buffer = bytearray()  # read, not a whole frame yet
        self.checked_bytes = 0  # The length of `buffer` at the last check for silence.
        self.unsent: deque[bytes | memoryview] = deque()
        self.unsent_bytes = 0

    def put(self, data: bytes) -> None:
        """Send after any buffered bytes. Raises: OSError; LinkError if the buffer is full."""
        if self.unsent:
            if self.unsent_bytes + len(data) > bounds.RAFT_SEND_BUFFER_BYTES_MAX:
                raise LinkError("the peer is not reading")
            sent = 0
        else:
            try:
                sent = self.sock.send(data)
            except BlockingIOError:
                sent = 0
        if sent < len(data):
            self.unsent.append(memoryview(data)[sent:])
            self.unsent_bytes += len(data) - sent

    def flush(self) -> None:
        """Send what waits, as far as the socket takes it. Raises: OSError."""
        while self.unsent:
            try:
                sent = self.sock.send(self.unsent[0])
            except BlockingIOError:
                return
            self.unsent_bytes -= sent
            part = self.unsent.popleft()
            if sent < len(part):
                self.unsent.appendleft(memoryview(part)[sent:])
                return

    def close(self) -> None:
        """What was not sent is gone."""
        self._close_socket()
        self.unsent.clear()
        self.unsent_bytes = 0
