"""Marks the temporary venue of `oms drill`, whose HTTP gateway differs from a test venue's.

The drill writes the mark once, before its first reset. The gateway then hides the trades of earlier
scenarios, and with `--stocks` it imitates a stock broker (docs/reference/drill-venue.md, Stocks).
"""

from pathlib import Path
from typing import Final

import msgspec

from oms.runtime.atomic_files import Sync, write_whole

_FILE: Final = "drill.json"


class DrillMark(msgspec.Struct, frozen=True):
    """The content of the mark."""

    began_ns: int  # Every scenario sees the trades up to this time of the log.
    has_stocks: bool = False
    credit: int = 0  # Alpaca's account reports this many dollars of its cash as a loan.


def write(data: Path, mark: DrillMark) -> None:
    write_whole(data / _FILE, msgspec.json.encode(mark), sync=Sync.NOTHING)


class MarkReader:
    """Looks for the mark until it exists, because a gateway starts before it is written."""

    def __init__(self, data: Path) -> None:
        self._path = data / _FILE
        self._mark: DrillMark | None = None

    def read(self) -> DrillMark | None:
        if self._mark is None and self._path.exists():
            self._mark = msgspec.json.decode(self._path.read_bytes(), type=DrillMark)
        return self._mark
