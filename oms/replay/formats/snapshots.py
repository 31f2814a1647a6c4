"""Finds where each snapshot begins and ends in a table of level updates.

Called by `level_tables.py`. Pure. Some exchanges send nothing but snapshots, and others spread one
snapshot over several messages, so consecutive snapshot rows can belong to one or to many. A message
continues a snapshot only if it adds the missing side, or deeper levels with the same exchange time.
"""

from typing import Final, NamedTuple

import numpy as np

from oms.replay.lobster import NS
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask

PARTS_WITHIN_NS: Final = NS  # between the arrivals of the messages of one snapshot


class _Part(NamedTuple):
    """Consecutive snapshot rows with equal times. The prices of a missing side are infinite."""

    start: int
    stop: int
    time_ns: int
    arrived_ns: int
    best_bid: float
    worst_bid: float
    best_ask: float
    worst_ask: float

    @property
    def sides(self) -> tuple[bool, bool]:
        return self.best_bid > -np.inf, self.best_ask < np.inf


def snapshot_rows(
    is_snapshot: Mask, times_ns: Integers, arrived_ns: Integers | None, is_bid: Mask, prices: Floats
) -> list[range]:
    """The rows of each snapshot. Without times of arrival, each time has its own snapshot."""
    differs = (is_snapshot[1:] != is_snapshot[:-1]) | (
        is_snapshot[1:] & (times_ns[1:] != times_ns[:-1])
    )
    if arrived_ns is not None:
        differs |= is_snapshot[1:] & (arrived_ns[1:] != arrived_ns[:-1])
    starts = np.flatnonzero(is_snapshot & np.append(True, differs))
    stops = np.flatnonzero(is_snapshot & np.append(differs, True)) + 1
    if arrived_ns is None or not (starts[1:] == stops[:-1]).any():
        return list(map(range, starts.tolist(), stops.tolist(), strict=True))
    bids, asks = is_snapshot & is_bid, is_snapshot & ~is_bid
    columns = (
        starts, stops, times_ns[starts], arrived_ns[starts],
        np.maximum.reduceat(np.where(bids, prices, -np.inf), starts),
        np.minimum.reduceat(np.where(bids, prices, np.inf), starts),
        np.minimum.reduceat(np.where(asks, prices, np.inf), starts),
        np.maximum.reduceat(np.where(asks, prices, -np.inf), starts),
    )  # fmt: skip
    parts = map(_Part, *(column.tolist() for column in columns), strict=True)
    found, snapshot = [], next(parts)
    for part in parts:
        if _continues(snapshot, part):
            snapshot = _joined(snapshot, part)
        else:
            found.append(range(snapshot.start, snapshot.stop))
            snapshot = part
    return [*found, range(snapshot.start, snapshot.stop)]


def _continues(snapshot: _Part, part: _Part) -> bool:
    if part.start != snapshot.stop or part.arrived_ns - snapshot.arrived_ns >= PARTS_WITHIN_NS:
        return False
    is_deeper = part.best_bid < snapshot.worst_bid and part.best_ask > snapshot.worst_ask
    if part.arrived_ns == snapshot.arrived_ns:  # Each level of a message may have its own time.
        return is_deeper or not all(snapshot.sides + part.sides)
    if part.time_ns == snapshot.time_ns:
        return is_deeper
    return part.sides != snapshot.sides and part.sides == snapshot.sides[::-1]


def _joined(snapshot: _Part, part: _Part) -> _Part:
    return part._replace(
        start=snapshot.start,
        best_bid=max(snapshot.best_bid, part.best_bid),
        worst_bid=min(snapshot.worst_bid, part.worst_bid),
        best_ask=min(snapshot.best_ask, part.best_ask),
        worst_ask=max(snapshot.worst_ask, part.worst_ask),
    )
