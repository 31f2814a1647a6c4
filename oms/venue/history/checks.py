"""Checks whether a venue's tables agree with the engine and with each other, by queries."""
# ruff: noqa: S608 - no value is in a query

import json
import sqlite3
from collections.abc import Callable
from typing import Final

import msgspec

from oms.messages.corporate_actions import payment_for
from oms.messages.decimals import SCALE
from oms.venue.history import links, payments
from oms.venue.history.splits import totals_of_split_orders
from oms.venue.history.store import sum_of_row

_NAMED: Final = """
LEFT JOIN accounts USING (account_id) LEFT JOIN currencies USING (currency_id)
LEFT JOIN instruments USING (instrument_id)
"""
_WHAT: Final = "CASE instrument_id WHEN 0 THEN trim('cash ' || coalesce(code, '')) ELSE symbol END"
_WHOSE: Final = f"""
account || ', ' || {_WHAT} || ', '
|| CASE trading_date WHEN 0 THEN 'the last day' ELSE 'trading date ' || trading_date END
"""
# An order's events keep their units, but a split converts its totals.
_SPLIT_TOTALS: Final = """
WITH split AS MATERIALIZED (
  SELECT CAST(key AS INTEGER) AS first_seq, json_extract(value, '$[0]') AS filled,
    json_extract(value, '$[1]') AS canceled FROM json_each(:split_totals)
)
"""
# The events of an order that was open during a gap cannot add up to its totals.
_IS_COMPLETE: Final = "o.first_seq NOT IN (SELECT first_seq FROM gap_orders)"

