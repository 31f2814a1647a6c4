"""Reads an account's statement from any row on: opening balances, movements and closing balances.

Called by `reports.py`. A row's key is its part, log index, line, instrument and currency. The
movements are merged from three queries, each of which reads an index in the log's order.
"""
# ruff: noqa: S608 - No query contains a value.

import heapq
from bisect import bisect_left
from itertools import dropwhile
from operator import itemgetter
from typing import Final

from oms.venue.history.payments import IS_PAYMENT, PER_SHARE_E6
from oms.venue.history.reading.positions import Found, Search

KEY_LENGTH: Final = 5
_OPENING_PART: Final = 1
_MOVEMENT_PART: Final = 2
CLOSING_PART: Final = 3
_LATER_LINES_MAX: Final = 3  # A fill has movements on so many lines after its first.
_key: Final = itemgetter(slice(-KEY_LENGTH, None))

# The dates under which the balances are stored. That of a running day is 0.
_ENDS: Final = """
SELECT
  coalesce((SELECT min(trading_date) FROM balances WHERE {0}), (SELECT 0 FROM progress WHERE {0})),
  coalesce((SELECT 0 FROM progress WHERE {0}), (SELECT max(trading_date) FROM balances WHERE {0}))
""".format("trading_date BETWEEN :from_date AND :to_date")
_OPENING: Final = """
SELECT NULL, NULL, 'OPENING', code, NULL, iif(currency_id, opening_e4, NULL), symbol, NULL, NULL,
  iif(instrument_id, opening_e4, NULL), NULL, NULL, NULL, NULL, '', NULL,
  1, 0, 0, instrument_id, currency_id
FROM holdings LEFT JOIN currencies USING (currency_id) LEFT JOIN instruments USING (instrument_id)
WHERE trading_date = :date AND account_id = :account_id ORDER BY instrument_id, currency_id
"""
_CLOSING: Final = """
SELECT NULL, NULL, 'CLOSING', code, NULL, cash_e4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
  '', NULL, 3, 0, 0, 0, currency_id
FROM balances LEFT JOIN currencies USING (currency_id)
WHERE trading_date = :date AND account_id = :account_id ORDER BY currency_id
"""
_POSITIONS: Final = """
SELECT NULL, NULL, 'POSITION', NULL, NULL, NULL, symbol, NULL, NULL, quantity_e4, cost_e4,
  realised_e4, unrealised_e4, NULL, '', NULL, 4, 0, 0, instrument_id, 0
FROM positions LEFT JOIN instruments USING (instrument_id)
WHERE trading_date = :date AND account_id = :account_id ORDER BY instrument_id
"""
_JOINS: Final = """
CROSS JOIN days AS d ON d.day = f.day CROSS JOIN entries AS e ON e.event_seq = f.event_seq - f.place
LEFT JOIN currencies AS c ON c.currency_id = f.currency_id
"""
_FEE: Final = """
d.trading_date, e.time_ns, 'FEE', c.code, {amount}, {balance}, NULL, NULL, NULL, NULL, NULL, NULL,
NULL, f.match_id, '', NULL, 2, e.log_index, f.line + {line}, 0, f.currency_id
"""
_HAS_FEE: Final = "f.fee_e4 <> 0 AND f.fee_account_id > 0"
# Each result contains the row of a trade, the row of its fee, and whether there is a fee.
_TRADES: Final = f"""
SELECT d.trading_date, e.time_ns, 'TRADE', c.code, iif(k.side = 'BUY', -f.value_e4, f.value_e4),
  f.cash_e4, i.symbol, iif(k.side = 'BUY', f.quantity_e4, -f.quantity_e4), f.price_e4, f.shares_e4,
  NULL, NULL, NULL, f.match_id, '', NULL, 2, e.log_index, f.line, f.instrument_id, f.currency_id,
  {_FEE.format(amount="-f.fee_e4", balance="f.cash_e4 - f.fee_e4", line=2)}, {_HAS_FEE}
FROM fill_rows AS f INDEXED BY fills_of_account CROSS JOIN kinds AS k USING (kind) {_JOINS}
  LEFT JOIN instruments AS i ON i.instrument_id = f.instrument_id
WHERE f.account_id = :account_id AND f.day = :day AND f.event_seq >= :first ORDER BY f.event_seq
"""
_FEES_RECEIVED: Final = f"""
SELECT {_FEE.format(amount="f.fee_e4", balance="f.payee_e4", line=3)}
FROM fill_rows AS f INDEXED BY fees_of_account {_JOINS}
WHERE f.fee_account_id = :account_id AND {_HAS_FEE} AND f.event_seq BETWEEN :first AND :last
ORDER BY f.event_seq
"""
# `s` is the row's movement of shares. That of a bust or a payment is on the line after its money.
_IS_PAIR: Final = f"(m.what = 'BUST' OR {IS_PAYMENT})"
_OTHERS: Final = f"""
SELECT d.trading_date, m.time_ns, m.what, c.code, iif(m.currency_id, m.amount_e4, NULL),
  iif(m.currency_id, m.balance_e4, NULL), i.symbol, s.amount_e4,
  iif(s.amount_e4,
    (SELECT price_e4 FROM fill_rows AS f WHERE f.match_id = m.match_id AND f.pair > 0), NULL),
  s.balance_e4, NULL, NULL, NULL, nullif(m.match_id, 0), m.posting_key, {PER_SHARE_E6},
  2, m.log_index, m.line, coalesce(s.instrument_id, 0), m.currency_id
FROM move_rows AS m INDEXED BY moves_of_day CROSS JOIN days AS d ON d.day = m.day
  LEFT JOIN move_rows AS s ON s.log_index = m.log_index AND s.line = m.line + {_IS_PAIR}
    AND s.instrument_id > 0
  LEFT JOIN currencies AS c ON c.currency_id = m.currency_id
  LEFT JOIN instruments AS i ON i.instrument_id = s.instrument_id
WHERE m.account_id = :account_id AND m.day = :day AND m.log_index >= :log_index
  AND (m.currency_id OR NOT {_IS_PAIR})
ORDER BY m.log_index, m.line
"""
_NEXT_FILL: Final = """
SELECT e.log_index, f.line
FROM fill_rows AS f CROSS JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.event_seq >= ? ORDER BY f.event_seq LIMIT 1
"""


