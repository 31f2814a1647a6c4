"""Detects that a replace over OUCH has moved an order across the cursor of a list.

Such a replace gives an order the highest ID so far, so a later page can repeat or miss the order.
`order_states.py` records the replaces, and `order_lists.py` marks the page. A cursor is only an
order ID, so the gateway records when it issued one. Any other cursor counts as old as its ID.
"""

from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Hashable
from typing import Final

REPLACES_MAX: Final = 1_024
CURSORS_MAX: Final = 64


class Renumbering:
    """The changes of order IDs in one account. New IDs ascend, and serve as their times."""

    def __init__(self) -> None:
        self.last_id = self.last_seq = 0  # These are the latest change's new ID and event.
        # Both arrays ascend, because a change supersedes earlier ones with higher former IDs.
        self._former_ids = array("Q")
        self._new_ids = array("Q")
        self._issued: dict[Hashable, int] = {}

    def add(self, *, former_id: int, order_id: int, event_seq: int) -> None:
        self.last_id, self.last_seq = order_id, event_seq
        place = bisect_left(self._former_ids, former_id)
        del self._former_ids[place:], self._new_ids[place:]
        self._former_ids.append(former_id)
        self._new_ids.append(order_id)
        if len(self._new_ids) > REPLACES_MAX:  # The oldest two become one that covers both.
            del self._former_ids[1], self._new_ids[0]

    def issue(self, page: Hashable, last_id: int) -> None:
        """Record that the rows before `page` include the changes up to `last_id`."""
        self._issued.setdefault(page, last_id)
        if len(self._issued) > CURSORS_MAX:
            del self._issued[next(iter(self._issued))]

    def has_crossed(self, page: Hashable, border_id: int) -> bool:
        """Return whether an ID may have risen above `border_id` since `page` was issued."""
        place = bisect_right(self._new_ids, max(self._issued.pop(page, 0), border_id))
        return place < len(self._former_ids) and self._former_ids[place] <= border_id
