"""Puts engine frames in the order of their event_seq: no repeat, no hole, nothing out of turn.

Called by `events.py`. Pure. Frames behind a hole wait until the hole is filled by a replay;
beyond PENDING_FRAMES_MAX waiting ones the newest are dropped, and the replay goes on through them.
"""

from oms.bounds import EVENT_BYTES, PENDING_FRAMES_MAX
from oms.venue.plane.link import EventOrderBase


class EventOrder(EventOrderBase):
    """See the module's header. `next_seq` is the first event not yet handed on."""

    def __init__(self, next_seq: int) -> None:
        self.next_seq = next_seq
        self._waiting: dict[int, bytes] = {}
        self._announced = next_seq - 1

    def _keep(self, first_seq: int, data: bytes) -> None:
        """Keep a frame that follows a gap."""
        if len(self._waiting) < PENDING_FRAMES_MAX:
            known = self._waiting.get(first_seq, b"")
            if len(data) > len(known):
                self._waiting[first_seq] = data

    def _take_waiting(self, ready: list[bytes]) -> None:
        """Add the kept frames that no longer follow a gap to `ready`."""
        while self._waiting:
            first_seq = min(self._waiting)
            if first_seq > self.next_seq:
                break
            data = self._waiting.pop(first_seq)
            if first_seq + len(data) // EVENT_BYTES > self.next_seq:
                ready.append(self._unseen_part(first_seq, data))

    def announce(self, event_seq: int) -> None:
        """A node has events up to this one."""
        self._announced = max(self._announced, event_seq)

    def is_missing(self) -> bool:
        """Events are known to exist that have not come: a hole, a lost tail, or on their way."""
        return self._announced >= self.next_seq

    def has_hole(self) -> bool:
        """Later events have come before those that are missing."""
        return bool(self._waiting)
