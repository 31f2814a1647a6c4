"""Finds tables of quotes and trades that would give a plausible but wrong result.

Called by `quote_tables.py`. Pure. An empty side of a quote has the price 0.
"""

from collections.abc import Collection
from typing import Final

import numpy as np

from oms.replay.alarms import Alarm
from oms.replay.formats.mixed_quotes import BEST_QUOTES
from oms.replay.formats.trade_checks import TRADES_MIN
from oms.replay.formats.us_stocks import FINRA, are_consolidated, is_tape_code
from oms.replay.level_changes import Changes
from oms.replay.lobster import NS, Quotes
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import MISSING, Floats

_ONE_NAME: Final = 'give all trades the same name, for example trades.assign(exchange="NYSE")'
_QUOTES_MIN: Final = 20  # Fewer quotes can look defective by chance.
_CROSSED_SHARE_MAX: Final = 1 / 3
_SWAPPED_RATIO_MIN: Final = 9  # Swapped sides have this many crossed quotes for each regular one.
_ROUND_LOT_RATIO: Final = 10  # between a large trade and the median quote
_ROUND_LOT: Final = 100
_ROUND_LOT_MIN: Final = 10  # Only stocks above $10,000 have a smaller round lot.
# These shares of the sizes are multiples of the round lot. Chance alone would give 1%.
_ROUND_TRADES_MIN: Final = 0.03
_ROUND_QUOTES_MIN: Final = 0.1
_SIZES_COMPARED: Final = 10_000
_MULTIPLY: Final = "if bid_size and ask_size count round lots, multiply them by the round lot"
_OUTSIDE_SHARE_MAX: Final = 1 / 3
_FAR: Final = 0.002  # A trade is far from a quote beyond this share of the price and five spreads.
_FAR_IN_A_SWEEP: Final = 0.02
_FAR_SPREADS: Final = 5
_FAR_SHARE_MAX: Final = 0.02
_SPIKE: Final = 1.05  # This is the ratio between a stray quote and both of its neighbors.
_WIDENING_SHARE_MAX: Final = 0.05  # Best quotes reach about 1%, and those of exchanges 7% or more.
_SAMPLE_NS_MIN: Final = 100_000_000  # Quotes whose times are all multiples of this are samples.
_EARLIER_RATIO_MIN: Final = 1.5  # This is the ratio of the two counts in `sampling_faults`.
_PRICE_TOLERANCE: Final = 1e-13  # This share of a price covers the rounding errors of floats.


def side_faults(quotes: Quotes) -> tuple[str, ...]:
    """Report swapped sides, stale sides, and a table that has a separate row for each side."""
    if len(quotes) < _QUOTES_MIN:
        return ()
    bids, asks = quotes["bid"], quotes["ask"]
    crossed = np.mean((bids > asks) & (asks > 0))
    if crossed > _CROSSED_SHARE_MAX:
        if crossed < _SWAPPED_RATIO_MIN * np.mean((bids > 0) & (bids < asks)):
            fault = (
                f"{crossed:.0%} of the quotes are crossed, but swapped sides would cross nearly "
                "all, so check whether the best quotes include an exchange's stale quotes"
            )
            return (Alarm.CROSSED_QUOTES.fault(fault),)
        return (
            Alarm.SWAPPED_QUOTES.fault(
                "nearly all quotes are crossed, so check that the bid and the ask are not swapped"
            ),
        )
    if bids.any() and asks.any() and not ((bids > 0) & (asks > 0)).any():
        return (
            Alarm.ONE_SIDED_QUOTES.fault(
                "no quote has both sides, but each row must state both the bid and the ask"
            ),
        )
    return ()


def mixing_faults(quotes: Quotes, exchanges: Collection[str]) -> tuple[str, ...]:
    """Report the quotes of several stocks or exchanges, which no column may have revealed."""
    is_valid = (quotes["bid"] > 0) & (quotes["bid"] < quotes["ask"])
    bids, asks = quotes["bid"][is_valid], quotes["ask"][is_valid]
    if len(bids) < _QUOTES_MIN:
        return ()
    is_above = bids[1:-1] > _SPIKE * np.maximum(asks[:-2], asks[2:])
    is_below = _SPIKE * asks[1:-1] < np.minimum(bids[:-2], bids[2:])
    if count := np.count_nonzero(is_above | is_below):
        fault = (
            f"quotes that are more than {_SPIKE - 1:.0%} away from both neighbors: {count:,}; "
            "check that all rows are valid quotes of the same stock"
        )
        return (Alarm.MIXED_QUOTES.fault(fault),)
    share = np.mean((bids[1:] < bids[:-1]) & (asks[1:] > asks[:-1]))
    if share <= _WIDENING_SHARE_MAX or is_sampled(quotes) or not are_consolidated(exchanges):
        return ()
    fault = (
        f"both sides move apart in {share:.0%} of the quotes, so check that the rows are not those "
        f"of separate exchanges; if they are, {BEST_QUOTES}"
    )
    return (Alarm.MIXED_QUOTES.fault(fault),)


def sampling_faults(quotes: Quotes, trades: Changes, next_quotes: Integers) -> tuple[str, ...]:
    """Report samples that have the time of their period's start, and so tell the future.

    The first trade after a sample fits that sample better than the sample before it, unless each
    sample has the state at the end of its period.
    """
    if not is_sampled(quotes):
        return ()
    rows, firsts = np.unique(next_quotes - 1, return_index=True)
    rows, prices = rows[rows > 0], trades["price"][firsts[rows > 0]]
    fits_earlier, fits_current = (
        (one["bid"] * (1 - _PRICE_TOLERANCE) <= prices)
        & (prices <= one["ask"] * (1 + _PRICE_TOLERANCE))
        for one in (quotes.take(rows - 1), quotes.take(rows))
    )
    only_earlier = np.count_nonzero(fits_earlier & ~fits_current)
    only_current = np.count_nonzero(fits_current & ~fits_earlier)
    if only_earlier < _QUOTES_MIN + _EARLIER_RATIO_MIN * only_current:
        return ()
    fault = (
        "the sampled quotes seem to precede the trades that led to them, so a strategy sees the "
        'future; give each sample the time of its end, as with resample(label="right", '
        'closed="right")'
    )
    return (Alarm.QUOTE_TIMES.fault(fault),)


