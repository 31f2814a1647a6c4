"""Computes the prices at which positions are valued from the best prices of a recording. Pure.

The engine applies the rows of one update a nanosecond apart. The market never showed the books
between these rows, so only the book after the last row counts, from the update's recorded time.
"""

from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms._core.engine import Tape
from oms.lab.tape import Rows
from oms.replay.sending.packets import Integers

# A spread above both limits belongs to a book that is being filled or emptied.
USUAL_SPREADS_MAX: Final = 10  # times the median spread
SPREAD_SHARE_MAX: Final = 0.01  # of the price
UPDATE_NS_MAX: Final = 100_000  # The engine's times of one update lie within this period.


class Midpoints(NamedTuple):
    """The midpoint from each time on, in the units of the venue's prices."""

    times_ns: Integers
    prices: npt.NDArray[np.float64]

    def at(self, times_ns: npt.ArrayLike) -> npt.NDArray[np.float64]:
        """The first midpoint also applies before its time. Without any midpoint, all are 0."""
        if not len(self.prices):
            return np.zeros(np.shape(times_ns))
        return self.prices[np.maximum(np.searchsorted(self.times_ns, times_ns, "right") - 1, 0)]


def recorded_times(tape: Tape, times_ns: Integers) -> Integers:
    """For each of the engine's sorted times, the recorded time of the last update."""
    return np.frombuffer(tape.recorded_times(times_ns.tobytes()), np.int64)


def after_updates(best: Rows, tape: Tape) -> Rows:
    """The best prices (BEST) after each complete update, with its recorded time."""
    times_ns = recorded_times(tape, best["time_ns"])
    lasts = np.flatnonzero(np.diff(times_ns, append=-1))
    rows = best.take(lasts)
    rows["time_ns"] = times_ns[lasts]
    return rows


def midpoints_of(best: Rows) -> Midpoints:
    """The midpoint for each row of best prices.

    While a side is empty or the spread is abnormally wide, the last midpoint holds, but it is kept
    between the bid and the ask. If the book never has two sides, the price of its one side is used.
    """
    bids, asks = best["bid"], best["ask"]
    is_usual = (bids > 0) & (asks > 0)
    if is_usual.any():
        prices, spreads = (bids + asks) / 2, asks - bids
        usual = USUAL_SPREADS_MAX * np.median(spreads[is_usual])
        is_usual &= spreads <= np.maximum(usual, SPREAD_SHARE_MAX * prices)
    else:
        prices = (bids + asks).astype(np.float64)
        is_usual = prices > 0
    for row in np.flatnonzero(~is_usual).tolist():
        held = max(prices.item(row - 1 if row else int(is_usual.argmax())), bids.item(row))
        prices[row] = min(held, asks.item(row) or held)
    return Midpoints(np.ascontiguousarray(best["time_ns"]), prices)
