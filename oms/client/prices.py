"""Converts prices from the forms that users write to the wire's whole numbers.

Called by `scales.py` for every price of a user, and by all code that returns prices. Promises: no
price is rounded, and no number becomes a market order. A plain integer is never a price, because it
may count either currency or units.
"""

import operator
from collections.abc import Callable
from decimal import Decimal
from typing import TYPE_CHECKING, Final, cast

import msgspec

from oms.client.computed_prices import CountsUnits, UnitPrice, compute, factor_of, is_unconverted
from oms.client.unit_errors import counts_units_error, integer_price_error
from oms.messages.decimals import fixed_text, parse_scaled
from oms.messages.printing import price_text
from oms.wire import ouch_messages as m

Price = int | str | Decimal  # An int is a `PriceUnits`. A float is read as its shortest text.
PRICE_SCALE: Final = 4  # implied decimals of the wire
_MARKET_UNITS: Final = frozenset((m.PRICE_MARKET, m.PRICE_MARKET_ROUND, m.PRICE_MARKET_U64))
_MARKET_FROM: Final = min(_MARKET_UNITS)
_UNITS_MAX: Final = m.PRICE_MARKET_U64
NUMBER_MAX: Final = (1 << 32) - 1  # of a quantity and other fields of four bytes
_DIVISOR_MIN: Final = 10  # A smaller divisor makes an average, not a coarser unit.


class PriceUnits(CountsUnits, int):
    """A price as an integer number of price units: ``PriceUnits(900_000)`` is 90.00.

    A unit is 0.0001. For an instrument whose quantities have N decimals, a unit is 10**N times
    larger. Prices are returned as this subclass of int, and every price argument accepts it,
    unlike a plain int. Addition, subtraction and floor division return `PriceUnits` too.
    A result such as ``price * 1.01`` still counts units, so sending it raises ValueError.

    ``price.text`` is the decimal price, such as "90.00", which `repr()` also shows. As for any int,
    `str()` gives the number of units. Convert it with `int()` before you encode it with msgspec.
    """

    __slots__ = ()

    def __str__(self) -> str:
        return str(int(self))  # Programs write units to files and messages with it.

    @property
    def text(self) -> str:
        """The decimal price, such as "90.00", or "market" for the price of a market order."""
        return "market" if self in _MARKET_UNITS else price_text(self, self._quantity_scale())

    @property
    def decimal(self) -> Decimal:
        """The price of the smallest unit of quantity (normally one share) as a Decimal.

        The price of a market order has no such value, and raises ValueError.
        """
        if self in _MARKET_UNITS:
            raise ValueError("a market order has no price")
        value = as_decimal(self)
        return UnitPrice(value) if self._quantity_scale() else value

    def __repr__(self) -> str:
        if self in _MARKET_UNITS:
            return "price_units(None)"
        scale = self._quantity_scale()
        return (
            f"price_units('{self.text}', {PRICE_SCALE - scale})"
            if scale
            else f"price_units('{self.text}')"
        )

    def _quantity_scale(self) -> int:
        return getattr(self, "quantity_scale", 0)

    def __add__(self, other: int) -> PriceUnits:
        return _in_units(operator.add, self, other)

    __radd__ = __add__

    def __sub__(self, other: int) -> PriceUnits:
        return _in_units(operator.sub, self, other)

    def __floordiv__(self, other: int) -> PriceUnits:
        return _in_units(operator.floordiv, self, other)

    if not TYPE_CHECKING:  # The types of the results are those of an int.

        def __mul__(self, other: object) -> object:
            if isinstance(other, int):
                return int.__mul__(self, other)
            return compute(operator.mul, self, other)

        def __truediv__(self, other: object) -> object:
            return compute(operator.truediv, self, other)


class _DividedPrice(PriceUnits):
    """A result such as `price // 100`, which a further division can turn into a decimal price."""


class ScaledPrice(PriceUnits):
    """A price whose unit is known, so that an instrument with another unit can reject it."""

    quantity_scale: int


def with_scale(units: int, quantity_scale: int) -> ScaledPrice:
    price = ScaledPrice(units)
    price.quantity_scale = quantity_scale
    return price


MARKET: Final = PriceUnits(m.PRICE_MARKET)
NO_UNITS: Final = PriceUnits(0)


def as_decimal(units: int) -> Decimal:
    """Convert units of 0.0001 exactly, with at least two decimals."""
    return Decimal(price_text(units))


