"""Applies the events of unusual orders one by one, with the code that the database uses.

These are rejected, linked, pegged, stop and iceberg orders, and those that are restated, or have
parties or a busted trade. An ordinary order moves here in the piece with its first unusual event.
"""

from collections.abc import Iterable
from typing import Final

import numpy as np

from oms.bounds import EVENT_BYTES
from oms.messages import words
from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.order import EXECUTED
from oms.venue.history.export.pieces import Piece
from oms.venue.history.export.rows import FROM_ORDER, ORDER, Texts, identity_of, record_of, row_of
from oms.venue.history.export.spill import Rows
from oms.venue.history.writing.names import NO_SCALES
from oms.venue.history.writing.order_rows import OrderRow, OrderRows, bust

_HEAD: Final = pick("kind", "event_seq", "instrument_id")
_REJECTED: Final = int(EventKind.ORDER_REJECTED)


class GeneralOrders:
    """The unusual orders that are live."""

    def __init__(self, texts: Texts) -> None:
        self._texts = texts
        # The fields of FROM_ORDER for the last piece's fills, by their event_seq.
        self._identities: dict[int, tuple[int | bytes, ...]] = {}
        self._live: dict[int, OrderRow] = {}  # By first_seq.

    def apply(
        self, piece: Piece, earlier: Rows, events: Iterable[tuple[int, int]], busts: dict[int, int]
    ) -> Rows:
        """Apply some events of a piece, and return the records of their orders.

        `earlier` has those of the orders that were entered before the piece. `events` has the place
        and the day of each event, and `busts` has the order's first_seq by the place of a bust.
        """
        live, texts = self._live, self._texts
        rows = {
            first_seq: live.pop(first_seq) if first_seq in live else row_of(record, texts)
            for first_seq, record in zip(earlier["first_seq"].tolist(), earlier, strict=True)
        }
        orders = OrderRows([row for row in rows.values() if not row.order.is_over])
        data, splits = piece.events, piece.splits[::-1]

        def apply_split() -> None:
            split = splits.pop()
            for one in orders:
                if one.order.instrument_id == split.instrument_id:
                    one.split(split.ratio)

        for place, day in events:
            offset = place * EVENT_BYTES
            kind, event_seq, instrument_id = _HEAD.unpack_from(data, offset)
            while splits and splits[-1].event_seq < event_seq:
                apply_split()
            if place in busts:
                bust(rows[busts[place]], data, offset)
                continue
            event, row = orders.apply(data, offset, piece.scales.get(instrument_id, NO_SCALES), day)
            if row is not None and kind == EXECUTED:
                self._identities[event_seq] = identity_of(row, self._texts)
            if row is not None and row.order.first_seq == event_seq:
                rows[event_seq] = row
                if kind == _REJECTED:
                    row.order.reason = words.REPORTED_REFUSALS[event.reason]
        while splits:
            apply_split()
        self._live.update((row.order.first_seq, row) for row in orders)
        return np.array([record_of(row, self._texts) for row in rows.values()], ORDER)

    def identify(self, fills: Rows) -> None:
        """Set the IDs and parties in those of the last piece's fills that belong to its orders."""
        places = np.searchsorted(fills["event_seq"], list(self._identities))
        for nth, name in enumerate(FROM_ORDER):
            fills[name][places] = [identity[nth] for identity in self._identities.values()]
        self._identities.clear()
