"""All resting orders of one instrument: two sides of price levels, first in first out in each.

Called by the matcher, by views and by the digest. Promises: a level is never empty, and sorted by
its price.
"""

from bisect import bisect_left, insort
from collections.abc import Iterator
from typing import NamedTuple

from oms.messages.enums import Side
from oms.reference.order import CALL_TIMES, Order

Level = dict[int, Order]  # order_id -> order, in order of arrival


class Top(NamedTuple):
    """Best prices and the quantity at them; an empty side is (0, 0). Shape: as BOOK_TOP."""

    bid_qty: int
    bid_price: int
    ask_qty: int
    ask_price: int


class Ladder(dict[int, Level]):
    """One side's levels by price, with a sorted list of the prices."""

    __slots__ = ("_best_at", "_prices")

    def __init__(self, *, is_bid: bool) -> None:
        super().__init__()
        self._prices: list[int] = []  # ascending
        self._best_at = -1 if is_bid else 0

    def best_price(self) -> int:
        """The best price; the side must not be empty."""
        return self._prices[self._best_at]

    def best_first(self) -> Iterator[tuple[int, Level]]:
        for price in self._prices if self._best_at == 0 else reversed(self._prices):
            yield price, self[price]

    def add(self, order: Order) -> None:
        price = order.stands_at()
        if price not in self:
            self[price] = {}
            insort(self._prices, price)
        self[price][order.order_id] = order

    def remove(self, order: Order) -> None:
        price = order.stands_at()
        del self[price][order.order_id]
        if not self[price]:
            del self[price]
            del self._prices[bisect_left(self._prices, price)]


class Book:
    """The resting orders of an instrument."""

    def __init__(self) -> None:
        self.bids, self.asks = Ladder(is_bid=True), Ladder(is_bid=False)
        self.hidden_bids, self.hidden_asks = Ladder(is_bid=True), Ladder(is_bid=False)
        self.for_auction: dict[int, Level] = {time_in_force: {} for time_in_force in CALL_TIMES}

    def home(self, order: Order) -> Ladder:
        """The ladder in which an order rests."""
        return self.ladders_of(order.side)[order.is_hidden]

    def ladders_of(self, side: int) -> tuple[Ladder, Ladder]:
        """The displayed and the hidden levels of a side."""
        if side == Side.BUY:
            return self.bids, self.hidden_bids
        return self.asks, self.hidden_asks

    def opposite(self, side: int) -> Ladder:
        """The displayed levels with which an order of this side trades."""
        return self.asks if side == Side.BUY else self.bids

    def add(self, order: Order) -> None:
        self.home(order).add(order)
        if order.time_in_force in CALL_TIMES:
            self.for_auction[order.time_in_force][order.order_id] = order

    def remove(self, order: Order) -> None:
        self.home(order).remove(order)
        if order.time_in_force in CALL_TIMES:
            del self.for_auction[order.time_in_force][order.order_id]

    def everyone(self, side: int) -> dict[int, Level]:
        """The displayed levels of a side, each with the hidden orders of its price at the end."""
        shown, hidden = self.ladders_of(side)
        return {price: shown.get(price, {}) | hidden.get(price, {}) for price in shown | hidden}

    def first(self, side: int) -> Order | None:
        """The order of a side that trades next."""
        shown, hidden = self.ladders_of(side)
        levels = shown or hidden
        if not levels:
            return None
        price = levels.best_price()
        if hidden and levels is shown:
            hidden_price = hidden.best_price()
            if hidden_price > price if side == Side.BUY else hidden_price < price:
                price, levels = hidden_price, hidden
        return next(iter(levels[price].values()))

    def first_opposite(self, side: int, worst_price: int) -> Order | None:
        """The order with which one of this side trades next, up to `worst_price`."""
        first = self.first(Side.SELL if side == Side.BUY else Side.BUY)
        if first is None or is_worse(side, first.stands_at(), worst_price):
            return None
        return first

    def reachable(self, side: int, worst_price: int) -> Iterator[list[Order]]:
        """The orders with which one of this side could trade, level by level, the best first; at
        one price the displayed ones before the hidden ones.
        """
        shown, hidden = self.ladders_of(Side.SELL if side == Side.BUY else Side.BUY)
        prices = sorted({*shown, *hidden}, reverse=side != Side.BUY)
        for price in prices:
            if is_worse(side, price, worst_price):
                return
            for levels in (shown, hidden):
                if price in levels:
                    yield list(levels[price].values())

    def move_to_the_back(self, order: Order) -> None:
        level = self.home(order)[order.stands_at()]
        level[order.order_id] = level.pop(order.order_id)

    def top(self) -> Top:
        bid_price, bid_qty = _best_and_qty(self.bids)
        ask_price, ask_qty = _best_and_qty(self.asks)
        return Top(bid_qty, bid_price, ask_qty, ask_price)

    def orders(self) -> Iterator[Order]:
        """Every order: bids, asks, hidden ones; the best first, in a level the oldest first."""
        for ladder in self.ladders:
            for _, level in ladder.best_first():
                yield from level.values()

    @property
    def ladders(self) -> tuple[Ladder, ...]:
        """Displayed bids and asks, hidden bids and asks."""
        return self.bids, self.asks, self.hidden_bids, self.hidden_asks

    @property
    def is_empty(self) -> bool:
        return not any(self.ladders)


def is_worse(side: int, price: int, worst_price: int) -> bool:
    """Whether `price` is beyond the worst price of an order of `side`."""
    return price > worst_price if side == Side.BUY else price < worst_price


def level_qty(level: Level) -> int:
    """The shown quantity of a level."""
    return sum([order.leaves - order.reserve for order in level.values()])


def _best_and_qty(levels: Ladder) -> tuple[int, int]:
    if not levels:
        return 0, 0
    price = levels.best_price()
    return price, level_qty(levels[price])