def is_sampled(quotes: Quotes) -> bool:
    times_ns = quotes["time_ns"]  # The first quotes usually decide, which saves time.
    return not any((part % _SAMPLE_NS_MIN).any() for part in (times_ns[:_QUOTES_MIN], times_ns))


def size_faults(quotes: Quotes, trades: Changes, exchanges: Collection[str]) -> tuple[str, ...]:
    """Report quotes that seem to count round lots, while the trades count shares."""
    sizes = np.append(quotes["bid_size"], quotes["ask_size"])
    if len(trades) < TRADES_MIN or not sizes.any() or (sizes != np.rint(sizes)).any():
        return ()
    sizes = sizes[sizes > 0]
    quoted, traded = np.median(sizes), np.quantile(trades["size"], 0.75, method="lower")
    if traded >= _ROUND_LOT_RATIO * quoted:
        fault = (
            f"the median size of a quote is {quoted:,g}, but a quarter of the trades have "
            f"{traded:,g} or more; {_MULTIPLY}"
        )
        return (Alarm.ROUND_LOTS.fault(fault),)
    if are_consolidated(exchanges) and _only_trades_are_round(sizes, trades["size"]):
        fault = (
            "the consolidated quotes of US stocks have whole round lots, but most of these sizes "
            f"are not multiples of {_ROUND_LOT_MIN}; {_MULTIPLY}, which is usually {_ROUND_LOT}"
        )
        return (Alarm.ROUND_LOTS.fault(fault),)
    return ()


def _only_trades_are_round(quoted: Floats, traded: Floats) -> bool:
    """Whether the trades favor round lots, as those of options do not, but the quotes ignore them.

    Quotes in shares favor round lots even if they include odd lots.
    """
    return (
        _share_of_multiples(traded, _ROUND_LOT) >= _ROUND_TRADES_MIN
        and _share_of_multiples(quoted, _ROUND_LOT_MIN) < 1 / 2
        and _share_of_multiples(quoted, _ROUND_LOT) < _ROUND_QUOTES_MIN
    )


def _share_of_multiples(sizes: Floats, step: int) -> float:
    return float(np.mean(np.rint(sizes / step) * step == sizes))


def exchange_faults(quotes: Quotes, exchanges: Collection[str]) -> tuple[str, ...]:
    """Report the trades of a US stock without an exchange, or with codes that the tapes lack.

    The quotes of futures, options and crypto have no round lots, and their trades need no code.
    """
    sizes = quotes["bid_size"][:: 1 + len(quotes) // _SIZES_COMPARED]
    if _share_of_multiples(sizes, _ROUND_LOT_MIN) < 1 / 2:
        return ()
    if all(one.lower() in MISSING for one in exchanges):
        fault = (
            "the trades state no exchange, so trades away from the exchanges can fill your orders "
            f"and overstate the profit; add the column exchange with {FINRA} for those trades, or "
            f"if there are none, as in the data of one exchange, {_ONE_NAME}"
        )
        return (Alarm.UNMARKED_TRADES.fault(fault),)
    others = sorted(one for one in exchanges if not is_tape_code(one))
    if len(exchanges) < 2 or not others or FINRA in map(str.upper, exchanges):
        return ()
    fault = (
        f"the trades have unknown exchange codes such as {others[-1]!r}, so trades away from the "
        f"exchanges can fill your orders; give those trades the exchange {FINRA}, or if there "
        f"are none, {_ONE_NAME}"
    )
    return (Alarm.UNMARKED_TRADES.fault(fault),)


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
    return (Alarm.QUOTE_TIMES.fault(fault),)


def price_faults(quotes: Quotes, trades: Changes, next_quotes: Integers) -> tuple[str, ...]:
    """Report trades with shifted times, or of another stock.

    A sweep goes beyond the quote, so a quote's later trades count only if they are much further
    away than its first trade may be.
    """
    bids, asks, prices = (
        quotes["bid"][next_quotes - 1],
        quotes["ask"][next_quotes - 1],
        trades["price"],
    )
    is_valid = (bids > 0) & (bids < asks)
    is_first = is_valid & (np.diff(next_quotes, prepend=-1) > 0)
    if is_first.sum() < _QUOTES_MIN:
        return ()
    distances = np.maximum(bids - prices, prices - asks)
    share = np.mean((distances > _PRICE_TOLERANCE * prices)[is_first])
    if share > _OUTSIDE_SHARE_MAX:
        fault = (
            f"{share:.0%} of the trades that directly follow a quote are outside it, so check that "
            "both tables have the same clock, time zone and stock"
        )
        return (Alarm.SHIFTED_TRADES.fault(fault),)
    limits = np.where(is_first, _FAR, _FAR_IN_A_SWEEP) * prices + _FAR_SPREADS * (asks - bids)
    is_far = is_valid & (distances > limits)
    for rows in (is_first, is_valid):
        count = np.count_nonzero(is_far & rows)
        if count >= TRADES_MIN and count > _FAR_SHARE_MAX * rows.sum():
            fault = (
                f"{is_far.sum():,} trades are more than {_FAR:.1%} away from their quote, so check "
                "that all trades are of the same stock"
            )
            return (Alarm.STRAY_TRADES.fault(fault),)
    return ()
