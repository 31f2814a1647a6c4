"""Reads single orders by their IDs, with their former client order IDs and their changes.

An order's `first_seq` is its first event, which identifies the order across replaces.
"""

import sqlite3
from collections.abc import Iterator
from typing import Final, NamedTuple

from msgspec import json

from oms.messages.order import StoredOrder
from oms.venue.history.standings import COLUMNS, standing_of

_BY_NUMBER: Final = f"""
WITH numbers AS (SELECT value AS order_id FROM json_each(?))
SELECT {COLUMNS} FROM order_rows AS o JOIN kinds AS k USING (kind) WHERE first_seq IN (
  SELECT first_seq FROM order_rows JOIN numbers USING (order_id)
  UNION SELECT first_seq FROM event_rows JOIN numbers USING (order_id)
    WHERE what IN ('ACCEPTED', 'REPLACED')
) AND k.status <> 'UNKNOWN'
"""  # noqa: S608 - no value is in it
_FORMER_ID: Final = """
SELECT client_order_id FROM former_id_rows WHERE first_seq = ? AND event_seq > ?
ORDER BY event_seq LIMIT 1
"""
_ORDER: Final = "SELECT first_seq FROM order_rows WHERE order_id = ?"
_EVENTS: Final = """
SELECT what, reason, time_ns, price_e4, open_e4, explanation FROM order_events
WHERE first_seq = ? AND event_seq < ?
  AND what IN ('ACCEPTED', 'REPLACED', 'RESTATED', 'EXECUTED', 'CANCELED')
ORDER BY event_seq
"""
_LAST_ENTRY: Final = """
SELECT time_ns FROM order_events
WHERE first_seq = ? AND event_seq <= ? AND what IN ('ACCEPTED', 'REPLACED')
ORDER BY event_seq DESC LIMIT 1
"""


class OrderChange(NamedTuple):
    """An event that has set an order's price, quantity or attributes."""

    what: str
    reason: str
    time_ns: int
    price_e4: int
    open_e4: int
    explanation: str


def by_ids(db: sqlite3.Connection, order_ids: list[int]) -> list[StoredOrder]:
    """The orders that have these IDs, or had them before a replace."""
    rows = db.execute(_BY_NUMBER, (json.encode(order_ids).decode(),)).fetchall()
    return [standing_of(*row) for row in rows]


def former_ids(db: sqlite3.Connection, fills: list[tuple[int, int]]) -> dict[int, str]:
    """The client order IDs at the time of fills, by `first_seq`, unless an order still has its ID.

    Each fill is given as its order's `first_seq` and its own event.
    """
    return {
        first_seq: client_order_id
        for first_seq, fill_seq in fills
        for (client_order_id,) in db.execute(_FORMER_ID, (first_seq, fill_seq))
    }


def first_seq_of(db: sqlite3.Connection, order_id: int) -> int | None:
    """As a subquery of the two queries below, this lookup would cause a full scan."""
    row = db.execute(_ORDER, (order_id,)).fetchone()
    return None if row is None else int(row[0])


def changes(db: sqlite3.Connection, first_seq: int, *, before_seq: int) -> Iterator[OrderChange]:
    """The changes of an order before an event, oldest first."""
    return map(OrderChange._make, db.execute(_EVENTS, (first_seq, before_seq)))


def last_entry_ns(db: sqlite3.Connection, first_seq: int, *, until_seq: int) -> int | None:
    """The time of an order's entry or last replace, up to an event."""
    row = db.execute(_LAST_ENTRY, (first_seq, until_seq)).fetchone()
    return None if row is None else int(row[0])
