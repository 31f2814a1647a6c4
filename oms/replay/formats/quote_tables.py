"""Reads a table of best quotes with its table of trades, such as the DataFrames of alpaca-py.

Called by `conversions.py`. Each row states both sides, and the last row of a timestamp counts.
With equal times, a trade comes before the quote. The quotes may combine several exchanges, so the
trades may too. Trades away from the exchanges never met a resting order, and are skipped.
"""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Final

import msgspec
import numpy as np

from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.corrections import Corrections
from oms.replay.disorder import delays_of, disorder_of, refuse_unsorted
from oms.replay.formats.best_quotes import TradeSides
from oms.replay.formats.level_conversion import DECIMAL_QUOTE, DecimalChanges, infer_orders
from oms.replay.formats.level_tables import check_identities, read_trades, trades_within
from oms.replay.formats.mixed_quotes import BEST_QUOTES, EXCHANGE_CODE, MixedQuotes
from oms.replay.formats.quote_checks import (
    exchange_faults,
    is_sampled,
    mixing_faults,
    precision_faults,
    price_faults,
    sampling_faults,
    side_faults,
    size_faults,
)
from oms.replay.formats.stated_quotes import SIDES, ends_second
from oms.replay.formats.trade_checks import coverage_faults
from oms.replay.formats.us_stocks import FINRA, has_us_exchange, may_be_us_stock
from oms.replay.level_changes import CHANGE, Changes, Differences, in_order
from oms.replay.level_orders import Feed, Touch
from oms.replay.lobster import Quotes
from oms.replay.progress import Bar
from oms.replay.refusal import refusal
from oms.replay.scaling import Increments
from oms.replay.sending.packets import Integers
from oms.replay.tables.instruments import OneSymbol, partitions_of
from oms.replay.tables.table import NUMBER_END, Block, Floats, Table
from oms.replay.time_span import TimeSpan

COLUMNS: Final = ("bid_price", "bid_size", "ask_price", "ask_size")
RENAME: Final = "name the columns of the quotes time, bid_price, bid_size, ask_price and ask_size"
FEED: Final = Feed(update_within_ns=0, has_stale_levels=False)
BLOCK: Final = 1 << 15  # quotes
_SIZES: Final = "the sizes of the quotes are read as shares or contracts, not as round lots"
_SEVERAL_EXCHANGES: Final = (
    f"if each row has the quote of one exchange, {BEST_QUOTES}; only if the rows are already "
    "the best quotes, drop the column exchange, and if each of them has only one side, also "
    "forward-fill the price and the size of both sides"
)
_ALL_TRADES: Final = (
    f"no trade has the exchange {FINRA}, so every trade counts and can fill your orders; remove "
    "any trades that took place away from the exchanges"
)


def has_columns(names: Sequence[str]) -> bool:
    """Whether these are quotes. A table of orders may have the best quotes as extra columns."""
    return set(COLUMNS) <= set(names) and "order_id" not in names


def read_quotes(
    table: Table,
    open_trades: AbstractContextManager[Table],
    symbol: str | None,
    queue: str | None,
    bar: Bar,
    increments: Increments,
    corrections: Corrections,
    stated_zone: str,
) -> Converted:
    """Infer the orders of one instrument. Raises: SettingsError."""
    rows = OneSymbol(table, symbol, remedies={"exchange": _SEVERAL_EXCHANGES}, keeps_origins=True)
    quotes = _quotes(table, rows)
    with open_trades as trades_table:
        trade_rows = _ExchangeTrades(trades_table, symbol)
        listed, skipped = read_trades(trades_table, trade_rows, needs_sides=False)
    check_identities(rows.identity, trade_rows.identity, table.name)
    check_identities(partitions_of(table.name), partitions_of(trades_table.name), table.name)
    if len(trade_rows.exchanges) == 1:
        check_identities(rows.identity, {"exchange": min(trade_rows.exchanges).lower()}, table.name)
    corrections.correct_quotes(quotes)
    corrections.correct_trades(listed, trades_table.name)
    zone = table.time_zone if stated_zone == "UTC" else stated_zone
    may_be_us = may_be_us_stock(trade_rows.exchanges, zone)
    us_codes = trade_rows.exchanges if may_be_us else set()
    faults = side_faults(quotes) + size_faults(quotes, listed, us_codes)
    faults += mixing_faults(quotes, us_codes) + precision_faults(quotes, listed)
    if len(listed) and may_be_us:
        faults += exchange_faults(quotes, us_codes)

    delays_ns = delays_of(quotes["time_ns"])
    quotes["time_ns"] += delays_ns
    quotes = quotes.compress(np.append(np.diff(quotes["time_ns"]) > 0, True))
    times_ns, prices = quotes["time_ns"], np.maximum(quotes["bid"], quotes["ask"])
    if not prices.any():
        raise refusal(table.name, "no quote has a price and a size", "use data with a book")
    trades = trades_within(listed, times_ns, prices[prices > 0], table.name)
    next_quotes = np.searchsorted(times_ns, trades["time_ns"])
    faults += price_faults(quotes, trades, next_quotes)
    faults += sampling_faults(quotes, trades, next_quotes)
    sides, is_missing = TradeSides(), trades["direction"] == 0
    trades["direction"][is_missing] = sides.infer(
        quotes, next_quotes[is_missing] - 1, trades["price"][is_missing]
    )

    changes = _changes(quotes, trades, next_quotes, table.name)
    best = _last_of_seconds(quotes, trades)
    feed = FEED._replace(touch=Touch.CHANGE if is_sampled(quotes) else Touch.REMOVAL)
    converted = infer_orders(
        changes, feed, table.name, queue, bar, increments, quotes=best, every_quote=quotes
    )
    skipped |= {
        f"trades away from the exchanges (exchange {FINRA})": trade_rows.off_exchange,
        "trades before or after the quotes": len(listed) - len(trades),
        **rows.skipped("quotes"),
        **trade_rows.skipped("trades"),
    }
    round_lot = corrections.round_lot
    sizes = f"the sizes of the quotes count round lots of {round_lot}" if round_lot else _SIZES
    remarks = (*converted.remarks, *sides.remarks(), sizes)
    return msgspec.structs.replace(
        converted,
        symbol=rows.symbol,
        named=None if rows.symbol else rows.named or trade_rows.named,
        is_us_stock=has_us_exchange(us_codes),
        has_market_zone="local_timestamp" in table.names,
        lasts_to_final_quote=True,
        disorder=disorder_of(delays_ns),
        remarks=remarks if trade_rows.off_exchange else (*remarks, _ALL_TRADES),
        faults=(*faults, *converted.faults, *coverage_faults(times_ns, trades["time_ns"])),
    ).with_skipped(skipped)


