"""The type that states that a quantity counts an instrument's smallest units.

The client returns it for an instrument with fractional quantities, where a plain integer may count
either shares or units. Pure. A sum with a plain integer is as ambiguous as that integer, so the sum
is a plain integer too. A fraction of a quantity is marked as still counting units.
"""

import operator
from decimal import Decimal
from typing import cast

from oms.client.computed_prices import CountsUnits, compute

Quantity = int | str | Decimal


class UnitsText(str):
    """The result of `str()` for a `QuantityUnits`, which must not pass as a number of shares."""

    __slots__ = ()


class QuantityUnits(CountsUnits, int):
    """A quantity as an integer number of an instrument's smallest units.

    With a `quantity_scale` of 2, ``QuantityUnits(125)`` is 1.25 shares, like the string "1.25". The
    orders, fills and positions of such an instrument have this subclass of int, so you can pass
    them back. The sum or difference of two of them is a `QuantityUnits` too, and so is a multiple
    or a floor division. A result such as ``qty / 2`` still counts units, so passing it raises an
    error. Convert a quantity with `int()` before you encode it with msgspec.
    """

    __slots__ = ()

    def __str__(self) -> str:
        return UnitsText(int(self))

    def __repr__(self) -> str:
        return f"QuantityUnits({int(self)})"

    def __add__(self, other: int) -> int:
        return _sum(int.__add__(self, other), other)

    __radd__ = __add__

    def __sub__(self, other: int) -> int:
        return _sum(int.__sub__(self, other), other)

    def __rsub__(self, other: int) -> int:
        return _sum(int.__rsub__(self, other), other)

    def __mul__(self, other: int) -> int:
        return _multiple(compute(operator.mul, self, other), other)

    __rmul__ = __mul__

    def __floordiv__(self, other: int) -> int:
        return _multiple(compute(operator.floordiv, self, other), other)

    def __truediv__(self, other: int) -> float:
        return cast("float", compute(operator.truediv, self, other))

    def __neg__(self) -> QuantityUnits:
        return QuantityUnits(-int(self))

    def __abs__(self) -> QuantityUnits:
        return QuantityUnits(abs(int(self)))


def _sum(result: int, other: object) -> int:
    is_in_units = isinstance(other, QuantityUnits) or (type(other) is int and other == 0)
    return QuantityUnits(result) if is_in_units else result


def _multiple(result: int, factor: object) -> int:
    return QuantityUnits(result) if type(factor) is int else result
