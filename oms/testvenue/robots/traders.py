"""Market makers, which quote on both sides of the price, and takers, which trade with them.

Called by `crowd.py`. A maker keeps at most DEPTH quotes on each side of an instrument, and replaces
them as the price moves. A taker mostly trades at once or not at all; at most RESTING_MAX of its
orders rest, and the oldest is canceled first.
"""

from collections import deque
from typing import Final

from oms.client.orders import Order
from oms.messages.enums import Side
from oms.testvenue.robots.market import Quoted
from oms.testvenue.robots.robot import Robot, Surroundings

DEPTH: Final = 4
SPREAD_TICKS: Final = 3
MAKER_LOTS: Final = (100, 200, 300, 500)
CANCEL_SHARE: Final = 0.3  # of the replaced quotes: canceled instead
RESTING_MAX: Final = 16
REACH_TICKS: Final = 5  # how far beyond the price an order may trade
TAKER_LOTS: Final = (50, 100, 100, 200, 400)
KINDS: Final = ("IOC", "FOK", "MARKET", "DAY")
SHARES: Final = (6, 1, 1, 2)


class Maker(Robot):
    """A market maker."""

    def __init__(self, name: str, surroundings: Surroundings) -> None:
        super().__init__(name, surroundings)
        self._quotes: dict[tuple[str, Side], deque[Order]] = {}

    def act(self) -> None:
        """Quote a random side of a random instrument."""
        self.quote(self.market.pick(), self.draw.choice((Side.BUY, Side.SELL)))

    def quote(self, instrument: Quoted, side: Side) -> None:
        """Add a quote, or renew the oldest when there are enough."""
        if not instrument.is_traded:
            return
        standing = self._standing(instrument, side)
        price = self._price(instrument, side)
        if standing and not standing[0].is_open:  # Its last event has not been recorded yet.
            standing.popleft()
        if len(standing) < DEPTH:
            quantity = self.draw.choice(MAKER_LOTS) * self.size_factor
            standing.append(self.enter(instrument.symbol, side, quantity, price, "DAY"))
            return
        oldest = standing.popleft()
        if self.draw.random() < CANCEL_SHARE:
            self.client.cancel(oldest)
        else:
            total = oldest.cum_qty + self.draw.choice(MAKER_LOTS) * self.size_factor
            standing.append(self.replace(oldest, total, price))

    def cancel(self, order: Order) -> None:
        """Cancel a quote, and make room for another one at once."""
        super().cancel(order)
        self._drop(order)

    def settle(self, order: Order) -> None:
        """Forget a quote that is done."""
        if not order.is_open:
            self._drop(order)

    def _drop(self, order: Order) -> None:
        quotes = self._quotes.get((order.symbol.strip(), order.side))
        if quotes is not None and order in quotes:
            quotes.remove(order)

    def forget(self) -> None:
        """Forget all quotes."""
        self._quotes.clear()

    def _standing(self, instrument: Quoted, side: Side) -> deque[Order]:
        return self._quotes.setdefault((instrument.symbol, side), deque())

    def _price(self, instrument: Quoted, side: Side) -> int:
        away = self.draw.randint(1, SPREAD_TICKS)
        return instrument.at(-away if side is Side.BUY else away)


class Taker(Robot):
    """A trader that takes quotes."""

    def __init__(self, name: str, surroundings: Surroundings) -> None:
        super().__init__(name, surroundings)
        self._resting: deque[Order] = deque()

    def act(self) -> None:
        """Send an order that trades at once, or one that rests."""
        instrument = self.market.pick()
        if not instrument.is_traded:
            return
        side = self.draw.choice((Side.BUY, Side.SELL))
        kind = self.draw.choices(KINDS, SHARES)[0]
        toward = 1 if side is Side.BUY else -1
        quantity = self.draw.choice(TAKER_LOTS) * self.size_factor
        if kind == "MARKET":
            self.enter(instrument.symbol, side, quantity, None, "IOC")
        elif kind == "DAY":
            self._offer(instrument.symbol, side, quantity, instrument.at(-toward))
        else:
            price = instrument.at(toward * self.draw.randint(1, REACH_TICKS))
            self.enter(instrument.symbol, side, quantity, price, kind)

    def settle(self, order: Order) -> None:
        """Forget a resting order that is done."""
        if not order.is_open and order in self._resting:
            self._resting.remove(order)

    def forget(self) -> None:
        """Forget all resting orders."""
        self._resting.clear()

    def _offer(self, symbol: str, side: Side, quantity: int, price: int) -> None:
        if len(self._resting) >= RESTING_MAX:
            self.client.cancel(self._resting.popleft())
        self._resting.append(self.enter(symbol, side, quantity, price, "DAY"))
