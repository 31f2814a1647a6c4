"""Follows the recorded book of one instrument, and writes the steps that reproduce it. Pure.

The engine executes the front of a queue, but a file can execute any order. In that case the two
orders exchange their places: the shares at the front trade, and their owner receives as many shares
of the executed order. A recorded order can therefore consist of several parts, each of which is one
order in the engine.
"""

from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Final

from oms.lab import steps
from oms.lab.steps import CONTINUED, EXECUTION, MARKED, NAMED, StepWriter
from oms.replay.databento_book import EARLIER_CANCEL
from oms.replay.lobster import HALTED, RESUMED, Kind, Row

EARLIER_EXECUTION: Final = "executions of orders that the file never enters"
UNKNOWN_SIDE: Final = "hidden executions whose side cannot be inferred"
IN_HALT: Final = "executions while trading was halted"
AUCTION: Final = "auction trades, in which your orders do not take part"
NO_SIZE: Final = "messages with a size of 0"

_NEW, _REDUCE, _DELETE = int(Kind.NEW), int(Kind.REDUCE), int(Kind.DELETE)  # faster to compare
_EXECUTE, _HIDDEN, _HALT = int(Kind.EXECUTE), int(Kind.EXECUTE_HIDDEN), int(Kind.HALT)
_ID_MASK: Final = (1 << 64) - 1


@dataclass(slots=True)
class Counts:
    """What became of the messages of a recording."""

    skipped: Counter[str] = field(default_factory=Counter)
    hidden: int = 0  # hidden executions whose aggressor is sent
    out_of_turn: int = 0  # executions of an order that was not first in its queue
    crossing: int = 0  # new orders that trade on entry
    halts: int = 0

    def notes(self) -> list[str]:
        counts = {
            "executions of an order that was not first in its queue": self.out_of_turn,
            "new orders that crossed the book and traded": self.crossing,
            "halts and calls, in which your orders are rejected": self.halts,
        }
        return [f"{what}: {count:,}" for what, count in counts.items() if count]


@dataclass(slots=True, eq=False)
class _Part:
    """An order in the engine, and the recorded orders that own its open shares."""

    number: int
    direction: int
    key: int  # the price times the direction, so that a better price is higher
    total: int  # entered and not canceled
    left: int
    owners: dict[int, int]  # shares by recorded order id


class _Side:
    def __init__(self) -> None:
        self.keys: list[int] = []  # ascending, so the best is last
        self.queues: dict[int, dict[int, _Part]] = {}  # by key and number

    def front(self) -> _Part:
        return next(iter(self.queues[self.keys[-1]].values()))


