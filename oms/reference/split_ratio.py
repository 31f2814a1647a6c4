"""Converts quantities and prices by the ratio of a split.

Called by split.py and split_stops.py. It changes nothing. Quantities are rounded down to whole
lots, and prices to a valid price in the direction that the caller chooses.
"""

from fractions import Fraction
from typing import NamedTuple

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.reference import ticks
from oms.reference.instrument import Instrument


class Split(NamedTuple):
    """So many new shares for so many old ones. Shape: the instrument, the two numbers."""

    instrument: Instrument
    new: int
    old: int

    def all_splits(self) -> Fraction:
        """The ratio of all splits together, this one included."""
        before = Fraction(self.instrument.new_shares, self.instrument.old_shares)
        return before * Fraction(self.new, self.old)

    def shares(self, qty: int) -> int:
        """Convert an order's quantity, rounded down to whole lots."""
        lot = self.instrument.lot_size
        return min(qty * self.new // self.old, ORDER_QTY_MAX) // lot * lot

    def shown(self, qty: int, least: int) -> int:
        """Convert an iceberg's shown part, to at least `least` in whole lots; 0: all is shown."""
        lot = self.instrument.lot_size
        return max(self.shares(qty), -(-least // lot) * lot) if qty else 0

    def price(self, price: int) -> int:
        """Convert the price of a share, or a distance between prices, rounded down."""
        return max(min(price * self.old // self.new, PRICE_MAX), -PRICE_MAX)

    def price_up(self, price: int) -> int:
        return -(-price * self.old // self.new)

    def price_of(self, price: int, *, is_down: bool) -> int:
        """Convert to the nearest valid price not above (`is_down`) or not below; 0: none exists."""
        if is_down:
            return ticks.price_floor(self.instrument, self.price(price))
        return ticks.price_ceil(self.instrument, self.price_up(price))
