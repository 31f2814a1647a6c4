"""Writes the rows of changed orders, and keeps the row that each had before a later day changed it.

Called by `projector.py` and `gap_orders.py`. The reports of a finished day read the kept rows
(`as_of.py`). Every start of a day restates all open orders, which alone causes no copy. An order
therefore has at most one kept row for each day on which something else happened to it.
"""

from typing import Final

from oms.history.order_rows import CHANGED_ORDER, ORDER
from oms.history.store import Row

Statements = list[tuple[str, list[Row]]]

# The parameters are the new row and the day. A row is not kept if a report can derive it from the
# new one. The time of its last event must then be in the row itself, or in `event_rows`.
_KEEP: Final = """
INSERT OR IGNORE INTO former_order_rows SELECT *, ?23 FROM order_rows AS o
WHERE first_seq = ?1 AND NOT (
  (order_id, session_id, client_order_id, price_e4, filled_e4, canceled_e4, open_e4, busted_e4,
    value_e4, entered_seq) IS (?2, ?7, ?9, ?11, ?12, ?13, ?14, ?15, ?16, ?18)
  AND (kind = ?10 OR (SELECT standing FROM kinds WHERE kind = o.kind)
    = (SELECT standing FROM kinds WHERE kind = ?10))
  AND (last_seq = first_seq
    OR EXISTS (SELECT 1 FROM event_rows WHERE first_seq = ?1 AND event_seq = o.last_seq))
)
"""
_OVERNIGHT: Final = """
INSERT OR IGNORE INTO overnight_rows SELECT changed_day, first_seq, account_id, instrument_id
FROM former_order_rows WHERE first_seq = ? AND changed_day = ?
"""


class OrderWrites:
    """The statements for the orders of one transaction, in which any number of days can end.

    They must follow those that write the kinds and the events.
    """

    def __init__(self, stored_seq: int) -> None:
        self.statements: Statements = []
        self._stored_seq = stored_seq
        self._written: dict[int, Row] = {}

    def add(self, changed: dict[int, Row], *, day: int, day_seq: int) -> None:
        """Call this at the end of a day and of the transaction, with the rows that the transaction
        has changed so far, by their first_seq. `day_seq` is the first event of the day.
        """
        written, self._written = self._written, changed
        new: list[Row] = []
        stored: list[Row] = []
        earlier: list[Row] = []
        for first_seq, row in changed.items():
            if first_seq > self._stored_seq and first_seq not in written:
                new.append(row)
            elif row != written.get(first_seq):
                stored.append(row)
                if first_seq < day_seq:
                    earlier.append((*row, day))
        self.statements += [
            (_KEEP, earlier),
            (_OVERNIGHT, [(row[0], day) for row in earlier]),
            (CHANGED_ORDER, stored),
            (ORDER, new),
        ]
