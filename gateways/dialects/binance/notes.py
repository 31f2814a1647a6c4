"""Keeps the terms of a Binance order that the venue does not have in the order's note.

`order_terms.py` writes a note, and `reports.py` reads it. This module is pure.
"""

import re
from typing import Final, NamedTuple

from oms.gateways.api import contract as c

_NOTE: Final = re.compile(r"Bq(?P<amount>\d+(\.\d+)?)|B(?P<kind>[sp])(?P<delta>\d+)")


class Noted(NamedTuple):
    """The content of a note."""

    quote_order_qty: str = "0"
    trailing_delta: int = 0
    is_take_profit: bool = False  # A trailing take-profit is the same order as a trailing stop.


def of_amount(quote_order_qty: str) -> str:
    """The note of a market order for an amount of money."""
    return f"Bq{quote_order_qty}"


def of_trailing(delta: int, *, is_take_profit: bool) -> str:
    """The note of a trailing order."""
    return f"B{'p' if is_take_profit else 's'}{delta}"


def read(order: c.Order) -> Noted:
    """Read an order's note. Any other text is ignored."""
    found = _NOTE.fullmatch(order.note or "")
    if found is None:
        return Noted()
    return Noted(found["amount"] or "0", int(found["delta"] or 0), found["kind"] == "p")