class _ExchangeTrades(OneSymbol):
    """Reads one instrument's trades on all exchanges, and counts its other trades."""

    def __init__(self, table: Table, wanted: str | None) -> None:
        super().__init__(table, wanted, may_vary=["exchange"])
        self._column = table.first_of("exchange", EXCHANGE_CODE)
        self.off_exchange = 0
        self.exchanges: set[str] = set()

    def blocks(self, names: Sequence[str]) -> Iterator[Block]:
        if not self._column:
            yield from super().blocks(names)
            return
        for block in super().blocks([*names, self._column]):
            texts = block.texts(self._column)
            self.exchanges.update(texts.distinct[one].strip() for one in np.unique(texts.codes))
            is_off = np.array([one.strip().upper() == FINRA for one in texts.distinct])
            on_exchange = block.only(~is_off[texts.codes])
            self.off_exchange += len(block) - len(on_exchange)
            if len(on_exchange):
                yield on_exchange


def _quotes(table: Table, rows: OneSymbol) -> Quotes:
    time = table.first_of("time", "timestamp") or "time"
    table.require([time, *COLUMNS], RENAME)
    parts, span = [], TimeSpan()
    mixed = MixedQuotes([one for one in table.names if one and one not in (time, *COLUMNS)])
    for block in rows.blocks([time, *COLUMNS]):
        part = np.zeros(len(block), DECIMAL_QUOTE)
        part["time_ns"] = block.times(time)
        span.add(block, part["time_ns"])
        for side in SIDES:
            part[side], part[f"{side}_size"] = _side(block, side)
        mixed.add(block, part)
        parts.append(part)
    if not parts:
        raise refusal(table.name, "the data has no quotes", "use data with rows below its header")
    mixed.check()
    quotes = np.concatenate(parts)
    refuse_unsorted(quotes["time_ns"], table.name, "quotes")
    return quotes


def _side(block: Block, side: str) -> tuple[Floats, Floats]:
    """The prices and the sizes. Both are 0 where the side is empty."""
    price, size = f"{side}_price", f"{side}_size"
    prices, sizes = block.numbers(price), block.numbers(size)
    sizes[np.isnan(sizes) & (np.isnan(prices) | (prices == 0))] = 0
    block.require((sizes >= 0) & (sizes < NUMBER_END), size, "0 or more")
    is_valid = (sizes == 0) | ((prices > 0) & (prices < NUMBER_END))
    block.require(is_valid, price, "a number above 0 (an empty side has the size 0)")
    return np.where(sizes > 0, prices, 0), sizes


def _changes(quotes: Quotes, trades: Changes, next_quotes: Integers, name: str) -> DecimalChanges:
    """Merge the trades with the changes of the quotes."""
    follows_trade = np.bincount(next_quotes, minlength=len(quotes))[: len(quotes)] > 0
    sides = {side: Differences(direction, depth=1) for side, direction in SIDES.items()}
    blocks = Blocks(name)
    for start in range(0, len(quotes), BLOCK):
        block, parts = quotes[start : start + BLOCK], []
        for side, differences in sides.items():
            parts += differences.changes(
                prices=block[side][:, None],
                sizes=block[f"{side}_size"][:, None],
                is_restated=follows_trade[start : start + BLOCK],
            )
        changes = in_order(parts)
        changes["time_ns"] = block["time_ns"].take(changes["time_ns"])
        blocks.add(changes)
    levels = blocks.joined()
    places = np.searchsorted(levels["time_ns"], trades["time_ns"])
    return DecimalChanges._make(
        np.insert(levels[column], places, trades[column]) for column in CHANGE.names or ()
    )


def _last_of_seconds(quotes: Quotes, trades: Changes) -> Quotes:
    """The quote at the end of each second that has a quote or a trade."""
    times_ns = np.sort(np.append(quotes["time_ns"], trades["time_ns"]), kind="stable")
    times_ns = times_ns[ends_second(times_ns)]
    best = quotes.take(np.searchsorted(quotes["time_ns"], times_ns, "right") - 1)
    best["time_ns"] = times_ns
    return best
