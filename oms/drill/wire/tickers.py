"""Finds the stocks that a request names, so that `oms drill --stocks` can list them first.

The readers of messages call this module, which has no IO.
"""

import re
from collections.abc import Iterable
from typing import Final

_STOCK_SYMBOL: Final = re.compile(r"[A-Z]{1,5}(\.[A-Z])?")


def tickers(values: Iterable[object]) -> frozenset[str]:
    """Each value can be a symbol, a list of symbols, or a text with commas between symbols."""
    lists = (one if isinstance(one, list) else str(one).split(",") for one in values)
    words = (str(word) for some in lists for word in some)
    return frozenset(filter(_STOCK_SYMBOL.fullmatch, words))
