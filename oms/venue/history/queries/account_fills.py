"""Reads how an account's fills have changed its positions.

The current trading day is given by `day_seq`, its first event.
"""

import sqlite3
from collections.abc import Iterator
from typing import Final

_FILLS: Final = """
SELECT f.day, f.instrument_id, iif(k.side = 'BUY', f.quantity_e4, -f.quantity_e4), f.shares_e4,
  f.event_seq, f.busted_seq
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.account_id = :account_id AND e.time_ns > :reset_ns AND {}
ORDER BY f.day, f.event_seq
"""
_EARLIER_FILLS: Final = _FILLS.format(
    "f.day IN (SELECT day FROM days WHERE last_seq < :day_seq ORDER BY day DESC LIMIT :day_count)"
)
_TODAYS_FILLS: Final = _FILLS.format(
    "f.day = (SELECT min(day) FROM days WHERE last_seq >= :day_seq) AND f.event_seq <= :seq"
)
_QUANTITIES_UNTIL: Final = """
SELECT coalesce(sum(iif(k.side = 'BUY', f.quantity_e4, 0)), 0),
  coalesce(sum(iif(k.side = 'BUY', 0, f.quantity_e4)), 0)
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.account_id = ? AND f.instrument_id = ? AND f.busted_seq IS NULL
  AND f.day = (SELECT min(day) FROM days WHERE last_seq >= ?) AND e.time_ns BETWEEN ? AND ?
"""

# The fields are the day's number, the instrument's ID, the signed quantity, the position after the
# fill, the fill's event, and the event of its bust.
type PositionChange = tuple[int, int, int, int, int, int | None]


def of_earlier_days(
    db: sqlite3.Connection, account_id: int, *, day_seq: int, day_count: int, reset_ns: int
) -> Iterator[PositionChange]:
    """The fills of the last days before the current one that follow a reset, oldest first."""
    values = {"account_id": account_id, "day_seq": day_seq, "reset_ns": reset_ns}
    return db.execute(_EARLIER_FILLS, values | {"day_count": day_count})


def of_today(
    db: sqlite3.Connection, account_id: int, *, day_seq: int, until_seq: int, reset_ns: int
) -> Iterator[PositionChange]:
    """The fills of the current day that follow a reset, up to an event, oldest first."""
    values = {"account_id": account_id, "day_seq": day_seq, "reset_ns": reset_ns}
    return db.execute(_TODAYS_FILLS, values | {"seq": until_seq})


def todays_quantities(
    db: sqlite3.Connection,
    account_id: int,
    *,
    instrument_id: int,
    day_seq: int,
    since_ns: int,
    until_ns: int,
) -> tuple[int, int]:
    """The quantities that were bought and sold between two inclusive times of the current day."""
    values = account_id, instrument_id, day_seq, since_ns, until_ns
    bought_qty, sold_qty = db.execute(_QUANTITIES_UNTIL, values).fetchone()
    return bought_qty, sold_qty


def position_after(db: sqlite3.Connection, event_seq: int) -> int | None:
    """The position after the fill with this event, or None if the database lacks the fill."""
    row = db.execute("SELECT shares_e4 FROM fill_rows WHERE event_seq = ?", (event_seq,)).fetchone()
    return None if row is None else int(row[0])
