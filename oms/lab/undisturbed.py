"""A recorded day as it goes without a strategy. It is played once and shared by all forks."""

import numpy as np
import numpy.typing as npt

from oms._core.engine import Tape
from oms.lab.tape import Alone, Rows, play_alone


class Undisturbed:
    """Plays `tape` from the snapshot `begin` when a result is first needed."""

    def __init__(self, begin: bytes, tape: Tape, alone: Alone | None = None) -> None:
        self._begin = begin
        self._tape = tape
        self._alone = alone

    @property
    def alone(self) -> Alone:
        if self._alone is None:
            self._alone = play_alone(self._begin, self._tape.copy())
        return self._alone

    def best(self, instrument_id: int) -> Rows:
        """Each change of the best prices (BEST). The price of an empty side is 0."""
        del instrument_id
        return self.alone.best

    def midpoints(self, instrument_id: int, times_ns: npt.ArrayLike) -> npt.NDArray[np.float64]:
        """The midpoint at each time, in the units of the venue's prices.

        While a side of the book is empty, the last midpoint holds. Before the first one, the first
        holds. If the book never has two sides, the price of its one side is used, or else 0.
        """
        best = self.best(instrument_id)
        both = best[(best["bid"] > 0) & (best["ask"] > 0)]
        if len(both):
            prices = (both["bid"] + both["ask"]) / 2
        else:
            both = best[(best["bid"] > 0) | (best["ask"] > 0)]
            prices = (both["bid"] + both["ask"]).astype(np.float64)
        if not len(both):
            return np.zeros(np.shape(times_ns))
        return prices[np.maximum(np.searchsorted(both["time_ns"], times_ns, "right") - 1, 0)]
