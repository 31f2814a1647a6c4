"""Decimal text to the venue's integers (10^-4 of a unit) and back; nothing is rounded. Pure."""

from decimal import Context, Decimal, Inexact, InvalidOperation
from typing import Final

from oms.bounds import MONEY_MAX

SCALE: Final = 4
RATE_SCALE: Final = 8
UNIT: Final = 10**SCALE
_DIGITS_MAX: Final = 40  # No field holds as much, and a huge exponent would take long to convert.
_EXACT: Final = Context(prec=2 * _DIGITS_MAX, traps=[Inexact, InvalidOperation])


def to_units(text: str, what: str) -> int:
    """Decimal text as 10^-4 units. Raises: ValueError naming `what` and the text."""
    return _scaled(text, what, SCALE)


def to_money(text: str, what: str) -> int:
    """An amount of money, or a limit of one. Raises: as `to_units`, also beyond the bounds."""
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
    """A currency's rate to the venue's first one, in units of 10^-8. Raises: as `to_units`."""
    return _scaled(text, what, RATE_SCALE)


def _scaled(text: str, what: str, scale: int) -> int:
    try:
        number = Decimal(text)
        if not number.is_finite():
            raise ValueError(f"{what}: {text!r} is not a decimal number")
        if number and number.adjusted() > _DIGITS_MAX:
            raise ValueError(f"{what}: the number is out of range")
        scaled = number.scaleb(scale, _EXACT)
    except InvalidOperation:
        raise ValueError(f"{what}: {text!r} is not a decimal number") from None
    except Inexact:
        scaled = Decimal("NaN")
    if not scaled.is_finite() or scaled != scaled.to_integral_value():
        raise ValueError(f"{what}: {text!r} is not a multiple of {Decimal(1).scaleb(-scale):f}")
    return int(scaled)


def to_rate(text: str, what: str) -> int:
    """Basis points as decimal text, in units of 10^-7. Raises: as `to_units`."""
    rate, rest = divmod(to_units(text, what), 10)
    if rest:
        raise ValueError(f"{what}: {text!r} is not a multiple of 0.001")
    return rate


def rate_text(rate: int) -> str:
    """Return a fee rate in basis points. It is the inverse of `to_rate`."""
    return to_text(rate * 10, places=0).replace(",", "")


def to_text(units: int, places: int = 2) -> str:
    """10^-4 units as decimal text with thousands separators, exact: more places if needed."""
    sign = "-" if units < 0 else ""
    whole, fraction = divmod(abs(units), UNIT)
    digits = f"{fraction:0{SCALE}d}"
    kept = digits.rstrip("0").ljust(places, "0")
    return f"{sign}{whole:,}.{kept}" if kept else f"{sign}{whole:,}"


def price_text(price: int, quantity_scale: int) -> str:
    return to_text(price * 10**quantity_scale)


def quantity_text(quantity: int, quantity_scale: int) -> str:
    return to_text(quantity * 10 ** (SCALE - quantity_scale), places=0)


def currency_rate_text(rate: int) -> str:
    whole, fraction = divmod(rate, 10**RATE_SCALE)
    return f"{whole:,}.{f'{fraction:0{RATE_SCALE}d}'.rstrip('0').ljust(2, '0')}"
