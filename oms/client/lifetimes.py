"""Relates the venue's time to the client's clock, so that an amended order keeps its expiry.

Called by `session.py` and `book.py`. Pure. OUCH counts a lifetime from each replace, and its
timestamps restart every trading day. No message arrives before its timestamp, so the remaining
lifetime is never underestimated.
"""

from typing import NamedTuple

from oms.messages.words import NS_PER_S


class DayClock:
    """The timestamps of one trading day."""

    def __init__(self) -> None:
        self.midnight_ns = 1 << 63  # The latest monotonic time at which the timestamp was 0.

    def note(self, *, timestamp_ns: int, now_ns: int) -> None:
        """A message with this timestamp has been received."""
        self.midnight_ns = min(self.midnight_ns, now_ns - timestamp_ns)


class Expiry(NamedTuple):
    """The timestamp at which an order expires. Without a clock, it is a monotonic time."""

    clock: DayClock | None
    at_ns: int

    def remaining_s(self, now_ns: int) -> int:
        """The remaining lifetime, rounded up to at least one second."""
        end_ns = self.at_ns + (self.clock.midnight_ns if self.clock else 0)
        return max(-((now_ns - end_ns) // NS_PER_S), 1)
