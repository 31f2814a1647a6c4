"""Reads the requests of ZeroMQ readers, each with the key of the connection that sent it.

Called by `zmq_feed.py`. libzmq checks a key only when a connection is made, and cannot close a
single connection, so a revoked key has to be recognized in each request. `oms.link.zmq_readable`
does not provide a message's metadata; its header explains why `look` must follow every send.
"""

import asyncio
from collections.abc import Callable
from typing import Final, NamedTuple

import zmq

from oms.transport import keys, sockets

REQUESTS_PER_TURN: Final = 128  # the rest is read in the next turn of the loop
_FRAMES: Final = 3  # identity, request_id, body


class Request(NamedTuple):
    """A reader's request. `feed_key`: a user's public key; None for one of the venue's own keys."""

    identity: bytes
    request_id: bytes
    body: bytes
    feed_key: bytes | None


class Requests:
    """Passes each request of a ROUTER socket to `take`."""

    def __init__(self, socket: sockets.Socket, take: Callable[[Request], None]) -> None:
        self._socket = socket
        self._take = take
        self._loop = asyncio.get_running_loop()
        self._next_turn: asyncio.Handle | None = None
        self._fd = int(socket.getsockopt(zmq.FD))
        self._loop.add_reader(self._fd, self.look)
        self.look()

    def look(self) -> None:
        """Read the waiting requests, if there are any, in the next turn of the loop."""
        if self._next_turn is None and not self._socket.closed:
            self._next_turn = self._loop.call_soon(self._read)

    def _read(self) -> None:
        self._next_turn = None
        for _ in range(REQUESTS_PER_TURN):
            try:
                parts = self._socket.recv_multipart(sockets.NOW, copy=False)
            except zmq.Again:
                return
            if len(parts) == _FRAMES:
                identity, request_id, body = parts
                is_user = keys.role_of(str(body.get("User-Id"))) is keys.Role.LOGIN
                feed_key = keys.key_of(body) if is_user else None
                self._take(Request(identity.bytes, request_id.bytes, body.bytes, feed_key))
        self.look()

    def close(self) -> None:
        """Stop reading and close the socket."""
        if self._socket.closed:
            return
        if self._next_turn is not None:
            self._next_turn.cancel()
        self._loop.remove_reader(self._fd)
        self._socket.close(0)
