"""Finds the fills of Databento's `mbo` that belong to no trade.

Called by `databento.py` with the records of one instrument, block by block. Pure. An execution in
a cross of Nasdaq is such a fill, and the cross has one trade for its whole volume. Fills in many
seconds without any trade mean that the trades were removed from the data.
"""

from typing import Final

import numpy as np

from oms.replay.alarms import Alarm
from oms.replay.disorder import moment_text
from oms.replay.formats.databento_book import Events
from oms.replay.lobster import NS
from oms.replay.sending.packets import Integers

LONE_FILL: Final = "fills without a trade, as in a cross"
_SECONDS_MIN: Final = 10  # with fills but no trade
_SHARE_MIN: Final = 0.05  # of the seconds with fills


class LoneFills:
    """A fill belongs to the last trade if it has its time, or follows it and both have a side."""

    def __init__(self) -> None:
        self._count = 0
        self._trade_ns = -1  # the time of the last trade; -1: none
        self._has_side = False  # whether that trade has a side
        self._follows_trade = False  # whether only fills have followed that trade
        self._trade_seconds: set[int] = set()
        self._fill_seconds: set[int] = set()
        self._lone_seconds: set[int] = set()

    @property
    def skipped(self) -> dict[str, int]:
        return {LONE_FILL: self._count} if self._count else {}

    def find(self, events: Events, *, trades: Integers, fills: Integers) -> Integers:
        """Return the rows of the lone fills, given the rows of all trades and of all fills."""
        trades_ns, fills_ns = events["time_ns"][trades], events["time_ns"][fills]
        last = np.searchsorted(trades, fills)  # 0: the trade is in an earlier block
        last_ns = np.append(self._trade_ns, trades_ns)[last]
        # The number of other records before a row stays the same from a trade to its fills.
        others = np.append(self._follows_trade - 1, trades - np.searchsorted(fills, trades) + 1)
        follows = fills - np.arange(len(fills)) == others[last]
        has_side = np.append(self._has_side, events["side"][trades] != b"N")
        may_differ = has_side[last] & (events["side"][fills] != b"N")
        may_differ |= (fills_ns == 0) | (last_ns == 0)
        is_lone = (fills_ns != last_ns) & ~(follows & may_differ)
        self._follows_trade = bool(len(events) - len(fills) == others[-1])
        self._trade_ns = int(trades_ns[-1]) if len(trades) else self._trade_ns
        self._has_side = bool(has_side[-1])
        self._count += int(is_lone.sum())
        self._trade_seconds.update(_seconds(trades_ns))
        self._fill_seconds.update(_seconds(fills_ns))
        self._lone_seconds.update(_seconds(fills_ns[is_lone]))
        return np.asarray(fills[is_lone])

    def faults(self) -> tuple[str, ...]:
        seconds = self._lone_seconds - self._trade_seconds
        is_frequent = len(seconds) >= max(_SECONDS_MIN, _SHARE_MIN * len(self._fill_seconds))
        if not seconds or (self._trade_seconds and not is_frequent):
            return ()
        text = (
            f"fills (action F) without a trade (action T): {self._count:,}, first at "
            f"{moment_text(min(seconds) * NS)} UTC; they cannot fill your orders, so keep the "
            "records of all actions"
        )
        return (Alarm.MISSING_TRADES.fault(text),)


def _seconds(times_ns: Integers) -> list[int]:
    seconds = times_ns // NS
    return list(seconds[np.diff(seconds, prepend=-1) != 0].tolist())
