"""Words the errors for a price or quantity whose unit is wrong or ambiguous. Pure.

Each error names the arguments that are accepted for the instrument, and what each would send.
`decimals` is the number of decimals of the instrument's prices, and `unit` is the size of one unit
as a decimal text.
"""

from decimal import Decimal

from oms.messages.decimals import fixed_text, in_own_context


def counts_units_error(price: float | str | Decimal, decimals: int) -> ValueError:
    places = max(decimals, 0)
    written = f"{float(price):.{places}f}"
    counted = round(float(price), 0) / 10**decimals
    return ValueError(
        f"{price} appears to count price units, but would be read as a decimal price; pass"
        f' PriceUnits(round(value)) for {counted:.{places}f}, or "{written}" for {written}'
    )


def integer_price_error(name: str, price: object, unit: str) -> ValueError:
    return ValueError(
        f"{name}={price} is a plain integer, which may count currency or price units; pass"
        f' "{price}" for a price of {price}, or PriceUnits({price}) for {_times(price, unit)}'
    )


def integer_money_error(name: str, amount: object) -> ValueError:
    counted = _times(amount, "0.0001")
    return ValueError(
        f"{name}={amount} is a plain integer, which may count currency or the units of 0.0001 that"
        f' queries return; pass "{amount}" for {amount}, or "{counted}" for {counted}'
    )


def quantity_error(name: str, qty: object, symbol: str, unit: str) -> ValueError:
    return ValueError(
        f"{name}={qty} may count shares or the smallest quantity of {symbol}, which is {unit}; pass"
        f' "{qty}" for {qty} shares, or QuantityUnits({qty}) for {_times(qty, unit)}'
    )


def counted_quantity_error(name: str, qty: object) -> ValueError:
    return ValueError(
        f'{name}={qty} may count shares or units; pass shares as a string, such as "1.25", or'
        " QuantityUnits(round(value)) for a result that was computed from returned quantities"
    )


def mixed_price_error(name: str, price: object, decimals: int) -> ValueError:
    return ValueError(
        f"{name}={price} is the sum of a price of the smallest quantity and a number in an unknown"
        f' unit; compute in units, as in order.price + price_units("0.05", {decimals})'
    )


def computed_money_error(name: str, amount: object) -> ValueError:
    return ValueError(
        f"{name}={amount} was computed from a price or quantity in units, so it is not an amount of"
        " the currency; compute it from Decimal(price.text) and a number of shares"
    )


def limit_error(name: str, limit: int, symbol: str, scale: int) -> ValueError:
    return ValueError(
        f"{name}={limit} may count shares, but a quantity limit counts the smallest quantity of"
        f" each instrument; pass QuantityUnits({limit * 10**scale}) to allow {limit} {symbol}, or"
        f" QuantityUnits({limit}) to allow {fixed_text(limit, scale)}"
    )


def ambiguous_price_error(
    name: str, price: object, symbol: str, units: int, unit: str
) -> ValueError:
    """The price is far from the market, but near it if it is taken as `units`."""
    return ValueError(
        f"{name}={price} may be the price of one share or of the smallest quantity of {symbol};"
        f" pass PriceUnits({_units_in(price, unit)}) for {price}, or PriceUnits({units}) for"
        f" {_times(units, unit)}"
    )


def other_unit_error(name: str, text: str, units: int, symbol: str, unit: str) -> ValueError:
    """A price that is `text` with its own decimals is `units` for an instrument with others."""
    return ValueError(
        f"{name}={text} would be sent as {_times(units, unit)}, because it was converted with other"
        f' decimals than those of {symbol}; pass "{text}" for {text}, or PriceUnits({units}) for'
        f" {_times(units, unit)}"
    )


@in_own_context
def _times(count: object, unit: str) -> str:
    return f"{(Decimal(str(count)) * Decimal(unit)).normalize():f}"


@in_own_context
def _units_in(price: object, unit: str) -> int:
    return round(Decimal(str(price)) / Decimal(unit))
