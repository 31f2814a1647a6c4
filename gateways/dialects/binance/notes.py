"""Keeps the terms of a Binance order that the venue does not have in the order's note.

`order_terms.py` writes a note, and `reports.py` reads it. This module is pure.
"""

import re
from typing import Final, NamedTuple

from oms.gateways.api import contract as c

TAKE_PROFIT: Final = "Bp"  # The note of a trailing take-profit order.
_AMOUNT: Final = re.compile(r"Bq(\d+(?:\.\d+)?)")


class Noted(NamedTuple):
    """The content of a note."""

    quote_order_qty: str = "0"
    is_take_profit: bool = False  # A trailing take-profit is the same order as a trailing stop.


def of_amount(quote_order_qty: str) -> str:
    """The note of a market order for an amount of money."""
    return f"Bq{quote_order_qty}"


def read(order: c.Order) -> Noted:
    """Read an order's note. Any other text is ignored."""
    found = _AMOUNT.fullmatch(order.note or "")
    return Noted(found[1] if found else "0", is_take_profit=order.note == TAKE_PROFIT)
