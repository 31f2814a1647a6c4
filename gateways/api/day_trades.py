"""Counts an account's day trades, which Alpaca's dialect reports. Pure.

A day trade is a position that is opened or increased, and then reduced on the same trading day.
Further reductions belong to the same day trade until the position is increased again.
"""

from collections.abc import Mapping, Reversible

from oms.gateways.api.order_states import Fill
from oms.messages.enums import Side


class DayTrades:
    """The day trades of one trading day."""

    def __init__(self) -> None:
        self.count = 0
        self._increased: set[int] = set()  # The instruments whose next reduction is a day trade.
        self._counted_seq = 0

    def add(self, instrument_id: int, change: int, position: int) -> None:
        """Count a fill. `change` is negative for a sale, and `position` is the one after it."""
        is_reduction = (position - change) * change < 0
        if is_reduction and instrument_id in self._increased:
            self._increased.remove(instrument_id)
            self.count += 1
        if position * change > 0:  # A fill that reverses the position does both.
            self._increased.add(instrument_id)

    def add_recent(
        self, fills: Reversible[Fill], positions: Mapping[int, int], seqs: range, after_ns: int
    ) -> None:
        """Count those fills in `seqs` and after that time that were not counted before.

        `positions` has the positions at the end of `seqs`, by instrument ID.
        """
        first_seq, remaining = max(seqs.start, self._counted_seq + 1), dict(positions)
        newest_first = []
        for fill in reversed(fills):
            event = fill.event
            if event.event_seq < first_seq or event.timestamp_ns <= after_ns:
                break
            if event.event_seq in seqs and not fill.is_busted:
                change = event.qty if event.side == Side.BUY else -event.qty
                position = remaining.get(event.instrument_id, 0)
                newest_first.append((event.instrument_id, change, position))
                remaining[event.instrument_id] = position - change
        for instrument_id, change, position in reversed(newest_first):
            self.add(instrument_id, change, position)
        self._counted_seq = max(self._counted_seq, seqs.stop - 1)
