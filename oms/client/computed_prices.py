"""Marks the floats and Decimals that arithmetic on a returned price yields.

Called by `prices.py`. Pure. `price * 1.01` still counts price units, but a float argument is read
as a decimal price. The result therefore keeps the factor by which the units were multiplied. It
becomes a plain number once that factor has converted the units. No value is ever changed.
"""

import operator
from collections.abc import Callable
from decimal import Decimal
from typing import Any, Final

# A conversion has the factor 0.0001. The margin allows a markup in the same step.
_MARKUP_MAX: Final = 5
_DIVISIONS: Final = (operator.truediv, operator.floordiv)
# The result of an operator depends on the types of both operands.
type _Dynamic = Any  # type: ignore[explicit-any]
_Operation = Callable[[_Dynamic, _Dynamic], _Dynamic]


class CountsUnits:
    """A number that is a count of price units, multiplied by `_factor`."""

    __slots__ = ()
    _factor = 1.0


def factor_of(number: object) -> float:
    """Return the factor, or 0 for a number that is not derived from price units."""
    return number._factor if isinstance(number, CountsUnits) else 0.0  # noqa: SLF001


def is_unconverted(factor: float, decimals: int = 4) -> bool:
    """Whether the factor is too large to convert units to a price with these decimals."""
    return factor * 10.0**decimals >= _MARKUP_MAX


def compute(operation: _Operation, left: object, right: object) -> _Dynamic:
    """Apply an operation to the plain values, and mark a result that still counts units."""
    if not isinstance(left, _NUMBERS) or not isinstance(right, _NUMBERS):
        return NotImplemented
    result = operation(_plain(left), _plain(right))
    if type(result) not in _MARKED:
        return result
    try:
        return _mark(result, _factor_after(operation, left, right))
    except ArithmeticError, ValueError:  # An operand is outside the range of a float.
        return result


def _factor_after(operation: _Operation, left: float | Decimal, right: float | Decimal) -> float:
    """Return the result's factor. A ratio or a product of two prices is not a price."""
    of_left, of_right = factor_of(left), factor_of(right)
    if operation in _DIVISIONS:
        return 0.0 if of_right else of_left / abs(float(right))
    if operation is not operator.mul:
        if of_left and of_right:
            return max(of_left, of_right)
        # A small adjustment that is derived from units leaves a decimal price as it is.
        return of_left if abs(float(left)) >= abs(float(right)) else of_right
    if of_left and of_right:
        return 0.0
    return abs(of_left * float(right) if of_left else of_right * float(left))


def _plain(number: _Dynamic) -> _Dynamic:
    if issubclass(type(number), CountsUnits):
        for kind in _NUMBERS:
            if isinstance(number, kind):
                return kind(number)
    return number


def _mark(number: object, factor: float) -> _Dynamic:
    kind = _MARKED.get(type(number))
    if kind is None or not is_unconverted(factor):
        return number
    marked = kind(number)
    vars(marked)["_factor"] = factor
    return marked


def _operators(operation: _Operation) -> tuple[_Dynamic, _Dynamic]:
    """Return the method for an operator, and the method for its reflected form."""
    return (
        lambda self, other: compute(operation, self, other),
        lambda self, other: compute(operation, other, self),
    )


def _keeping_factor(name: str) -> _Dynamic:
    def method(self: object, *arguments: object, **options: object) -> object:
        return _mark(getattr(_plain(self), name)(*arguments, **options), factor_of(self))

    return method


class _Computed(CountsUnits):
    __add__, __radd__ = _operators(operator.add)
    __sub__, __rsub__ = _operators(operator.sub)
    __mul__, __rmul__ = _operators(operator.mul)
    __truediv__, __rtruediv__ = _operators(operator.truediv)
    __floordiv__, __rfloordiv__ = _operators(operator.floordiv)
    __round__ = _keeping_factor("__round__")
    __neg__ = _keeping_factor("__neg__")
    __abs__ = _keeping_factor("__abs__")


class FloatUnits(_Computed, float):
    """A float that counts price units."""


class DecimalUnits(_Computed, Decimal):
    """A Decimal that counts price units."""

    quantize = _keeping_factor("quantize")


_NUMBERS: Final = (int, float, Decimal)
_MARKED: Final[dict[type, Callable[[_Dynamic], object]]] = {
    float: FloatUnits,
    Decimal: DecimalUnits,
}


class UnitPrice(Decimal):
    """The price of the smallest quantity of an instrument that has fractional quantities.

    A multiple is such a price too. A sum with another number is ambiguous, because that number may
    be meant for a whole share.
    """

    is_ambiguous = False


def _keeping_unit(name: str, *, is_sum: bool) -> Callable[[UnitPrice], object]:
    def method(self: UnitPrice, *others: object, **options: object) -> object:
        result = getattr(Decimal, name)(self, *others, **options)
        prices = [one for one in others if isinstance(one, UnitPrice)]
        if not isinstance(result, Decimal) or (prices and not is_sum):  # A ratio is not a price.
            return result
        marked = UnitPrice(result)
        has_other_unit = is_sum and not prices and any(others)
        marked.is_ambiguous = has_other_unit or any(one.is_ambiguous for one in (self, *prices))
        return marked

    return method


for _name in ("__mul__", "__rmul__", "__truediv__", "__round__", "__neg__", "__abs__", "quantize"):
    setattr(UnitPrice, _name, _keeping_unit(_name, is_sum=False))
for _name in ("__add__", "__radd__", "__sub__", "__rsub__"):
    setattr(UnitPrice, _name, _keeping_unit(_name, is_sum=True))
