"""Completes a LOBSTER message file with its order book file.

Called by `conversions.py`. Line k of the order book file has the best levels after message k. The
messages lack the orders from before the file's start, and all that happens beyond those levels.
After each message, orders are therefore entered or canceled until the levels have their stated
sizes. A message about an order that was never entered applies to the quantity that was added.
"""

from collections.abc import Iterator
from typing import Final

import numpy as np

from oms.replay.blocks import Blocks
from oms.replay.book import INTEGER_CHANGE, LEVEL_SIZE_MAX, CompletedBook
from oms.replay.converted import Converted
from oms.replay.edges import edges_of
from oms.replay.level_changes import Change, Differences, in_order, is_sorted
from oms.replay.lobster import QUOTE, Kind, Messages
from oms.replay.refusal import refusal
from oms.replay.tables.columns import CellType
from oms.replay.tables.layout import LEVEL_COLUMNS
from oms.replay.tables.table import Block, Floats, Table

FIRST_ID: Final = 90_000_000_000_000  # of the added orders; a client order ID has 14 digits
_SIDES: Final = {"bid": 1, "ask": -1}
_NO_PRICE: Final = 9_999_999_999
_EXPLAINED_MIN: Final = 0.9  # the share of messages that must fit the change of the book
_PAIR: Final = "use the message file and the order book file of one download, with all their lines"

Levels = dict[int, tuple[Floats, Floats]]  # the prices and sizes of each line, by direction


def complete(messages: Messages, table: Table) -> Converted:
    """The messages with those that the order book file implies. Raises: SettingsError."""
    name = table.name
    book = CompletedBook(max(FIRST_ID, min(int(messages["order_id"].max()), 1 << 62) + 1))
    blocks, quotes, edges, differences = Blocks(name), [], [], dict[int, Differences]()
    before: Levels = {}
    count = unexplained = 0
    for levels in _read_levels(table):
        start, count = count, count + len(levels[1][0])
        if count > len(messages):
            continue
        part = messages[start:count]
        unexplained += _unexplained(part, levels, before)
        before = levels
        parts = []
        for direction, (prices, sizes) in levels.items():
            side = differences.setdefault(direction, Differences(direction, prices.shape[1]))
            parts += side.changes(prices, sizes)
        changes = in_order(parts).astype(INTEGER_CHANGE)
        blocks.add(book.play(part, changes))
        moves = changes[changes["kind"] == Change.EDGE]
        edges.append(
            edges_of(part["time_ns"][moves["time_ns"]], moves["direction"], moves["price"])
        )
        quotes.append(_quotes(part, levels))
    if count != len(messages):
        why = f"the order book file has {count:,} lines, but there are {len(messages):,} messages"
        raise refusal(name, why, _PAIR)
    if unexplained > (1 - _EXPLAINED_MIN) * count:
        why = f"{unexplained:,} of {count:,} messages do not fit the change of the order book file"
        raise refusal(name, why, _PAIR)
    best = np.concatenate(quotes)
    best = best[np.append(best["time_ns"][1:] != best["time_ns"][:-1], True)]
    supplied = f"{book.added:,} missing orders and {book.removed:,} missing cancellations"
    remarks = [f"the order book file supplied {supplied}"]
    if book.split:
        remarks.append(f"executions that are replayed in several parts: {book.split:,}")
    if unexplained:
        remarks.append(f"messages that do not fit the order book file: {unexplained:,}")
    return Converted(
        blocks.joined(), best=best, edges=np.concatenate(edges), remarks=tuple(remarks)
    )


def _read_levels(table: Table) -> Iterator[Levels]:
    types = {column: CellType.FLOAT for column in table.names if column != "index"}
    depth = len(types) // LEVEL_COLUMNS
    for block in table.blocks(types):
        if len(block):
            yield {direction: _side(block, side, depth) for side, direction in _SIDES.items()}


def _side(block: Block, side: str, depth: int) -> tuple[Floats, Floats]:
    prices, sizes = np.zeros((len(block), depth)), np.zeros((len(block), depth))
    for level in range(depth):
        price_name, size_name = f"{side}_px_{level + 1}", f"{side}_sz_{level + 1}"
        price, size = block.numbers(price_name), block.numbers(size_name)
        is_size = (size == np.rint(size)) & (size >= 0) & (size <= LEVEL_SIZE_MAX)
        block.require(is_size, size_name, "a whole number of shares")
        is_price = (price == np.rint(price)) & (price > 0) & (price < _NO_PRICE)
        expected = "a price in units of 0.0001 (585.33 is 5853300)"
        block.require(is_price | (size == 0), price_name, expected)
        prices[:, level], sizes[:, level] = np.where(size > 0, price, 0), size
    expected = "the first of levels that are sorted from the best price to the worst"
    block.require(is_sorted(prices, _SIDES[side]), f"{side}_px_1", expected)
    return prices, sizes


def _unexplained(messages: Messages, levels: Levels, before: Levels) -> int:
    """The number of messages whose level does not change by their size."""
    count = 0
    for direction, now in levels.items():
        last = before.get(direction, (now[0][:1], now[1][:1]))
        earlier = [np.concatenate([old[-1:], new[:-1]]) for old, new in zip(last, now, strict=True)]
        size_now, size_before = (
            (sizes * (prices == messages["price"][:, None])).sum(axis=1)
            for prices, sizes in (now, earlier)
        )
        change = np.where(messages["kind"] == Kind.NEW, 1, -1) * messages["size"].astype(np.int64)
        is_checked = (messages["direction"] == direction) & (messages["kind"] <= Kind.EXECUTE)
        is_checked[0] &= bool(before)
        count += int((is_checked & (size_now - size_before != change)).sum())
    return count


def _quotes(messages: Messages, levels: Levels) -> Messages:
    quotes = np.zeros(len(messages), QUOTE)
    quotes["time_ns"] = messages["time_ns"]
    for side, direction in _SIDES.items():
        prices, sizes = levels[direction]
        quotes[side], quotes[f"{side}_size"] = prices[:, 0], sizes[:, 0]
    return quotes
