"""One side of a book whose orders are inferred from the sizes of its price levels.

Called by `level_orders.py` and `lobster_book.py`. Pure. Every change of an order appends its
message. A level's key is its price times the direction, so a better price has a higher key.
"""

import bisect
import itertools
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final

from oms.bounds import ORDER_QTY_MAX
from oms.replay.lobster import Kind, Row

NO_EDGE: Final = -(1 << 62)  # the key of the edge if the data shows the whole side
_NEW, _REDUCE, _DELETE = int(Kind.NEW), int(Kind.REDUCE), int(Kind.DELETE)  # faster than members
_EXECUTE: Final = int(Kind.EXECUTE)


@dataclass(slots=True, eq=False)
class Order:
    """An order in a queue."""

    order_id: int
    left: int


@dataclass(slots=True, eq=False)
class Level:
    """The orders at one price. `stated` is its size in the data, and `size` that of its orders."""

    price: int
    stated: int = 0
    size: int = 0
    queue: deque[Order] = field(default_factory=deque)


class BookSide:
    """The levels of one side. `keys` is sorted, so the best level is the last."""

    def __init__(self, direction: int, rows: list[Row], order_ids: Iterator[int]) -> None:
        self.direction = direction
        self.levels: dict[int, Level] = {}
        self.keys: list[int] = []
        self._edge = NO_EDGE
        self._rows = rows
        self._order_ids = order_ids

    def level(self, key: int) -> Level:
        """The level with this key, which is created if there is none."""
        level = self.levels.get(key)
        if level is None:
            level = self.levels[key] = Level(key * self.direction)
            bisect.insort(self.keys, key)
        return level

    def forget_if_empty(self, key: int) -> None:
        level = self.levels[key]
        if not level.size and not level.stated:
            del self.levels[key]
            del self.keys[bisect.bisect_left(self.keys, key)]

    def keys_from(self, key: int) -> list[int]:
        """The keys of the levels that are at least as good as `key`, the best one first."""
        return self.keys[bisect.bisect_left(self.keys, key) :][::-1]

    def move_edge(self, price: int) -> range:
        """Set the worst price that the data shows; returns the keys that have come into view."""
        old, self._edge = self._edge, price * self.direction if price else NO_EDGE
        return range(self._edge, old)

    def keys_in(self, keys: range) -> list[int]:
        start, stop = (bisect.bisect_left(self.keys, key) for key in (keys.start, keys.stop))
        return self.keys[start:stop]

    def stated_best(self) -> tuple[int, int]:
        """The best price and its size according to the data; zeros for an empty side."""
        for key in reversed(self.keys):
            level = self.levels[key]
            if level.stated:
                return level.price, level.stated
        return 0, 0

    def enter(self, time_ns: int, level: Level, size: int, order_id: int) -> Order:
        order = Order(order_id, size)
        level.queue.append(order)
        level.size += size
        self._rows.append((time_ns, _NEW, self.direction, size, order_id, level.price))
        return order

    def add(self, time_ns: int, level: Level, size: int) -> None:
        """Enter a quantity at the back of the queue, in several orders if one cannot hold it."""
        while size:
            part = min(size, ORDER_QTY_MAX)
            self.enter(time_ns, level, part, next(self._order_ids))
            size -= part

    def take(self, time_ns: int, level: Level, order: Order, size: int, *, is_trade: bool) -> int:
        """Execute or cancel up to `size` of an order; returns the rest of `size`."""
        part = min(size, order.left)
        order.left -= part
        level.size -= part
        kind = _EXECUTE if is_trade else _REDUCE if order.left else _DELETE
        self._rows.append((time_ns, kind, self.direction, part, order.order_id, level.price))
        if not order.left:
            if order is level.queue[-1]:
                level.queue.pop()
            else:
                level.queue.remove(order)
        return size - part

    def take_first(self, time_ns: int, level: Level, size: int, *, is_trade: bool) -> int:
        """Execute or cancel from the front of the queue; returns the quantity that it lacks."""
        while size and level.queue:
            size = self.take(time_ns, level, level.queue[0], size, is_trade=is_trade)
        return size

    def cancel_last(self, time_ns: int, level: Level, size: int) -> None:
        while size and level.queue:
            size = self.take(time_ns, level, level.queue[-1], size, is_trade=False)

    def cancel_evenly(self, time_ns: int, level: Level, size: int, steps: int, phase: int) -> None:
        """Cancel `size` in equal steps that are spread evenly over the queue.

        With one step for each share, every order shrinks pro rata. `phase` is less than the level's
        size, and shifts the steps toward the front.
        """
        parts, total, end, done = [], level.size, 0, 0
        for order in level.queue:
            end += order.left
            due = size * ((steps * end + phase) // total) // steps
            part = min(max(due, size - (total - end)) - done, order.left)
            if part > 0:
                parts.append((order, part))
                done += part
                if done == size:
                    break
        for order, part in parts:
            self.take(time_ns, level, order, part, is_trade=False)


def both_sides(rows: list[Row], first_id: int) -> dict[int, BookSide]:
    """An empty book, by direction. The IDs of inferred orders begin with `first_id`."""
    order_ids = itertools.count(first_id)
    return {direction: BookSide(direction, rows, order_ids) for direction in (1, -1)}
