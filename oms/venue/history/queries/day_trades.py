"""Reads the trades of the database's last trading day, with their buyers and sellers."""

import sqlite3
from typing import Final, NamedTuple

# The search by match ID ends at the day's first fill, and reads no row of an earlier day.
_NEWEST_FIRST: Final = """
SELECT t.match_id, t.time_ns, t.instrument_id, t.quantity_e4, t.price_e4, t.value_e4, t.buyer_id,
  t.seller_id, t.busted_seq
FROM fill_rows AS f INDEXED BY fills_of_match CROSS JOIN trades AS t ON t.event_seq = f.event_seq
WHERE f.pair > 0 AND f.match_id < :before AND f.match_id >= (
  SELECT match_id FROM fill_rows
  WHERE event_seq >= (SELECT max(first_seq) FROM days) ORDER BY event_seq LIMIT 1
)
ORDER BY f.match_id DESC LIMIT :most
"""


class TradeRow(NamedTuple):
    """A match. The buyer and the seller are given by their account IDs."""

    match_id: int
    time_ns: int
    instrument_id: int
    quantity_e4: int
    price_e4: int
    value_e4: int
    buyer_id: int
    seller_id: int
    busted_seq: int | None


def newest_trades(db: sqlite3.Connection, *, before_id: int, limit: int) -> list[TradeRow]:
    """The trades with a lower match ID than `before_id`, newest first."""
    rows = db.execute(_NEWEST_FIRST, {"before": before_id, "most": limit})
    return list(map(TradeRow._make, rows))
