"""Words the errors for a price or quantity in the wrong unit. Pure.

Each error names an argument that the client accepts for the instrument, and what it would send.
`scale` is the instrument's quantity scale, and `decimals` is the number of decimals of its prices.
"""

from decimal import Decimal
from typing import Final

from oms.client.computed_prices import factor_of
from oms.messages.decimals import fixed_text, parse_scaled
from oms.messages.printing import price_text

_WIRE_DECIMALS: Final = 4
_MARKUP_MAX: Final = 2


def price_argument(price: object, decimals: int) -> str:
    """Return what a program writes to send this decimal price."""
    return f'"{price}"' if decimals == _WIRE_DECIMALS else f'price_units("{price}", {decimals})'


def counts_units_error(
    price: float | str | Decimal, decimals: int, *, is_distance: bool = False
) -> ValueError:
    """A distance such as `price / 100` can be 1% in units, but a limit price cannot."""
    written = f"{float(price):.{decimals}f}"
    if not is_distance and 1 / _MARKUP_MAX < factor_of(price) * 10**decimals < _MARKUP_MAX:
        return ValueError(
            f"{price} would be read as the price of the instrument's smallest quantity; pass"
            f" price_units(round(value, {decimals}), {decimals}) for {written}"
        )
    counted = round(float(price), 0) / 10**decimals
    return ValueError(
        f"{price} appears to count price units, but would be read as a decimal price; pass"
        f" PriceUnits(round(value)) for {counted:.{decimals}f}, or"
        f" {price_argument(written, decimals)} for {written}"
    )


def integer_price_error(name: str, price: object, scale: int) -> ValueError:
    decimals = _WIRE_DECIMALS - scale
    return ValueError(
        f"{name}={price} is an integer, which strict_prices does not allow; pass"
        f" {price_argument(price, decimals)} for that price, or PriceUnits({price}) for units of"
        f" {fixed_text(1, decimals)}"
    )


def wrong_unit_error(
    symbol: str, name: str, units: int, scale: int, *, has_market: bool = True
) -> ValueError:
    given, sent = price_text(units), price_text(units, scale)
    advice = f"PriceUnits({units}) for {sent}"
    if rounded := round(units, -scale):
        nearest = price_text(rounded)
        advice = f"{price_argument(nearest, _WIRE_DECIMALS - scale)} for {nearest}, or {advice}"
    if not has_market:
        advice += " (the client received no market price at its login, so it cannot infer the unit)"
    return ValueError(
        f"{name} {given} would be sent as {sent}, because {symbol} has a quantity scale of {scale};"
        f" pass {advice}"
    )


def quantity_advice(symbol: str, qty: object, scale: int, units_max: int) -> str:
    advice = f"{symbol} has a quantity scale of {scale}, so 1 means {fixed_text(1, scale)}"
    try:
        units = parse_scaled(str(qty), scale)
    except ValueError:
        return advice
    return f"{advice}; pass {units} for {qty}" if 0 < units <= units_max else advice
