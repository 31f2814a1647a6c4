"""Reads Databento's schemas `mbp-10` and `mbp-1`, as DBN, as text or as a DataFrame.

Called by `conversions.py`. Every record has the ten best levels of both sides. The record of a
trade has the book before that trade, and a later record has the result. The side of a trade is that
of the aggressor. Hidden executions have no side, and neither have trades with implied orders. Only
the latter change a displayed level within the same event, and they get the side of that level.
`mbp-1` has only the best level, and `best_quotes.py` infers its missing sides.
"""

import dataclasses
import functools
import io
from collections.abc import Iterator, Sequence
from typing import Final

import msgspec
import numpy as np

from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.disorder import delays_of, disorder_of
from oms.replay.formats import databento
from oms.replay.formats.best_quotes import TradeSides
from oms.replay.formats.databento_channels import ChannelGaps, with_channel_gaps
from oms.replay.formats.databento_gaps import FlaggedGaps
from oms.replay.formats.databento_metadata import Symbols, read_metadata
from oms.replay.formats.databento_rolls import Rolls
from oms.replay.formats.level_conversion import DECIMAL_QUOTE, DecimalChanges, infer_orders
from oms.replay.formats.stated_quotes import ends_second
from oms.replay.formats.us_stocks import is_us_publisher
from oms.replay.level_changes import (
    CHANGE,
    Change,
    Changes,
    Differences,
    changes_of,
    in_order,
    is_sorted,
)
from oms.replay.level_orders import Feed
from oms.replay.lobster import NS, Quotes
from oms.replay.progress import Bar
from oms.replay.refusal import refusal
from oms.replay.scaling import INFERRED, Increments
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import CellTypes, Columns
from oms.replay.tables.instruments import OneSymbol
from oms.replay.tables.table import Block, Floats, Mask, Table
from oms.replay.time_span import LatestTime, TimeSpan

DEPTH: Final = 10
DEPTHS: Final = {1: 1, 2: DEPTH}  # by the number of the schema; the depth is also the record type
FEED: Final = Feed(update_within_ns=0, has_stale_levels=False)
BLOCK: Final = 1 << 13  # records
_NO_PRICE: Final = float(databento.NO_PRICE)
_RAW_PRICE_MIN: Final = 10_000_000  # Whole numbers from here on are in units of 10^-9.
_SIDES: Final = {"bid": 1, "ask": -1}
_ACTIONS: Final = {action.lower(): ord(action) for action in databento.ACTIONS}
_RESTING_SIDES: Final = {"a": 1, "b": -1, "n": 0}  # by the side of the aggressor
_PRESUMED: Final = 2  # A direction times this factor holds only if the trade changes its level.
_PAIR: Final = [
    ("bid_px", "<i8"), ("ask_px", "<i8"), ("bid_sz", "<u4"), ("ask_sz", "<u4"), ("bid_ct", "<u4"),
    ("ask_ct", "<u4"),
]  # fmt: skip
_FIELDS: Final = [
    ("length", "u1"), ("rtype", "u1"), ("publisher_id", "<u2"), ("instrument_id", "<u4"),
    ("ts_event", "<u8"), ("price", "<i8"), ("size", "<u4"), ("action", "S1"), ("side", "S1"),
    ("flags", "u1"), ("depth", "u1"), ("ts_recv", "<u8"), ("ts_in_delta", "<i4"),
    ("sequence", "<u4"),
]  # fmt: skip


def has_columns(names: Sequence[str]) -> bool:
    is_mbp_1 = "action" in names and not {"ask_px_01", "order_id"} & set(names)
    return {"ts_event", "bid_px_00"} <= set(names) and (is_mbp_1 or "bid_px_01" in names)


def record_type(depth: int) -> np.dtype[np.void]:
    levels = [(f"{name}_{level:02}", kind) for level in range(depth) for name, kind in _PAIR]
    return np.dtype([*_FIELDS, *levels])


def dbn_table(stream: io.BufferedReader, name: str, wanted: str | None, depth: int) -> Table:
    """The records of a DBN file as a table. Raises: SettingsError."""
    symbols = read_metadata(stream, name, [wanted])
    names = [*(record_type(depth).names or ()), "symbol"]
    return Table(name, names, functools.partial(_dbn_blocks, stream, name, symbols, depth))


