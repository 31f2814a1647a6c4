"""Keeps `mark_rows`, the prices at which the view `positions` values the present positions.

`projector.py` and `bridging.py` write these rows in the same transaction as the positions. A new
price therefore changes one row, however many accounts hold the instrument.
"""

from collections.abc import Iterable
from typing import Final

from oms._core.engine import Engine
from oms.messages.directory_parts import SETTINGS, RowSelection, counts_of
from oms.venue.history.standings import factors_of
from oms.venue.history.store import Row, into

_MARK: Final = into("mark_rows", 3)


class Marks:
    """The stored prices. At first, all of them count as changed."""

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self._stored: dict[int, Row] = {}
        self._noted = set(range(1, counts_of(engine.directory_part(SETTINGS)).instruments + 1))

    def note(self, instrument_ids: Iterable[int]) -> None:
        """Note that these instruments may have another price or unit of quantity."""
        self._noted.update(instrument_ids)

    def take_changes(self) -> tuple[str, list[Row]]:
        """Return the statement and the rows that the next commit must write."""
        changed: list[Row] = []
        if self._noted:
            for one in self._engine.directory_part(RowSelection(tuple(self._noted))).instruments:
                _, unit = factors_of((one.price_scale, one.quantity_scale))
                row = one.instrument_id, unit, one.last_price or one.reference_price
                if self._stored.get(one.instrument_id) != row:
                    self._stored[one.instrument_id] = row
                    changed.append(row)
            self._noted.clear()
        return _MARK, changed
