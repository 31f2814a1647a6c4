"""Converts prices from the forms that users write to the wire's whole numbers.

Called by `session.py` and `requests.py` for every price of a user, and by all code that returns
prices. Promises: no price is rounded, and no number becomes a market order. A plain whole number is
taken as units; the first one is logged as a warning, because it may be meant as dollars.
"""

import logging
from collections.abc import Callable
from decimal import Decimal, InvalidOperation
from operator import index
from typing import Final

import msgspec

from oms.wire import ouch_messages as m

Price = int | str | Decimal  # of a user; a float is read as its shortest text
PRICE_SCALE: Final = 4  # implied decimals of the wire
_MARKET_UNITS: Final = frozenset((m.PRICE_MARKET, m.PRICE_MARKET_ROUND, m.PRICE_MARKET_U64))
_MARKET_FROM: Final = min(_MARKET_UNITS)
_UNITS_MAX: Final = m.PRICE_MARKET_U64
NUMBER_MAX: Final = (1 << 32) - 1  # of a quantity and other fields of four bytes
_has_warned: list[bool] = []  # has one member after the warning


class PriceUnits(int):
    """A price in units of 0.0001 (larger units where quantities have decimals). Sums, differences
    and whole quotients of it are PriceUnits, too.
    """

    __slots__ = ()

    def __add__(self, other: int) -> "PriceUnits":
        return _in_units(int.__add__(self, other))

    __radd__ = __add__

    def __sub__(self, other: int) -> "PriceUnits":
        return _in_units(int.__sub__(self, other))

    def __floordiv__(self, other: int) -> "PriceUnits":
        return _in_units(int.__floordiv__(self, other))


_MARKET: Final = PriceUnits(m.PRICE_MARKET)
NO_UNITS: Final = PriceUnits(0)


def whole_number(value: float, what: str) -> int:
    """A whole number for the wire, also from 100.0, as pandas writes it. Raises: ValueError."""
    try:
        number = int(value)
    except (TypeError, ValueError, OverflowError):
        number = -1
    if number != value or not 0 <= number <= NUMBER_MAX:
        raise ValueError(f"{what} must be an integer from 0 to {NUMBER_MAX:,}, not {value!r}")
    return number


def _in_units(result: int) -> PriceUnits:
    """The result as PriceUnits, unless Python has to try the other operand."""
    return result if result is NotImplemented else PriceUnits(result)


def price_units(price: Price | None, decimals: int = PRICE_SCALE) -> PriceUnits:
    """A price for the wire: from a number of units, decimal text, or None for a market order.

    `decimals`: 4 minus those of the instrument's quantities. Raises: ValueError for text with more
    decimals, and for numbers that mean "no limit" in OUCH; never rounds.
    """
    if price is None:
        return _MARKET
    if type(price) is PriceUnits:
        units = price
    else:
        try:
            units = PriceUnits(index(price))  # type: ignore[arg-type]  # numpy's, too
        except TypeError:
            units = _units_of_text(str(price), decimals)
        else:
            if not _has_warned:
                _warn_of_whole_number(units, decimals)
    if units >= _MARKET_FROM and units in _MARKET_UNITS:
        msg = (
            f"{price!r} is not a valid price: OUCH reserves this value for market orders; pass "
            "None for a market order, or a price below "
            f"{Decimal(m.PRICE_MARKET_ROUND).scaleb(-decimals):,f}"
        )
        raise ValueError(msg)
    return units


def limit_units(price: Price | None) -> PriceUnits:
    """The price of an order. Raises: ValueError, also below zero."""
    units = price_units(price)
    if not 0 <= units <= _UNITS_MAX:
        raise ValueError(f"{price!r} is not a valid price: it must be above 0 and below 200,000")
    return units


def _units_of_text(price: str, decimals: int) -> PriceUnits:
    try:
        scaled = Decimal(price).scaleb(decimals)
    except InvalidOperation:
        raise ValueError(f"{price!r} is not a decimal number") from None
    if not scaled.is_finite() or scaled != scaled.to_integral_value():
        raise ValueError(f"{price!r} is not a multiple of {Decimal(1).scaleb(-decimals):f}")
    return PriceUnits(scaled)


def _warn_of_whole_number(units: int, decimals: int) -> None:
    """By a log line, as test suites turn Python's own warnings into errors."""
    _has_warned.append(True)
    meant = f"{Decimal(units).scaleb(-decimals):f}"
    logging.getLogger("oms.client").warning(
        'the integer price %d is read in price units and means %s. If that is intended, pass "%s" '
        'or PriceUnits(%d); otherwise pass "%d". This warning is logged only once '
        "(docs/client.md, Prices and quantities).",
        units, meant, meant, units, units,
    )  # fmt: skip


def read_in_units(message: type[msgspec.Struct], *fields: str) -> None:
    """Make these fields return PriceUnits; msgspec encodes plain numbers only."""
    for field in fields:
        setattr(message, field, property(_getter_in_units(getattr(message, field))))


def _getter_in_units(field: property) -> Callable[[msgspec.Struct], PriceUnits]:
    get = field.__get__
    return lambda message: PriceUnits(get(message))