def read_mbp(
    table: Table, symbol: str | None, queue: str | None, bar: Bar, increments: Increments = INFERRED
) -> Converted:
    """Infer the orders of one instrument. Raises: SettingsError."""
    depth = next(level for level in range(DEPTH + 1) if f"bid_px_{level:02}" not in table.names)
    levels = [
        f"{side}_{kind}_{level:02}" for side in _SIDES for kind in ("px", "sz")
        for level in range(depth)
    ]  # fmt: skip
    names = ["ts_event", "action", "side", "price", "size", *levels]
    table.require(names, f"export all columns of the schema `mbp-{1 if depth == 1 else DEPTH}`")
    names += [one for one in ("ts_recv", "flags") if one in table.names]
    sides = {side: Differences(direction, depth) for side, direction in _SIDES.items()}
    rows, blocks = OneSymbol(with_channel_gaps(table), symbol), Blocks(table.name)
    is_raw, quotes, gaps, span = None, [], FlaggedGaps(), TimeSpan()
    channel, rolls, latest = ChannelGaps(), Rolls(), LatestTime()
    trade_sides, has_updates = TradeSides(), False
    for stated in rows.blocks(names):
        block, is_added = _with_clears(stated, rows.has_new_id(stated))
        is_raw = _has_raw_prices(block) if is_raw is None else is_raw
        actions = block.words("action", _ACTIONS, "one of A, C, F, M, N, R and T")
        actions[is_added] = ord("R")
        has_updates |= bool((actions[~is_added] != ord("T")).any())
        flags = _flags(block, depth)
        changes, sources, best = _changes(
            block, actions, flags, sides, trade_sides, depth=depth, unit=NS if is_raw else 1
        )
        is_restated = (actions == ord("R")) | (flags & databento.IN_SNAPSHOT != 0)
        is_flagged = flags & databento.AFTER_GAP != 0
        is_flagged |= channel.follows_flag(block) & ~is_restated
        rolls.add(best["time_ns"], is_added)
        gaps.add(best["time_ns"], is_flagged=is_flagged, is_restated=is_restated)
        span.add(block, best["time_ns"])
        latest.add(block, changes["time_ns"], sources)
        blocks.add(changes)
        quotes.append(_last_of_seconds(best))
    if depth == 1 and quotes and not has_updates:
        why = "every record is a trade, as in the schema `tbbo`, so the other quotes are missing"
        raise refusal(table.name, why, "download the data with the schema `mbp-1`")
    changes = blocks.joined()
    del blocks
    _confirm_sides(changes)
    delays_ns = delays_of(changes["time_ns"])
    changes["time_ns"] += delays_ns
    disorder = disorder_of(delays_ns)
    del delays_ns
    columns = DecimalChanges._make(np.ascontiguousarray(changes[one]) for one in CHANGE.names or ())
    del changes
    best = _last_of_seconds(np.concatenate(quotes))
    converted = infer_orders(columns, FEED, table.name, queue, bar, increments, quotes=best)
    converted = converted.with_skipped(rows.skipped("records"))
    return msgspec.structs.replace(
        converted, symbol=rows.symbol, disorder=disorder, faults=converted.faults + gaps.faults(),
        flagged_gaps=gaps.bounds(),
        lasts_to_final_quote=depth == 1,
        remarks=converted.remarks + (trade_sides.remarks() if depth == 1 else ()),
        rolls=rolls.times(rows.symbol, rows.identity.get("publisher_id")),
        is_us_stock=is_us_publisher(rows.identity.get("publisher_id")),
    )  # fmt: skip


def _with_clears(block: Block, has_new_id: Mask) -> tuple[Block, Mask]:
    """Add a record with an empty book before each new instrument ID, and return which were added.

    Otherwise, the old instrument's levels would stay in the book beyond the depth of the data.
    """
    if not has_new_id.any():
        return block, has_new_id
    rows = np.repeat(np.arange(len(block)), 1 + has_new_id)
    is_added = np.append(rows[1:] == rows[:-1], False)
    block = block.only(rows)
    sizes = {
        one: np.where(is_added, 0, block.numbers(one)) for one in block.columns if "_sz_" in one
    }
    return dataclasses.replace(block, columns={**block.columns, **sizes}), is_added


def _flags(block: Block, depth: int) -> Integers:
    """The flags of each record, which are 0 without that column. Raises: SettingsError."""
    if "flags" not in block.columns:
        return np.zeros(len(block), np.int64)
    flags = block.unsigned("flags", 1 << 8).astype(np.int64)
    if depth > 1 and (flags & databento.TOP_OF_BOOK).any():
        why = "the records have the flag F_TOB, so they have only the best prices"
        raise refusal(block.name, why, databento.WITH_DEPTH)
    return flags


def _last_of_seconds(quotes: Quotes) -> Quotes:
    quotes["time_ns"] = np.maximum.accumulate(quotes["time_ns"])
    return quotes[ends_second(quotes["time_ns"])]


def _has_raw_prices(block: Block) -> bool | None:
    """Whether the prices are in units of 10^-9; None if the block has no price."""
    prices = np.concatenate([block.numbers(f"{side}_px_00") for side in _SIDES])
    prices = prices[(prices > 0) & (prices != _NO_PRICE)]
    if block.place_word == "record" or not len(prices):
        return block.place_word == "record" or None
    return bool((prices == np.rint(prices)).all() and prices.max() >= _RAW_PRICE_MIN)


