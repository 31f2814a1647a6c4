"""Finds tables of quotes and trades that would give a plausible but wrong result.

Called by `quote_tables.py`. Pure. An empty side of a quote has the price 0.
"""

from collections.abc import Collection
from typing import Final

import numpy as np

from oms.replay.level_changes import Changes
from oms.replay.lobster import NS, Quotes
from oms.replay.packets import Integers
from oms.replay.table import MISSING
from oms.replay.trade_checks import TRADES_MIN

FINRA: Final = "D"  # The consolidated tapes of US stocks have this code for off-exchange trades.
_ONE_NAME: Final = 'give all trades the same name, for example trades.assign(exchange="NYSE")'
_QUOTES_MIN: Final = 20  # Fewer quotes can look defective by chance.
_ROUND_LOT_RATIO: Final = 10  # between a large trade and the median quote
_OUTSIDE_SHARE_MAX: Final = 1 / 3
_PRICE_TOLERANCE: Final = 1e-13  # This share of a price covers the rounding errors of floats.


def side_faults(quotes: Quotes) -> tuple[str, ...]:
    """Report swapped sides, and a table that has a separate row for each side."""
    if len(quotes) < _QUOTES_MIN:
        return ()
    bids, asks = quotes["bid"], quotes["ask"]
    if np.mean((bids > asks) & (asks > 0)) > 0.5:
        return ("most quotes are crossed, so check that the bid and the ask are not swapped",)
    if bids.any() and asks.any() and not ((bids > 0) & (asks > 0)).any():
        return ("no quote has both sides, but each row must state both the bid and the ask",)
    return ()


def size_faults(quotes: Quotes, trades: Changes) -> tuple[str, ...]:
    """Report quotes that seem to count round lots, while the trades count shares."""
    sizes = np.append(quotes["bid_size"], quotes["ask_size"])
    if len(trades) < TRADES_MIN or not sizes.any() or (sizes != np.rint(sizes)).any():
        return ()
    quoted, traded = np.median(sizes[sizes > 0]), np.quantile(trades["size"], 0.75, method="lower")
    if traded < _ROUND_LOT_RATIO * quoted:
        return ()
    fault = (
        f"the median size of a quote is {quoted:,g}, but a quarter of the trades have {traded:,g} "
        "or more; if bid_size and ask_size count round lots, multiply them by the round lot"
    )
    return (fault,)


def exchange_faults(exchanges: Collection[str]) -> tuple[str, ...]:
    """Report trades without an exchange, or with several codes that the US tapes do not have."""
    if all(one.lower() in MISSING for one in exchanges):
        fault = (
            "the trades state no exchange, so trades away from the exchanges can fill your orders "
            f"and overstate the profit; add the column exchange with {FINRA} for those trades, or "
            f"if there are none, as in the data of one exchange, {_ONE_NAME}"
        )
        return (fault,)
    others = sorted(one for one in exchanges if not (len(one) == 1 and one.isalpha()))
    if len(exchanges) < 2 or not others or FINRA in map(str.upper, exchanges):
        return ()
    fault = (
        f"the trades have unknown exchange codes such as {others[-1]!r}, so trades away from the "
        f"exchanges can fill your orders; give those trades the exchange {FINRA}, or if there "
        f"are none, {_ONE_NAME}"
    )
    return (fault,)


def precision_faults(quotes: Quotes, trades: Changes) -> tuple[str, ...]:
    """Report truncated times, which show a strategy each quote before the trades that led to it."""
    times_ns = quotes["time_ns"]
    if (times_ns % NS).any() or np.count_nonzero(trades["time_ns"] % NS) < TRADES_MIN:
        return ()
    if np.count_nonzero(np.diff(times_ns) == 0) < _QUOTES_MIN:
        return ()
    fault = (
        "only the quotes have times in whole seconds, so a strategy can see a quote before the "
        "trades that preceded it; give both tables times of the same precision"
    )
    return (fault,)


def clock_faults(quotes: Quotes, trades: Changes, next_quotes: Integers) -> tuple[str, ...]:
    """Report shifted times. Only a quote's first trade counts, because a sweep goes beyond it."""
    rows, firsts = np.unique(next_quotes - 1, return_index=True)
    bids, asks, prices = quotes["bid"][rows], quotes["ask"][rows], trades["price"][firsts]
    is_outside = np.maximum(bids - prices, prices - asks) > _PRICE_TOLERANCE * prices
    is_outside = is_outside[(bids > 0) & (bids < asks)]
    if len(is_outside) < _QUOTES_MIN or is_outside.mean() <= _OUTSIDE_SHARE_MAX:
        return ()
    fault = (
        f"{is_outside.mean():.0%} of the trades that directly follow a quote are outside it, so "
        "check that both tables have the same clock and time zone"
    )
    return (fault,)
