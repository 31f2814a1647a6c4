"""The four families of synthetic order flow.

A file depends on the order in which random numbers are drawn. Changing that order changes every
file, and published figures are then not comparable; tests/unit/perf/test_workload.py detects it.
"""

from abc import ABC, abstractmethod
from typing import Final, NamedTuple

import numpy as np

from perf.workloads.book import RecordingBook
from perf.workloads.file_format import BUY, SELL


class Settings(NamedTuple):
    """The parameters of a flow. perf/workload.py describes them as options."""

    warm: int
    live: int
    symbols: int
    seed: int
    is_cancel_uniform: bool


class Dice:
    """Seeded random numbers, drawn from NumPy in blocks because single draws are slow."""

    def __init__(self, seed: int) -> None:
        self._generator = np.random.default_rng(seed)
        self._block: list[float] = []

    def uniform(self) -> float:
        """Return a number from 0 up to, but not including, 1."""
        if not self._block:
            self._block = self._generator.random(1 << 16).tolist()
        return self._block.pop()

    def below(self, limit: int) -> int:
        """Return an integer from 0 to `limit - 1`."""
        return int(self.uniform() * limit)

    def exponential(self, mean: float) -> int:
        """Return an exponentially distributed number, rounded down."""
        return int(-mean * np.log(1e-12 + self.uniform()))


class Flow(ABC):
    """An order flow that applies its operations to a book."""

    def __init__(self, book: RecordingBook, settings: Settings) -> None:
        self.book = book
        self.settings = settings
        self.dice = Dice(settings.seed)

    @abstractmethod
    def warm_up(self) -> None:
        """Fill the book before the timed part."""

    @abstractmethod
    def step(self) -> None:
        """Apply the next operations of the timed part, if any."""

    def _any_order(self) -> int:
        return self.book.live[self.dice.below(len(self.book.live))]

    def _small_qty(self) -> int:
        return 1 + self.dice.below(100)


class ExchangeMix(Flow):
    """One book with a drifting midpoint, after exchange-core's benchmark: 82 % are replaces."""

    def __init__(self, book: RecordingBook, settings: Settings) -> None:
        super().__init__(book, settings)
        self._midpoint = 50_000.0

    def warm_up(self) -> None:
        for _ in range(self.settings.warm):
            self._enter(crossing_share=0.0)

    def step(self) -> None:
        self._midpoint += (self.dice.uniform() - 0.5) * 0.2
        draw, live, target = self.dice.uniform(), len(self.book.live), self.settings.live
        if draw < 0.82:
            order_id = self._any_order()
            side = self.book.orders[order_id].side
            self.book.replace(order_id, self._price(side, crossing_share=0.01))
        elif (draw < 0.91 and live < target * 1.05) or live < target * 0.95:
            self._enter(crossing_share=0.05)
        elif 0.91 <= draw < 0.94:
            self._take()
        else:
            self.book.cancel(self._any_order())

    def _enter(self, crossing_share: float) -> None:
        side = self.dice.below(2)
        self.book.enter(0, side, self._price(side, crossing_share), self._small_qty())

    def _take(self) -> None:
        side = self.dice.below(2)
        best = self.book.best(0, 1 - side)
        if best is not None:
            price = best + 2 if side == BUY else best - 2
            self.book.enter(0, side, price, self._small_qty(), ioc=1)

    def _price(self, side: int, crossing_share: float) -> int:
        is_crossing = self.dice.uniform() < crossing_share
        distance = -self.dice.below(4) if is_crossing else 1 + self.dice.exponential(20.0)
        midpoint = int(self._midpoint)
        return max(1, midpoint - distance if side == BUY else midpoint + 1 + distance)


