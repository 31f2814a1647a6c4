"""Counts the connections of a server socket, and limits how many of them readers may have.

Called by the ZAP handler for each new reader, and by the node's loop. A connection takes one of the
process' files, and what a reader does not take waits in memory: with a limit for readers the node's
own links always find room. Promises: a reader beyond the limit is asked to connect again later, and
no reader loses its place to another one.
"""

import contextlib
import math
import os
import socket
import time
from collections import deque
from collections.abc import Callable

import zmq

from oms.wire.transport.sockets import HANDSHAKE_MS, NOW, Socket
from oms.wire.transport.traffic import BORROWED_TYPE

OnFull = Callable[[int], None]  # connections that there are


class Connections:
    """The connections of one server socket, counted from libzmq's events.

    libzmq keeps a refused connection until its handshake times out, and does not tell which one it
    is. So the count is of connections older than that, and of those admitted since.
    """

    def __init__(self, monitor: Socket, most: int, on_full: OnFull) -> None:
        """`most`: readers. `on_full`: called when one is refused after another was admitted."""
        from zmq.utils.monitor import parse_monitor_message  # noqa: PLC0415 - loads asyncio

        self._parse = parse_monitor_message
        self.monitor = monitor  # poll it and call `on_readable`, so that few events wait
        self._most = most
        self._on_full = on_full
        self._open: dict[int, float] = {}  # since when, by descriptor
        self._let_in: deque[float] = deque(maxlen=most)  # when
        self._is_full = False

    def has_room(self) -> bool:
        """Whether the reader that is connecting may stay; the count has it already."""
        self.on_readable()
        now = time.monotonic()
        others = len(self._open) - 1
        if others >= self._most:
            since = now - HANDSHAKE_MS / 1000
            while self._let_in and self._let_in[0] <= since:
                self._let_in.popleft()
            older = sum(began <= since for began in self._open.values())
            others = min(others, older + len(self._let_in))
        is_full = others >= self._most
        if not is_full:
            self._let_in.append(now)
        elif not self._is_full:
            self._on_full(len(self._open))
        self._is_full = is_full
        return not is_full

    def disconnect(self, fd: int, *, admitted_at: float) -> None:
        """End a connection, unless it has ended. libzmq has no call for that.

        The descriptor's number may have been reused since. libzmq reports a disconnection before
        it closes the descriptor, so the events that are read after `dup` identify the copy.
        """
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            if not self._is_open(fd, admitted_at):
                return
            copy = os.dup(fd)
            stack.callback(os.close, copy)
            if self._is_open(fd, admitted_at):
                connection = socket.socket(type=BORROWED_TYPE, fileno=copy)
                stack.callback(connection.detach)
                connection.shutdown(socket.SHUT_RDWR)

    def disconnect_admitted(self, *, first_at: float, last_at: float) -> None:
        """End every connection that can have been admitted in a period.

        libzmq does not report which connection an admission belongs to. This therefore also ends
        the connections of other keys from that period, whose owners connect again at once.
        """
        self.on_readable()
        for fd, began in list(self._open.items()):
            if began >= first_at - HANDSHAKE_MS / 1000:
                self.disconnect(fd, admitted_at=last_at)

    def _is_open(self, fd: int, admitted_at: float) -> bool:
        self.on_readable()
        return self._open.get(fd, math.inf) <= admitted_at

    def on_readable(self) -> None:
        """Count connections that were opened and closed."""
        while True:
            try:
                event = self._parse(self.monitor.recv_multipart(NOW))
            except zmq.Again:
                return
            if event["event"] == zmq.EVENT_ACCEPTED:
                self._open[int(event["value"])] = time.monotonic()
            else:
                self._open.pop(int(event["value"]), None)
