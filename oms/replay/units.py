"""The units in which the engine counts the prices and quantities of a recording.

Called by the readers of price levels and tables, and by everything that shows their figures. Pure.
The engine has integers of 31 bits. Data with fractional quantities, or with very small or very
large prices, is scaled so that it fits. `scaling.py` chooses them.
"""

from fractions import Fraction
from typing import Final

import msgspec
import numpy as np
import numpy.typing as npt

from oms.messages.decimals import fixed_text

USUAL_DECIMALS: Final = 4  # of prices and money on a venue


class Units(msgspec.Struct, frozen=True):
    """The meaning of the integer prices, quantities and amounts of money of a recorded day.

    Attributes:
        price_decimals: An integer price counts units of `price_factor * 10 ** -price_decimals`.
        quantity_decimals: An integer quantity counts units of `10 ** -quantity_decimals`.
        price_factor: It is 1 unless the prices are binary fractions with too many decimal places,
            as those of the two-year Treasury future are.
    """

    price_decimals: int = USUAL_DECIMALS
    quantity_decimals: int = 0
    price_factor: int = 1

    @property
    def money_decimals(self) -> int:
        """An integer amount of money counts units of `price_factor * 10 ** -money_decimals`."""
        return self.price_decimals + self.quantity_decimals

    @property
    def quantity_scale(self) -> int:
        """The `quantity_scale` of an instrument with these units, or 0 if there is none."""
        is_usual = self.money_decimals == USUAL_DECIMALS and self.price_decimals >= 0
        return max(self.quantity_decimals, 0) if is_usual else 0

    def price[Amount: (float, npt.NDArray[np.float64])](self, units: Amount) -> Amount:
        """Convert an integer price, or an array of them, to the unit of the data."""
        return _shifted(units * float(self.price_factor), self.price_decimals)

    def quantity[Amount: (float, npt.NDArray[np.float64])](self, units: Amount) -> Amount:
        """Convert an integer quantity, or an array of them, to the unit of the data."""
        return _shifted(units, self.quantity_decimals)

    def money[Amount: (float, npt.NDArray[np.float64])](self, units: Amount) -> Amount:
        """Convert an integer amount of money, or an array of them, to the unit of the data."""
        return _shifted(units * float(self.price_factor), self.money_decimals)

    def price_text(self, units: int) -> str:
        """Return an integer price as an exact decimal number."""
        return decimal_text(units * self.price_factor, self.price_decimals)

    def quantity_text(self, units: int) -> str:
        """Return an integer quantity as an exact decimal number."""
        return decimal_text(units, self.quantity_decimals)

    def money_text(self, units: int) -> str:
        """Return an integer amount of money as an exact decimal number."""
        return decimal_text(units * self.price_factor, self.money_decimals)


def price_unit(units: Units) -> Fraction:
    return units.price_factor / Fraction(10) ** units.price_decimals


def decimal_text(units: int, decimals: int) -> str:
    return fixed_text(units, decimals, ",")


def _shifted[Amount: (float, npt.NDArray[np.float64])](units: Amount, decimals: int) -> Amount:
    # Powers of ten above 1 are exact floats, so each result is the float nearest to the decimal.
    return units / 10.0**decimals if decimals >= 0 else units * 10.0**-decimals
