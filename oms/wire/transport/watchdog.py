"""Decides when a ZeroMQ socket has been silent for so long that its owner must replace it.

Our sockets cannot use ZeroMQ's heartbeats (see `sockets.py`). The kernel detects an unreachable
host, but not a proxy or tunnel that acknowledges data and no longer forwards it. The owner of each
connecting socket therefore watches for the messages that it expects. The time is an argument.
"""

from typing import Final

SILENCE_NS: Final = 5_000_000_000
# A message is overdue after this time, because every periodic message is sent at least once a
# second.
OVERDUE_NS: Final = 1_500_000_000


class Watchdog:
    """Measures how long the owner of a socket has been waiting for a message."""

    def __init__(self) -> None:
        self._limit_ns = SILENCE_NS
        self._waiting_since_ns: int | None = None

    def expect(self, now_ns: int) -> None:
        """Start to wait for a message, unless a wait has already begun."""
        if self._waiting_since_ns is None:
            self._waiting_since_ns = now_ns

    def received(self) -> None:
        """End the wait, because the connection has delivered a message."""
        self._waiting_since_ns = None
        self._limit_ns = SILENCE_NS

    def restart(self, now_ns: int) -> None:
        """Begin the wait again, because a part of a message has arrived."""
        self._waiting_since_ns = now_ns

    def waited_ns(self, now_ns: int) -> int:
        return 0 if self._waiting_since_ns is None else now_ns - self._waiting_since_ns

    def is_overdue(self, now_ns: int) -> bool:
        """Return whether a message is overdue, or none has arrived since the last wait expired."""
        return self.waited_ns(now_ns) > OVERDUE_NS or self._limit_ns > SILENCE_NS

    def expire(self, now_ns: int) -> bool:
        """End a wait that has exceeded its limit, and return whether the socket must be replaced.

        The limit doubles until a message arrives, because a new socket keeps trying to connect by
        itself.
        """
        if self._waiting_since_ns is None or now_ns - self._waiting_since_ns <= self._limit_ns:
            return False
        self._waiting_since_ns = None
        self._limit_ns *= 2
        return True
