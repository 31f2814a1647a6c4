"""Recognizes the large quotes of `robots/large_quotes.py` in the book of a paper venue.

`oms up` and the HTTP gateway wait for these quotes. Two sides do not prove that a book is ready,
because a bot's own orders can remain from an earlier day.
"""

from typing import Final

from oms.datadir.paper_mark import QUANTITY_SCALE
from oms.messages.views import BookView
from oms.messages.words import MONEY_DIGITS

PAPER_DEPTH: Final = 32  # The large quotes are within this number of price levels.
# Only a large quote gives a price level this quantity or this value.
_LARGE_QTY: Final = 20_000 * 10**QUANTITY_SCALE
_LARGE_VALUE: Final = 10_000_000 * 10**MONEY_DIGITS


def has_large_quotes(book: BookView) -> bool:
    return all(
        any(at.qty >= _LARGE_QTY or at.qty * at.price >= _LARGE_VALUE for at in side)
        for side in (book.bids, book.asks)
    )
