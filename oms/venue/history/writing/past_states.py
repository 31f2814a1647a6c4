"""Writes the rows of changed orders, and keeps the row that each had before a later day changed it.

Called by `projector.py` and `bridging.py`. The reports of a finished day read the kept rows
(`as_of.py`). Every start of a day restates all open orders, which alone causes no copy. An order
therefore has at most one kept row for each day on which something else happened to it.
"""

from collections.abc import Iterator
from itertools import batched
from operator import itemgetter
from typing import Final

from oms.venue.history.store import ADD_TO_SUM, ROWS_PER_STATEMENT, Row, Statement, sums_of_rows
from oms.venue.history.writing.order_rows import EVENT, NOT_STORED, ORDER, Kinds, OrderRow, terms_in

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
# SQLite rewrites each index that has an assigned column, so a fill or cancel assigns only these.
_PROGRESS: Final = """
UPDATE order_rows SET kind = ?, filled_e4 = ?, canceled_e4 = ?, open_e4 = ?, value_e4 = ?,
  fee_e4 = ?, last_seq = ?, last_place = ?
WHERE first_seq = ?
"""
_progress_in: Final = itemgetter(9, 11, 12, 13, 15, 16, 18, 19, 0)
_CHANGE: Final = """
UPDATE order_rows SET order_id = ?2, session_id = ?7, user_ref_num = ?8, client_order_id = ?9,
  kind = ?10, price_e4 = ?11, filled_e4 = ?12, canceled_e4 = ?13, open_e4 = ?14, busted_e4 = ?15,
  value_e4 = ?16, fee_e4 = ?17, entered_seq = ?18, last_seq = ?19, last_place = ?20,
  fee_account_id = ?21, public_id = ?22
WHERE first_seq = ?1
"""


def order_statements(
    orders: dict[int, OrderRow], kinds: Kinds, *, day: int, day_seq: int
) -> Iterator[Statement]:
    """Empty `orders`, which has the changed orders by first_seq, and yield their statements.

    Call this at the end of each day and transaction. `day_seq` is the first event of the day. The
    statements must follow those that write the events. They also keep the checksum of
    `order_rows`, for which each order remembers that of its stored row.

    The rows are made in small groups, which stay in the CPU's cache until they are written. In the
    sequence of their keys, they change each page of the table once.
    """
    added = 0
    for keys in batched(sorted(orders), ROWS_PER_STATEMENT, strict=False):
        events: list[Row] = []
        new: list[Row] = []
        progressed: list[Row] = []
        changed: list[Row] = []
        earlier: list[Row] = []
        some = list(map(orders.pop, keys))
        rows = [order.columns(kinds, events) for order in some]
        for first_seq, order, row, row_sum in zip(
            keys, some, rows, sums_of_rows(rows), strict=True
        ):
            former_sum, terms = order.stored_sum, hash(terms_in(row))
            if former_sum == NOT_STORED:
                new.append(row)
                added += row_sum
            else:
                if terms == order.stored_terms:
                    progressed.append(_progress_in(row))
                else:
                    changed.append(row)
                if first_seq < day_seq:
                    earlier.append((*row, day))
                added += row_sum - former_sum
            order.stored_sum, order.stored_terms = row_sum, terms
        yield from kinds.take_statements()
        yield EVENT, events
        yield _KEEP, earlier
        yield _OVERNIGHT, [(row[0], day) for row in earlier]
        yield _PROGRESS, progressed
        yield _CHANGE, changed
        yield ORDER, new
    yield ADD_TO_SUM, [(added, "order_rows")] if added else []
