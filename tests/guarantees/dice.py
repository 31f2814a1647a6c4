"""The random source of one sequence, with prices and quantities that suit its market.

The generator reads only the checker's record, never an engine's state.
"""

from random import Random

NAMES = {1: "alice", 2: "bob", 3: "carol"}
MAKER = 3  # Carol has no limits. She provides liquidity and moves the price.


class Dice(Random):
    def __init__(self, seed, *, sells_short=False):
        super().__init__(seed)
        self.sells_short = sells_short
        self.record = None
        self.last_request = None
        self.date = 20260105
        self._number = 100

    def chance(self, share):
        return self.random() < share

    def pick(self, *choices):
        return choices[int(self.random() * len(choices))]

    def number(self):
        """A new order number. The gaps are for those that the venue assigns to named orders."""
        self._number += 10
        return self._number

    def trader(self):
        return 1 if self.chance(0.8) else 2

    def name(self):
        return NAMES[self.trader()]

    def qty(self):
        return self.pick(10, 20, 30, 50, 50, 100, 100, 150)

    def price(self, percent, center=0):
        """A price on a tick, that many percent above the center or else the last price."""
        market = self.record.market
        ticks = round((center or market.last) * (100 + percent) / 100 / market.tick)
        return max(ticks, 1) * market.tick

    def order(self, condition=None):
        """One of the traders' open orders that meets the condition, or None."""
        orders = [order for order in self.record.orders.values() if order.account_id != MAKER]
        orders = list(filter(condition, orders))
        return self.choice(orders) if orders else None


def decimal(price):
    return f"{price / 10_000:.2f}"
