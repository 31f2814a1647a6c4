"""Finds the trades that a Tardis file lists again, as after an exchange has resent them. Pure.

An ID alone is not enough, because an exchange may give one ID to all fills of an order.
"""

from typing import Final

import numpy as np

from oms.replay.level_changes import Changes
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import Mask
from oms.replay.tables.table import MISSING, Block

_NO_ID: Final = (*MISSING, "NaN", "None", "NULL", "<NA>", "0", "0.0")
_EXACT_FLOAT_END: Final = 2.0**53


def id_keys(block: Block) -> Integers:
    """A hash of each row's `id`, or 0 if the row has no reliable ID."""
    ids = block.texts("id")
    keys = np.fromiter(map(hash, ids.distinct), np.int64, len(ids.distinct))[ids.codes]
    keys[np.isin(keys, [hash(text) for text in _NO_ID])] = 0
    cells = block.columns["id"]
    if isinstance(cells, np.ndarray) and cells.dtype.kind == "f":
        keys[cells.astype(np.float64) >= _EXACT_FLOAT_END] = 0  # These have lost digits.
    return keys


def is_repeated(trades: Changes, keys: Integers) -> Mask:
    """Whether an earlier row has the same ID, time, side, price and size."""
    repeats = np.zeros(len(trades), bool)
    if np.diff(np.sort(keys[keys != 0])).all():
        return repeats  # Usually no ID occurs twice, which is faster to check.
    columns = [*(trades[name] for name in ("size", "price", "direction", "time_ns")), keys]
    order = np.lexsort(columns)
    later, earlier = order[1:], order[:-1]
    is_equal = keys[later] != 0
    for column in columns:
        is_equal &= column[later] == column[earlier]
    repeats[later[is_equal]] = True
    return repeats
