"""Converts quantities and prices by the ratio of a split.

Called by split.py and split_stops.py. It changes nothing. Quantities are rounded down to whole
lots, and prices to a valid price in the direction that the caller chooses.
"""

from fractions import Fraction
from typing import NamedTuple

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.reference.checks import ticks
from oms.reference.instrument import Instrument


class Split(NamedTuple):
    """A stock split of `new` shares for every `old` shares.

    Shape: the instrument, the two numbers.
    """

    instrument: Instrument
    new: int
    old: int

    def all_splits(self) -> Fraction:
        """The ratio of all splits together, this one included."""
        before = Fraction(self.instrument.new_shares, self.instrument.old_shares)
        return before * Fraction(self.new, self.old)

    def shares(self, qty: int) -> int:
        """Convert an order's quantity for a stock split, rounded down to whole lots."""
        lot = self.instrument.lot_size
        return min(qty * self.new // self.old, ORDER_QTY_MAX) // lot * lot

    def shown(self, qty: int, least: int) -> int:
        """Convert an iceberg order's display quantity for a split, in whole lots.

        The result is at least `least`, rounded up to whole lots. A `qty` of 0 means that the entire
        order is displayed, and stays 0.
        """
        lot = self.instrument.lot_size
        return max(self.shares(qty), -(-least // lot) * lot) if qty else 0

    def price(self, price: int) -> int:
        """Convert a price, or a distance between prices, for a stock split, rounded down."""
        return max(min(price * self.old // self.new, PRICE_MAX), -PRICE_MAX)

    def price_up(self, price: int) -> int:
        return -(-price * self.old // self.new)

    def price_of(self, price: int, *, is_down: bool) -> int:
        """Convert a price for a split, and round it to a valid price, down if `is_down` or else up.

        Returns 0 if there is no such valid price.
        """
        if is_down:
            return ticks.price_floor(self.instrument, self.price(price))
        return ticks.price_ceil(self.instrument, self.price_up(price))
