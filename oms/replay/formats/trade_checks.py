"""Finds trades that do not belong to their price levels.

Called by the readers of price-level data. Pure. Only trades fill a resting order, so a backtest
with missing or reversed trades has a plausible but wrong result. Each check needs enough trades to
rule out chance.
"""

from typing import Final

import numpy as np

from oms.replay.alarms import Alarm
from oms.replay.disorder import moment_text
from oms.replay.level_changes import Change
from oms.replay.level_orders import Inferred, IntegerChanges
from oms.replay.lobster import EPOCH_S, NS, Quotes
from oms.replay.sending.packets import Integers

TRADES_MIN: Final = 10
MET_SHARE_MIN: Final = 0.05  # of the trades, or of their volume
OFF_BOOK_RATIO_MAX: Final = 0.5  # of the skipped trades to the others
GAP_MIN_NS: Final = 60 * NS
GAP_SHARE_MIN: Final = 0.2  # of the updates
MISSING_MIN: Final = 30  # trades that a gap would have at the rate of the remaining data
_TIMES_FOR_A_RATE: Final = 5


def side_faults(changes: IntegerChanges, quotes: Quotes, inferred: Inferred) -> tuple[str, ...]:
    """Report trades that are on the wrong side of the book, or that do not meet it at all."""
    trades, met = inferred.trades, inferred.displayed_trades
    if inferred.off_book >= max(TRADES_MIN, OFF_BOOK_RATIO_MAX * trades):
        fault = (
            f"{inferred.off_book:,} of {inferred.off_book + trades:,} trades pass levels that no "
            "update then touches, so check the prices and times of the trades"
        )
        return (Alarm.SHIFTED_TRADES.fault(fault),)
    if trades < TRADES_MIN or 2 * met > trades:
        return ()
    few = f"only {met:,} of {trades:,} trades met displayed quantity"
    rows = np.flatnonzero((changes.kinds == Change.TRADE) & (changes.prices > 0))
    before = np.maximum(np.searchsorted(quotes["time_ns"], changes.times_ns[rows]) - 1, 0)
    bids, asks = quotes["bid"][before], quotes["ask"][before]
    # A trade with a resting buyer is usually below the midpoint.
    leans = (bids + asks - 2 * changes.prices[rows]) * changes.directions[rows]
    leans = leans[(bids > 0) & (asks > 0)]
    wrong, right = int(np.count_nonzero(leans < 0)), int(np.count_nonzero(leans > 0))
    if wrong >= max(TRADES_MIN, 2 * right):
        fault = f"{few}, and their sides seem reversed: `side` must be that of the aggressor"
        return (Alarm.REVERSED_TRADES.fault(fault),)
    if max(met / trades, inferred.displayed_volume / inferred.volume) < MET_SHARE_MIN:
        return (
            Alarm.SHIFTED_TRADES.fault(
                f"{few}, so check the sides, prices and times of the trades"
            ),
        )
    return ()


def coverage_faults(levels_ns: Integers, trades_ns: Integers) -> tuple[str, ...]:
    """Report a large part of the updates that has no trades. Both arrays are sorted."""
    trades_ns = _distinct(trades_ns)
    if len(trades_ns) < _TIMES_FOR_A_RATE:
        return ()
    levels_ns = _distinct(levels_ns)
    bounds_ns = np.concatenate([levels_ns[:1], trades_ns, levels_ns[-1:]])
    updates = np.diff(np.searchsorted(levels_ns, bounds_ns))
    gap = int(updates.argmax())
    start_ns, end_ns = bounds_ns[gap : gap + 2].tolist()
    share = int(updates[gap]) / len(levels_ns)
    missing = len(trades_ns) * share / (1 - share) if share < 1 else 0
    if end_ns - start_ns < GAP_MIN_NS or share < GAP_SHARE_MIN or missing < MISSING_MIN:
        return ()
    zone = " UTC" if start_ns >= EPOCH_S * NS else ""
    fault = (
        f"there are no trades from {moment_text(start_ns)} to {moment_text(end_ns)}{zone}, during "
        f"{share:.0%} of the book's updates, so check that the trades are complete"
    )
    return (Alarm.MISSING_TRADES.fault(fault),)


def _distinct(times_ns: Integers) -> Integers:
    is_first = np.ones(len(times_ns), np.bool_)
    is_first[1:] = times_ns[1:] != times_ns[:-1]
    return times_ns[is_first]
