"""Reads the last prices that operators have set, which no event contains."""

import sqlite3
from typing import Final, NamedTuple

from oms.venue.history.queries.minutes import FOREVER
from oms.venue.history.queries.progress import last_event_seq

_LAST_DAY_START: Final = """
SELECT coalesce(max(log_index * 65536 + place), 0)
FROM admin WHERE command = 'START_DAY' AND result = 'APPLIED'
"""
# SQLite takes the other columns from the row that has the maximum.
_LATEST: Final = """
SELECT json_extract(fields, '$.instrument_id') AS instrument_id, time_ns,
  json_extract(fields, '$.last_price'), max(log_index * 65536 + place)
FROM admin WHERE command = 'SET_LAST_PRICE' AND result = 'APPLIED' AND log_index * 65536 + place < ?
GROUP BY instrument_id
"""


class SetPrice(NamedTuple):
    """A price in the instrument's units at that time. The price 0 removes the last price."""

    time_ns: int
    price: int


def set_before_day(db: sqlite3.Connection, day_seq: int) -> tuple[int, dict[int, SetPrice]]:
    """Return the database's last event, and each instrument's last price that was set before the
    current trading day, which starts at the event `day_seq`.
    """
    stored_seq = last_event_seq(db)
    (end,) = db.execute(_LAST_DAY_START).fetchone() if stored_seq >= day_seq else (FOREVER,)
    rows = db.execute(_LATEST, (end,))
    prices = {instrument_id: SetPrice(time_ns, price) for instrument_id, time_ns, price, _ in rows}
    return stored_seq, prices
