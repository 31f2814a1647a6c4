"""Maps a table with the columns of a LOBSTER message file to messages.

Called by `conversions.py`. Pure. A block of numbers is converted at once. Any other block is read
cell by cell, which accepts more forms and names an invalid cell. `lobster.py` has the rules.
"""

from collections import defaultdict
from collections.abc import Sequence
from typing import Final

import numpy as np

from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.lobster import COLUMNS, MESSAGE, Messages, WrongCell, from_cells, parse_cells
from oms.replay.tables.columns import CellType, Texts
from oms.replay.tables.instruments import Selection
from oms.replay.tables.table import Block, Table
from oms.replay.time_span import TimeSpan

_TYPES: Final = dict.fromkeys(COLUMNS, CellType.INTEGER) | {"time": CellType.FLOAT}


def has_columns(names: Sequence[str]) -> bool:
    """Whether `layout.py` has named the columns. No other name contains a space."""
    return set(COLUMNS) <= set(names)


def read_messages(table: Table, symbol: str | None) -> Converted:
    """The messages of one instrument. Raises: SettingsError."""
    selection = Selection(table, [symbol], may_rename=True)
    found: dict[str, Blocks] = {}
    spans = defaultdict[str, TimeSpan](TimeSpan)
    for name, block in selection.blocks(_TYPES):
        messages = _at_once(block)
        if messages is None:
            messages = _cell_by_cell(block)
        spans[name].add(block, messages["time_ns"])
        found.setdefault(name, Blocks(table.name)).add(messages)
    (name,) = selection.chosen()
    messages = found.get(name, Blocks(table.name)).joined()
    return Converted(messages, selection.symbol(name), skipped=selection.skipped("messages"))


def _at_once(block: Block) -> Messages | None:
    if any(isinstance(block.columns[column], Texts) for column in COLUMNS):
        return None
    times, *others = map(block.cells, COLUMNS)
    if times.dtype != np.float64 or not all(np.can_cast(one.dtype, np.int64) for one in others):
        return None
    return from_cells(
        times.astype(np.float64), [one.astype(np.int64, copy=False) for one in others]
    )


def _cell_by_cell(block: Block) -> Messages:
    rows = []
    for row in range(len(block)):
        try:
            rows.append(parse_cells(block.written(row, COLUMNS)))
        except WrongCell as error:
            raise block.wrong(row, COLUMNS[error.column], error.expected) from error
    return np.array(rows, MESSAGE)