def read(search: Search) -> Found:
    after = tuple(map(search.number, range(KEY_LENGTH)))
    return dropwhile(lambda row: _key(row) <= after, _parts(search))


def _parts(search: Search) -> Found:
    first_date, last_date = search.run(_ENDS).fetchone()
    if search.number(0) <= _OPENING_PART:
        yield from search.run(_OPENING, date=first_date)
    if search.number(0) <= _MOVEMENT_PART:
        yield from _movements(search)
    yield from search.run(_CLOSING, date=last_date)
    yield from search.run(_POSITIONS, date=last_date)


def _movements(search: Search) -> Found:
    days = search.days()
    from_seq = _first_event(search, days[-1].last_seq) if days else 0
    for day in days:
        first = max(day.first_seq, from_seq)
        yield from heapq.merge(
            _trades_and_fees(search.run(_TRADES, day=day.number, first=first)),
            search.run(_FEES_RECEIVED, first=first, last=day.last_seq),
            search.run(_OTHERS, day=day.number, log_index=search.number(1)),
            key=_key,
        )


def _first_event(search: Search, last_seq: int) -> int:
    """The first event whose fill can have a movement after the search's key."""
    wanted = search.number(1), search.number(2) - _LATER_LINES_MAX

    def place_of(event_seq: int) -> tuple[int, int]:
        return search.db.execute(_NEXT_FILL, (event_seq,)).fetchone() or wanted

    return bisect_left(range(last_seq + 1), wanted, key=place_of)


def _trades_and_fees(pairs: Found) -> Found:
    for pair in pairs:
        width = len(pair) // 2
        yield pair[:width]
        if pair[-1]:
            yield pair[width:-1]
