"""Maintains the tables that save a report from reading all fills or commands of its days.

They are derived from the other tables, in the transaction that adds rows to those. The projector
and the migration of an older database both call `summarize`.
"""
# ruff: noqa: S608 - No query contains a value.

import sqlite3
from collections.abc import Iterable
from typing import Final

from oms.venue.history.reading.admin_names import NAME, decode_fields, defined_by
from oms.venue.history.reading.admin_words import AdminWords
from oms.venue.history.reading.audit_trail import PLACES
from oms.venue.history.store import once_into

# A sum that exceeds 64 bits becomes NULL. `sum()` would raise an error, and stop the writer.
_IF_EXACT: Final = "iif(typeof({0}) = 'integer', {0}, NULL)"
_SUM: Final = _IF_EXACT.format("sum({0} >> 32) * (1 << 32) + sum({0} & 0xFFFFFFFF)")
_ADD_TRADES: Final = f"""
INSERT INTO market_rows SELECT trading_date, instrument_id, min(event_seq), max(event_seq),
  max(price_e4), min(price_e4), {_SUM.format("quantity_e4")}, {_SUM.format("value_e4")}, count(*)
FROM fill_rows NOT INDEXED CROSS JOIN days USING (day)
WHERE pair > 0 AND (busted_seq IS NULL OR busted_seq > days.last_seq) AND {{}}
GROUP BY trading_date, instrument_id
ON CONFLICT DO UPDATE SET close_seq = excluded.close_seq, trades = trades + excluded.trades,
  high_e4 = max(high_e4, excluded.high_e4), low_e4 = min(low_e4, excluded.low_e4),
  volume_e4 = {_IF_EXACT.format("volume_e4 + excluded.volume_e4")},
  value_e4 = {_IF_EXACT.format("value_e4 + excluded.value_e4")}
"""
_REMOVE_DAY: Final = """
DELETE FROM market_rows WHERE (trading_date, instrument_id) = (
  SELECT trading_date, instrument_id FROM fill_rows JOIN days USING (day) WHERE event_seq = ?
) RETURNING instrument_id, open_seq, close_seq
"""
_LIKE_FILL: Final = """
(day, instrument_id) = (SELECT day, instrument_id FROM fill_rows WHERE event_seq = ?1)
  AND event_seq BETWEEN days.first_seq AND days.last_seq
"""
_COMMANDS: Final = """
SELECT log_index, place, command, result, fields FROM admin WHERE log_index > ? ORDER BY 1, 2
"""
_ACCOUNT: Final = once_into("admin_account_rows", 3)


def summarize(
    db: sqlite3.Connection, *, after_seq: int = 0, after_index: int = 0,
    busted_fills: Iterable[object] = (),
) -> None:  # fmt: skip
    """Add the fills after an event and the commands after a log index, and apply new busts."""
    stale = [day for seq in busted_fills for day in db.execute(_REMOVE_DAY, (seq,))]
    db.executemany(_ADD_TRADES.format("instrument_id = ? AND event_seq BETWEEN ? AND ?"), stale)
    db.execute(_ADD_TRADES.format("event_seq > ?"), (after_seq,))
    words = AdminWords(db)
    for log_index, place, command, result, text in db.execute(_COMMANDS, (after_index,)):
        fields = decode_fields(text)
        if result == "APPLIED":
            for key, name in defined_by(command, fields).items():
                db.execute(NAME, (*key, log_index, place, name))
        for nth, account_id in enumerate(words.accounts((log_index, place), command, fields)):
            db.execute(_ACCOUNT, (log_index * PLACES + place, nth, account_id))


def recount_days(db: sqlite3.Connection, fills: Iterable[int]) -> None:
    """Add up the trades of these fills' days and instruments again."""
    for event_seq in fills:
        db.execute(_REMOVE_DAY, (event_seq,)).fetchall()
        db.execute(_ADD_TRADES.format(_LIKE_FILL), (event_seq,))
