"""A recorded day as it goes without a strategy. It is played once and shared by all forks."""

from oms._core.engine import Tape
from oms.lab.backtest.agreement import Agreement
from oms.lab.backtest.midpoints import Midpoints, after_updates, midpoints_of
from oms.lab.tape import Alone, Rows, other_best_of


class Undisturbed:
    """`alone` has the best prices of `instrument_id`, and the day is played from `start_ns`.

    `at_ns` is the start as the user sees it, which is later if no message has that exact time.
    """

    def __init__(
        self, alone: Alone, instrument_id: int, start_ns: int, end_ns: int,
        at_ns: int, agreements: tuple[Agreement, ...] = (),
    ) -> None:  # fmt: skip
        self.alone = alone
        self.start_ns = start_ns
        self.end_ns = end_ns  # of the last recorded message
        self.at_ns = at_ns
        self.agreements = agreements
        self._instrument_id = instrument_id
        self._midpoints: dict[int, Midpoints] = {}

    def best(self, instrument_id: int) -> Rows:
        """Each change of the best prices (BEST). The price of an empty side is 0."""
        if instrument_id == self._instrument_id:
            return self.alone.best
        return other_best_of(self.alone.other_best, instrument_id)

    def midpoints(self, instrument_id: int, tape: Tape) -> Midpoints:
        """The prices at which a position is valued. `tape` is that of any fork of the day."""
        if instrument_id not in self._midpoints:
            best = after_updates(self.best(instrument_id), tape)
            self._midpoints[instrument_id] = midpoints_of(best)
        return self._midpoints[instrument_id]
