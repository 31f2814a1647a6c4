"""Finds the periods in which the book of a Databento file is incomplete, according to the file.

Called by the readers of `mbo` and `mbp-10` with the records of one instrument, block by block.
Pure. A record without a time has the time 0 here, and takes effect with the next one that has one.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.alarms import Alarm
from oms.replay.disorder import NOTICEABLE_SHARE_MAX, moment_text
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Mask

# A gap begins at each row with an even index, and ends at the next row if there is one.
GAP_BOUND: Final = np.dtype([("time_ns", "<i8")])
GapBounds = npt.NDArray[np.void]  # of GAP_BOUND


class FlaggedGaps:
    """A gap lasts from the record before a flagged one until the whole book is stated again."""

    def __init__(self) -> None:
        self._bounds_ns: list[int] = []
        self._is_in_gap = False  # If it is false, the last gap may still await the time of its end.
        self._latest_ns = 0

    def add(self, times_ns: Integers, *, is_flagged: Mask, is_restated: Mask) -> None:
        if not (is_flagged.any() or len(self._bounds_ns) % 2):
            self._latest_ns = int(times_ns.max(initial=self._latest_ns))
            return
        latest_ns = np.maximum.accumulate(np.append(self._latest_ns, times_ns))
        marks = np.flatnonzero(is_flagged | is_restated)
        last_marks = np.searchsorted(marks, np.arange(len(times_ns)), "right")
        is_in_gap = np.append(self._is_in_gap, is_flagged[marks])[last_marks]
        rows = np.flatnonzero(is_in_gap | (times_ns > 0))
        states = np.append(len(self._bounds_ns) % 2 == 1, is_in_gap[rows])
        rows = rows[states[1:] != states[:-1]]
        bounds_ns = np.where(is_in_gap[rows], latest_ns[rows], latest_ns[rows + 1])
        self._bounds_ns += bounds_ns.tolist()
        self._is_in_gap, self._latest_ns = bool(is_in_gap[-1]), int(latest_ns[-1])

    def bounds(self) -> GapBounds | None:
        return np.array(self._bounds_ns, np.int64).view(GAP_BOUND) if self._bounds_ns else None

    def faults(self) -> tuple[str, ...]:
        if not self._bounds_ns:
            return ()
        first_ns = self._bounds_ns[0]
        start = f"after {moment_text(first_ns)} UTC" if first_ns else "from the start of the file"
        cause = "Databento has flagged a gap in the feed (F_MAYBE_BAD_BOOK)"
        return (Alarm.FLAGGED_GAP.fault(f"{cause}, so the book may be wrong {start}"),)


class FirstSnapshot:
    """A file of orders is incomplete until its first snapshot, or until its book is cleared."""

    def __init__(self, *, has_flags: bool) -> None:
        self._has_flags = has_flags
        self._is_found = False
        self._is_late = False  # whether a record about an order precedes it
        self.time_ns = 0  # 0: none is known

    def add(self, times_ns: Integers, *, is_snapshot: Mask, is_order: Mask) -> None:
        start = 0
        if not self._is_found:
            self._is_found = bool(is_snapshot.any())
            start = int(is_snapshot.argmax()) if self._is_found else len(times_ns)
            self._is_late |= bool(is_order[:start].any())
        if self._is_late and not self.time_ns and times_ns[start:].any():
            self.time_ns = int(times_ns[start + np.argmax(times_ns[start:] > 0)])

    def faults(self) -> tuple[str, ...]:
        if not self._is_late:
            return ()
        until = f" until {moment_text(self.time_ns)} UTC" if self.time_ns else ""
        if not self._has_flags:
            text = (
                "the column `flags` is missing, so an opening snapshot cannot be recognized, and "
                f"older orders may be missing{until}; export the data with that column"
            )
            return (Alarm.NO_SNAPSHOT.fault(text),)
        cause = "the file begins without a snapshot or a cleared book"
        text = f"{cause}, so older orders are missing{until}; request the data from 00:00 UTC"
        return (Alarm.NO_SNAPSHOT.fault(text),)


class UntimedRecords:
    """Counts the records without a time. A snapshot and a clear need none."""

    def __init__(self) -> None:
        self._count = 0
        self._total = 0

    def add(self, times_ns: Integers, *, is_snapshot: Mask) -> None:
        self._count += int(np.count_nonzero((times_ns == 0) & ~is_snapshot))
        self._total += len(times_ns) - int(np.count_nonzero(is_snapshot))

    def remarks(self) -> tuple[str, ...]:
        return (self._text(),) if self._count and not self.faults() else ()

    def faults(self) -> tuple[str, ...]:
        is_frequent = self._count > NOTICEABLE_SHARE_MAX * self._total
        return (Alarm.MISSING_TIMES.fault(self._text()),) if is_frequent else ()

    def _text(self) -> str:
        return (
            f"records whose ts_event is undefined or 0: {self._count:,}; each is replayed at the "
            "time of the next message"
        )
