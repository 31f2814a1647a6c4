"""The rules for data that has only the best bid and offer.

Called by `quote_tables.py`, and by `databento_levels.py` for the schema `mbp-1`. Pure. The quotes
are arrays of DECIMAL_QUOTE, in which an empty side has the price 0.
"""

from typing import Final

import numpy as np

from oms.replay.formats.level_conversion import DECIMAL_QUOTE
from oms.replay.lobster import Quotes
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats

_ONE_LEVEL: Final = (
    "the data has only the best bid and offer, so it cannot show the queues at other prices, or "
    "the cost of an order that is larger than the quote"
)
_MIDPOINT_TOLERANCE: Final = 1e-13  # This share of a price covers the rounding errors of floats.


class TradeSides:
    """Infers the missing sides of trades from consecutive blocks of quotes."""

    def __init__(self) -> None:
        self._last_unlocked = np.zeros(1, DECIMAL_QUOTE)
        self._missing = self._inferred = 0

    def infer(self, quotes: Quotes, rows: Integers, prices: Floats) -> Integers:
        """The resting side of each trade, or 0. `rows` has the quote that precedes each trade.

        The replay holds back the side that locks a quote, so the last unlocked quote applies.
        """
        unlocked = np.flatnonzero((quotes["bid"] != quotes["ask"]) | (quotes["bid"] == 0))
        known = np.concatenate([self._last_unlocked, quotes.take(unlocked)])
        self._last_unlocked = known[-1:].copy()
        before = known.take(np.searchsorted(unlocked, rows, "right"))
        bids, asks = before["bid"], before["ask"]
        below_midpoint = (bids + asks) / 2 - prices
        is_clear = (bids < asks) & (np.abs(below_midpoint) > _MIDPOINT_TOLERANCE * prices)
        directions = np.select(
            [asks == 0, bids == 0, is_clear],
            [np.where(prices <= bids, 1, 0), np.where(prices >= asks, -1, 0), below_midpoint],
        )
        self._missing += len(prices)
        self._inferred += int(np.count_nonzero(directions))
        return np.asarray(np.sign(directions), np.int64)

    def remarks(self) -> tuple[str, ...]:
        """What the report states about such data."""
        if not self._missing:
            return (_ONE_LEVEL,)
        counts = f"{self._inferred:,} of {self._missing:,}"
        return _ONE_LEVEL, f"missing sides of trades that were inferred from the quotes: {counts}"
