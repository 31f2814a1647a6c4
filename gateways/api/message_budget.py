"""Limits the rate at which the messages of one connection are read, before and after its login.

A client above the limit is read more slowly, so none of its messages is lost. This module is pure.
"""

from typing import Final

BURST: Final = 2_000
PER_S: Final = 2_000
PER_S_WITHOUT_LOGIN: Final = 200
UNIT_BYTES: Final = 512  # A message counts once more for each such number of bytes.


class MessageBudget:
    """A token bucket, which is full at first."""

    def __init__(self) -> None:
        self._left = float(BURST)
        self._counted_at_s = 0.0

    def spend(self, byte_count: int, now_s: float, *, has_login: bool) -> float:
        """Count a message, and return the time to wait before the next one is read."""
        per_s = PER_S if has_login else PER_S_WITHOUT_LOGIN
        earned, self._counted_at_s = (now_s - self._counted_at_s) * per_s, now_s
        self._left = min(self._left + earned, BURST) - 1 - byte_count // UNIT_BYTES
        return max(0.0, -self._left / per_s)
