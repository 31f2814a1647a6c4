"""A recorded day as it goes without a strategy. It is played once and shared by all forks."""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.lab.backtest.agreement import Agreement
from oms.lab.tape import Alone, Rows, other_best_of
from oms.replay.packets import Integers

# A spread above both limits belongs to a book that is being filled or emptied.
USUAL_SPREADS_MAX: Final = 10  # times the median spread
SPREAD_SHARE_MAX: Final = 0.01  # of the price


class Undisturbed:
    """`alone` has the best prices of `instrument_id`, and the day is played from `start_ns`."""

    def __init__(
        self, alone: Alone, instrument_id: int, start_ns: int, end_ns: int,
        agreements: tuple[Agreement, ...] = (),
    ) -> None:  # fmt: skip
        self.alone = alone
        self.start_ns = start_ns
        self.end_ns = end_ns  # of the last recorded message
        self.agreements = agreements
        self._instrument_id = instrument_id
        self._midpoints: dict[int, tuple[Integers, npt.NDArray[np.float64]]] = {}

    def best(self, instrument_id: int) -> Rows:
        """Each change of the best prices (BEST). The price of an empty side is 0."""
        if instrument_id == self._instrument_id:
            return self.alone.best
        return other_best_of(self.alone.other_best, instrument_id)

    def midpoints(self, instrument_id: int, times_ns: npt.ArrayLike) -> npt.NDArray[np.float64]:
        """The midpoint at each time, in the units of the venue's prices.

        While a side of the book is empty or the spread is abnormally wide, the last midpoint holds.
        Before the first one, the first holds. If the book never has two sides, the price of its one
        side is used, or else 0.
        """
        if instrument_id not in self._midpoints:
            self._midpoints[instrument_id] = _midpoints(self.best(instrument_id))
        changes_ns, prices = self._midpoints[instrument_id]
        return prices[np.maximum(np.searchsorted(changes_ns, times_ns, "right") - 1, 0)]


def _midpoints(best: Rows) -> tuple[Integers, npt.NDArray[np.float64]]:
    both = best[(best["bid"] > 0) & (best["ask"] > 0)]
    if len(both):
        prices, spreads = (both["bid"] + both["ask"]) / 2, both["ask"] - both["bid"]
        widest = np.maximum(USUAL_SPREADS_MAX * np.median(spreads), SPREAD_SHARE_MAX * prices)
        return both["time_ns"][spreads <= widest], prices[spreads <= widest]
    one = best[(best["bid"] > 0) | (best["ask"] > 0)]
    if len(one):
        return one["time_ns"].copy(), (one["bid"] + one["ask"]).astype(np.float64)
    return np.zeros(1, np.int64), np.zeros(1)
