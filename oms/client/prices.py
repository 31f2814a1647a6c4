"""Converts prices from the forms that users write to the wire's whole numbers.

Called by `session.py` and `requests.py` for every price of a user, and by all code that returns
prices. Promises: no price is rounded, and no number becomes a market order. A plain whole number is
taken as units; the first one is logged as a warning, because it may be meant as dollars.
"""

import operator
from collections.abc import Callable
from decimal import Decimal
from typing import TYPE_CHECKING, Final, cast
lazy import logging

import msgspec

from oms.client.computed_prices import CountsUnits, compute, factor_of, is_unconverted
from oms.client.unit_errors import counts_units_error, price_argument
from oms.manual import with_full_paths
from oms.messages.decimals import fixed_text, parse_scaled
from oms.messages.printing import price_text
from oms.wire import ouch_messages as m

Price = int | str | Decimal  # of a user; a float is read as its shortest text
PRICE_SCALE: Final = 4  # implied decimals of the wire
_MARKET_UNITS: Final = frozenset((m.PRICE_MARKET, m.PRICE_MARKET_ROUND, m.PRICE_MARKET_U64))
_MARKET_FROM: Final = min(_MARKET_UNITS)
_UNITS_MAX: Final = m.PRICE_MARKET_U64
NUMBER_MAX: Final = (1 << 32) - 1  # of a quantity and other fields of four bytes
_DIVISOR_MIN: Final = 10  # A smaller divisor makes an average, not a coarser unit.
_has_warned: list[bool] = []  # has one member after the warning


class PriceUnits(CountsUnits, int):
    """A price as an integer number of price units: ``PriceUnits(900_000)`` is 90.00.

    A unit is 0.0001. For an instrument whose quantities have N decimals, a unit is 10**N times
    larger. The client returns prices as this subclass of int, and accepts it without the warning
    that a plain int causes. Addition, subtraction and floor division return `PriceUnits` too.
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
        return as_decimal(self)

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
    """A result of `price_units` with fewer than four decimals, which reveals a quantity scale."""

    quantity_scale: int


_MARKET: Final = PriceUnits(m.PRICE_MARKET)
NO_UNITS: Final = PriceUnits(0)


def as_decimal(units: int) -> Decimal:
    """Convert units of 0.0001 exactly, with at least two decimals."""
    return Decimal(price_text(units))


def whole_number(value: float, what: str) -> int:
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
        return PriceUnits(result)
    divided = _DividedPrice(result)
    vars(divided)["_factor"] = factor
    return divided


def price_units(price: Price | None, decimals: int = PRICE_SCALE) -> PriceUnits:
    """Convert a price to price units, without rounding.

    Args:
        price: A string, Decimal or float, such as "90.00". An int is taken as a number of units
            already. None stands for a market order.
        decimals: The number of decimals of the instrument's prices, which is 4 minus its
            `quantity_scale`.

    Returns:
        The price in units. For None, the result is the value that OUCH uses for a market order.

    Raises:
        ValueError: The price is not a number, has too many decimals, or equals a value that OUCH
            reserves for market orders. A result such as ``order.price * 1.01`` is also invalid.
    """
    if price is None:
        return _MARKET
    if isinstance(price, PriceUnits):
        units = price
    else:
        try:
            units = PriceUnits(operator.index(price))  # type: ignore[arg-type]  # numpy's, too
        except TypeError:
            if (
                isinstance(price, CountsUnits)
                and price
                and is_unconverted(factor_of(price), decimals)
            ):
                error = counts_units_error(price, decimals)
                hint = f"this assumes that the instrument's prices have {decimals} decimals"
                raise ValueError(f"{error}; {hint}") from None
            units = _units_of_text(str(price), decimals)
        else:
            if not _has_warned:
                _warn_of_whole_number(units, decimals)
    if units >= _MARKET_FROM and units in _MARKET_UNITS:
        msg = (
            f"{_as_given(price)!r} is not a valid price: OUCH reserves this value for market "
            "orders; pass None for a market order, or a price below "
            f"{fixed_text(m.PRICE_MARKET_ROUND, decimals, ',')}"
        )
        raise ValueError(msg)
    return units


def limit_units(price: Price | None) -> PriceUnits:
    """The price of an order. Raises: ValueError, also below zero."""
    units = price_units(price)
    if not 0 <= units <= _UNITS_MAX:
        msg = f"{_as_given(price)!r} is not a valid price: it must be above 0 and below 200,000"
        raise ValueError(msg)
    return units


def _as_given(price: Price | None) -> Price | None:
    return int(price) if isinstance(price, PriceUnits) else price


def _units_of_text(price: str, decimals: int) -> PriceUnits:
    scaled = parse_scaled(price, decimals)
    if not 0 <= decimals < PRICE_SCALE:
        return PriceUnits(scaled)
    units = ScaledPrice(scaled)
    units.quantity_scale = PRICE_SCALE - decimals
    return units


def _warn_of_whole_number(units: int, decimals: int) -> None:
    """By a log line, as test suites turn Python's own warnings into errors."""
    _has_warned.append(True)
    meant = fixed_text(units, decimals)
    logging.getLogger("oms.client").warning(
        "the integer price %d is read in price units and means %s. If that is intended, pass %s "
        "or PriceUnits(%d); otherwise pass %s. This warning is logged only once (%s).",
        units,
        meant,
        price_argument(meant, decimals),
        units,
        price_argument(units, decimals),
        with_full_paths("docs/client.md, Prices and quantities"),
    )


def read_in_units(message: type[msgspec.Struct], *fields: str) -> None:
    """Make these fields return PriceUnits; msgspec encodes plain numbers only."""
    for field in fields:
        setattr(message, field, property(_getter_in_units(getattr(message, field))))


def _getter_in_units(field: property) -> Callable[[msgspec.Struct], PriceUnits]:
    get = field.__get__
    return lambda message: PriceUnits(get(message))
