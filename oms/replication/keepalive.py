"""Finds a link that is open but carries nothing, as behind a proxy that has lost its state.

Called by raft_transport.py about once in CHECK_S. Pure. Followers have nothing to tell each other
until the leader fails, so each end of a link sends a keepalive when it has sent nothing else.
Silence is counted in checks, so a stall of this process does not count against the peer.
"""

from typing import Final

from oms.replication.raft_messages import Current, encode

CHECK_S: Final = 1.0
# Term 0 is never newer than the receiver's, so release 0.35.0 ignores this message.
KEEPALIVE: Final = encode(Current(0))
DOUBTFUL_CHECKS: Final = 2  # After so many silent checks, the link is reported as not working.
DEAD_CHECKS_MIN: Final = 5  # After so many, it is replaced.


class Keepalive:
    """The traffic of one link. `is_expected` is true once the peer has sent a keepalive."""

    def __init__(self) -> None:
        self.is_expected = False
        self.silent_checks = 0
        self._sent = self._received = 0

    def check(self, sent: int, received: int) -> bool:
        """Take the link's counts of frames, and return whether a keepalive must be sent now."""
        is_silent = self.is_expected and received == self._received
        self.silent_checks = self.silent_checks + 1 if is_silent else 0
        is_due = sent == self._sent
        self._sent, self._received = sent + is_due, received
        return is_due
