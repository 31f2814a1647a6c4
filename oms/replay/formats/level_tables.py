"""Reads a table of level updates with its table of trades: those of Tardis, or a user's own.

Called by `conversions.py`. Tardis has the columns `timestamp` and `amount` where a user's table has
`time` and `size`. The two tables are merged by the exchange's times, because a feed can deliver a
trade after the update that it caused. With equal times, the trade comes first.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Final, NamedTuple

import msgspec
import numpy as np
import numpy.typing as npt

from oms.replay.alarms import Alarm
from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.corrections import Corrections
from oms.replay.disorder import Disorder, delays_of, disorder_of, moment_text, refuse_unsorted
from oms.replay.formats.level_conversion import DecimalChanges, infer_orders
from oms.replay.formats.repeated_trades import id_keys, is_repeated
from oms.replay.formats.snapshots import snapshot_rows
from oms.replay.formats.trade_checks import coverage_faults
from oms.replay.level_changes import CHANGE, Change, Changes, changes_of, in_order
from oms.replay.level_orders import Feed, Touch
from oms.replay.lobster import NS
from oms.replay.progress import Bar
from oms.replay.refusal import refusal
from oms.replay.scaling import Increments
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import Column
from oms.replay.tables.instruments import OneSymbol, partitions_of
from oms.replay.tables.table import MISSING, Block, Floats, Table
from oms.replay.time_span import DAY_NS, TimeSpan

# Feeds that combine their updates send them every 100 ms, or every second at the slowest.
FEED: Final = Feed(update_within_ns=NS, has_stale_levels=True, touch=Touch.CHANGE)
OWN_COLUMNS: Final = frozenset({"time", "side", "price", "size"})
_BOOK_SIDES: Final = {"bid": 1, "ask": -1}
_RESTING_SIDES: Final = {"buy": -1, "sell": 1, "unknown": 0}  # by the side of the aggressor
_TRUTHS: Final = {"true": 1, "false": 0, "1": 1, "0": 0}
_COLUMNS: Final = "name the columns time, side, price and size"
_PAIR: Final = "use the levels and the trades of the same exchange, symbol and day"
_SNAPSHOT_AGE_MAX_NS: Final = 7 * DAY_NS  # An older snapshot gets the time of its arrival.
_SNAPSHOTS_MIN: Final = 100  # A thin book can have a few snapshots with one level.
_PRICE_RATIO_MAX: Final = 2  # between the trades and the book of one instrument


class _Levels(NamedTuple):
    """The rows that are replayed. No time goes backward."""

    times_ns: Integers
    directions: npt.NDArray[np.int8]
    prices: Floats
    sizes: Floats
    snapshots: Integers  # the first row of each


def has_columns(columns: Sequence[str]) -> bool:
    """Whether the columns are those of level updates, or of a user's own trades."""
    names = set(columns)
    is_own = names >= OWN_COLUMNS and not names & {"order_id", "type"}
    return is_own or "is_snapshot" in names


def read_levels(
    table: Table, open_trades: AbstractContextManager[Table], symbol: str | None,
    queue: str | None, bar: Bar, increments: Increments, corrections: Corrections,
) -> Converted:  # fmt: skip
    """Infer the orders of one instrument. Raises: SettingsError."""
    with open_trades as trades:
        trade_rows = OneSymbol(trades, symbol)
        listed, skipped_trades = read_trades(trades, trade_rows)
    corrections.correct_trades(listed, trades.name)
    rows = OneSymbol(table, symbol)
    levels, early, disorder = _levels(table, rows, keeps_early=increments.are_stated)
    check_identities(rows.identity, trade_rows.identity, table.name)
    check_identities(partitions_of(table.name), partitions_of(trades.name), table.name)
    traded = trades_within(listed, levels.times_ns, levels.prices, table.name)
    outside = len(listed) - len(traded)
    del listed
    faults = coverage_faults(levels.times_ns, traded["time_ns"]) + _depth_faults(levels)
    changes = _merged(levels, traded)
    snapshot_ns = int(levels.times_ns[levels.snapshots[0]]) if len(levels.snapshots) else 0
    del levels
    converted = infer_orders(changes, FEED, table.name, queue, bar, increments)
    skipped = {
        "updates before the first snapshot": early,
        "trades before or after the book's data": outside,
        **skipped_trades,
        **rows.skipped("updates"),
        **trade_rows.skipped("trades"),
    }
    start_ns = int(converted.messages["time_ns"][:1].min(initial=snapshot_ns))
    return msgspec.structs.replace(
        converted, symbol=rows.symbol, disorder=disorder, faults=converted.faults + faults,
        incomplete_ns=snapshot_ns - start_ns, has_market_zone="local_timestamp" in table.names,
    ).with_skipped(skipped)  # fmt: skip


