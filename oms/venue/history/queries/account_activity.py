"""Reads an account's fills and movements of a period, one row at a time."""

import sqlite3
from collections.abc import Iterator
from typing import Final, NamedTuple

from oms.venue.history import payments

_FILLS: Final = """
SELECT f.match_id, f.price_e4, f.quantity_e4, f.open_e4, f.fee_e4, f.cum_e4, e.time_ns, i.symbol,
  o.order_id, k.side, k.standing, (
  SELECT count(*) FROM event_rows AS r
  WHERE r.first_seq = f.first_seq AND r.event_seq > f.event_seq AND r.what = 'REPLACED'
) AS later_replaces
FROM (
  SELECT event_seq, place, first_seq, instrument_id, match_id, price_e4, quantity_e4, open_e4,
    fee_e4, sum(quantity_e4) OVER (PARTITION BY first_seq ORDER BY event_seq) AS cum_e4
  FROM fill_rows WHERE account_id = :account_id AND busted_seq IS NULL AND event_seq < :before_seq
) AS f JOIN entries AS e ON e.event_seq = f.event_seq - f.place
  JOIN instruments AS i ON i.instrument_id = f.instrument_id
  JOIN order_rows AS o ON o.first_seq = f.first_seq JOIN kinds AS k ON k.kind = o.kind
WHERE e.time_ns BETWEEN :first_ns AND :last_ns
ORDER BY :direction * f.event_seq
"""
# The two movements of a dividend or delisting are one row.
_MOVEMENTS: Final = f"""
SELECT m.log_index, m.line, m.time_ns, m.amount_e4, m.what, m.currency_id, i.symbol,
  {payments.PAID_POSITION_E4} AS position_e4, {payments.PER_SHARE_E6} AS per_share
FROM move_rows AS m {payments.JOIN_SHARES}
  LEFT JOIN instruments AS i ON i.instrument_id = coalesce(s.instrument_id, m.instrument_id)
WHERE m.account_id = :account_id AND m.time_ns BETWEEN :first_ns AND :last_ns
  AND iif(
    {payments.IS_PAYMENT}, m.currency_id = 1 OR (m.currency_id > 1 AND m.what = 'DELISTING'),
    m.currency_id <= 1
  )
ORDER BY :direction * m.log_index
"""  # noqa: S608 - The query contains no value.
_FIRST_CASH: Final = "SELECT min(log_index) FROM move_rows WHERE account_id = ? AND currency_id = 1"


class StoredRange(NamedTuple):
    """Which rows to read from the reporting database."""

    account_id: int
    first_ns: int
    last_ns: int
    direction: int  # 1 lists the oldest first, and -1 the newest first.
    before_seq: int  # The gateway itself has the fills from this event on.


class FillRow(NamedTuple):
    """A fill that was not busted. `order_id` and `standing` describe the order as it is now."""

    match_id: int
    price_e4: int
    quantity_e4: int
    open_e4: int
    fee_e4: int
    cum_e4: int
    time_ns: int
    symbol: str
    order_id: int
    side: str
    standing: bytes
    later_replaces: int


class MovementRow(NamedTuple):
    """A movement of cash or shares. Only a dividend or a delisting has the last two fields."""

    log_index: int
    line: int
    time_ns: int
    amount_e4: int
    what: str
    currency_id: int
    symbol: str | None
    position_e4: int | None
    per_share: int | None


def fills(db: sqlite3.Connection, wanted: StoredRange) -> Iterator[FillRow]:
    return map(FillRow._make, db.execute(_FILLS, wanted._asdict()))


def movements(db: sqlite3.Connection, wanted: StoredRange) -> Iterator[MovementRow]:
    """The movements of shares, and those of cash in the first currency."""
    return map(MovementRow._make, db.execute(_MOVEMENTS, wanted._asdict()))


def first_cash_index(db: sqlite3.Connection, account_id: int) -> int | None:
    """The log index of the account's first movement in the first currency."""
    log_index: int | None = db.execute(_FIRST_CASH, (account_id,)).fetchone()[0]
    return log_index
