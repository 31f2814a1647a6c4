"""Formats public objects for people: decimal prices, quantities and money, and names for codes.

Called by the `__repr__` methods of views, feed messages, orders and events. Only the printed text
is affected: fields keep their integer values. Without the quantity scale of an instrument, a
quantity prints in its smallest unit, and a price prints per such unit.
"""

from collections.abc import Callable, Iterable, Mapping
from enum import IntEnum, IntFlag
from itertools import zip_longest
from typing import Final

import msgspec

from oms.messages.decimals import fixed_text

MONEY_SCALE: Final = 4
_PRICES: Final = ("price", "trail", "peg_offset")
_QUANTITIES: Final = ("qty", "volume", "imbalance")
_MONEY: Final = (
    "cash",
    "hold",
    "collateral",
    "cost",
    "realised",
    "exposure",
    "value",
    "fee",
    "profit",
)
_NUMERIC_FORMATS: Final = tuple("bcdeEfFgGnoxX%")


class NamedCode(IntEnum):
    """An integer code that prints as its name."""

    def __str__(self) -> str:
        return self.name

    def __format__(self, spec: str) -> str:
        """Format the name, unless `spec` is valid only for numbers, as in ``f"{state:d}"``."""
        is_numeric = spec.endswith((*_NUMERIC_FORMATS, ",")) or spec.startswith(("0", "+"))
        return format(self.value if is_numeric else self.name, spec)


def struct_text(message: msgspec.Struct) -> str:
    """Format all fields of a message."""
    return object_text(message, message.__struct_fields__)


def object_text(
    subject: object, names: Iterable[str], texts: Mapping[str, str] | None = None
) -> str:
    """Format an object as `Type(name=value, ...)` with the attributes in `names`.

    `texts` has ready-made texts for the attributes that need their own format.
    """
    scale = getattr(subject, "quantity_scale", 0)
    texts = texts or {}
    fields = (
        f"{name}={texts.get(name) or attribute_text(name, getattr(subject, name), scale)}"
        for name in names
    )
    return f"{type(subject).__name__}({', '.join(fields)})"


def attribute_text(name: str, value: object, quantity_scale: int) -> str:
    """Format a value like `field_text`, but put a string in quotes."""
    return repr(value) if isinstance(value, str) else field_text(name, value, quantity_scale)


def field_text(name: str, value: object, quantity_scale: int) -> str:
    """Format a field's value.

    The suffix of `name` decides if it is a price, a quantity or money.
    """
    if isinstance(value, IntEnum):
        return value.name
    if isinstance(value, int):
        if name.endswith(_PRICES):
            return price_text(value, quantity_scale)
        if name.endswith(_QUANTITIES):
            return quantity_text(value, quantity_scale)
        if name.endswith(_MONEY):
            return price_text(value)
    return str(value)


def price_text(units: int, quantity_scale: int = 0) -> str:
    """Format a price exactly, with at least two decimals: 900000 is "90.00"."""
    whole, _, fraction = fixed_text(units, MONEY_SCALE - quantity_scale).partition(".")
    return f"{whole}.{fraction.rstrip('0'):0<2}"


def quantity_text(units: int, quantity_scale: int = 0) -> str:
    return fixed_text(units, quantity_scale)


def rows_text(rows: Iterable[tuple[object, ...]], price_column: int) -> str:
    """Format a list of tuples that have a price in one column."""
    return f"[{', '.join(row_text(row, price_column) for row in rows)}]"


def row_text(row: tuple[object, ...], *price_columns: int) -> str:
    cells = (
        attribute_text("price" if column in price_columns else "", cell, 0)
        for column, cell in enumerate(row)
    )
    return f"({', '.join(cells)})"


def book_html(bids: Iterable[object], asks: Iterable[object]) -> str:
    """Format the price levels of both sides as an HTML table, with the prices in the middle."""

    def cells(level: object, names: Iterable[str]) -> str:
        scale = getattr(level, "quantity_scale", 0)
        texts = (field_text(name, getattr(level, name, ""), scale) for name in names)
        return "".join(f"<td>{text}</td>" for text in texts)

    names = ("order_count", "qty", "price")
    titles = ("orders", "bid size", "bid", "ask", "ask size", "orders")
    rows = ["".join(f"<th>{title}</th>" for title in titles)]
    rows += [cells(bid, names) + cells(ask, names[::-1]) for bid, ask in zip_longest(bids, asks)]
    return f"<table>{''.join(f'<tr>{row}</tr>' for row in rows)}</table>"


def code_text(codes: Callable[[int], IntEnum | IntFlag], code: int) -> str:
    """Return the name of a code or the names of its flags, or else the number."""
    try:
        return codes(code).name or str(code)
    except ValueError:
        return str(code)