def _depth_faults(levels: _Levels) -> tuple[str, ...]:
    """Report best quotes that were converted to snapshots."""
    if len(levels.snapshots) < _SNAPSHOTS_MIN or len(levels.prices) > 2 * len(levels.snapshots):
        return ()
    fault = (
        "the snapshots have only the best bid and offer, but are read as the whole book, and "
        "trades away from the exchanges can fill your orders; load the data as quotes "
        "(docs/market-data-files.md, Quotes and trades)"
    )
    return (Alarm.QUOTES_AS_SNAPSHOTS.fault(fault),)


def _merged(levels: _Levels, trades: Changes) -> DecimalChanges:
    """Insert the sorted trades and the marks of the snapshots before their rows."""
    marks = changes_of(levels.times_ns[levels.snapshots], Change.SNAPSHOT, 0, 0, 0)
    places = np.append(np.searchsorted(levels.times_ns, trades["time_ns"]), levels.snapshots)
    added = np.concatenate([trades, marks])
    return DecimalChanges(
        np.insert(levels.times_ns, places, added["time_ns"]),
        np.insert(np.full(len(levels.times_ns), Change.LEVEL, np.uint8), places, added["kind"]),
        np.insert(levels.directions, places, added["direction"]),
        np.insert(levels.prices, places, added["price"]),
        np.insert(levels.sizes, places, added["size"]),
    )


def _columns(table: Table, *, needs_sides: bool = True) -> list[str]:
    """The names of the time, side, price and size."""
    names = [
        table.first_of("time", "timestamp") or "time", "side", "price",
        table.first_of("size", "amount") or "size (or amount)",
    ]  # fmt: skip
    if needs_sides:
        table.require(names, _COLUMNS)
    else:
        required = [one for one in names if one != "side"]
        table.require(required, "name the columns of the trades time, price and size")
    return names


def _levels(table: Table, rows: OneSymbol, *, keeps_early: bool) -> tuple[_Levels, int, Disorder]:
    """The changes, number of skipped updates before the first snapshot, and disorder."""
    time, side, price, size = names = _columns(table)
    optional = [one for one in ("is_snapshot", "local_timestamp") if one in table.names]
    columns = defaultdict[str, Blocks](lambda: Blocks(table.name))
    span = TimeSpan()
    for block in rows.blocks([*names, *optional]):
        for name, cells in _cells_of_levels(block, names, span):
            columns[name].add(cells.view(f"V{cells.itemsize}"))
    if not columns:
        raise refusal(table.name, "the data has no updates", "use data with rows below its header")
    joined = {name: column.joined() for name, column in columns.items()}
    times_ns, directions = joined[time].view(np.int64), joined[side].view(np.int8)
    prices, sizes = joined[price].view(np.float64), joined[size].view(np.float64)
    is_snapshot = joined["is_snapshot"].view(np.bool_)
    arrived_ns = joined["local_timestamp"].view(np.int64) if "local_timestamp" in joined else None
    refuse_unsorted(times_ns if arrived_ns is None else arrived_ns, table.name, "updates")
    # A snapshot can have the time of the book's last change, however long ago that was.
    disorder = disorder_of(delays_of(times_ns)[~is_snapshot])
    snapshots = snapshot_rows(is_snapshot, times_ns, arrived_ns, directions > 0, prices)
    _align_times(times_ns, arrived_ns, snapshots)
    early = snapshots[0].start if snapshots and not keeps_early else 0
    levels = _Levels(
        times_ns[early:], directions[early:], prices[early:], sizes[early:],
        np.array([one.start - early for one in snapshots], np.int64),
    )  # fmt: skip
    return levels, early, disorder


