"""Reads a DataFrame or a CSV file of orders, as in docs/market-data-files.md.

Called by `conversions.py`. Pure. Its rows are the messages of a LOBSTER file, but with words for
types and sides, decimal prices and sizes, and order IDs of any type.
"""

import contextlib
import dataclasses
from collections.abc import Mapping
from typing import Final

import numpy as np

from oms.bounds import ORDER_QTY_MAX
from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.disorder import delays_of, disorder_of, refuse_unsorted
from oms.replay.lobster import MESSAGE, Kind, Messages
from oms.replay.refusal import refusal
from oms.replay.rescaling import near_the_market, with_price_unit, with_sizes, without_far_orders
from oms.replay.scaling import INFERRED, Increments, blocks_of, choose_scale, whole_prices
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import Texts
from oms.replay.tables.instruments import OneSymbol
from oms.replay.tables.table import Block, Column, Floats, Table
from oms.replay.time_span import TimeSpan

COLUMNS: Final = ("time", "type", "order_id", "side", "price", "size")
_WORDS: Final = ("new", "reduce", "delete", "execute", "hidden")
_KINDS: Final = {
    text: kind for kind, word in enumerate(_WORDS, Kind.NEW) for text in (word, str(kind))
}
_SIDES: Final = {"buy": 1, "bid": 1, "1": 1, "sell": -1, "ask": -1, "-1": -1}
_EXACT_FLOAT_END: Final = 2.0**53
_ID_CHARACTERS_MAX: Final = 160  # In an array of texts, each has the size of the longest.
_DO: Final = (
    f"name the columns {', '.join(COLUMNS)} for orders, or time, side, price, size for price "
    "levels; prices are decimal numbers, so divide those of LOBSTER by 10,000"
)


def is_order(row: Mapping[str, str]) -> bool:
    """Whether a line of a text belongs to such a table. LOBSTER's types are numbers."""
    return {"type", "order_id"} <= row.keys() and row["type"].strip().lower() in _WORDS


def read_orders(table: Table, symbol: str | None, increments: Increments = INFERRED) -> Converted:
    """The messages of one instrument. Raises: SettingsError."""
    table.require(COLUMNS, _DO)
    rows = OneSymbol(table, symbol)
    messages, sizes = _rows_of(table, rows)
    refuse_unsorted(messages["time_ns"], table.name, "orders")
    disorder = disorder_of(delays_of(messages["time_ns"]))
    kinds, prices = messages["kind"].copy(), messages["price"].view(np.float64)
    is_new = kinds == Kind.NEW
    scale = choose_scale(
        prices, sizes, increments, table.name, is_resting=is_new,
        is_near=near_the_market(kinds, prices), size_max=ORDER_QTY_MAX,
    )  # fmt: skip
    is_exact = np.empty(len(messages), bool)
    for part in blocks_of(len(messages)):
        messages["price"][part], is_exact[part] = whole_prices(prices[part], scale.units)
    tick = scale.tick or int(np.gcd.reduce(messages["price"][is_new & is_exact])) or None
    converted = Converted(
        messages, rows.symbol, scale.units, tick, skipped=rows.skipped("rows"),
        remarks=scale.remarks, disorder=disorder, lot=scale.lot,
    )  # fmt: skip
    is_kept = is_exact | (kinds >= Kind.EXECUTE)
    converted, sizes = without_far_orders(converted, is_kept), sizes[is_kept]
    del messages, prices
    return with_price_unit(with_sizes(converted, sizes), scale.stated_units, table.name)


def _rows_of(table: Table, rows: OneSymbol) -> tuple[Messages, Floats]:
    """The messages and their decimal sizes. The field of the price still holds a float."""
    blocks, span, ids, sizes = Blocks(table.name), TimeSpan(), [], []
    for block in rows.blocks(COLUMNS):
        messages = np.zeros(len(block), MESSAGE)
        messages["kind"] = block.words("type", _KINDS, f"one of {', '.join(_WORDS)}")
        expected = "buy or sell (the side of the resting order)"
        messages["direction"] = block.words("side", _SIDES, expected)
        ids.append(_order_ids(block, messages["kind"]))
        messages["time_ns"] = block.times("time")
        span.add(block, messages["time_ns"])
        messages["price"] = block.amounts("price").view(np.int64)
        sizes.append(block.amounts("size"))
        blocks.add(messages)
    if not ids:
        raise refusal(table.name, "the table has no rows", "pass a table with orders")
    messages, all_ids = blocks.joined(), np.concatenate(ids)
    ids.clear()
    messages["order_id"] = _numbered(all_ids) if all_ids.dtype.kind == "U" else all_ids
    return messages, np.concatenate(sizes)


def _numbered(texts: Column) -> Integers:
    """A number for each ID. The IDs keep their values if all are written as integers."""
    distinct, places = np.unique(texts, return_inverse=True)
    numbers = np.arange(1, len(distinct) + 1)
    with contextlib.suppress(ValueError, OverflowError):
        own = np.array([int(text.removesuffix(".0") or 0) for text in distinct.tolist()], np.int64)
        if len(np.unique(own)) == len(own):
            numbers = own
    return numbers[places]


def _order_ids(block: Block, kinds: Integers) -> Column:
    """The IDs as integers, or else as texts. A hidden execution needs none."""
    cells = block.columns["order_id"]
    if isinstance(cells, Texts) or cells.dtype == object:
        block = _with_short_ids(block)
    ids, is_hidden = block.cells("order_id"), kinds == Kind.EXECUTE_HIDDEN
    if ids.dtype.kind in "iu":
        return ids.astype(np.int64)
    if ids.dtype.kind == "f":
        numbers = np.where(is_hidden, 0, block.numbers("order_id"))
        is_exact = (numbers == np.rint(numbers)) & (np.abs(numbers) < _EXACT_FLOAT_END)
        block.require(is_exact, "order_id", "an integer or a text (a float may have lost digits)")
        return numbers.astype(np.int64)
    texts = np.char.strip(ids.astype(str))
    block.require(is_hidden | ~np.isin(texts, ["", "None", "nan", "<NA>"]), "order_id", "an ID")
    return texts


def _with_short_ids(block: Block) -> Block:
    """The block with its IDs as texts, none of which is too long. Raises: SettingsError."""
    texts = block.texts("order_id")
    if max(map(len, texts.distinct)) > _ID_CHARACTERS_MAX:
        is_short = np.array([len(one) <= _ID_CHARACTERS_MAX for one in texts.distinct])
        expected = f"an ID of at most {_ID_CHARACTERS_MAX} characters"
        block.require(is_short[texts.codes], "order_id", expected)
        texts = Texts([one[:_ID_CHARACTERS_MAX] for one in texts.distinct], texts.codes)
    return dataclasses.replace(block, columns={"order_id": texts})
