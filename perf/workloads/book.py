"""A plain price-time order book that records every operation applied to it.

The generator runs this book so that each cancel and replace names an open order, and so that the
file's header contains the trades that an engine must reproduce. It shares no code with the engine.
"""

import heapq
from typing import NamedTuple

from perf.workloads.file_format import (
    BUY,
    CANCEL,
    EXECUTE,
    M64,
    NEW,
    REDUCE,
    REPLACE,
    Row,
    Totals,
    row,
)


class Location(NamedTuple):
    """The price level at which an order rests."""

    symbol: int
    side: int
    price: int


class BookSide:
    """The bids or the offers of one symbol."""

    def __init__(self, side: int) -> None:
        self.levels: dict[int, dict[int, int]] = {}  # price: {order ID: quantity}, oldest first
        self._sign = -1 if side == BUY else 1
        self._heap: list[int] = []  # Signed prices. Those of empty levels are removed lazily.

    def best(self) -> int | None:
        """Return the best price, or None if the side is empty."""
        while self._heap:
            price = self._sign * self._heap[0]
            if price in self.levels:
                return price
            heapq.heappop(self._heap)
        return None

    def add(self, order_id: int, price: int, qty: int) -> None:
        """Append an order to its price level."""
        if price not in self.levels:
            self.levels[price] = {}
            heapq.heappush(self._heap, self._sign * price)
        self.levels[price][order_id] = qty

    def remove(self, order_id: int, price: int) -> int:
        """Remove an order and return its open quantity."""
        qty = self.levels[price].pop(order_id)
        if not self.levels[price]:
            del self.levels[price]
        return qty


class RecordingBook:
    """The books of all symbols. `rows` collects the operations, and `feed` the market data."""

    def __init__(self, symbols: int = 1, *, has_feed: bool = False) -> None:
        self.rows: list[Row] = []
        self.feed: list[Row] = []
        self.totals = Totals()
        self.max_id = 0
        self.orders: dict[int, Location] = {}
        self.live: list[int] = []  # The IDs of the open orders, for a choice by index.
        self.recent: list[int] = []  # IDs in the order in which they rested, including closed ones.
        self._index_in_live: dict[int, int] = {}
        self._sides = [(BookSide(0), BookSide(1)) for _ in range(symbols)]
        self._has_feed = has_feed

    def best(self, symbol: int, side: int) -> int | None:
        """Return the best price of one side, or None if the side is empty."""
        return self._sides[symbol][side].best()

    def open_qty(self, order_id: int) -> int:
        """Return the open quantity of a resting order."""
        symbol, side, price = self.orders[order_id]
        return self._sides[symbol][side].levels[price][order_id]

    def enter(
        self,
        symbol: int,
        side: int,
        price: int,
        qty: int,
        *,
        ioc: int = 0,
        order_id: int | None = None,
    ) -> None:
        """Enter a limit order. By default it receives the next unused ID."""
        if order_id is None:
            order_id = self.max_id + 1
        self.max_id = max(self.max_id, order_id)
        self._note_price(price)
        self.rows.append(row(NEW, side, symbol, order_id, price, qty, ioc))
        location = Location(symbol, side, price)
        left = self._match(order_id, location, qty)
        if left and not ioc:
            self._rest(order_id, location, left)

    def cancel(self, order_id: int) -> None:
        """Cancel a resting order."""
        symbol, side, price = self.orders[order_id]
        record = row(CANCEL, side, symbol, order_id, price, self._remove(order_id))
        self.rows.append(record)
        self._publish(record)

    def reduce(self, order_id: int, by_qty: int) -> None:
        """Reduce a resting order by less than its open quantity."""
        symbol, side, price = self.orders[order_id]
        self._sides[symbol][side].levels[price][order_id] -= by_qty
        record = row(REDUCE, side, symbol, order_id, price, by_qty)
        self.rows.append(record)
        self._publish(record)

    def replace(self, order_id: int, price: int, qty: int | None = None) -> None:
        """Move a resting order to a price. By default it keeps its open quantity."""
        symbol, side, old_price = self.orders[order_id]
        old_qty = self._remove(order_id)
        if qty is None:
            qty = old_qty
        self._note_price(price)
        self.rows.append(row(REPLACE, side, symbol, order_id, price, qty))
        self._publish(row(CANCEL, side, symbol, order_id, old_price, old_qty))
        location = Location(symbol, side, price)
        left = self._match(order_id, location, qty)
        if left:
            self._rest(order_id, location, left)

    def _match(self, taker: int, location: Location, qty: int) -> int:
        """Trade an incoming order against the opposite side and return the quantity left."""
        symbol, side, limit = location
        opposite = self._sides[symbol][1 - side]
        while qty:
            price = opposite.best()
            if price is None or (price > limit if side == BUY else price < limit):
                break
            level = opposite.levels[price]
            maker = next(iter(level))
            fill = min(level[maker], qty)
            self._note_trade(maker, taker, price, fill)
            self._publish(row(EXECUTE, 1 - side, symbol, maker, price, fill))
            qty -= fill
            if fill == level[maker]:
                self._remove(maker)
            else:
                level[maker] -= fill
        return qty

    def _rest(self, order_id: int, location: Location, qty: int) -> None:
        symbol, side, price = location
        self._sides[symbol][side].add(order_id, price, qty)
        self.orders[order_id] = location
        self._index_in_live[order_id] = len(self.live)
        self.live.append(order_id)
        self.recent.append(order_id)
        self.totals.max_live = max(self.totals.max_live, len(self.live))
        self._publish(row(NEW, side, symbol, order_id, price, qty))

    def _remove(self, order_id: int) -> int:
        """Remove a resting order and return its open quantity."""
        symbol, side, price = self.orders.pop(order_id)
        index = self._index_in_live.pop(order_id)
        last = self.live.pop()
        if last != order_id:
            self.live[index] = last
            self._index_in_live[last] = index
        return self._sides[symbol][side].remove(order_id, price)

    def _note_price(self, price: int) -> None:
        self.totals.min_price = min(self.totals.min_price, price)
        self.totals.max_price = max(self.totals.max_price, price)

    def _note_trade(self, maker: int, taker: int, price: int, qty: int) -> None:
        totals = self.totals
        totals.add_trade(price, qty)
        trade = maker * 31 + taker + price * 7 + qty
        totals.trade_hash = ((totals.trade_hash * 1000003) ^ trade) & M64

    def _publish(self, record: Row) -> None:
        if self._has_feed:
            self.feed.append(record)
