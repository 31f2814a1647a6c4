"""Finds when an account was created, and when its balances last changed."""

import sqlite3
from typing import Final

_CREATED: Final = """
SELECT time_ns FROM admin
WHERE command = 'ADD_ACCOUNT' AND result = 'APPLIED' AND json_extract(fields, '$.account_id') = ?
ORDER BY log_index LIMIT 1
"""
_LAST_MOVEMENT: Final = """
SELECT time_ns FROM move_rows WHERE account_id = ? ORDER BY log_index DESC LIMIT 1
"""
_LAST_ORDER_EVENT: Final = """
SELECT time_ns FROM entries WHERE event_seq = (
  SELECT max(last_seq - last_place) FROM order_rows WHERE account_id = ? AND order_id > 0
)
"""


def created_ns(db: sqlite3.Connection, account_id: int) -> int | None:
    row = db.execute(_CREATED, (account_id,)).fetchone()
    return None if row is None else int(row[0])


def last_change_ns(db: sqlite3.Connection, account_id: int, *, with_orders: bool) -> int:
    """The time of the last movement or, `with_orders`, event of an order. The default is 0."""
    queries = (_LAST_MOVEMENT, _LAST_ORDER_EVENT) if with_orders else (_LAST_MOVEMENT,)
    times_ns: list[int] = [row[0] for one in queries for row in db.execute(one, (account_id,))]
    return max(times_ns, default=0)
