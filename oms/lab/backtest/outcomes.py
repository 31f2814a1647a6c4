"""What a report needs to know about a day's events: its trades, and a few events. Pure.

A day that was advanced step by step has them in its log. A run keeps them while it is played
(oms/_core/backtest/outcomes.pxi), so that its report needs no log.
"""

from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms._core.engine import Seat
from oms.lab.tape import Rows, fills_of, trades_of

_TRADE: Final = np.dtype("V24")  # See `trades_of`.
_FACTORS: Final = np.array(  # Any large odd numbers mix the three words of a trade.
    [0x9E3779B97F4A7C15, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9], np.uint64
)


class Outcomes(NamedTuple):
    """The outcomes of a day up to now.

    Attributes:
        trades: Both orders and the quantity of every trade.
        events: Event records in their order. They include every trip of a daily limit, every
            rejection of an own order, and an own execution in each account that has one.
    """

    trades: Rows
    events: bytes | bytearray

    @classmethod
    def in_log(cls, events: bytearray) -> Outcomes:
        return cls(trades_of(fills_of(events))[0], events)

    @classmethod
    def kept_by(cls, seat: Seat) -> Outcomes:
        executions, events = seat.kept_outcomes()
        return cls(np.frombuffer(executions, _TRADE), events)

    def count_missing(self, recorded: Rows) -> int:
        """Count the recorded trades that have not happened with the same orders and quantity.

        Sorting whole trades is slow, so most are found by a hash. The few others are compared with
        all trades that have their hashes, which makes the count exact.
        """
        if not len(self.trades):
            return len(recorded)
        hashes, wanted = _hashes(self.trades), _hashes(recorded)
        order, wanted_order = np.argsort(hashes), np.argsort(wanted)
        places = np.empty_like(wanted_order)
        places[wanted_order] = np.searchsorted(hashes[order], wanted[wanted_order])
        found = _words(self.trades).take(order.take(places, mode="clip"), axis=0)
        is_open = (found != _words(recorded)).any(axis=1)
        candidates = self.trades[np.isin(hashes, wanted[is_open])]
        return int(np.isin(recorded[is_open], candidates, invert=True).sum())


def _words(trades: Rows) -> npt.NDArray[np.uint64]:
    return np.ascontiguousarray(trades).view(np.uint64).reshape(-1, len(_FACTORS))


def _hashes(trades: Rows) -> npt.NDArray[np.uint64]:
    hashes = np.zeros(len(trades), np.uint64)
    for words, factor in zip(_words(trades).T, _FACTORS, strict=True):
        hashes += words * factor
    return hashes
