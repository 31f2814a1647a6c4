"""Reads a page of an account's orders or executions on one trading day.

Most queries follow an index from the cursor, so that a page does not sort the whole day. The order
and the cursors are the same as for the rows that a gateway keeps.
"""

import sqlite3
from typing import Final, NamedTuple

from oms.venue.history.standings import COLUMNS, OrderRow

_NEARBY_IDS: Final = 64  # `nearby_orders` examines this many order IDs for each row of a page.
_DAY: Final = "(SELECT max(day) FROM days WHERE trading_date = :date)"
_EXECUTIONS: Final = f"""
SELECT f.event_seq, f.match_id, k.side, coalesce(former.order_id, o.order_id) AS order_id,
  coalesce(former.client_order_id, o.client_order_id) AS client_order_id, a.account, i.symbol,
  f.quantity_e4, f.price_e4, f.fee_e4, k.liquidity, e.time_ns, f.busted_seq
FROM fill_rows AS f CROSS JOIN kinds AS k ON k.kind = f.kind
  CROSS JOIN entries AS e ON e.event_seq = f.event_seq - f.place
  CROSS JOIN order_rows AS o ON o.first_seq = f.first_seq
  CROSS JOIN accounts AS a ON a.account_id = f.account_id
  CROSS JOIN instruments AS i ON i.instrument_id = f.instrument_id
  LEFT JOIN former_id_rows AS former ON former.first_seq = f.first_seq
    AND former.event_seq = (
      SELECT min(event_seq) FROM former_id_rows
      WHERE first_seq = f.first_seq AND event_seq > f.event_seq
    )
WHERE f.account_id = :account_id AND f.day = {_DAY} AND e.time_ns >= :since_ns
  AND :instrument_id IN (0, f.instrument_id) AND (NOT :cutoff_seq OR f.event_seq <= :cutoff_seq)
"""  # noqa: S608 - The query contains no value.
_ORDERS: Final = f"""
SELECT {{columns}} FROM order_rows AS o INDEXED BY {{index}} CROSS JOIN kinds AS k USING (kind)
WHERE o.account_id = :account_id AND o.day = {_DAY} AND +o.order_id > 0 AND k.status <> 'UNKNOWN'
  AND :instrument_id IN (0, o.instrument_id) AND (:is_open IS NULL OR :is_open = (o.open_e4 > 0))
  AND (NOT :since_ns OR :since_ns <= (
    SELECT time_ns FROM entries WHERE event_seq = o.first_seq - o.place
  ))
"""  # noqa: S608 - The query contains no value.
_SELECTED_ORDERS: Final = f"""
SELECT {COLUMNS} FROM order_rows AS o CROSS JOIN kinds AS k USING (kind)
WHERE o.first_seq IN ({{selection}}) ORDER BY +o.order_id {{direction}}
"""  # noqa: S608 - The query contains no value.
# This is the ID before that with which the account's first order of the day was accepted.
_ID_BEFORE_DAY: Final = f"""(
  SELECT coalesce((
    SELECT min(order_id) FROM event_rows WHERE first_seq = earliest.first_seq AND order_id > 0
  ), order_id) - 1
  FROM order_rows AS earliest WHERE account_id = :account_id AND day = {_DAY} AND +order_id > 0
  ORDER BY first_seq LIMIT 1
)"""  # noqa: S608 - The query contains no value.
# The database can be ahead of the gateway, which still has the orders that ended in between.
_IS_DROPPED: Final = """
  AND o.open_e4 = 0 AND o.first_seq <= :cutoff_seq
  AND (o.last_seq <= :gateway_seq OR o.busted_e4 > 0)
"""


class DayQuery(NamedTuple):
    """A query. Shape: the date as yyyymmdd, ids (instrument 0: all), the cursor, how many rows."""

    date: int
    account_id: int
    instrument_id: int
    cursor: int
    limit: int
    is_newest_first: bool = False
    is_open: bool | None = None  # only open or only closed orders; None: both
    since_ns: int = 0
    # Only a query for today's rows has the gateway's cutoff and its last event.
    cutoff_seq: int = 0
    gateway_seq: int = 0


class ExecutionRow(NamedTuple):
    """A fill, with the IDs that its order had then, as in the gateway."""

    event_seq: int
    match_id: int
    side: str
    order_id: int
    client_order_id: str
    account: str
    symbol: str
    quantity_e4: int
    price_e4: int
    fee_e4: int
    liquidity: str
    time_ns: int
    busted_seq: int | None


def executions(db: sqlite3.Connection, wanted: DayQuery) -> list[ExecutionRow]:
    query = _EXECUTIONS + _page("f.event_seq", is_newest_first=wanted.is_newest_first)
    return list(map(ExecutionRow._make, db.execute(query, wanted._asdict())))


def past_orders(db: sqlite3.Connection, wanted: DayQuery) -> list[OrderRow]:
    """Sort the account's day, because a replace over OUCH can give an order any later ID."""
    page = _page("o.order_id", is_newest_first=wanted.is_newest_first)
    selection = _ORDERS.format(columns="o.first_seq", index="orders_of_account") + page
    direction = "DESC" if wanted.is_newest_first else "ASC"
    query = _SELECTED_ORDERS.format(selection=selection, direction=direction)
    return db.execute(query, wanted._asdict()).fetchall()


def nearby_orders(db: sqlite3.Connection, wanted: DayQuery) -> list[OrderRow]:
    """Select the first rows of `past_orders` without sorting, from the IDs next to the cursor."""
    reach = f"{_NEARBY_IDS} * :limit"
    if wanted.is_newest_first:
        page = f"BETWEEN :cursor - {reach} AND :cursor - 1 ORDER BY o.order_id DESC"
    else:
        page = f"BETWEEN :cursor + 1 AND :cursor + {reach} ORDER BY o.order_id"
    orders = _ORDERS.format(columns=COLUMNS, index="order_numbers")
    query = f"{orders} AND o.order_id {page} LIMIT :limit"
    return db.execute(query, wanted._asdict()).fetchall()


def dropped_orders(db: sqlite3.Connection, wanted: DayQuery) -> list[OrderRow]:
    """Select today's closed orders by their IDs, which is the order of the gateway's list."""
    page = _page("o.order_id", floor=_ID_BEFORE_DAY, is_newest_first=wanted.is_newest_first)
    query = _ORDERS.format(columns=COLUMNS, index="order_numbers") + _IS_DROPPED + page
    return db.execute(query, wanted._asdict()).fetchall()


def _page(key: str, *, is_newest_first: bool, floor: str = "0") -> str:
    """Return the end of a query. The first page has the cursor 0, and all keys exceed `floor`."""
    if is_newest_first:
        bounds = f"{key} > {floor} AND {key} < iif(:cursor, :cursor, 1 << 62)"
        return f"AND {bounds} ORDER BY {key} DESC LIMIT :limit"
    return f"AND {key} > max({floor}, :cursor) ORDER BY {key} LIMIT :limit"
