"""Finds a link that is open but carries nothing, as behind a proxy that has lost its state.

Called by raft_transport.py about once in CHECK_S. Pure. Followers send each other no Raft messages
until the leader fails, so each end of a link sends a keepalive when it has sent nothing else.
Silence is counted in checks, so a stall of this process does not count against the peer.
"""

from typing import Final

from oms.venue.replication.raft_messages import Current, encode

CHECK_S: Final = 1.0
# A keepalive is a message with term 0. That term is never newer than the receiver's, so the
# message changes no state.
KEEPALIVE: Final = encode(Current(0))
# After this many consecutive checks without a received frame, a link is reported as not working.
DOUBTFUL_CHECKS: Final = 2
# A link is replaced after at least this many consecutive checks without a received frame.
DEAD_CHECKS_MIN: Final = 5


class Keepalive:
    """Counts how long one link between nodes has been silent, and when it needs a keepalive."""

    def __init__(self) -> None:
        self.silent_checks = 0
        self._sent = self._received = 0

    def check(self, sent: int, received: int) -> bool:
        """Take the link's counts of frames, and return whether a keepalive must be sent now."""
        self.silent_checks = self.silent_checks + 1 if received == self._received else 0
        is_due = sent == self._sent
        self._sent, self._received = sent + is_due, received
        return is_due
