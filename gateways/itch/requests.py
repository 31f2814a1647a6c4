"""Reads the requests of ZeroMQ readers, each with the key of the connection that sent it.

Called by `zmq_feed.py`. libzmq checks a key only when a connection is made, so a revoked key has to
be recognized in each request. `oms.venue.link.zmq_readable` does not provide a message's metadata;
its header explains why `look` must follow every send.
"""

import asyncio
from collections.abc import Callable
from typing import Final

import zmq

from oms.runtime.process_log import Log
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire.transport import sockets
from oms.wire.transport.connections import Connections
from oms.wire.transport.keys import ZapHandler
from oms.wire.transport.process_start import open_files_max
from oms.wire.transport.request_queue import Request, RequestQueue

REQUESTS_PER_TURN: Final = 128  # the rest is read in the next turn of the loop
USER_BYTES_MAX: Final = 5 << 20  # One reader can send all requests that may wait for news.


class Requests:
    """Passes each request of a ROUTER socket to `take`."""

    def __init__(
        self, socket: sockets.Socket, take: Callable[[Request], None], zap: ZapHandler, log: Log
    ) -> None:
        self._socket = socket
        self._connections = zap.places[sockets.DOMAIN_ROUTER] = Connections(
            monitor=sockets.monitor(socket.context, socket, sockets.DOMAIN_ROUTER),
            most=open_files_max(),
            on_full=lambda count: log.warning("readers_refused", connections=count),
        )
        self._queue = RequestQueue(
            ZmqSocket(socket), self._connections, log, user_bytes_max=USER_BYTES_MAX
        )
        zap.must_wait = self._queue.is_discarding
        self._take = take
        self._loop = asyncio.get_running_loop()
        self._next_turn: asyncio.Handle | None = None
        self._fd = int(socket.getsockopt(zmq.FD))
        self._loop.add_reader(self._fd, self.look)
        self._loop.add_reader(self._connections.monitor, self._connections.on_readable)
        self._connections.on_readable()
        self.look()

    def look(self) -> None:
        """Read the waiting requests, if there are any, in the next turn of the loop."""
        if self._next_turn is None and not self._socket.closed:
            self._next_turn = self._loop.call_soon(self._read)

    def _read(self) -> None:
        self._next_turn = None
        for request in self._queue.take(REQUESTS_PER_TURN):
            self._take(request)
        if self._queue:
            self.look()

    def close(self) -> None:
        """Stop reading and close the socket."""
        if self._socket.closed:
            return
        if self._next_turn is not None:
            self._next_turn.cancel()
        self._loop.remove_reader(self._fd)
        self._loop.remove_reader(self._connections.monitor)
        self._socket.close(0)
        self._connections.monitor.close(0)
