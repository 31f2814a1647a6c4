"""The journal's sync thread in virtual time, so that anything can happen during a sync."""

from tests.simulation.world import NEVER


class SimulatedSyncThread:
    """Replaces `SyncThread`. Pollers find it among the in-memory TCP sockets."""

    seams = None
    is_writable = False

    def __init__(self):
        self.process = self.seams.acting
        self.fd = next(self.seams.tcp.fds)
        self.seams.tcp.open[self.fd] = self
        self.is_readable = False
        self._complete = self._error = None
        self._took_ns, self._end_ns = 0, NEVER

    def start(self, fd):
        assert self._complete is None
        assert not self.is_readable
        world = self.seams.world
        self._took_ns, complete = self.seams.disk.begin_sync(fd)
        self._complete, self._end_ns = complete, world.monotonic_ns() + self._took_ns
        self.process.later(self._took_ns, lambda: self._complete is complete and self._end())
        world.seen["sync on the thread"] += 1

    def _end(self):
        complete, self._complete = self._complete, None
        try:
            complete()
        except OSError as error:
            self._error = error
        self.is_readable = True
        self.process.wake()

    def finish(self, *, wait):
        if wait and not self.is_readable:
            self.process.spent_ns += max(0, self._end_ns - self.seams.world.monotonic_ns())
            self._end()
        if not self.is_readable:
            return None
        self.is_readable = False
        if self._error is not None:
            raise self._error
        return self._took_ns

    def close(self):
        self._complete = None
        del self.seams.tcp.open[self.fd]