class EquityMix(Flow):
    """Mostly new orders and cancels of recent orders. Symbols follow a Zipf distribution."""

    SYMBOL_DRAWS: Final = 1 << 21  # The sequence of symbols repeats after this many draws.

    def __init__(self, book: RecordingBook, settings: Settings) -> None:
        super().__init__(book, settings)
        count = settings.symbols
        generator = np.random.default_rng(settings.seed + 77)
        weights = 1.0 / np.arange(1, count + 1) ** 0.8
        cumulative = np.cumsum(weights / weights.sum())
        by_rank = generator.permutation(count)
        ranks = np.searchsorted(cumulative, generator.random(self.SYMBOL_DRAWS))
        self._symbols: list[int] = by_rank[np.minimum(ranks, count - 1)].tolist()
        self._symbol_index = 0
        self._midpoints: list[float] = (2_000 + generator.random(count) * 18_000).tolist()

    def warm_up(self) -> None:
        for _ in range(self.settings.warm):
            self._enter(self._next_symbol())

    def step(self) -> None:
        draw, live, target = self.dice.uniform(), len(self.book.live), self.settings.live
        if (draw < 0.45 and live < target * 1.02) or live < target * 0.98:
            symbol = self._next_symbol()
            drift = (self.dice.uniform() - 0.5) * 0.6
            self._midpoints[symbol] = max(500.0, self._midpoints[symbol] + drift)
            self._enter(symbol)
        elif draw < 0.85 or live > target * 1.02:
            is_uniform = self.settings.is_cancel_uniform
            self.book.cancel(self._any_order() if is_uniform else self._recent_order())
        elif draw < 0.875:
            self._reduce(self._recent_order())
        elif draw < 0.90:
            order_id = self._recent_order()
            symbol, side, _ = self.book.orders[order_id]
            self.book.replace(order_id, self._price(symbol, side))
        else:
            self._take()

    def _enter(self, symbol: int) -> None:
        side = self.dice.below(2)
        price = self._price(symbol, side)
        qty = 100 if self.dice.uniform() < 0.6 else 1 + self.dice.below(400)
        self.book.enter(symbol, side, price, qty)

    def _reduce(self, order_id: int) -> None:
        qty = self.book.open_qty(order_id)
        if qty > 1:
            self.book.reduce(order_id, 1 + self.dice.below(qty - 1))
        else:
            self.book.cancel(order_id)

    def _take(self) -> None:
        symbol, side = self._next_symbol(), self.dice.below(2)
        best = self.book.best(symbol, 1 - side)
        if best is None:
            symbol = self.book.orders[self._any_order()].symbol
            best = self.book.best(symbol, 1 - side)
        if best is not None:
            price = max(1, best + 1 if side == BUY else best - 1)
            self.book.enter(symbol, side, price, 50 + self.dice.below(150), ioc=1)

    def _next_symbol(self) -> int:
        self._symbol_index = (self._symbol_index + 1) % self.SYMBOL_DRAWS
        return self._symbols[self._symbol_index]

    def _price(self, symbol: int, side: int) -> int:
        is_near = self.dice.uniform() < 0.9
        distance = 1 + (self.dice.exponential(6.0) if is_near else self.dice.below(400))
        midpoint = int(self._midpoints[symbol])
        return max(1, midpoint - distance if side == BUY else midpoint + distance)

    def _recent_order(self) -> int:
        """Choose an open order with a log-uniform age, or any open order after four misses."""
        book = self.book
        age, fallback = self.dice.uniform(), self.dice.uniform()
        if len(book.recent) > 4 * len(book.live) + 1_000:
            book.recent = [order_id for order_id in book.recent if order_id in book.orders]
        for _ in range(4):
            order_id = book.recent[-int(len(book.recent) ** age)]
            if order_id in book.orders:
                return order_id
            age = age * 0.5 + 0.5 * fallback
            fallback = (fallback * 7.31) % 1.0
        return book.live[int(fallback * len(book.live))]


class DeepSweeps(Flow):
    """A hundred orders rest on one side, and one IOC order then trades with about as many."""

    MIDPOINT: Final = 50_000
    LEVELS: Final = 120
    ORDERS: Final = 100
    MEAN_SWEEP_QTY: Final = 5_050

    def warm_up(self) -> None:
        for _ in range(max(1, self.settings.warm // (2 * self.ORDERS))):
            self._fill(BUY)
            self._fill(SELL)

    def step(self) -> None:
        for side in (BUY, SELL):
            self._fill(side)
            qty = int(self.MEAN_SWEEP_QTY * (0.8 + 0.4 * self.dice.uniform()))
            self.book.enter(0, 1 - side, self._price(side, self.LEVELS + 1), qty, ioc=1)

    def _fill(self, side: int) -> None:
        for _ in range(self.ORDERS):
            price = self._price(side, 1 + self.dice.below(self.LEVELS))
            self.book.enter(0, side, price, self._small_qty())

    def _price(self, side: int, distance: int) -> int:
        return self.MIDPOINT - distance if side == BUY else self.MIDPOINT + distance


class SparsePrices(Flow):
    """Prices are spread over a billion ticks, so almost every order has a level of its own."""

    TICKS_PER_SIDE: Final = 500_000_000

    def warm_up(self) -> None:
        for _ in range(self.settings.warm):
            self._enter()

    def step(self) -> None:
        draw, live, target = self.dice.uniform(), len(self.book.live), self.settings.live
        if (draw < 0.40 and live < target * 1.02) or live < target * 0.98:
            self._enter()
        elif draw < 0.70 or live > target * 1.02:
            self.book.cancel(self._any_order())
        elif draw < 0.90:
            order_id = self._any_order()
            self.book.replace(order_id, self._price(self.book.orders[order_id].side))
        else:
            self._take()

    def _enter(self) -> None:
        side = self.dice.below(2)
        self.book.enter(0, side, self._price(side), self._small_qty())

    def _take(self) -> None:
        side = self.dice.below(2)
        best = self.book.best(0, 1 - side)
        if best is not None:
            self.book.enter(0, side, best, 1 + self.dice.below(120), ioc=1)

    def _price(self, side: int) -> int:
        lowest = 1 if side == BUY else 1 + self.TICKS_PER_SIDE
        return lowest + self.dice.below(self.TICKS_PER_SIDE - 2)


FAMILIES: Final[dict[str, type[Flow]]] = {
    "exch": ExchangeMix,
    "equity": EquityMix,
    "sweep": DeepSweeps,
    "sparse": SparsePrices,
}
