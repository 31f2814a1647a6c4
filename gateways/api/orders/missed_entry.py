"""Keeps the recent events of an order whose entry a gateway has not seen.

`order_states.py` applies them to the order's row in the reporting database, which can be some
events behind. The module is pure, and keeps at most EVENTS_MAX events for each order.
"""

from collections import deque
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.messages.event_records import lead_of
from oms.messages.order import OrderState, change, read_event

EVENTS_MAX: Final = 256


class MissedEntry:
    """The events of one order."""

    def __init__(self) -> None:
        self.dropped_seq = 0  # The last event that is no longer kept.
        self.unnamed_fill_seqs: list[int] = []  # These fills lack the order's client order ID.
        self._events: deque[tuple[int, bytes]] = deque()  # Each has its leading records.

    def add(self, event_seq: int, data: bytes, offset: int) -> None:
        start = offset - lead_of(data, offset) * EVENT_BYTES
        self._events.append((event_seq, data[start : offset + EVENT_BYTES]))
        if len(self._events) > EVENTS_MAX:
            self.dropped_seq, _ = self._events.popleft()

    def bring_up_to_date(self, stored: OrderState) -> None:
        """Apply the events that the stored order does not include."""
        for event_seq, data in self._events:
            if event_seq > stored.event_seq:
                offset = len(data) - EVENT_BYTES
                change(stored, *read_event(data, offset), data, offset)
