"""Counts an account's day trades, which Alpaca's dialect reports. Pure.

A day trade is a position that is opened or increased, and then reduced on the same trading day.
Further reductions belong to the same day trade until the position is increased again.
"""

from collections.abc import Mapping, Reversible

from oms.gateways.api.orders.order_states import Fill
from oms.messages.enums import Side


class DayTrades:
    """The day trades of one trading day."""

    def __init__(self) -> None:
        self.count = 0
        self._increased: set[int] = set()  # The instruments whose next reduction is a day trade.
        self._counted_seq = 0
        self._positions: Mapping[int, int] | None = None  # As of `_counted_seq`.

    def add(self, instrument_id: int, change: int, position: int) -> None:
        """Count a fill. `change` is negative for a sale, and `position` is the one after it."""
        is_reduction = (position - change) * change < 0
        if is_reduction and instrument_id in self._increased:
            self._increased.remove(instrument_id)
            self.count += 1
        if position * change > 0:  # A fill that reverses the position does both.
            self._increased.add(instrument_id)

    def continue_from(self, seq: int, positions: Mapping[int, int]) -> None:
        """Record that all fills up to this event are counted, and the positions after it."""
        self._counted_seq, self._positions = seq, positions

    def add_recent(
        self, fills: Reversible[Fill], positions: Mapping[int, int], seqs: range, after_ns: int
    ) -> bool:
        """Count those fills in `seqs` and after that time that were not counted before.

        `positions` has the positions at the end of `seqs`, by instrument ID. Returns whether the
        fills are certain to be counted correctly. They are not if a position may have changed in
        another way since the last call, such as by a split, a deposit or a change of scales.
        """
        if seqs.stop <= self._counted_seq:
            return True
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
        before = self._positions
        self.continue_from(seqs.stop - 1, positions)
        return all(
            before is not None and before.get(one, 0) == remaining[one] for one, *_ in newest_first
        )
