"""Compares the trades of a separate table with the prices that the book reached. Pure.

Called by `level_conversion.py`. A single trade beyond that reach is a block trade or a late report.
Many trades beyond a quote that never changes show an outage of the book's feed. The changes and the
quotes have the same units, and an empty side has the price 0.
"""

from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms.replay.alarms import Alarm
from oms.replay.disorder import moment_text
from oms.replay.level_changes import Change
from oms.replay.level_orders import Touch, update_due_ns
from oms.replay.lobster import EPOCH_S, NS, Quotes
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask

_SILENCE_NS: Final = 30 * NS
_FIRST_UPDATE_NS: Final = 60 * NS  # After a silence, trades can precede an update by this time.
# Between combined updates, a price can move by this share plus these spreads, and return.
_UNSEEN_SHARE, _UNSEEN_SPREADS = 0.002, 5
_PRICE_TOLERANCE: Final = 1e-13  # This share of a price covers the rounding errors of floats.
_OUTAGE_SECONDS_MIN: Final = 10  # An outage has this many seconds with a trade outside the quote.
_USUAL_QUOTES_MAX: Final = 5  # An outage lasts longer than this many median quotes.


class Outages(NamedTuple):
    """The alarm, if there is one, and the number of trades that the outages put outside a quote."""

    faults: tuple[str, ...] = ()
    trades: int = 0


def unreached_trades(
    times_ns: Integers, kinds: npt.NDArray[np.uint8], prices: Floats | Integers, quotes: Quotes,
    touch: Touch,
) -> Integers:  # fmt: skip
    """The rows of the trades beyond their quote, and beyond all quotes until an update is due."""
    trades = np.flatnonzero(kinds == Change.TRADE)
    quotes_ns = np.ascontiguousarray(quotes["time_ns"])
    starts = np.searchsorted(quotes_ns, times_ns[trades]) - 1
    lows, highs = _bounds(quotes.take(starts))
    margins = _PRICE_TOLERANCE * prices[trades]
    if touch is Touch.CHANGE:
        spreads = np.where((lows > 0) & (highs < np.inf), highs - lows, 0)
        margins = _UNSEEN_SHARE * prices[trades] + _UNSEEN_SPREADS * spreads
    is_outside = _is_outside(prices[trades], lows - margins, highs + margins)
    is_outside &= (starts >= 0) & (starts < len(quotes) - 1)
    if not is_outside.any():
        return trades[:0]
    # Trades in consecutive rows follow the same update, which is in the row before the first.
    updates = np.maximum.accumulate(np.where(np.diff(trades, prepend=-1) > 1, trades - 1, 0))
    trades, starts, updates = trades[is_outside], starts[is_outside], updates[is_outside]
    margins = margins[is_outside]
    waits_ns = np.where(times_ns[trades] - times_ns[updates] >= _SILENCE_NS, _FIRST_UPDATE_NS, 0)
    due_ns = times_ns[trades] + np.maximum(waits_ns, update_due_ns(times_ns, kinds, touch))
    # A combined feed may have only the last quote of each second.
    stops = np.searchsorted(quotes_ns, due_ns + NS * (touch is Touch.CHANGE), "right")
    spans = np.column_stack([starts, stops]).ravel()
    lows, highs = (
        extreme.reduceat(np.append(bounds, 0), spans)[::2]
        for extreme, bounds in zip((np.minimum, np.maximum), _bounds(quotes), strict=True)
    )
    return trades[_is_outside(prices[trades], lows - margins, highs + margins)]


def outages_of(trades_ns: Integers, prices: Integers, best: Quotes) -> Outages:
    """Find the quotes that stay unchanged for unusually long, while trades lie outside them."""
    is_new = np.arange(len(best)) == 0
    for name in ("bid", "bid_size", "ask", "ask_size"):
        is_new[1:] |= best[name][1:] != best[name][:-1]
    quotes = best.compress(is_new)
    bounds_ns = np.append(quotes["time_ns"], best["time_ns"][-1])
    lengths_ns = np.diff(bounds_ns)
    is_long = lengths_ns >= max(_SILENCE_NS, _USUAL_QUOTES_MAX * float(np.median(lengths_ns)))
    if not is_long.any():
        return Outages()
    rows = np.searchsorted(bounds_ns[:-1], trades_ns) - 1
    is_outside = (rows >= 0) & is_long[rows] & _is_outside(prices, *_bounds(quotes.take(rows)))
    rows, seconds = rows[is_outside], trades_ns[is_outside] // NS
    counts = np.bincount(rows[np.diff(seconds, prepend=-1) > 0], minlength=len(quotes))
    outages = np.flatnonzero(counts >= _OUTAGE_SECONDS_MIN)
    if not len(outages):
        return Outages()
    start_ns, end_ns = bounds_ns[outages[0] : outages[0] + 2].tolist()
    zone = " UTC" if start_ns >= EPOCH_S * NS else ""
    others = f", the first of {len(outages):,} such periods" if len(outages) > 1 else ""
    fault = (
        f"the best quote does not change from {moment_text(start_ns)} to {moment_text(end_ns)}"
        f"{zone}{others}, although {np.count_nonzero(rows == outages[0]):,} trades lie outside it"
    )
    return Outages((Alarm.MISSING_QUOTES.fault(fault),), int(np.isin(rows, outages).sum()))


def _bounds(quotes: Quotes) -> tuple[Floats, Floats]:
    """The lowest and the highest price of each quote. An empty side sets no bound."""
    bids, asks = quotes["bid"], np.where(quotes["ask"] > 0, quotes["ask"], np.inf)
    return np.minimum(bids, asks), np.maximum(bids, asks)


def _is_outside(prices: Floats | Integers, lows: Floats, highs: Floats) -> Mask:
    """A trade that is already skipped has the price 0, and is not outside."""
    return (prices > 0) & ((prices < lows) | (prices > highs))
