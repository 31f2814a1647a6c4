"""A fixed collection of random walks of one hour, from which `random_past.py` builds its prices.

Pure. The totals of each shape are known, so a long bar needs no work for each of its minutes. All
numbers are integers that are derived from SHAKE-128, so they are the same with every version of
Python and numpy. A change to this file would change the past of existing venues.
"""

from functools import cache
from hashlib import shake_128
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

HOUR_MINUTES: Final = 60
SHAPE_COUNT: Final = 4_096
_STEPS_PER_MINUTE: Final = 4
_MINUTE_ACTIVITIES: Final = (1, 1, 1, 1, 2, 2, 2, 3)

Integers = NDArray[np.int64]


class Columns(NamedTuple):
    """The fields of many bars. `value` is the sum of price times quantity."""

    open: Integers
    high: Integers
    low: Integers
    close: Integers
    qty: Integers
    value: Integers
    trade_count: Integers


class Shapes(NamedTuple):
    """Both tables have one row for each shape. A shape's prices start at 0."""

    minutes: Columns
    hours: Columns


def random_bytes(key: str, *shape: int) -> NDArray[np.uint8]:
    """Return an array of uniform bytes that depends only on the key."""
    digest = shake_128(key.encode()).digest(int(np.prod(shape)))
    return np.frombuffer(digest, np.uint8).reshape(shape)


@cache
def shapes() -> Shapes:
    """Return all shapes. The second half mirrors the first, so the walks have no drift."""
    size = (SHAPE_COUNT // 2, HOUR_MINUTES)
    choice, trades, lots = random_bytes("minutes", 3, *size).astype(np.int64)
    activity = np.array(_MINUTE_ACTIVITIES, np.int64)[choice % len(_MINUTE_ACTIVITIES)]
    up, down = (random_bytes("steps", 2, _STEPS_PER_MINUTE, *size) % 32).astype(np.int64)
    within = ((up - down) * activity).cumsum(axis=0)
    close = within[-1].cumsum(axis=1)
    first = close - within[-1]
    high = first + np.maximum(within.max(axis=0), 0)
    low = first + np.minimum(within.min(axis=0), 0)
    trade_count = activity + trades % 3
    qty = trade_count * (30 + lots // 2)
    value = qty * ((first + high + low + close) // 4)
    rising = (first, high, low, close, qty, value, trade_count)
    falling = (-first, -low, -high, -close, qty, -value, trade_count)
    minutes = Columns(*(np.concatenate(pair) for pair in zip(rising, falling, strict=True)))
    hours = Columns(
        open=minutes.open[:, 0].copy(),
        high=minutes.high.max(axis=1),
        low=minutes.low.min(axis=1),
        close=minutes.close[:, -1].copy(),
        qty=minutes.qty.sum(axis=1),
        value=minutes.value.sum(axis=1),
        trade_count=minutes.trade_count.sum(axis=1),
    )
    return Shapes(minutes, hours)
