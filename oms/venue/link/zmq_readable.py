"""Calls a function when a ZeroMQ socket has messages, from an asyncio (uvloop) loop.

Called by `sockets.py`. A ZeroMQ socket's descriptor is edge-triggered: it becomes
readable when the socket's state changes, and only reading to the end, or looking at EVENTS, arms
it again; sending may swallow the edge of a message that has just arrived. So: drain until there is
nothing, and `look` after every send. `zmq.asyncio` would make a future for every message instead.
"""

import asyncio
from collections.abc import Callable

import zmq

from oms.venue.plane.link import ReadableBase
from oms.venue.plane.zmq_socket import ZmqSocket

OnMessage = Callable[[list[bytes]], None]  # the frames of a message


class Readable(ReadableBase):
    """Drains one socket into `on_message`, which raises nothing."""

    def __init__(
        self, loop: asyncio.AbstractEventLoop, socket: "zmq.Socket[bytes]", on_message: OnMessage
    ) -> None:
        self._loop = loop
        self._socket = socket
        self._reader = ZmqSocket(socket)
        self._on_message = on_message
        self._is_closed = False
        self._is_asked = False
        self._fd = int(socket.getsockopt(zmq.FD))
        loop.add_reader(self._fd, self._drain)
        self.look()

    def close(self) -> None:
        """Stop reading and close the socket."""
        if not self._is_closed:
            self._is_closed = True
            self._loop.remove_reader(self._fd)
            self._socket.close(0)
