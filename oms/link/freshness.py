"""Decides from a response's own position in the log whether it is recent enough for its read.

`events.py` checks every read of the state with it. A node's last status proves nothing about its
next response, because the node may have restarted and be replaying its log. This module is pure.
"""

from typing import NamedTuple, Protocol

from oms.link.leader_view import LeaderView


class State(Protocol):
    """A response to a read of the state."""

    @property
    def applied_index(self) -> int:
        """The last log entry that the state includes."""

    @property
    def event_seq(self) -> int:
        """The last event that the state includes. A node of release 0.38.0 or older can send 0."""


class Position(NamedTuple):
    """A place in the log."""

    log_index: int
    event_seq: int


class Freshness:
    """Remembers the newest state that this process has accepted, so that no read goes back."""

    def __init__(self, view: LeaderView) -> None:
        self._view = view
        self._newest = Position(0, 0)

    def required(self, min_seq: int) -> Position:
        """Return the least position for a read that begins now, and must include this event.

        Later responses do not raise it. Otherwise, a large read at a follower could be overtaken
        by small reads at the leader in every attempt.
        """
        return Position(self._newest.log_index, max(self._newest.event_seq, min_seq))

    def accept(self, state: State, required: Position) -> int | None:
        """Return the last event that the state includes, or None if the state is too old."""
        event_seq = self.last_event(state)
        if state.applied_index < required.log_index or event_seq < required.event_seq:
            return None
        self._newest = max(self._newest, Position(state.applied_index, event_seq))
        return event_seq

    def last_event(self, state: State) -> int:
        """Return the state's own last event, or the latest that a status proves it to include."""
        if state.event_seq:
            return state.event_seq
        statuses = self._view.statuses.values()
        earlier = (one.event_seq for one in statuses if one.applied_index <= state.applied_index)
        return max(earlier, default=0)
