"""Finds the times at which a symbol of a Databento file rolls to another contract.

Called by the readers of `mbo` and `mbp-10` with the records of one symbol, block by block. Pure.
A new instrument ID alone is no roll, because a stock can have another ID on each day.
"""

import re
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Mask

ROLL: Final = np.dtype([("time_ns", "<i8")])
RollTimes = npt.NDArray[np.void]  # of ROLL
_CONTINUOUS: Final = re.compile(r".+\.[cnv]\.\d+", re.IGNORECASE)
_CME: Final = "1"  # A contract of this publisher keeps its ID until it expires.


class Rolls:
    """A record without a time has the time 0, and takes effect with the next one that has one."""

    def __init__(self) -> None:
        self._times_ns: list[int] = []
        self._awaits_time = False
        self._latest_ns = 0

    def add(self, times_ns: Integers, has_new_id: Mask) -> None:
        for row in [0] * self._awaits_time + np.flatnonzero(has_new_id).tolist():
            has_time = times_ns[row:] > 0
            self._awaits_time = not has_time.any()
            if not self._awaits_time:
                end = row + int(has_time.argmax()) + 1
                self._times_ns.append(int(times_ns[:end].max(initial=self._latest_ns)))
        self._latest_ns = int(times_ns.max(initial=self._latest_ns))

    def times(self, symbol: str | None, publisher_id: str | None) -> RollTimes | None:
        times_ns = self._times_ns + [self._latest_ns] * self._awaits_time
        if not times_ns or not (publisher_id == _CME or _CONTINUOUS.fullmatch(symbol or "")):
            return None
        return np.array(times_ns, np.int64).view(ROLL)
