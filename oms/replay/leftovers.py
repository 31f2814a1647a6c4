"""Removes orders that have left the recorded price levels without a message.

Called by `recording.py` for LOBSTER files, which cover some price levels: the deletion of an order
beyond them is not recorded. Pure. Orders that a message proves gone are deleted right before it:

* Where an order is in the book, no order of the other side that would trade with it is.
* An executed order was first: there was none at a better price, nor before it at its own. A
  backtest can execute a queue out of order, so it keeps a passed order that is mentioned later.
* In a file of one level every message is about the best price: there was no better one.

Other orders stay, though some of them may be gone, too.
"""

import heapq
from collections.abc import Callable
from functools import cached_property
from itertools import takewhile
from typing import Final

import numpy as np

from oms.replay.lobster import MESSAGE, Kind, Messages, Row
from oms.replay.packets import Integers

BLOCK: Final = 1 << 16
_BUY: Final = 1
_NEW, _DELETE, _EXECUTE = int(Kind.NEW), int(Kind.DELETE), int(Kind.EXECUTE)  # faster to compare


class _Side:
    """One side of the book. Better prices have lower keys; each is in the heap once."""

    def __init__(self, direction: int) -> None:
        self.direction = direction
        self.best: list[int] = []
        self.levels: dict[int, dict[int, int]] = {}  # by key: shares by order id, in queue order

    def take_up_to(self, key: int, time_ns: int) -> list[Row]:
        """Delete all orders at `key` and better; returns the messages."""
        rows = []
        while self.best and self.best[0] <= key:
            better = heapq.heappop(self.best)
            for order_id, left in self.levels.pop(better).items():
                rows.append(self.deletion(time_ns, order_id, left, better))
        return rows

    def deletion(self, time_ns: int, order_id: int, left: int, key: int) -> Row:
        """The deletion that the file lacks."""
        return time_ns, _DELETE, self.direction, left, order_id, -key * self.direction


class _Mentions:
    """Finds the last message about an order. The index is built when it is first needed."""

    def __init__(self, messages: Messages) -> None:
        self._ids = messages["order_id"]

    @cached_property
    def _index(self) -> tuple[Integers, Integers]:
        places = np.argsort(self._ids, kind="stable")
        return self._ids[places], places

    def has_later(self, order_id: int, place: int) -> bool:
        ids, places = self._index
        return bool(places[np.searchsorted(ids, order_id, "right") - 1] > place)


def take_out_leftovers(
    messages: Messages, levels: int, on_block: Callable[[int], None] | None = None, *,
    keeps_passed: bool = False,
) -> tuple[Messages, int]:  # fmt: skip
    """The messages with the missing deletions, and how many. `levels`: the file's price levels."""
    buys, sells = _Side(_BUY), _Side(-_BUY)
    mentions = _Mentions(messages)
    rows: list[Row] = []
    places: list[int] = []  # of the message that follows each of `rows`
    for start in range(0, len(messages), BLOCK):
        block = messages[start : start + BLOCK].tolist()
        for place, (time_ns, kind, direction, size, order_id, price) in enumerate(block, start):
            if kind > _EXECUTE:
                continue
            own, other = (buys, sells) if direction == _BUY else (sells, buys)
            key = -price * direction
            if other.best and other.best[0] <= -key:
                rows += other.take_up_to(-key, time_ns)
            if (kind == _EXECUTE or levels == 1) and own.best and own.best[0] < key:
                rows += own.take_up_to(key - 1, time_ns)
            level = own.levels.get(key)
            if kind == _NEW:
                if level is None:
                    level = own.levels[key] = {}
                    heapq.heappush(own.best, key)
                level[order_id] = size
            elif level is not None and order_id in level:
                if kind == _EXECUTE and next(iter(level)) != order_id:
                    for before in list(takewhile(order_id.__ne__, level)):
                        if not (keeps_passed and mentions.has_later(before, place)):
                            rows.append(own.deletion(time_ns, before, level.pop(before), key))
                level[order_id] -= size
                if kind == _DELETE or level[order_id] <= 0:
                    del level[order_id]
            if len(places) < len(rows):
                places += [place] * (len(rows) - len(places))
        if on_block is not None:
            on_block(start + len(block))
    return np.insert(messages, places, np.array(rows, dtype=MESSAGE)), len(rows)