def _changes(
    block: Block, actions: Integers, flags: Integers, sides: dict[str, Differences],
    trade_sides: TradeSides, *, depth: int, unit: int,
) -> tuple[Changes, Integers, Quotes]:  # fmt: skip
    """The changes, the row of each, and the best prices and sizes that each record states."""
    parts, best = [], np.zeros(len(block), DECIMAL_QUOTE)
    is_restated = np.isin(actions, list(b"ACM")) if depth == 1 else None
    for side, differences in sides.items():
        prices, sizes = np.zeros((len(block), depth)), np.zeros((len(block), depth))
        for level in range(depth):
            size = block.amounts(f"{side}_sz_{level:02}", may_be_zero=True)
            prices[:, level] = _prices(block, f"{side}_px_{level:02}", size) / unit
            sizes[:, level] = size
        expected = "the first of levels that are sorted from the best price to the worst"
        block.require(is_sorted(prices, _SIDES[side]), f"{side}_px_00", expected)
        parts += differences.changes(prices, sizes, is_restated)
        best[side], best[f"{side}_size"] = prices[:, 0], sizes[:, 0]
    is_trade = actions == ord("T")
    trades = block.only(is_trade)
    size = trades.amounts("size", may_be_zero=True)
    trades.require(size != databento.NO_SIZE, "size", "the size of a trade")
    directions = trades.words("side", _RESTING_SIDES, "one of A, B and N")
    price = _prices(trades, "price", size) / unit
    if depth == 1:
        is_missing = (directions == 0) & (size > 0)
        records = np.flatnonzero(is_trade)[is_missing]
        directions[is_missing] = trade_sides.infer(best, records, price[is_missing])
    else:
        directions = np.where(directions, directions, _presumed_sides(price, best[is_trade]))
    traded = changes_of(np.flatnonzero(is_trade), Change.TRADE, directions, price, size)
    changes = in_order([*parts, traded[size > 0]])
    best["time_ns"] = _times(block, flags)
    rows = changes["time_ns"].copy()
    changes["time_ns"] = best["time_ns"][rows]
    return changes, rows, best


def _presumed_sides(prices: Floats, best: Quotes) -> Integers:
    """The side of the book that each price lies in. A crossed book is in a call, and gives none."""
    is_bid, is_ask = prices <= best["bid"], (prices >= best["ask"]) & (best["ask"] > 0)
    is_crossed = (best["bid"] >= best["ask"]) & (best["ask"] > 0)
    return np.where(is_crossed, 0, _PRESUMED * (is_bid.astype(np.int64) - is_ask))


def _confirm_sides(changes: Changes) -> None:
    """Keep a presumed side if the trade's level changes at the same time, or else remove it."""
    trades = np.flatnonzero(np.abs(changes["direction"]) == _PRESUMED)
    if not len(trades):
        return
    directions, times_ns = changes["direction"][trades] // _PRESUMED, changes["time_ns"]
    is_level = (changes["kind"] == Change.LEVEL) & np.isin(times_ns, times_ns[trades])
    levels = changes[is_level][["time_ns", "direction", "price"]].tolist()
    last_places = dict(zip(levels, np.flatnonzero(is_level).tolist(), strict=True))
    changes["direction"][trades] = directions
    keys = changes[trades][["time_ns", "direction", "price"]].tolist()
    is_hidden = np.array([last_places.get(key, -1) for key in keys]) < trades
    changes["direction"][trades[is_hidden]] = 0


def _times(block: Block, flags: Integers) -> Integers:
    """The time of each record. In a snapshot, ts_event is that of an old event."""
    is_old = flags & databento.IN_SNAPSHOT != 0
    if "ts_recv" not in block.columns or not is_old.any():
        return block.times("ts_event")
    times = np.zeros(len(block), np.int64)
    times[is_old] = block.only(is_old).times("ts_recv")
    times[~is_old] = block.only(~is_old).times("ts_event")
    return times


def _prices(block: Block, column: str, sizes: Floats) -> Floats:
    """The prices of a column, with 0 where there is no size."""
    prices = block.numbers(column)
    expected = "a price above 0 (a spread with negative prices cannot be replayed)"
    block.require((sizes == 0) | ((prices > 0) & (prices < _NO_PRICE)), column, expected)
    return np.where(sizes > 0, prices, 0)


def _dbn_blocks(
    stream: io.BufferedReader, name: str, symbols: Symbols, depth: int, wanted: CellTypes
) -> Iterator[Block]:
    first, record = 1, record_type(depth)
    while data := stream.read(BLOCK * record.itemsize):
        records = np.frombuffer(data, record, len(data) // record.itemsize)
        is_level = (records["rtype"] == depth) & (records["length"] == record.itemsize // 4)
        if not is_level.all():
            why = f"record {first + int(np.argmin(is_level))} is not a plain `mbp-{depth}` record"
            raise refusal(name, why, databento.AS_CSV)
        if len(data) % record.itemsize:
            raise refusal(name, databento.CUT_RECORD, databento.AGAIN)
        columns: Columns = {column: records[column] for column in wanted if column != "symbol"}
        columns["symbol"] = symbols.of(records)
        for column in ("action", "side"):
            columns[column] = records[column].view(np.uint8).astype("<u4").view("<U1")
        yield Block(name, columns, np.arange(first, first + len(records)), "record")
        first += len(records)
    symbols.require_wanted()
