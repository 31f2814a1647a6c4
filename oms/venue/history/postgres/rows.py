"""The columns of the exported tables, and the queries that read them from the reporting database.

Called by `source.py`. Names are looked up once for each batch instead of being joined to each row,
and SQLite returns all rows as one JSON array, which is faster than fetching each value.
"""
# ruff: noqa: S608 - No query contains a value.

import sqlite3
from typing import Final, NamedTuple

import msgspec

from oms.venue.history import binary_copy, payments
from oms.venue.history.reading import as_of


class Column(NamedTuple):
    """A column of schema.sql. If it has a `lookup`, that query's result replaces the value."""

    name: str
    type: str
    expression: str
    lookup: str = ""


class Table(NamedTuple):
    """A table of schema.sql. `source` follows FROM, and has two parameters for a range."""

    name: str
    source: str
    columns: tuple[Column, ...]


class Rows(NamedTuple):
    """The input of one binary COPY."""

    table: Table
    row_count: int
    data: bytes


_ACCOUNT: Final = "SELECT account FROM accounts WHERE account_id = ?"
_USER: Final = "SELECT user_name FROM sessions WHERE session_id = ?"
_OF_INSTRUMENT: Final = "SELECT {} FROM instruments WHERE instrument_id = ?"
_OF_KIND: Final = "SELECT {} FROM kinds WHERE kind = ?"
_CURRENCY: Final = "SELECT coalesce(max(code), '') FROM currencies WHERE currency_id = ?"
_DATE: Final = """
SELECT strftime('%s', printf(
  '%04d-%02d-%02d', trading_date / 10000, trading_date / 100 % 100, trading_date % 100
)) / 86400 FROM days WHERE day = ?
"""
_IF_FEE_WAS_PAID: Final = "CASE WHEN f.fee_e4 AND f.fee_account_id THEN {} END"
_WHEN: Final = (
    Column("log_index", "bigint", "log_index"),
    Column("time_ns", "bigint", "time_ns"),
    Column("time", "timestamptz", "time_ns"),
)
_DECODER: Final = msgspec.json.Decoder(list[tuple[int | str | None, ...]])

FILLS: Final = Table(
    "fill_rows",
    """fill_rows AS f NOT INDEXED
      LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
      LEFT JOIN order_rows AS o ON o.first_seq = f.first_seq
      LEFT JOIN former_id_rows AS r ON r.first_seq = f.first_seq AND r.event_seq = (
        SELECT min(event_seq) FROM former_id_rows
        WHERE first_seq = f.first_seq AND event_seq > f.event_seq
      )
    WHERE f.event_seq >= ? AND f.event_seq < ?""",
    (
        *_WHEN,
        Column("event_seq", "bigint", "f.event_seq"),
        Column("match_id", "bigint", "f.match_id"),
        Column("order_seq", "bigint", "f.first_seq"),
        Column("order_id", "bigint", "coalesce(r.order_id, o.order_id)"),
        Column("trading_date", "date", "f.day", _DATE),
        Column("line", "integer", "f.line"),
        Column("client_order_id", "text", "coalesce(r.client_order_id, o.client_order_id)"),
        Column("account", "text", "f.account_id", _ACCOUNT),
        Column("user_name", "text", as_of.session_at("f.event_seq"), _USER),
        Column("symbol", "text", "f.instrument_id", _OF_INSTRUMENT.format("symbol")),
        Column("currency", "text", "f.instrument_id", _OF_INSTRUMENT.format("currency")),
        Column("side", "text", "f.kind", _OF_KIND.format("side")),
        Column("liquidity", "text", "f.kind", _OF_KIND.format("liquidity")),
        Column("quantity", "numeric", "f.quantity_e4"),
        Column("price", "numeric", "f.price_e4"),
        Column("value", "numeric", "f.value_e4"),
        Column("fee", "numeric", "f.fee_e4"),
        Column("balance", "numeric", "f.cash_e4"),
        Column("fee_account", "text", _IF_FEE_WAS_PAID.format("f.fee_account_id"), _ACCOUNT),
        Column("fee_account_balance", "numeric", _IF_FEE_WAS_PAID.format("f.payee_e4")),
    ),
)
MOVEMENTS: Final = Table(
    "cash_rows",
    f"""(
      SELECT m.*, s.instrument_id AS paid_for, s.amount_e4 AS quantity_e4,
        s.balance_e4 AS position_e4, {payments.PER_SHARE_E6} AS per_share_e6
      FROM move_rows AS m {payments.JOIN_SHARES}
      WHERE m.log_index > ? AND m.log_index <= ? AND m.currency_id > 0
    )""",
    (
        *_WHEN,
        Column("line", "integer", "line"),
        Column("trading_date", "date", "day", _DATE),
        Column("account", "text", "account_id", _ACCOUNT),
        Column("currency", "text", "currency_id", _CURRENCY),
        Column("what", "text", "what"),
        Column("amount", "numeric", "amount_e4"),
        Column("balance", "numeric", "balance_e4"),
        Column("match_id", "bigint", "nullif(match_id, 0)"),
        Column("posting_key", "text", "posting_key"),
        Column("symbol", "text", "paid_for", _OF_INSTRUMENT.format("symbol")),
        Column("quantity", "numeric", "quantity_e4"),
        Column("position", "numeric", "position_e4"),
        Column("per_share", "numeric_e6", "per_share_e6"),
    ),
)
BUSTS: Final = Table(
    "busts",
    """(SELECT DISTINCT log_index, time_ns, match_id FROM move_rows
    WHERE log_index > ? AND log_index <= ? AND what = 'BUST')""",
    (*_WHEN, Column("match_id", "bigint", "match_id")),
)


def read_rows(db: sqlite3.Connection, table: Table, bounds: tuple[int, int]) -> Rows:
    expressions = list(dict.fromkeys(column.expression for column in table.columns))
    query = f"SELECT json_group_array(json_array({', '.join(expressions)})) FROM {table.source}"
    rows = _DECODER.decode(db.execute(query, bounds).fetchone()[0])
    columns = [
        (kind, expressions.index(expression), _Lookup(db, lookup) if lookup else None)
        for _, kind, expression, lookup in table.columns
    ]
    return Rows(table, len(rows), binary_copy.encode(rows, columns))


class _Lookup(dict[int, object]):
    def __init__(self, db: sqlite3.Connection, query: str) -> None:
        self._db, self._query = db, query

    def __missing__(self, key: int) -> object:
        (self[key],) = self._db.execute(self._query, (key,)).fetchone() or (None,)
        return self[key]