AS_WRITTEN: Final = "every table is intact"
CHECKS: Final = {
    "the accounts hold exactly the cash and shares that were issued": f"""
      SELECT {_WHAT} FROM (
        SELECT currency_id, instrument_id, closing_e4 AS amount_e4 FROM holdings
          WHERE trading_date = 0
        UNION ALL SELECT currency_id, instrument_id, -issued_e4 FROM issued
      ) LEFT JOIN currencies USING (currency_id) LEFT JOIN instruments USING (instrument_id)
      GROUP BY currency_id, instrument_id HAVING sum(amount_e4) <> 0
    """,
    "each day's opening balances equal the previous day's closing balances": f"""
      SELECT {_WHOSE} FROM (
        SELECT *, lag(closing_e4, 1, 0) OVER (
          PARTITION BY account_id, currency_id, instrument_id
          ORDER BY trading_date = 0, trading_date
        ) AS before_e4 FROM holdings
      ) {_NAMED} WHERE opening_e4 <> before_e4
    """,
    "each day's opening balances plus its movements equal its closing balances": f"""
      SELECT {_WHOSE} FROM (
        SELECT * FROM (
          SELECT trading_date, account_id, currency_id, instrument_id,
            closing_e4 - opening_e4 AS amount_e4 FROM holdings
          UNION ALL
          SELECT iif(trading_date IN (SELECT trading_date FROM balances), trading_date, 0),
            account_id, currency_id, instrument_id, -amount_e4 FROM movements
        ) GROUP BY account_id, instrument_id, currency_id, trading_date HAVING sum(amount_e4) <> 0
      ) {_NAMED} ORDER BY trading_date, account_id, currency_id, instrument_id
    """,
    # The function costs a third less than `lag`. The LIMIT makes SQLite sort before it calls it.
    "each balance equals the previous balance plus the movement": """
      SELECT 'log index ' || log_index FROM (
        SELECT account_id, currency_id, instrument_id, log_index, line, amount_e4, balance_e4
        FROM movements ORDER BY log_index, line LIMIT -1
      )
      WHERE balance_e4 - amount_e4
        <> previous_balance_e4(account_id, currency_id, instrument_id, balance_e4)
      ORDER BY account_id, currency_id, instrument_id, log_index, line
    """,
    "the debits and credits of each trade and transfer are equal": """
      SELECT DISTINCT 'log index ' || log_index FROM movements
      WHERE what IN ('TRADE', 'BUST', 'TRANSFER')
      GROUP BY log_index, currency_id, instrument_id HAVING sum(amount_e4) <> 0
    """,
    "each dividend and delisting pays the position times the amount per share": f"""
      SELECT DISTINCT 'log index ' || m.log_index FROM move_rows AS m {payments.JOIN_SHARES}
      WHERE {payments.IS_PAYMENT} AND m.currency_id > 0 AND (
        m.amount_e4 IS NOT payment_e4({payments.PAID_POSITION_E4}, {payments.PER_SHARE_E6})
        OR (s.account_id, s.what) IS NOT (m.account_id, m.what)
        OR iif(m.what = 'DELISTING', s.balance_e4, s.amount_e4) <> 0
      )
    """,
    "each trade has two equal and opposite sides": """
      SELECT 'match ' || match_id FROM (
        SELECT match_id, quantity_e4, price_e4, value_e4, buyer_id, seller_id FROM trades
        EXCEPT SELECT match_id, b.quantity_e4, b.price_e4, b.value_e4, b.account_id, s.account_id
          FROM executions AS b JOIN executions AS s USING (match_id)
          WHERE b.side = 'BUY' AND s.side <> 'BUY'
            AND (b.quantity_e4, b.price_e4, b.value_e4) = (s.quantity_e4, s.price_e4, s.value_e4)
      )
      UNION SELECT 'match ' || match_id FROM executions LEFT JOIN trades USING (match_id)
      GROUP BY match_id HAVING count(*) <> 2 OR count(trades.event_seq) <> 2
    """,
    "each order's fills add up to its filled quantity, value and fees": f"""
      {_SPLIT_TOTALS}
      SELECT 'order ' || o.order_id FROM order_rows AS o
      LEFT JOIN (
        SELECT first_seq, sum(quantity_e4) AS filled, sum(value_e4) AS value, sum(fee_e4) AS fee
        FROM executions GROUP BY first_seq
      ) AS e USING (first_seq) LEFT JOIN split AS s USING (first_seq)
      WHERE (o.filled_e4, o.value_e4, o.fee_e4)
        <> (coalesce(s.filled, e.filled, 0), coalesce(e.value, 0), coalesce(e.fee, 0))
        AND {_IS_COMPLETE}
    """,
    # These are the sums of the view `order_events`. An entry and a cancel that the order's own row
    # represents are added last, because sorting them would take most of the time.
    "each order's history has its entry, fills and cancels exactly once": f"""
      {_SPLIT_TOTALS}
      SELECT 'order ' || o.order_id FROM order_rows AS o CROSS JOIN kinds AS k USING (kind)
      LEFT JOIN (
        SELECT first_seq, sum(what IN ('ACCEPTED', 'REJECTED')) AS entries,
          sum(iif(what = 'EXECUTED', quantity_e4, 0)) AS filled,
          sum(iif(what IN ('CANCELED', 'REJECTED'), quantity_e4, 0)) AS canceled
        FROM (
          SELECT first_seq, what, quantity_e4 FROM event_rows
          UNION ALL SELECT f.first_seq, 'EXECUTED', f.quantity_e4
          FROM fill_rows AS f CROSS JOIN kinds USING (kind) CROSS JOIN order_rows AS o
            ON o.first_seq = f.first_seq AND o.account_id = f.account_id
            AND f.event_seq BETWEEN o.first_seq AND o.last_seq
        ) GROUP BY first_seq
      ) AS v USING (first_seq) LEFT JOIN split AS s USING (first_seq)
      WHERE (
        (k.has_entry <> 0) + coalesce(v.entries, 0) <> 1
        OR o.filled_e4 <> coalesce(s.filled, v.filled, 0)
        OR o.canceled_e4 <> coalesce(v.canceled, 0) + iif(k.has_end, o.canceled_e4, 0)
          -- Releases up to 0.28.0 stored the quantity without the conversion of a split.
          AND o.canceled_e4 IS NOT s.canceled
      ) AND {_IS_COMPLETE}
    """,
    # A split converts only open orders, so this adds up events, which keep their units. A fill
    # of one leg and the cancel that it causes in the other leg have the same units.
    "the legs of each link filled at most the quantity of the largest leg": """
      WITH leg_kinds AS MATERIALIZED (
        SELECT kind, standing FROM kinds WHERE status <> '' AND link_role(standing) = 'LEG'
      ), legs AS MATERIALIZED (
        SELECT first_seq, open_e4, link_id(standing, order_id) AS link
        FROM order_rows JOIN leg_kinds USING (kind)
        WHERE order_id > 0 AND EXISTS (SELECT 1 FROM leg_kinds)
      )
      SELECT 'link ' || link FROM (
        SELECT link, sum(iif(what = 'EXECUTED', quantity_e4, 0)) AS filled,
          iif(
            max(what = 'RESTATED' AND reason = 'SPLIT'),
            legs.open_e4 + sum(iif(what IN ('EXECUTED', 'CANCELED'), quantity_e4, 0)),
            max(iif(what IN ('ACCEPTED', 'GAP'), quantity_e4, 0))
          ) AS size
        FROM legs CROSS JOIN (
          SELECT * FROM order_events WHERE first_seq IN (SELECT first_seq FROM legs)
        ) USING (first_seq) GROUP BY first_seq
      ) GROUP BY link HAVING sum(filled) > max(size)
    """,
}