class RecordedBook:
    """`tick_at` returns the tick at a price. `has_hidden_sides`: whether the directions of hidden
    executions are true.
    """

    def __init__(
        self, writer: StepWriter, instrument_id: int, tick_at: Callable[[int], int], *,
        has_hidden_sides: bool,
    ) -> None:  # fmt: skip
        self.counts = Counts()
        self._writer = writer
        self._forms = (instrument_id - 1) * steps.FORM_COUNT
        self._tick_at = tick_at
        self._has_hidden_sides = has_hidden_sides
        self._sides = {1: _Side(), -1: _Side()}
        self._orders: dict[int, list[_Part]] = {}
        self._swept: dict[int, int] = {}  # numbers of orders that traded without an execution
        self._is_halted = False

    def take(self, rows: Iterable[Row]) -> None:
        """Write the steps for these messages, whose times count from 1970."""
        for time_ns, kind, direction, size, order_id, price in rows:
            if kind == _DELETE:
                self._reduce(time_ns, order_id, _ID_MASK)
            elif kind == _HALT:
                self._change_phase(time_ns, price)
            elif not size:
                self.counts.skipped[NO_SIZE] += 1
            elif kind == _NEW:
                self._enter(time_ns, direction, size, order_id, price)
            elif kind == _REDUCE:
                self._reduce(time_ns, order_id, size)
            elif kind == _EXECUTE:
                self._execute(time_ns, direction, size, order_id, price)
            elif kind == _HIDDEN:
                self._execute_hidden(time_ns, direction, size, price)
            else:
                self.counts.skipped[AUCTION] += 1

    def _enter(self, time_ns: int, direction: int, size: int, order_id: int, price: int) -> None:
        form = self._forms + steps.ORDER + (direction < 0)
        number = self._writer.order(time_ns, form, price, size, NAMED, order_id & _ID_MASK)
        key, left, other = price * direction, size, self._sides[-direction]
        if other.keys and other.keys[-1] >= -key:
            self.counts.crossing += 1
            left -= self._sweep(other, -key, size)
        if order_id in self._orders:  # the first order stays, under an id that no file has
            self._orders[number << 64] = self._orders.pop(order_id)
            for part in self._orders[number << 64]:
                part.owners[number << 64] = part.owners.pop(order_id)
        if not left:
            self._swept[order_id] = number
            return
        part = _Part(number, direction, key, size, left, {order_id: left})
        side = self._sides[direction]
        queue = side.queues.get(key)
        if queue is None:
            queue = side.queues[key] = {}
            insort(side.keys, key)
        queue[number] = part
        self._orders[order_id] = [part]

    def _reduce(self, time_ns: int, order_id: int, size: int) -> None:
        parts = self._orders.get(order_id)
        if parts is None and order_id in self._swept:  # it is open if a strategy traded instead
            number = self._swept.pop(order_id)
            self._writer.cancel(time_ns, self._forms + steps.CANCEL, number, 0, 0)
        elif parts is None:
            self.counts.skipped[EARLIER_CANCEL] += 1
        while parts and size:
            part = parts[-1]
            shares = min(size, part.owners[order_id])
            size -= shares
            self._remove(part, order_id, shares)
            part.total = part.total - shares if part.left else 0
            form = self._forms + steps.CANCEL
            self._writer.cancel(time_ns, form, part.number, part.total, part.left)

    def _execute(self, time_ns: int, direction: int, size: int, order_id: int, price: int) -> None:
        parts = self._orders.get(order_id)
        if self._is_halted:
            self.counts.skipped[IN_HALT] += 1
            if parts:
                self._reduce(time_ns, order_id, size)
            return
        if parts is None:
            # The order is older than all others, so only a better price would have traded first.
            self.counts.skipped[EARLIER_EXECUTION] += 1
            self._send_unseen(time_ns, direction, size, price + direction)
            return
        direction, key = parts[0].direction, parts[0].key
        side = self._sides[direction]
        shown = min(size, sum(part.owners[order_id] for part in parts))
        if side.keys[-1] > key:
            self._execute_behind_the_best(time_ns, order_id, shown)
        else:
            self.counts.out_of_turn += order_id not in side.front().owners
            self._execute_the_front(time_ns, side, order_id, shown)
        if size > shown:
            self._send_unseen(time_ns, direction, size - shown, key * direction)

    def _execute_the_front(
        self, time_ns: int, side: _Side, order_id: int, size: int, flags: int = 0
    ) -> None:
        flags |= MARKED | EXECUTION
        while size:
            front = side.front()
            if order_id not in front.owners:
                self._exchange_places(front, order_id, size)
            shares = min(size, front.owners[order_id])
            size -= shares
            self._remove(front, order_id, shares)
            form = self._forms + steps.AGGRESSOR + (front.direction > 0)
            mark = front.number << 32 | front.left
            self._writer.order(time_ns, form, abs(front.key), shares, flags, mark)
            flags |= CONTINUED

    def _exchange_places(self, front: _Part, order_id: int, size: int) -> None:
        """Give the order up to `size` shares of `front`, in exchange for shares of its own."""
        own = self._orders[order_id][0]
        passed_id, passed = next(iter(front.owners.items()))
        shares = min(size, passed, own.owners[order_id])
        for part, giver, taker in ((front, passed_id, order_id), (own, order_id, passed_id)):
            if taker not in part.owners:
                self._orders.setdefault(taker, []).append(part)
            part.owners[taker] = part.owners.get(taker, 0) + shares
            self._disown(part, giver, shares)

    def _execute_behind_the_best(self, time_ns: int, order_id: int, size: int) -> None:
        """The better orders are probably stale. They trade, so the execution is not reproduced."""
        part = self._orders[order_id][0]
        form = self._forms + steps.AGGRESSOR + (part.direction > 0)
        side = self._sides[part.direction]
        traded = self._sweep(side, part.key + 1, size)
        self._writer.order(time_ns, form, abs(part.key), traded, EXECUTION, 0)
        self._reduce(time_ns, order_id, traded)
        if size > traded:
            self._execute_the_front(time_ns, side, order_id, size - traded, CONTINUED)

    def _execute_hidden(self, time_ns: int, direction: int, size: int, price: int) -> None:
        if not (self._has_hidden_sides and direction in self._sides):
            direction = self._resting_side(price)
        if self._is_halted:
            self.counts.skipped[IN_HALT] += 1
        elif not direction or price <= 0:
            self.counts.skipped[UNKNOWN_SIDE] += 1
        else:
            self.counts.hidden += 1
            self._send_unseen(time_ns, direction, size, price)

    def _resting_side(self, price: int) -> int:
        """A trade below the midpoint had a resting buyer. Returns 0 if nothing tells the side."""
        bids, asks = self._sides[1].keys, self._sides[-1].keys
        if bids and asks:
            above = 2 * price - (bids[-1] - asks[-1])
            return (above < 0) - (above > 0)
        if bids and price <= bids[-1]:
            return 1
        return -1 if asks and price >= -asks[-1] else 0

    def _send_unseen(self, time_ns: int, direction: int, size: int, price: int) -> None:
        """Send the aggressor of an order that is not in the book.

        Its limit is a valid price that reaches no recorded order, so only a strategy can trade.
        """
        keys = self._sides[direction].keys
        key = max(price * direction, keys[-1] + 1) if keys else price * direction
        tick = self._tick_at(abs(key))
        limit = -(-key // tick) * tick * direction
        if limit > 0:
            form = self._forms + steps.AGGRESSOR + (direction > 0)
            self._writer.order(time_ns, form, limit, size, 0, 0)

    def _change_phase(self, time_ns: int, state: int) -> None:
        if state == (RESUMED if self._is_halted else HALTED):
            self._is_halted = not self._is_halted
            self.counts.halts += self._is_halted
            form = steps.HALT if self._is_halted else steps.RESUME
            self._writer.phase(time_ns, self._forms + form)

    def _sweep(self, side: _Side, worst_key: int, size: int) -> int:
        """Remove what an order of that size and limit takes in the engine. Returns the shares."""
        left = size
        while left and side.keys and side.keys[-1] >= worst_key:
            front = side.front()
            order_id, owned = next(iter(front.owners.items()))
            shares = min(left, owned)
            self._remove(front, order_id, shares)
            if not front.left:
                self._swept[order_id] = front.number
            left -= shares
        return size - left

    def _remove(self, part: _Part, order_id: int, shares: int) -> None:
        self._disown(part, order_id, shares)
        part.left -= shares
        if not part.left:
            side = self._sides[part.direction]
            queue = side.queues[part.key]
            del queue[part.number]
            if not queue:
                del side.queues[part.key]
                del side.keys[bisect_left(side.keys, part.key)]

    def _disown(self, part: _Part, order_id: int, shares: int) -> None:
        if part.owners[order_id] > shares:
            part.owners[order_id] -= shares
            return
        del part.owners[order_id]
        parts = self._orders[order_id]
        parts.remove(part)
        if not parts:
            del self._orders[order_id]
