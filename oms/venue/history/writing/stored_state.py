"""Decides when the projector stores the engine's state, from which its next start continues.

Writing a large state takes seconds and delays the journal's syncs, so it waits for proportionally
many events. A start replays those events in the engine only, which is much faster than making rows.
"""

from typing import Final, NamedTuple

STATE_EVERY_EVENTS: Final = 1_000_000
STATE_BYTES_PER_EVENT: Final = 16
SMALL_STATE_BYTES: Final = 128 << 10


class StoredState(NamedTuple):
    """The last stored state. Its size and date are 0 if an earlier process has stored it."""

    event_seq: int
    size: int = 0
    trading_date: int = 0

    def is_due(self, *, event_seq: int, trading_date: int) -> bool:
        """A new day does not wait, because the nodes archive the older entries."""
        return self._is_cheap(event_seq) or trading_date != self.trading_date

    def is_overdue(self, event_seq: int) -> bool:
        """Whether the state must be stored although the projector may have a backlog."""
        return event_seq - self.event_seq >= STATE_EVERY_EVENTS and self._is_cheap(event_seq)

    def _is_cheap(self, event_seq: int) -> bool:
        earned_bytes = (event_seq - self.event_seq) * STATE_BYTES_PER_EVENT
        return self.size <= max(SMALL_STATE_BYTES, earned_bytes)
