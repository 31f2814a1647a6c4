"""Reads and returns the prices, quantities and money of `Administrator`. Pure.

Its queries return integers in units, whereas operations take decimal numbers. A plain integer could
be either, so it is rejected. A price is returned as `PriceUnits`, which every operation converts.
"""

from collections.abc import Callable, Mapping
from decimal import Decimal
from functools import cache, partial
from typing import Final, cast

import msgspec
from msgspec.structs import astuple

from oms.admin.defined.queries import OpenOrders
from oms.admin.invalid import of_item, usable
from oms.client.computed_prices import CountsUnits, UnitPrice
from oms.client.instrument_units import InstrumentUnits, units_of_scale
from oms.client.prices import PriceUnits, with_scale
from oms.client.quantities import QuantityUnits, UnitsText
from oms.client.unit_errors import computed_money_error, integer_money_error, limit_error
from oms.messages import views
from oms.messages.limits.row import Unit
from oms.messages.limits.table import LIMITS

# The function returns the instruments that have fractional quantities, by symbol.
ReadFractional = Callable[[], Mapping[str, views.InstrumentView]]
_PRICES: Final = ("price", "reference_price", "tick_size")
_QUANTITIES: Final = ("quantity", "lot_size")
_MONEY: Final = ("amount", "cash", "cost", *(row.key for row in LIMITS if row.unit is Unit.MONEY))
_QUANTITY_LIMITS: Final = tuple(row.key for row in LIMITS if row.unit is Unit.QUANTITY)


def read_amounts(values: Mapping[str, object], fractional: ReadFractional) -> dict[str, object]:
    """Return an operation's arguments without ambiguous numbers. Raises: InvalidField."""
    read, symbol = dict(values), str(values.get("symbol") or "")

    def units_of(symbol: str) -> InstrumentUnits:
        decimals = values.get("decimals")  # A new instrument is not in the directory yet.
        if isinstance(decimals, int):
            return units_of_scale(decimals)
        return units_of_scale(one.quantity_scale if (one := fractional().get(symbol)) else 0)

    for name, value in values.items():
        is_limit_text = name in _QUANTITY_LIMITS and isinstance(value, str) and value.isdecimal()
        amount = cast("int | Decimal", int(str(value)) if is_limit_text else value)
        if not _is_amount(amount):
            continue
        with usable(f"invalid {name}", name):
            if name in _PRICES:
                read[name] = units_of(symbol).price_as_text(symbol, name, amount)
            elif name in _QUANTITIES or (name == "amount" and symbol and "source" in values):
                read[name] = units_of(symbol).quantity_as_text(symbol, name, amount)
            elif name in _QUANTITY_LIMITS:
                read[name] = _limit(name, amount, fractional)
            elif name in _MONEY and isinstance(amount, int):
                raise integer_money_error(name, int(amount))
            elif name in _MONEY and isinstance(amount, CountsUnits | UnitPrice):
                raise computed_money_error(name, amount)
    if isinstance(shares := values.get("shares"), Mapping):
        read["shares"] = texts = dict(shares)
        for held, qty in shares.items():
            if _is_amount(qty):
                with of_item(str(held)), usable("invalid shares", "shares"):
                    texts[held] = units_of(held).quantity_as_text(held, "shares", qty)
    return read


def _is_amount(value: object) -> bool:
    """Zero means the same in every unit, and `fields.parse` handles all other types."""
    return (
        isinstance(value, int | Decimal | UnitsText) and not isinstance(value, bool) and bool(value)
    )


def _limit(name: str, limit: int | Decimal, fractional: ReadFractional) -> int | Decimal:
    """A quantity limit counts the smallest unit of each instrument. Raises: ValueError."""
    if isinstance(limit, QuantityUnits):
        return int(limit)
    if isinstance(limit, int) and fractional():
        scale, symbol = max((one.quantity_scale, symbol) for symbol, one in fractional().items())
        raise limit_error(name, limit, symbol, scale)
    return limit


class InstrumentView(views.InstrumentView, frozen=True):
    """An instrument whose prices are `PriceUnits`."""


class OrderView(views.OrderView, frozen=True, dict=True):
    """An open order whose prices are `PriceUnits`."""


class LevelView(views.LevelView, frozen=True):
    """A price level whose price is a `PriceUnits`."""


def _read_as_prices(view: type[msgspec.Struct], *fields: str) -> None:
    """Make these fields return prices that know the unit of a fractional instrument."""

    def read(stored: property, one: msgspec.Struct) -> PriceUnits:
        units, scale = stored.__get__(one), getattr(one, "quantity_scale", 0)
        return with_scale(units, scale) if scale and units else PriceUnits(units)

    for field in fields:
        setattr(view, field, property(partial(read, getattr(view, field))))


_read_as_prices(InstrumentView, "tick_size", "reference_price", "last_price")
_read_as_prices(OrderView, "price", "stop_price", "peg_offset", "pegged_price")
_read_as_prices(LevelView, "price")


def with_price_units[A](answer: A, fractional: ReadFractional) -> A:
    """Return the result of a query, with prices that can be passed back."""

    @cache
    def scales() -> dict[int, int]:
        return {one.instrument_id: one.quantity_scale for one in fractional().values()}

    def scaled[T: msgspec.Struct](kind: type[T], row: msgspec.Struct, instrument_id: int) -> T:
        view = kind(*astuple(row))
        vars(view)["quantity_scale"] = scales().get(instrument_id, 0)
        return view

    rows: dict[str, object]
    match answer:
        case views.Directory():
            rows = {"instruments": [InstrumentView(*astuple(one)) for one in answer.instruments]}
        case OpenOrders():
            rows = {"orders": [scaled(OrderView, one, one.instrument_id) for one in answer.orders]}
        case views.BookView(instrument_id=instrument_id):
            rows = {
                side: [scaled(LevelView, one, instrument_id) for one in getattr(answer, side)]
                for side in ("bids", "asks")
            }
        case _:
            return answer
    return cast("A", msgspec.structs.replace(cast("msgspec.Struct", answer), **rows))
