"""Converts the changes of price levels, with decimal prices and sizes, to messages.

Called by the readers of price-level data. Pure. It chooses the units, has `level_orders.py` infer
the orders, and describes the result.
"""

from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms.bounds import ORDER_QTY_MAX
from oms.replay import scaling
from oms.replay.converted import Converted
from oms.replay.formats.stated_quotes import SIDES, mark_outdated, stated_quotes
from oms.replay.formats.trade_checks import side_faults
from oms.replay.level_changes import Change
from oms.replay.level_orders import (
    DEFAULT_MODEL,
    LEVEL_SIZE_MAX,
    QUEUE_MODELS,
    Feed,
    Inferred,
    IntegerChanges,
    orders_of,
)
from oms.replay.lobster import QUOTE, Quotes
from oms.replay.lots import Rounding, nearest_lots
from oms.replay.progress import Bar
from oms.replay.reach import Outages, outages_of, unreached_trades
from oms.replay.refusal import refusal
from oms.replay.rescaling import with_price_unit
from oms.replay.scaling import FAR_PRICES, Increments, PriceRange, Scale
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask

OFF_BOOK: Final = "trades that never touched the book, such as block trades and late reports"
DECIMAL_QUOTE: Final = np.dtype(
    [("time_ns", "<i8"), *((name, "<f8") for name in ("bid", "bid_size", "ask", "ask_size"))]
)


class DecimalChanges(NamedTuple):
    """The columns of changes with the data's own prices and sizes. No time goes backward."""

    times_ns: Integers
    kinds: npt.NDArray[np.uint8]
    directions: npt.NDArray[np.int8]
    prices: Floats
    sizes: Floats


class _Scaled(NamedTuple):
    changes: IntegerChanges  # with sizes in lots
    tick: int
    skipped: dict[str, int]


