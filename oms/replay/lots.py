"""Rounds recorded sizes to whole lots, and measures the error.

Called by the readers. Pure. A size is rounded to the nearest lot, and upward from a half. Resting
quantity keeps at least one lot, so that rounding changes no best price. No result depends on a
later row.
"""

from dataclasses import dataclass
from typing import Final

import numpy as np

from oms.replay.alarms import Alarm
from oms.replay.lobster import Kind, Messages
from oms.replay.scaling import FLOAT_ERROR, blocks_of
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask

ERROR_SHARE_MAX: Final = 0.05  # of the resting or the traded quantity
_GROUPS: Final = 31  # Orders are sorted in groups, which bounds the memory.
_STEPS: Final = 10**9  # in a lot; the open quantity of an order is summed in such steps
_NOISE: Final = 10**3  # steps that the errors of floats can leave of a filled order


@dataclass(slots=True)
class _Error:
    total: float = 0.0
    error: float = 0.0

    @property
    def share(self) -> float:
        return self.error / self.total if self.total else 0.0


class Rounding:
    """Rounds the sizes of one instrument. All arguments and results count lots."""

    def __init__(self, lot_text: str, lots_max: int) -> None:
        self._lot_text, self._lots_max = lot_text, lots_max
        self._rounded = self._capped = 0
        self._resting, self._traded = _Error(), _Error()

    def of_levels(self, sizes: Floats, is_trade: Mask) -> Integers:
        """The sizes of levels and trades. A trade of less than half a lot gets the size 0."""
        self._capped += int(np.count_nonzero(sizes > self._lots_max + 1))
        sizes = np.minimum(sizes, self._lots_max)
        lots = nearest_lots(sizes, is_resting=~is_trade)
        self._count(sizes, lots, is_trade)
        return lots

    def of_orders(self, messages: Messages, sizes: Floats) -> Integers:
        """The sizes of these messages. One that changes no whole lot gets the size 0.

        The open quantity of an order is rounded, so that its parts still add up to its size.
        `sizes` is overwritten where it exceeds the limit.
        """
        kinds, order_ids = messages["kind"].copy(), messages["order_id"]
        self._capped += int(np.count_nonzero((sizes > self._lots_max + 1) & (kinds == Kind.NEW)))
        np.minimum(sizes, self._lots_max, out=sizes)
        is_resting = (kinds == Kind.NEW) | (kinds == Kind.DELETE)
        lots, is_exact = np.empty(len(sizes), np.int64), True
        for block in blocks_of(len(sizes)):
            lots[block] = nearest_lots(sizes[block], is_resting=is_resting[block])
            is_exact &= not _is_changed(sizes[block], lots[block]).any()
        if is_exact:
            return lots
        groups, is_of_book = (order_ids % _GROUPS).astype(np.uint8), kinds <= Kind.EXECUTE
        for group in np.flatnonzero(np.bincount(groups[is_of_book])).tolist():
            rows = np.flatnonzero((groups == group) & is_of_book)
            rows = rows[np.argsort(order_ids[rows], kind="stable")]
            is_known, parts = _parts(order_ids[rows], kinds[rows], sizes[rows])
            lots[rows[is_known]] = parts[is_known]
        for block in blocks_of(len(sizes)):
            self._count(sizes[block], lots[block], kinds[block] >= Kind.EXECUTE)
        return lots

    def remarks(self) -> tuple[str, ...]:
        remarks = []
        if self._rounded:
            remarks.append(
                f"sizes rounded to the lot {self._lot_text}: {self._rounded:,}; the error is "
                f"{_percent(self._resting.share)} of the resting quantity and "
                f"{_percent(self._traded.share)} of the traded quantity"
            )
        if self._capped:
            remarks.append(
                f"sizes far from the market that were reduced to the engine's limit: "
                f"{self._capped:,}"
            )
        return tuple(remarks)

    def faults(self) -> tuple[str, ...]:
        share = max(self._resting.share, self._traded.share)
        if share <= ERROR_SHARE_MAX:
            return ()
        fault = (
            f"rounding to the lot {self._lot_text} changes the recorded sizes by {share:.0%}, so "
            "state a smaller lot"
        )
        return (Alarm.LOT.fault(fault),)

    def _count(self, sizes: Floats, lots: Integers, is_trade: Mask) -> None:
        changed = np.flatnonzero(_is_changed(sizes, lots))
        errors = np.abs(lots[changed] - sizes[changed])
        self._rounded += len(changed)
        for tally, rows in (self._traded, is_trade), (self._resting, ~is_trade):
            tally.total += float(sizes.sum(where=rows))
            tally.error += float(errors.sum(where=rows[changed]))


def nearest_lots(sizes: Floats, *, is_resting: Mask | bool) -> Integers:
    lots = (sizes * (1 + FLOAT_ERROR) + 0.5).astype(np.int64)
    return np.maximum(lots, (sizes > 0) & is_resting)


def _parts(order_ids: Integers, kinds: Integers, sizes: Floats) -> tuple[Mask, Integers]:
    """Which messages reduce an open order, and by how many lots. They are sorted by order."""
    is_new = kinds == Kind.NEW
    begins = is_new | np.append(True, order_ids[1:] != order_ids[:-1])
    first = np.flatnonzero(begins)[np.cumsum(begins) - 1]
    steps = np.rint(sizes * _STEPS).astype(np.int64)
    taken = np.cumsum(steps)  # It may wrap around, which leaves its differences right.
    after = steps[first] - (taken - taken[first])
    left = np.maximum((after + _STEPS // 2) // _STEPS, (after > _NOISE) | is_new)
    before = np.roll(left, 1)
    excess = np.maximum((_STEPS // 2 - after) // _STEPS, 0)  # executed beyond the displayed size
    parts = np.where(kinds == Kind.DELETE, before, before - left + excess)
    return is_new[first] & ~is_new & (before > 0), parts


def _is_changed(sizes: Floats, lots: Integers) -> Mask:
    return np.abs(lots - sizes) > sizes * (4 * FLOAT_ERROR)


def _percent(share: float) -> str:
    return "less than 0.0001%" if 0 < share < 1e-6 else f"{100 * share:.4g}%"