def damaged(db: sqlite3.Connection) -> list[str]:
    # The import is late, so that a report without a log does not load the engine.
    from oms.venue.history.engine_state import stored_engine  # noqa: PLC0415

    db.create_function("sum_of_row", -1, sum_of_row, deterministic=True)
    found = []
    for (name,) in db.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall():
        try:
            is_right = db.execute(f"PRAGMA integrity_check({name})").fetchone()[0] == "ok"
            for (written,) in db.execute("SELECT sum FROM sums WHERE name = ?", (name,)).fetchall():
                is_right = is_right and written == _checksum(db, name)
            if name == "state_rows":
                stored_engine(db)
        except (sqlite3.DatabaseError, ValueError):
            is_right = False
        if not is_right:
            found.append(name)
    return found


def _checksum(db: sqlite3.Connection, table: str) -> int:
    """SQLite passes a row to a function in half the time that it takes to fetch the row."""
    columns = db.execute(f"SELECT * FROM {table} LIMIT 0").description
    names = ", ".join('"{}"'.format(name.replace('"', '""')) for name, *_ in columns)
    query = f"SELECT coalesce(sum(sum_of_row({names})), 0) FROM {table} NOT INDEXED"
    return int(db.execute(query).fetchone()[0])


def faults(db: sqlite3.Connection, check: str, most: int) -> list[str]:
    """The places where a check fails, at most `most` of them."""
    query = f"{CHECKS[check]} LIMIT {most}"
    links.add_functions(db)
    db.create_function("payment_e4", 2, _payment_e4, deterministic=True)
    db.create_function("previous_balance_e4", 4, _previous_balances())
    try:
        totals = totals_of_split_orders(db) if _SPLIT_TOTALS in query else {}
        return [str(place) for (place,) in db.execute(query, {"split_totals": json.dumps(totals)})]
    except (sqlite3.DatabaseError, msgspec.DecodeError) as error:
        return [f"cannot be read: {error}"]


def _previous_balances() -> Callable[[int, int, int, int], int]:
    """Return a function that stores the balance of a holding, and returns the one before it."""
    balances: dict[tuple[int, int, int], int] = {}

    def exchange(account_id: int, currency_id: int, instrument_id: int, balance_e4: int) -> int:
        holding = account_id, currency_id, instrument_id
        previous, balances[holding] = balances.get(holding, 0), balance_e4
        return previous

    return exchange


def _payment_e4(position_e4: int | None, per_share: int | None) -> int | None:
    """The product can exceed the 64 bits of SQLite's integers."""
    if position_e4 is None or per_share is None:
        return None
    return payment_for(position_e4, per_share, SCALE)