def infer_orders(
    changes: DecimalChanges, feed: Feed, name: str, queue: str | None, bar: Bar,
    increments: Increments, *, quotes: Quotes | None = None, every_quote: Quotes | None = None,
) -> Converted:  # fmt: skip
    """Convert the changes. Their prices and sizes are overwritten, which saves memory.

    `quotes` has a DECIMAL_QUOTE for each second, if the rows state the best prices, and
    `every_quote` then has one for each row.
    Raises: SettingsError.
    """
    model = queue or DEFAULT_MODEL
    scale = _scale_of(changes, increments, name)
    rounding = Rounding(scale.units.quantity_text(scale.lot), LEVEL_SIZE_MAX // scale.lot)
    unreached = None if every_quote is None else _unreached(changes, every_quote, feed)
    whole, tick, skipped = _scale_in_place(changes, scale, rounding)
    best = stated_quotes(whole) if quotes is None else _scaled_quotes(quotes, scale)
    outages = _outages(whole, best, feed)
    unreached = _unreached(whole, best, feed) if unreached is None else unreached
    unreached_count = int(np.count_nonzero(whole.prices[unreached]))
    whole.prices[unreached] = 0
    inferred = orders_of(whole, feed, model, name, bar, order_max=ORDER_QTY_MAX // scale.lot)
    inferred = inferred._replace(off_book=inferred.off_book + unreached_count)
    unexplained = inferred._replace(off_book=inferred.off_book - outages.trades)
    faults = (*rounding.faults(), *side_faults(whole, best, unexplained), *outages.faults)
    if inferred.off_book:
        best = _without_skipped_trades(best, whole)
    mark_outdated(best, whole)
    if scale.lot > 1:
        inferred.messages["size"] *= scale.lot
        best["bid_size"] *= scale.lot
        best["ask_size"] *= scale.lot
    converted = Converted(
        inferred.messages, units=scale.units, tick=tick, lot=scale.lot, best=best,
        edges=inferred.edges, queue_model=f"the queue model is {model}: {QUEUE_MODELS[model]}",
        remarks=(*scale.remarks, *rounding.remarks(), *_remarks(inferred, feed)), faults=faults,
    ).with_skipped(skipped | {OFF_BOOK: inferred.off_book})  # fmt: skip
    return with_price_unit(converted, scale.stated_units, name)


def _unreached(changes: DecimalChanges | IntegerChanges, quotes: Quotes, feed: Feed) -> Integers:
    if feed.touch is None:
        return np.zeros(0, np.int64)
    return unreached_trades(changes.times_ns, changes.kinds, changes.prices, quotes, feed.touch)


def _outages(changes: IntegerChanges, best: Quotes, feed: Feed) -> Outages:
    if feed.touch is None:
        return Outages()
    trades = np.flatnonzero(changes.kinds == Change.TRADE)
    return outages_of(changes.times_ns[trades], changes.prices[trades], best)


def _without_skipped_trades(best: Quotes, changes: IntegerChanges) -> Quotes:
    """Remove the quotes that only repeat the book at a skipped trade, and so would end a night."""
    trades = np.flatnonzero(changes.kinds == Change.TRADE)
    is_skipped = np.isin(best["time_ns"], changes.times_ns[trades[changes.prices[trades] == 0]])
    books = best[["bid", "bid_size", "ask", "ask_size"]]
    return best.compress(~(is_skipped & np.append(False, books[1:] == books[:-1])))


def _scale_of(changes: DecimalChanges, increments: Increments, name: str) -> Scale:
    is_resting = (changes.kinds == Change.LEVEL) & (changes.sizes > 0)
    if not is_resting.any():
        raise refusal(name, "the data has no price level with a size", "use data with a book")
    return scaling.choose_scale(
        changes.prices, changes.sizes, increments, name, is_resting=is_resting,
        is_near=_market_of(changes, is_resting).is_near(changes.prices), size_max=LEVEL_SIZE_MAX,
    )  # fmt: skip


def _market_of(changes: DecimalChanges, is_resting: Mask) -> PriceRange:
    """No bid is above the market and no ask is below it, however absurd other levels are."""
    is_trade, is_bid = changes.kinds == Change.TRADE, changes.directions > 0
    high = float(np.where(is_trade | (is_resting & is_bid), changes.prices, 0).max())
    low = float(np.where(is_trade | (is_resting & ~is_bid), changes.prices, np.inf).min())
    bounds = [price for price in (low, high) if 0 < price < np.inf]
    return PriceRange(min(bounds), max(bounds))


def _scale_in_place(changes: DecimalChanges, scale: Scale, rounding: Rounding) -> _Scaled:
    """Levels and trades that are skipped get the price 0. An edge that is too high is no limit."""
    times_ns, kinds, directions, prices, sizes = changes
    whole = IntegerChanges(times_ns, kinds, directions, prices.view(np.int64), sizes.view(np.int64))
    tick = far = small = 0
    for rows in scaling.blocks_of(len(kinds)):
        is_level, is_trade = kinds[rows] == Change.LEVEL, kinds[rows] == Change.TRADE
        units, is_exact = scaling.whole_prices(prices[rows], scale.units)
        is_far = is_level & ~is_exact
        exact_lots = _in_lots(sizes[rows], scale)
        exact_lots[is_far] = 0
        lots = rounding.of_levels(exact_lots, is_trade)
        is_small = is_trade & (lots == 0)
        units[is_far | is_small] = 0
        far, small = far + int(np.count_nonzero(is_far)), small + int(np.count_nonzero(is_small))
        if scale.tick is None and tick != 1:
            tick = int(np.gcd.reduce(units[is_level & (lots > 0)], initial=tick))
        whole.prices[rows], whole.sizes[rows] = units, lots
    skipped = {f"price levels {FAR_PRICES}": far, "trades of less than half a lot": small}
    return _Scaled(whole, scale.tick or tick, skipped)


def _scaled_quotes(quotes: Quotes, scale: Scale) -> Quotes:
    best = np.zeros(len(quotes), QUOTE)
    best["time_ns"] = quotes["time_ns"]
    for side in SIDES:
        best[side], is_exact = scaling.whole_prices(quotes[side], scale.units)
        sizes = np.minimum(_in_lots(quotes[f"{side}_size"], scale), LEVEL_SIZE_MAX)
        best[f"{side}_size"] = nearest_lots(sizes * is_exact, is_resting=True)
    return best


def _in_lots(sizes: Floats, scale: Scale) -> Floats:
    return scaling.shifted(sizes, scale.units.quantity_decimals) / scale.lot


def _remarks(inferred: Inferred, feed: Feed) -> list[str]:
    remarks = ["the data has no trades, so a resting order fills only if the book crosses it"]
    if inferred.trades:
        share = inferred.displayed_volume / inferred.volume
        met = f"{inferred.displayed_trades:,} of the data's {inferred.trades:,} trades"
        rest = "the rest is treated as hidden executions"
        remarks = [f"{met} ({share:.1%} of the volume) met displayed quantity; {rest}"]
    if inferred.crossed and feed.has_stale_levels:
        remarks.append(f"levels removed because a newer level crossed them: {inferred.crossed:,}")
    elif inferred.crossed:
        remarks.append("the data's book was crossed at times; crossing levels were held back")
    return remarks
