"""Reads and returns the prices, quantities and money of `Administrator`. Pure.

Its queries return integers in units, whereas operations take decimal numbers. A plain integer could
be either, so it is rejected. A price is returned as `PriceUnits`, which every operation converts.
"""

from collections.abc import Callable, Mapping, Sequence
from decimal import Decimal
from typing import Final, cast

import msgspec

from oms.admin.defined.queries import OpenOrders
from oms.admin.invalid import of_item, usable
from oms.client.instrument_units import InstrumentUnits, units_of_scale
from oms.client.prices import read_in_units
from oms.client.quantities import QuantityUnits
from oms.client.unit_errors import integer_money_error, limit_error
from oms.messages import views

# The function returns the quantity scales of the instruments that have fractional quantities.
ReadScales = Callable[[], Mapping[str, int]]
_PRICES: Final = ("price", "reference_price", "tick_size")
_QUANTITIES: Final = ("quantity", "lot_size")
_MONEY: Final = (
    "amount", "cash", "cost", "max_day_loss", "max_day_value", "max_exposure", "max_order_value",
)  # fmt: skip
_QUANTITY_LIMITS: Final = ("max_order_qty", "long_limit", "short_limit")


def read_amounts(values: Mapping[str, object], scales: ReadScales) -> dict[str, object]:
    """Return an operation's arguments without ambiguous numbers. Raises: InvalidField."""
    read, symbol = dict(values), str(values.get("symbol") or "")

    def units_of(symbol: str) -> InstrumentUnits:
        decimals = values.get("decimals")  # A new instrument is not in the directory yet.
        return units_of_scale(decimals if isinstance(decimals, int) else scales().get(symbol, 0))

    for name, value in values.items():
        if not _is_amount(value):
            continue
        amount = cast("int | Decimal", value)
        with usable(f"invalid {name}", name):
            if name in _PRICES:
                read[name] = units_of(symbol).price_as_text(symbol, name, amount)
            elif name in _QUANTITIES or (name == "amount" and symbol and "source" in values):
                read[name] = units_of(symbol).quantity_as_text(symbol, name, amount)
            elif name in _QUANTITY_LIMITS:
                read[name] = _limit(name, amount, scales)
            elif name in _MONEY and isinstance(amount, int):
                raise integer_money_error(name, int(amount))
    if isinstance(shares := values.get("shares"), Mapping):
        read["shares"] = texts = dict(shares)
        for held, qty in shares.items():
            if _is_amount(qty):
                with of_item(str(held)), usable("invalid shares", "shares"):
                    texts[held] = units_of(held).quantity_as_text(held, "shares", qty)
    return read


def _is_amount(value: object) -> bool:
    """Zero means the same in every unit, and `fields.parse` handles all other types."""
    return isinstance(value, int | Decimal) and not isinstance(value, bool) and bool(value)


def _limit(name: str, limit: int | Decimal, scales: ReadScales) -> int | Decimal:
    """A quantity limit counts the smallest unit of each instrument. Raises: ValueError."""
    if isinstance(limit, QuantityUnits):
        return int(limit)
    if isinstance(limit, int) and (fractional := scales()):
        symbol = max(fractional, key=fractional.__getitem__)
        raise limit_error(name, limit, symbol, fractional[symbol])
    return limit


class InstrumentView(views.InstrumentView, frozen=True):
    """An instrument whose prices are `PriceUnits`."""


class OrderView(views.OrderView, frozen=True):
    """An open order whose prices are `PriceUnits`."""


class LevelView(views.LevelView, frozen=True):
    """A price level whose price is a `PriceUnits`."""


read_in_units(InstrumentView, "tick_size", "reference_price", "last_price")
read_in_units(OrderView, "price", "stop_price", "peg_offset", "pegged_price")
read_in_units(LevelView, "price")


def with_price_units[A](answer: A) -> A:
    """Return the result of a query, with prices that can be passed back."""
    rows: dict[str, object]
    match answer:
        case views.Directory():
            rows = {"instruments": _as(InstrumentView, answer.instruments)}
        case OpenOrders():
            rows = {"orders": _as(OrderView, answer.orders)}
        case views.BookView():
            rows = {"bids": _as(LevelView, answer.bids), "asks": _as(LevelView, answer.asks)}
        case _:
            return answer
    return cast("A", msgspec.structs.replace(cast("msgspec.Struct", answer), **rows))


def _as[T: msgspec.Struct](kind: type[T], rows: Sequence[msgspec.Struct]) -> list[T]:
    return [kind(*msgspec.structs.astuple(row)) for row in rows]
