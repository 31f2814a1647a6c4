"""instrument_id <-> symbol and which accounts there are, as the engine has them.

Called by egress and requests. Instruments are only added and keep their symbol, so what was read
once stays true; a miss reads the instruments that were added since.
"""

from oms.messages.directory_parts import SETTINGS, RowSelection, counts_of
from oms.venue.node.engine import Engine


class Symbols:
    """A cache of the engine's directory that is right whenever it answers."""

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self.known: dict[int, str] = {}  # `symbol` adds the instruments that it lacks.
        self._ids: dict[str, int] = {}
        self._read_at = -1  # engine.applied_index at the last reading

    def _refresh(self) -> None:
        if self._engine.applied_index == self._read_at:
            return
        self._read_at = self._engine.applied_index
        count = counts_of(self._engine.directory_part(SETTINGS)).instruments
        added = RowSelection(instrument_ids=tuple(range(len(self.known) + 1, count + 1)))
        for instrument in self._engine.directory_part(added).instruments:
            self.known[instrument.instrument_id] = instrument.symbol
            self._ids[instrument.symbol] = instrument.instrument_id

    def last_number(self, *, account_id: int = 0, instrument_id: int = 0) -> int:
        """The last number of an account's topic, or an instrument's, also of events not kept."""
        return self._engine.topic_seq(account_id, instrument_id)

    def symbol(self, instrument_id: int) -> str:
        """An instrument's symbol; empty: there is no such instrument."""
        symbol = self.known.get(instrument_id)
        if symbol is None and instrument_id:
            self._refresh()
            symbol = self.known.get(instrument_id)
        return symbol or ""

    def instrument_id(self, symbol: str) -> int:
        """The id of the instrument with that symbol; 0: there is none."""
        instrument_id = self._ids.get(symbol)
        if instrument_id is None:
            self._refresh()
            instrument_id = self._ids.get(symbol)
        return instrument_id or 0
