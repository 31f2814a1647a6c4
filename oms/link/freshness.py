"""Decides from a response's own position in the log whether it is recent enough for its read.

`events.py` checks every read of the state with it. A node's last status proves nothing about its
next response, because the node may have restarted and be replaying its log. This module is pure.
"""

from typing import Protocol

from oms.link.leader_view import LeaderView


class State(Protocol):
    """A response to a read of the state."""

    @property
    def applied_index(self) -> int:
        """The last log entry that the state includes."""

    @property
    def event_seq(self) -> int:
        """The last event that the state includes. A node of release 0.38.0 or older can send 0."""


class Freshness:
    """Remembers the newest state that this process has accepted, so that no read goes back."""

    def __init__(self, view: LeaderView) -> None:
        self._view = view
        # These fields are the position of the newest state that has been accepted.
        self.log_index = self.event_seq = 0

    def accept(self, state: State, *, min_index: int, min_seq: int) -> int | None:
        """Return the last event that the state includes, or None if the state is too old."""
        event_seq = self.last_event(state)
        if state.applied_index < min_index or event_seq < min_seq:
            return None
        if state.applied_index >= self.log_index:
            self.log_index, self.event_seq = state.applied_index, max(self.event_seq, event_seq)
        return event_seq

    def last_event(self, state: State) -> int:
        """Return the state's own last event, or the latest that a status proves it to include."""
        if state.event_seq:
            return state.event_seq
        statuses = self._view.statuses.values()
        earlier = (one.event_seq for one in statuses if one.applied_index <= state.applied_index)
        return max(earlier, default=0)
