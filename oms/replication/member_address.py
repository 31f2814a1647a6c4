"""Where a member of the cluster is dialed: a number, or a name that is looked up beside the loop.

Called by raft_transport.py before it dials. Promises: never waits and never raises. A name server
may take seconds, or be away for a moment: then the number that was found last is dialed, and the
name is looked up again for the next time, as long as the member is not reached.
"""

import contextlib
import socket
from threading import Thread

from oms.config import is_name
from oms.replication.raft_sockets import parse
from oms.runtime import affinity


class MemberAddress:
    """The address of one member."""

    def __init__(self, address: str) -> None:
        """`host:port` or `[host]:port`."""
        self._host, self._port = parse(address)
        self._found: tuple[str, int] | None = None  # set by the thread, too
        self._thread: Thread | None = None
        self._is_name = is_name(self._host)
        if not self._is_name:
            self._found = self._host, self._port

    def look_up(self) -> tuple[str, int] | None:
        """The number as far as it is known. A name is looked up for the next call."""
        if self._is_name and (self._thread is None or not self._thread.is_alive()):
            self._thread = Thread(target=self._look_up_name, name="names", daemon=True)
            with contextlib.suppress(RuntimeError):  # no thread can be had now
                self._thread.start()
        return self._found

    def _look_up_name(self) -> None:
        """IPv4, as the member itself listens on when its address is a name."""
        affinity.unpin()
        with contextlib.suppress(OSError):
            found = socket.getaddrinfo(self._host, self._port, socket.AF_INET, socket.SOCK_STREAM)
            self._found = str(found[0][4][0]), self._port
