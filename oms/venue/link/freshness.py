"""Decides from a response's own position in the log whether it is recent enough for its read.

`events.py` checks every read of the venue's state with `Freshness`. A node's last status proves
nothing about its next response, because the node may have restarted and be replaying its log. This
module is pure.
"""

from typing import Protocol


class State(Protocol):
    """A node's response to a read of the venue's state, with its position in the log."""

    @property
    def applied_index(self) -> int:
        """The last log entry that the state includes."""

    @property
    def event_seq(self) -> int:
        """The last event that the state includes."""


class Freshness:
    """Remembers the newest state that this process has accepted, so that reads are monotonic."""

    def __init__(self) -> None:
        # These fields are the position of the newest state that has been accepted.
        self.log_index = self.event_seq = 0

    def accept(self, state: State, *, min_index: int, min_seq: int) -> int | None:
        """Return the number of the state's last event, or None if the state is too old.

        The state must include log entry `min_index` and event `min_seq`.
        """
        event_seq = state.event_seq
        if state.applied_index < min_index or event_seq < min_seq:
            return None
        if state.applied_index >= self.log_index:
            self.log_index, self.event_seq = state.applied_index, max(self.event_seq, event_seq)
        return event_seq
