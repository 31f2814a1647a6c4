"""Decides from a response's own position in the log whether it is recent enough for its read.

`events.py` checks every read of the venue's state with `Freshness`. A node's last status proves
nothing about its next response, because the node may have restarted and be replaying its log. This
module is pure.
"""

from collections import deque
from typing import Final, Protocol

from oms.messages.link import Status

# This many node statuses are remembered, which covers the minute that a large response may take.
POSITIONS_MAX: Final = 2_048


class State(Protocol):
    """A node's response to a read of the venue's state, with its position in the log."""

    @property
    def applied_index(self) -> int:
        """The last log entry that the state includes."""

    @property
    def event_seq(self) -> int:
        """The last event that the state includes. A node of release 0.38.0 or older can send 0."""


class Freshness:
    """Remembers the newest state that this process has accepted, so that reads are monotonic."""

    def __init__(self) -> None:
        self._positions: deque[tuple[int, int]] = deque(maxlen=POSITIONS_MAX)
        # These fields are the position of the newest state that has been accepted.
        self.log_index = self.event_seq = 0

    def observe(self, status: Status) -> None:
        """Record a status's log index and event number, for responses without `event_seq`."""
        self._positions.append((status.applied_index, status.event_seq))

    def accept(self, state: State, *, min_index: int, min_seq: int) -> int | None:
        """Return the number of the state's last event, or None if the state is too old.

        The state must include log entry `min_index` and event `min_seq`.
        """
        event_seq = state.event_seq or self._proven_seq(state)
        if state.applied_index < min_index or event_seq < min_seq:
            return None
        if state.applied_index >= self.log_index:
            self.log_index, self.event_seq = state.applied_index, max(self.event_seq, event_seq)
        return event_seq

    def _proven_seq(self, state: State) -> int:
        """Return the number of an event that the state certainly includes.

        It is the highest one that a node's status has shown at or before the state's log index.
        """
        earlier = (seq for index, seq in self._positions if index <= state.applied_index)
        return max(earlier, default=0)
