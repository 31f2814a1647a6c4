"""Reads the prices and quantities that a program passes for one instrument. Pure.

Called by `scales.py`, the administrator and the counterparty, so that all three accept the same
spellings. A decimal number is the price of one share, and a string is a number of shares. A number
that may have two meanings raises ValueError, and is never given one of them.
"""

from decimal import Decimal
from functools import lru_cache
from typing import Final, NamedTuple

from oms.client.computed_prices import UnitPrice, factor_of, is_unconverted
from oms.client.prices import (
    NUMBER_MAX,
    PRICE_SCALE,
    Price,
    PriceUnits,
    ScaledPrice,
    is_integer,
    not_reserved,
    whole_number,
    with_scale,
)
from oms.client.quantities import Quantity, QuantityUnits, UnitsText
from oms.client.unit_errors import (
    counted_quantity_error,
    counts_units_error,
    integer_price_error,
    mixed_price_error,
    other_unit_error,
    quantity_error,
)
from oms.messages.decimals import fixed_text, parse_scaled

_PRICES_KEPT: Final = 4_096  # A program sends the same prices again and again.


class InstrumentUnits(NamedTuple):
    """A price unit is `price_factor * 10**-price_decimals`. Only recorded data has a factor."""

    price_decimals: int = PRICE_SCALE
    quantity_decimals: int = 0
    price_factor: int = 1

    @property
    def price_unit(self) -> str:
        return self.price_text(1)

    def price_text(self, units: int) -> str:
        return fixed_text(units * self.price_factor, self.price_decimals)

    def quantity_text(self, units: int) -> str:
        return fixed_text(units, self.quantity_decimals)

    def as_price(self, units: int) -> PriceUnits:
        """Return a price that knows its unit, if its decimals can state the unit."""
        if self.price_factor != 1:
            return PriceUnits(units)
        return with_scale(units, PRICE_SCALE - self.price_decimals)

    def read_price(
        self, symbol: str, name: str, price: Price, *, is_distance: bool = False
    ) -> PriceUnits:
        """Convert a price, or a distance between prices. Raises: ValueError."""
        decimals = self.price_decimals
        if type(price) is str:
            units = _parse_price(price, self)
        elif isinstance(price, PriceUnits):
            units = price
            if isinstance(price, ScaledPrice) and price.quantity_scale != PRICE_SCALE - decimals:
                raise other_unit_error(name, price.text, int(price), symbol, self.price_unit)
        elif isinstance(price, UnitPrice):
            if price.is_ambiguous:
                raise mixed_price_error(name, price, decimals)
            units = PriceUnits(parse_scaled(str(price), PRICE_SCALE))
        elif price and is_integer(price):
            raise integer_price_error(name, price, self.price_unit)
        elif price and is_unconverted(factor_of(price), PRICE_SCALE if is_distance else decimals):
            # With two decimals, `price / 100` is a decimal price, but as a distance it may be 1%.
            raise counts_units_error(price, decimals)
        else:
            units = _parse_price(str(price), self)
        return not_reserved(units, price, decimals)

    def price_as_text(self, symbol: str, name: str, price: Price) -> str:
        """Return the decimal price for an interface that parses it. Raises: ValueError."""
        if type(price) in (str, Decimal):  # The interface may allow more decimals.
            return str(price)
        return self.price_text(self.read_price(symbol, name, price))

    def read_quantity(self, symbol: str, name: str, qty: Quantity | float) -> int:
        """Convert a quantity to the instrument's smallest units. Raises: ValueError."""
        if isinstance(qty, str) and not isinstance(qty, UnitsText):
            units = self._parse_quantity(name, qty)
        elif isinstance(qty, str) or (
            qty and self.quantity_decimals and not isinstance(qty, QuantityUnits)
        ):
            raise self._not_a_quantity(symbol, name, qty)
        else:
            units = whole_number(qty, name)
        return QuantityUnits(units) if self.quantity_decimals else units

    def quantity_as_text(self, symbol: str, name: str, qty: Quantity) -> str:
        """Return the number of shares for an interface that parses it. Raises: ValueError."""
        if isinstance(qty, QuantityUnits):
            return self.quantity_text(qty)
        if qty and self.quantity_decimals and type(qty) not in (str, Decimal):
            raise self._not_a_quantity(symbol, name, qty)
        return str(qty)

    def _parse_quantity(self, name: str, text: str) -> int:
        try:
            units = parse_scaled(text, self.quantity_decimals)
        except ValueError as error:
            raise ValueError(f"{name}: {error}") from None
        if not 0 <= units <= NUMBER_MAX:
            raise ValueError(f"{name} must be 0 to {self.quantity_text(NUMBER_MAX)}, not {text!r}")
        return units

    def _not_a_quantity(self, symbol: str, name: str, qty: object) -> ValueError:
        try:
            count = whole_number(Decimal(str(qty)), name)
        except ValueError, ArithmeticError:
            return counted_quantity_error(name, qty)
        return quantity_error(name, count, symbol, self.quantity_text(1))


ORDINARY: Final = InstrumentUnits()


@lru_cache(maxsize=_PRICES_KEPT)
def _parse_price(text: str, instrument: InstrumentUnits) -> PriceUnits:
    units, rest = divmod(parse_scaled(text, instrument.price_decimals), instrument.price_factor)
    if rest:
        raise ValueError(f"{text!r} is not a multiple of {instrument.price_unit}")
    return PriceUnits(units)


def units_of_scale(quantity_scale: int) -> InstrumentUnits:
    """Return the units of a venue's instrument."""
    if not quantity_scale:
        return ORDINARY
    return InstrumentUnits(PRICE_SCALE - quantity_scale, quantity_scale)
