"""Keeps the terms of a Binance order that the venue does not have in the order's note.

`order_terms.py` and `market_buys.py` write a note, and `reports.py` reads it. This module is pure.
"""

import re
from typing import Final, NamedTuple

TAKE_PROFIT: Final = "Bp"  # The note of a trailing take-profit order.
_OF_MARKET_ORDER: Final = re.compile(r"B(?:q(\d+(?:\.\d+)?))?(m?)")


class Noted(NamedTuple):
    """The content of a note."""

    quote_order_qty: str = "0"
    is_take_profit: bool = False  # A trailing take-profit is the same order as a trailing stop.
    is_market: bool = False  # The client's market order is a limit order at the venue.


def of_amount(quote_order_qty: str) -> str:
    """The note of a market order for an amount of money."""
    return f"Bq{quote_order_qty}"


def with_limit(note: str | None) -> str:
    """The note of a market order with this note that is entered as a limit order."""
    return f"{note or 'B'}m"


def read(note: str | None) -> Noted:
    """Read an order's note. Any other text is ignored."""
    if found := _OF_MARKET_ORDER.fullmatch(note or ""):
        return Noted(found[1] or "0", is_market=bool(found[2]))
    return Noted(is_take_profit=note == TAKE_PROFIT)