def whole_number(value: float | Decimal, what: str) -> int:
    """A whole number for the wire, also from 100.0, as pandas writes it. Raises: ValueError."""
    try:
        number = int(value)
    except TypeError, ValueError, OverflowError:
        number = -1
    if number != value or not 0 <= number <= NUMBER_MAX:
        raise ValueError(f"{what} must be an integer from 0 to {NUMBER_MAX:,}, not {value!r}")
    return number


def _in_units(operation: Callable[[int, int], int], price: PriceUnits, other: object) -> PriceUnits:
    """The result as PriceUnits if the other operand is an integer."""
    if not isinstance(other, int):
        return cast("PriceUnits", compute(operation, price, other))
    result, factor = operation(int(price), int(other)), factor_of(price)
    if operation is operator.floordiv and abs(other) >= _DIVISOR_MIN:
        factor *= 1 / abs(other)
    if factor == 1:
        scales = [one.quantity_scale for one in (price, other) if isinstance(one, ScaledPrice)]
        # The lower of two scales is that of an omitted `decimals`, which the client then rejects.
        return with_scale(result, min(scales)) if scales else PriceUnits(result)
    divided = _DividedPrice(result)
    vars(divided)["_factor"] = factor
    return divided


def price_units(price: Price | None, decimals: int = PRICE_SCALE) -> PriceUnits:
    """Convert a price to price units, without rounding.

    Args:
        price: A string, Decimal or float, such as "90.00". None stands for a market order.
        decimals: The number of decimals of the instrument's prices, which is 4 minus its
            `quantity_scale`. An order for an instrument with other decimals raises ValueError.

    Returns:
        The price in units. For None, the result is the value that OUCH uses for a market order.

    Raises:
        ValueError: The price is a plain int, is not a number, has too many decimals, or equals a
            value that OUCH reserves for market orders. A result such as ``order.price * 1.01`` is
            also invalid.
    """
    if price is None:
        return MARKET
    if isinstance(price, PriceUnits):
        return not_reserved(price, price, decimals)
    if is_integer(price) and price:
        raise integer_price_error("price", price, fixed_text(1, decimals))
    if isinstance(price, CountsUnits) and price and is_unconverted(factor_of(price), decimals):
        error = counts_units_error(price, decimals)
        hint = f"this assumes that the instrument's prices have {decimals} decimals"
        raise ValueError(f"{error}; {hint}")
    units = with_scale(parse_scaled(str(price), decimals), PRICE_SCALE - decimals)
    return not_reserved(units, price, decimals)


def not_reserved(units: PriceUnits, given: Price, decimals: int) -> PriceUnits:
    """Return the units, unless OUCH would read them as a market order. Raises: ValueError."""
    if units >= _MARKET_FROM and units in _MARKET_UNITS:
        msg = (
            f"{_as_given(given)!r} is not a valid price: OUCH reserves this value for market "
            "orders; pass None for a market order, or a price below "
            f"{fixed_text(m.PRICE_MARKET_ROUND, decimals, ',')}"
        )
        raise ValueError(msg)
    return units


def within_limits(units: PriceUnits, given: Price) -> PriceUnits:
    """Return the units of a price that is not an offset. Raises: ValueError, also below zero."""
    if not 0 <= units <= _UNITS_MAX:
        msg = f"{_as_given(given)!r} is not a valid price: it must be above 0 and below 200,000"
        raise ValueError(msg)
    return units


def is_integer(value: object) -> bool:
    """Whether a value is an int of Python or NumPy."""
    return hasattr(value, "__index__")


def _as_given(price: Price) -> Price:
    return int(price) if isinstance(price, PriceUnits) else price


def read_in_units(message: type[msgspec.Struct], *fields: str) -> None:
    """Make these fields return PriceUnits; msgspec encodes plain numbers only."""
    for field in fields:
        setattr(message, field, property(_getter_in_units(getattr(message, field))))


def _getter_in_units(field: property) -> Callable[[msgspec.Struct], PriceUnits]:
    get = field.__get__
    return lambda message: PriceUnits(get(message))


def read_rows_in_units(message: type[msgspec.Struct], field: str, *, column: int) -> None:
    """Make a field that is a list of tuples return PriceUnits in one of its columns."""
    get = getattr(message, field).__get__

    def read(one: msgspec.Struct) -> list[tuple[object, ...]]:
        return [(*row[:column], PriceUnits(row[column]), *row[column + 1 :]) for row in get(one)]

    setattr(message, field, property(read))
