"""Drives a log without a node in the way that a node's loop does, including the steady state."""

from oms.venue.replication.raft_rules import STALL_S


class SteadyTurns:
    """The turns of one log. With `is_enabled` false, every turn is a general one."""

    def __init__(self, log, tcp, clock, *, is_enabled=True):
        self._log = log
        self._tcp = tcp
        self._clock = clock
        self._until_s = 0.0
        self.is_enabled = is_enabled

    def read(self):
        """Handle the descriptors that are ready."""
        log = self._log
        for fd, is_readable, is_writable in self._tcp.ready(log):
            if is_writable or not log.read_steady(fd):
                log.on_ready(fd, readable=is_readable, writable=is_writable)

    def tick(self):
        """Tick the log, and enter the steady state again after a general tick."""
        log = self._log
        if self._clock() < self._until_s:
            log.tick_steady()
            if log.is_steady:
                return
        log.tick()
        if self.is_enabled:
            self._until_s = self._clock() + log.begin_steady(STALL_S)

    def wait_s(self):
        """The time until the next tick is due."""
        if not self._log.is_steady:
            return self._log.next_deadline_s()
        return max(0.0, min(self._until_s, self._log.steady_deadline_s()) - self._clock())
