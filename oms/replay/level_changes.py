"""The changes of price levels, to which all price-level data is converted.

Called by the readers of such data. Pure. Some formats repeat the best levels in every row.
`Differences` reduces those rows to what has changed, a block at a time.
"""

from enum import IntEnum, unique
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask


@unique
class Change(IntEnum):
    """The type of a change. The changes of one row of a file are in this order."""

    SNAPSHOT = 0  # The levels that follow replace the whole book.
    EDGE = 1  # The data shows a side up to this price, or all of it if the price is 0.
    LEVEL = 2  # The level has this size now.
    TRADE = 3  # The direction is the side of the resting orders, or 0 if it is unknown.


CHANGE: Final = np.dtype(
    [("time_ns", "<i8"), ("kind", "u1"), ("direction", "i1"), ("price", "<f8"), ("size", "<f8")]
)
Changes = npt.NDArray[np.void]  # of CHANGE


def changes_of(
    times: Integers, kind: Change, directions: Integers | int, prices: Floats | int,
    sizes: Floats | int,
) -> Changes:  # fmt: skip
    changes = np.empty(len(times), CHANGE)
    changes["time_ns"], changes["kind"], changes["direction"] = times, kind, directions
    changes["price"], changes["size"] = prices, sizes
    return changes


def in_order(parts: list[Changes]) -> Changes:
    """Merge changes by time. With equal times, those of an earlier part come first."""
    changes = np.concatenate(parts)
    return changes.take(np.argsort(changes["time_ns"], kind="stable"))


class Differences:
    """The changes of one side between rows that each have its best levels, the best one first."""

    def __init__(self, direction: int, depth: int) -> None:
        self._direction = direction
        self._prices = np.zeros((1, depth))
        self._sizes = np.zeros((1, depth))

    def changes(
        self, prices: Floats, sizes: Floats, is_restated: Mask | None = None
    ) -> list[Changes]:
        """The changes, with the row's index as their time. An empty level has the price 0.

        A row with `is_restated` also repeats its unchanged levels, which a trade may have reduced.
        """
        old_prices = np.concatenate([self._prices, prices[:-1]])
        old_sizes = np.concatenate([self._sizes, sizes[:-1]])
        if is_restated is not None:
            old_sizes[is_restated] = 0
        self._prices, self._sizes = prices[-1:], sizes[-1:]
        rows = np.flatnonzero(((prices != old_prices) | (sizes != old_sizes)).any(axis=1))
        prices, sizes, old_prices, old_sizes = (
            one.take(rows, axis=0) for one in (prices, sizes, old_prices, old_sizes)
        )
        is_same, is_shown = np.zeros(prices.shape, bool), np.zeros(prices.shape, bool)
        for level in range(prices.shape[1]):
            is_price = prices == old_prices[:, level, None]
            is_same |= is_price & (sizes == old_sizes[:, level, None])
            is_shown[:, level] = is_price.any(axis=1)
        edges, direction = prices[:, -1], self._direction
        # A level that better ones have pushed out of the data may well be there still.
        is_in_view = (edges[:, None] == 0) | ((old_prices - edges[:, None]) * direction >= 0)
        moved = edges != old_prices[:, -1]
        gone = np.nonzero(~is_shown & is_in_view & (old_prices > 0))
        new = np.nonzero(~is_same & (prices > 0))
        return [
            changes_of(rows[moved], Change.EDGE, direction, edges[moved], 0),
            changes_of(rows[gone[0]], Change.LEVEL, direction, old_prices[gone], 0),
            changes_of(rows[new[0]], Change.LEVEL, direction, prices[new], sizes[new]),
        ]


def is_sorted(prices: Floats, direction: int) -> npt.NDArray[np.bool_]:
    """For each row, whether every level is worse than the one before, with the empty ones last."""
    better, worse = prices[:, :-1], prices[:, 1:]
    is_worse = (worse == 0) | ((better > 0) & ((better - worse) * direction > 0))
    return np.asarray(is_worse.all(axis=1))
