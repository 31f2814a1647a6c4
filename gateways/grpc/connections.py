"""Counts the gRPC gateway's connections, and warns while they are at the limit.

The library accepts and refuses connections on its own threads, and reports neither. The server
therefore counts the process's sockets on its port, in a thread so that orders do not wait.
"""

import asyncio
import os
import socket
from typing import Final

from oms.gateways.connection_limit import describe_limit
from oms.runtime.process_log import Log
from oms.venue.metrics.sheet import Sheet

PERIOD_S: Final = 10.0


class ConnectionCount:
    """The number of connections as of the latest count."""

    def __init__(self, connections_max: int, log: Log) -> None:
        self._connections_max = connections_max
        self._log = log
        self._count = 0

    async def watch(self, port: int) -> None:
        while True:
            await asyncio.sleep(PERIOD_S)
            try:
                self._count = await asyncio.to_thread(_count_connections, port)
            except OSError as error:
                self._log.warning("connections_not_counted", reason=str(error))
            if self._count >= self._connections_max:
                self._log.warning("connection_limit_reached", limit=self._connections_max)

    def describe(self, sheet: Sheet) -> None:
        sheet.gauge("quorate_gateway_connections", "Number of connected clients.", self._count)
        describe_limit(sheet, self._connections_max)


def _count_connections(port: int) -> int:
    names = os.listdir("/dev/fd")  # noqa: PTH208 - Thousands of paths would take much longer.
    return sum(_is_connection(int(name), port) for name in names)


def _is_connection(descriptor: int, port: int) -> bool:
    """The descriptor is only borrowed. Closing a duplicate would release the locks of a file."""
    try:
        borrowed = socket.socket(fileno=descriptor)
    except OSError:  # It is not a socket, or has just been closed.
        return False
    try:
        return borrowed.getsockname()[1:2] == (port,) and bool(borrowed.getpeername())
    except OSError:  # A listening socket has no peer.
        return False
    finally:
        borrowed.detach()
