"""The prices around which all robots trade: one random walk by seed for each instrument.

Called by makers and takers. Pure but for its generator: time passes with the robots' orders. A
price stays within reach of its start. Units: the instrument's own.
"""

import random
from collections.abc import Sequence
from math import ceil, sqrt
from statistics import pstdev
from typing import Final

from oms.client.prices import PriceUnits
from oms.config import ROBOTS_REACH_BPS, InstrumentConfig
from oms.messages.decimals import to_price
from oms.messages.views import InstrumentView

STEPS: Final = (-1, 0, 0, 1)  # ticks by which an order moves a price
_STEP_SPREAD: Final = pstdev(STEPS)
TREND_MINUTES: Final = 5.0  # how long a trend lasts on average
QUOTE_ORDERS: Final = 8.0  # quotes leave room for what a price may move within so many orders


class Quoted:
    """An instrument with its tick and its current price."""

    __slots__ = (
        "_ahead",
        "_dividend_count",
        "_reach_bps",
        "_reference",
        "_venue_reference",
        "fair_price",
        "highest",
        "is_delisted",
        "is_lowered",
        "is_scripted",
        "lowest",
        "swing",
        "symbol",
        "tick_size",
        "trend",
    )

    def __init__(self, config: InstrumentConfig, reach_bps: int, swing: float) -> None:
        self.symbol = config.symbol
        self.tick_size = to_price(config.tick_size, "tick_size", config.quantity_scale)
        self._reference = to_price(config.reference_price, "reference_price", config.quantity_scale)
        self._reach_bps = reach_bps
        self.fair_price = self.lowest = self.highest = 0
        self.center_on(0)
        self.is_scripted = False  # While a price path runs, the ordinary traders send no orders.
        self.is_delisted = False
        self.is_lowered = False  # A dividend or a split has moved the range since the last reset.
        self._dividend_count = 0
        self._venue_reference = self._reference  # This is the value in the latest directory.
        self.swing = swing  # the share of its price by which it may move before quotes are renewed
        self.trend = 0.0  # the share of its price by which it moves at each order
        self._ahead = 0.0  # the part of a tick that the trend has not moved it yet

    @property
    def is_traded(self) -> bool:
        """Whether the ordinary traders send orders in the instrument."""
        return not (self.is_scripted or self.is_delisted)

    def observe(self, view: InstrumentView) -> bool:
        """Follow a dividend, a delisting or a reset. Return whether new quotes are needed.

        The reference price shows how far a dividend has lowered the prices. The last price does
        not, because the traders may have traded at the old prices since then.
        """
        fall = self._venue_reference - view.reference_price
        is_paid = view.dividend_count != self._dividend_count and fall != 0  # A reset undoes it.
        is_undone = self.is_lowered and fall < 0 and view.reference_price == self._reference
        is_relisted = self.is_delisted and not view.is_delisted
        self._venue_reference, self._dividend_count = view.reference_price, view.dividend_count
        self.is_delisted = view.is_delisted
        if is_undone:
            self.forget_dividends()
            self.center_on(0)
        elif is_paid:
            self.is_lowered = True
            if 0 < fall < self.lowest and view.reference_price > 1:
                self._lower(fall)
            else:  # The reference price has reached its minimum, or has changed for another reason.
                self.center_on(view.last_price or view.reference_price)
        return is_paid or is_undone or is_relisted

    def follow_split(self, view: InstrumentView, price: int) -> None:
        """Continue at a price in the new shares. A reset undoes a split like a dividend."""
        self.is_lowered, self._venue_reference = True, view.reference_price
        self.center_on(max(price, self.tick_size))

    def _lower(self, fall: int) -> None:
        price = self.fair_price - fall
        self.center_on((self.lowest + self.highest) // 2 - fall)
        self.go_on(price)

    def forget_dividends(self) -> None:
        """A reset has restored the configured reference price."""
        self.is_lowered, self._venue_reference = False, self._reference

    def center_on(self, price: int) -> None:
        """Move the price and its range. 0 stands for the configured reference price."""
        price = price or self._reference
        self.fair_price = price - price % self.tick_size
        reach = self.fair_price * self._reach_bps // 10_000
        self.lowest = self.fair_price - reach
        self.highest = self.fair_price + reach

    def go_on(self, price: int) -> None:
        """Continue from the venue's price, within the range; 0: it has none."""
        within = min(max(price or self.fair_price, self.lowest), self.highest)
        self.fair_price = within - within % self.tick_size

    def walk(self, ticks: int, orders: float = 1.0) -> None:
        """Move the price by some ticks, and by its trend of so many orders. A trend that would
        leave the range turns.
        """
        self._ahead += orders * self.trend * self.fair_price / self.tick_size
        whole = int(self._ahead)
        self._ahead -= whole
        moved = self.fair_price + (ticks + whole) * self.tick_size
        if self.lowest <= moved <= self.highest:
            self.fair_price = moved
        elif whole:
            self.trend = -self.trend

    def at(self, ticks: int) -> PriceUnits:
        """The price so many ticks away, more of them in a fast market; at least one tick."""
        away = ticks * (1 + ceil(self.swing * self.fair_price / self.tick_size))
        return PriceUnits(max(self.tick_size, self.fair_price + away * self.tick_size))


class Market:
    """All instruments of the demo."""

    def __init__(
        self,
        instruments: Sequence[InstrumentConfig],
        draw: random.Random,
        *,
        reach_bps: int = ROBOTS_REACH_BPS,
        trend_bps: int = 0,
        rate: float = 1.0,
    ) -> None:
        """`trend_bps`: how far trends move a price in a minute at most. `rate`: orders a second."""
        orders_a_minute = 60 * rate / len(instruments)  # for each instrument
        self._orders_a_second = orders_a_minute / 60
        self._steepest = trend_bps / 10_000 / orders_a_minute
        self._turns = 1 / (TREND_MINUTES * orders_a_minute)  # how likely an order ends a trend
        self._draw = draw
        self.instruments = [
            Quoted(config, reach_bps, QUOTE_ORDERS * self._steepest) for config in instruments
        ]

    def pick(self) -> Quoted:
        """A random instrument, whose price moves a step."""
        chosen = self._draw.choice(self.instruments)
        self._turn_trend(chosen, 1.0)
        chosen.walk(self._draw.choice(STEPS))
        return chosen

    def leap(self, seconds: float) -> None:
        """Move every price at once as far as the orders of so many seconds would."""
        orders = seconds * self._orders_a_second
        spread = _STEP_SPREAD * sqrt(orders)
        for one in self.instruments:
            self._turn_trend(one, orders)
            one.walk(round(self._draw.gauss(0, spread)), orders)

    def _turn_trend(self, one: Quoted, orders: float) -> None:
        if self._steepest and (not one.trend or self._draw.random() < orders * self._turns):
            one.trend = self._draw.uniform(-self._steepest, self._steepest)
