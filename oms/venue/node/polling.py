"""What the loop waits for, and the handler that is called when it is there.

Called by the loop only. Sockets and pipes have a handler each; the replicated log's descriptors
come and go, and are kept apart from them.
"""

from collections.abc import Callable

from oms.venue.plane.node import Poller
from oms.wire.transport.sockets import READABLE, WRITABLE, Socket

Handler = Callable[[int], None]  # now_ns, monotonic
LogFds = list[tuple[int, bool, bool]]  # fd, want_read, want_write


class Polling:
    """The poller and its handlers."""

    def __init__(self) -> None:
        self._poller = Poller()
        self.handlers: dict[Socket | int, Handler] = {}  # of what is not the log's
        self._log_fds: LogFds = []

    def __contains__(self, source: Socket | int) -> bool:
        return source in self._poller

    @property
    def poller(self) -> Poller:
        return self._poller

    def watch(self, source: Socket | int, handler: Handler) -> None:
        """Call `handler` whenever there is something to read."""
        self._poller.register(source, READABLE)
        self.handlers[source] = handler

    def unwatch(self, source: Socket | int) -> None:
        self._poller.unregister(source)
        del self.handlers[source]

    def watch_log(self, wanted: LogFds) -> None:
        """Watch the log's descriptors, mostly the same object as in the turn before."""
        if wanted is self._log_fds:
            return
        before = set(self._log_fds)
        kept = {fd for fd, *_ in wanted}
        for fd, *_ in before:
            if fd not in kept and fd in self._poller:
                self._poller.unregister(fd)
        for wish in wanted:
            if wish not in before:
                fd, want_read, want_write = wish
                flags = (READABLE if want_read else 0) | (WRITABLE if want_write else 0)
                self._poller.register(fd, flags)
        self._log_fds = wanted

    def sent(self) -> None:
        self._poller.sent()

    def drained(self, socket: Socket) -> None:
        self._poller.drained(socket)

    def wait(self, timeout_ms: int) -> list[tuple[Socket | int, int]]:
        return self._poller.poll(timeout_ms)