def _cells_of_levels(
    block: Block, names: Sequence[str], span: TimeSpan
) -> Iterator[tuple[str, Column]]:
    time, side, price, size = names
    expected = "bid or ask; give the levels first, and the trades with trades= or --trades"
    yield side, block.words(side, _BOOK_SIDES, expected).astype(np.int8)
    yield price, block.amounts(price)
    yield size, block.amounts(size, may_be_zero=True)
    times_ns, is_snapshot = block.times(time), np.zeros(len(block), bool)
    if "is_snapshot" in block.columns:
        is_snapshot = block.words("is_snapshot", _TRUTHS, "true or false").astype(bool)
    if "local_timestamp" in block.columns:
        arrived_ns = block.times("local_timestamp")
        yield "local_timestamp", arrived_ns
        if is_snapshot.any():  # An idle book's snapshot can have the time of its last change.
            is_old = is_snapshot & (arrived_ns - times_ns > _SNAPSHOT_AGE_MAX_NS)
            times_ns = np.where(is_old, arrived_ns, times_ns)
    span.add(block, times_ns)
    yield time, times_ns
    yield "is_snapshot", is_snapshot


def _align_times(times_ns: Integers, arrived_ns: Integers | None, snapshots: list[range]) -> None:
    """Let no time go backward, and give a message or snapshot the time of its last row."""
    np.maximum.accumulate(times_ns, out=times_ns)
    if arrived_ns is None:
        return
    continues = arrived_ns[1:] == arrived_ns[:-1]
    for rows in snapshots:
        continues[rows.start : rows.stop - 1] = True
    if (continues & (times_ns[1:] != times_ns[:-1])).any():
        times_ns[:-1][continues] = times_ns[-1]
        times_ns[::-1] = np.minimum.accumulate(times_ns[::-1])


def read_trades(
    table: Table, rows: OneSymbol, *, needs_sides: bool = True
) -> tuple[Changes, dict[str, int]]:
    """The trades, and the number of skipped rows by reason."""
    if table.first_of("is_snapshot", "bid_price", "bid_px_00", "bids[0].price"):
        why = "this data was given as the trades, but it has price levels"
        raise refusal(table.name, why, "give the levels first, and the `trades` file as the trades")
    time, side, price, size = names = _columns(table, needs_sides=needs_sides)
    names = [one for one in names if one in table.names]
    meanings = _RESTING_SIDES if needs_sides else _RESTING_SIDES | dict.fromkeys(MISSING, 0)
    has_ids = {"id", "local_timestamp"} <= set(table.names)  # These are columns of Tardis.
    parts, keys = [np.zeros(0, CHANGE)], [np.zeros(0, np.int64)]
    for block in rows.blocks([*names, "id"] if has_ids else names):
        if has_ids:
            keys.append(id_keys(block))
        directions = np.zeros(len(block), np.int64)
        if side in names:
            directions = block.words(side, meanings, "buy, sell or unknown (the aggressor)")
        sizes = block.amounts(size, may_be_zero=True)
        prices = np.zeros(len(block))
        prices[sizes > 0] = block.only(sizes > 0).amounts(price)
        parts.append(changes_of(block.times(time), Change.TRADE, directions, prices, sizes))
    trades = np.concatenate(parts)
    is_kept = trades["size"] > 0
    skipped = {"trades without a size": int((~is_kept).sum())}
    if has_ids:
        repeats = is_repeated(trades, np.concatenate(keys)) & is_kept
        skipped["trades that are listed again"] = int(repeats.sum())
        is_kept &= ~repeats
    return trades[is_kept], skipped


def check_identities(levels: Mapping[str, str], trades: Mapping[str, str], name: str) -> None:
    for column, ours in levels.items():
        theirs = trades.get(column)
        if ours and theirs and ours != theirs:
            why = f"the {column} of the levels is {ours}, and that of the trades is {theirs}"
            raise refusal(name, why, _PAIR)


def trades_within(trades: Changes, times_ns: Integers, prices: Floats, name: str) -> Changes:
    """The sorted trades during a book with these times and prices. Raises: SettingsError."""
    if not len(trades):
        return trades
    is_within = (trades["time_ns"] > times_ns[0]) & (trades["time_ns"] <= times_ns[-1] + NS)
    if not is_within.any():
        spans = [
            " to ".join(moment_text(int(ns)) for ns in (one.min(), one.max()))
            for one in (times_ns, trades["time_ns"])
        ]
        why = f"the levels cover {spans[0]}, but the trades cover {spans[1]}"
        raise refusal(name, why, f"check the time zones of both tables, and {_PAIR}")
    traded = float(np.median(trades["price"]))
    if not prices.min() / _PRICE_RATIO_MAX <= traded <= prices.max() * _PRICE_RATIO_MAX:
        book = float(np.median(prices))
        why = f"the levels have prices around {book:g}, but the trades around {traded:g}"
        raise refusal(name, why, f"give the prices of both tables in the same unit, and {_PAIR}")
    return in_order([trades[is_within]])
