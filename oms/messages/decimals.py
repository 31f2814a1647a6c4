"""Converts decimal text to the venue's integers (10^-4 of a unit) and back, without rounding.

Nothing here uses the caller's decimal context, which a user's program may have changed. Code that
calculates with `Decimal` elsewhere is marked with `in_own_context`. The module is pure.
"""

from collections.abc import Callable
from decimal import (
    ROUND_HALF_EVEN,
    Context,
    Decimal,
    DivisionByZero,
    Inexact,
    InvalidOperation,
    Overflow,
    localcontext,
)
from functools import wraps
from typing import Final

from oms.bounds import MONEY_MAX

SCALE: Final = 4
RATE_SCALE: Final = 8
UNIT: Final = 10**SCALE
# No field holds this many digits, and a huge exponent would take long to convert.
_DIGITS_MAX: Final = 40
_STANDARD: Final = Context(
    prec=28,
    rounding=ROUND_HALF_EVEN,
    Emin=-999_999,
    Emax=999_999,
    capitals=1,
    clamp=0,
    traps=[InvalidOperation, DivisionByZero, Overflow],
)
_EXACT: Final = _STANDARD.copy()
_EXACT.prec = 2 * _DIGITS_MAX
_EXACT.traps[Inexact] = True


def in_own_context[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Run a function with Python's default decimal settings. It must not be a generator."""

    @wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> T:
        with localcontext(_STANDARD):
            return function(*args, **kwargs)

    return call


def to_units(text: str, what: str) -> int:
    """Parse decimal text as an integer in units of 10^-4.

    Raises: ValueError naming `what` and the text.
    """
    return _scaled(text, what, SCALE)


def to_money(text: str, what: str) -> int:
    """Parse decimal text as an amount of money or a money limit, in units of 10^-4.

    Raises: ValueError as `to_units` does, and also if the amount is negative or above MONEY_MAX.
    """
    amount = to_units(text, what)
    if not 0 <= amount <= MONEY_MAX:
        msg = f"{what}: {text} is {'negative' if amount < 0 else f'above {to_text(MONEY_MAX)}'}"
        raise ValueError(msg)
    return amount


def to_price(text: str, what: str, quantity_scale: int) -> int:
    return _scaled(text, what, SCALE - quantity_scale)


def to_quantity(text: str, what: str, quantity_scale: int) -> int:
    return _scaled(text, what, quantity_scale)


def to_currency_rate(text: str, what: str) -> int:
    """Parse a currency's exchange rate to the venue's first currency, in units of 10^-8.

    Raises: ValueError as `to_units` does.
    """
    return _scaled(text, what, RATE_SCALE)


def _scaled(text: str, what: str, scale: int) -> int:
    try:
        return parse_scaled(text, scale)
    except ValueError as error:
        raise ValueError(f"{what}: {error}") from None


def parse_scaled(text: str, scale: int) -> int:
    """Parse decimal text as an integer in units of 10^-scale.

    Raises: ValueError if the text is not a number, is out of range or would need rounding.
    """
    try:
        number = Decimal(text, _EXACT)
        if not number.is_finite():
            raise ValueError(f"{text!r} is not a decimal number")
        if number and number.adjusted() > _DIGITS_MAX:
            raise ValueError("the number is out of range")
        return int(number.scaleb(scale, _EXACT).to_integral_exact(context=_EXACT))
    except InvalidOperation:
        raise ValueError(f"{text!r} is not a decimal number") from None
    except Inexact:
        raise ValueError(f"{text!r} is not a multiple of {fixed_text(1, scale)}") from None


def decimal_text(units: int, digits: int, least: int = 0, thousands: str = "") -> str:
    """An amount in units of 10^-digits as an exact decimal, with at least `least` decimals."""
    if digits < 0:
        units, digits = units * 10**-digits, 0
    one: int = 10**digits
    whole, fraction = divmod(abs(units), one)
    kept = str(fraction).zfill(digits).rstrip("0").ljust(min(least, digits), "0")
    text = f"{'-' if units < 0 else ''}{whole:{thousands}}"
    return f"{text}.{kept}" if kept and digits else text


def fixed_text(units: int, digits: int, thousands: str = "") -> str:
    """Format units of 10^-digits with exactly that many decimals. `digits` may be negative."""
    return format(Decimal(int(units)).scaleb(-digits, _EXACT), f"{thousands}f")


def to_rate(text: str, what: str) -> int:
    """Parse a fee rate given in basis points, and return it as a fraction in units of 10^-7.

    Raises: ValueError as `to_units` does, and also if the rate is finer than 0.001 basis points.
    """
    rate, rest = divmod(to_units(text, what), 10)
    if rest:
        raise ValueError(f"{what}: {text!r} is not a multiple of 0.001")
    return rate


def rate_text(rate: int) -> str:
    """Return a fee rate in basis points. It is the inverse of `to_rate`."""
    return to_text(rate * 10, places=0).replace(",", "")


def to_text(units: int, places: int = 2) -> str:
    """Format an amount in units of 10^-4 as exact decimal text with thousands separators.

    The text has at least `places` decimals, and more if the amount needs them.
    """
    return decimal_text(units, SCALE, places, ",")


def price_text(price: int, quantity_scale: int) -> str:
    return to_text(price * 10**quantity_scale)


def quantity_text(quantity: int, quantity_scale: int) -> str:
    return to_text(quantity * 10 ** (SCALE - quantity_scale), places=0)


def currency_rate_text(rate: int) -> str:
    return decimal_text(rate, RATE_SCALE, 2, ",")
