"""Reads the positions that today's delistings and splits have exchanged for cash.

The current trading day is given by `day_seq`, its first event. Dictionaries are by account ID.
"""

import math
import sqlite3
from collections import defaultdict
from collections.abc import Iterator
from fractions import Fraction
from typing import Final, NamedTuple

from oms.venue.history import payments

# Whether the movement `m` follows the start of the day, whose event is the parameter. The database
# assigns the time between two trading days to the later one, whereas a gateway assigns it to the
# earlier one.
_IS_OF_TODAY: Final = """
m.day >= (SELECT min(day) FROM days WHERE last_seq >= ?) AND m.log_index >= (
  SELECT coalesce(max(log_index), 0) FROM admin WHERE command = 'START_DAY' AND result = 'APPLIED'
)
"""
_DELISTINGS: Final = f"""
SELECT m.account_id, m.time_ns, s.instrument_id, {payments.PAID_POSITION_E4}, m.amount_e4
FROM move_rows AS m {payments.JOIN_SHARES}
WHERE m.what = 'DELISTING' AND m.currency_id > 0
  AND {_IS_OF_TODAY}
"""  # noqa: S608 - The query contains no value.
_PAYMENTS: Final = f"""
SELECT account_id, log_index, time_ns, currency_id, amount_e4 FROM move_rows AS m
WHERE log_index IN (SELECT log_index FROM admin WHERE command = 'SPLIT_SHARES')
  AND what = 'SPLIT' AND currency_id > 0 AND {_IS_OF_TODAY}
"""  # noqa: S608 - The query contains no value.
_RATIOS: Final = """
SELECT i.instrument_id, json_extract(fields, '$.new_shares'), json_extract(fields, '$.old_shares')
FROM admin JOIN instruments AS i ON i.instrument_id = json_extract(fields, '$.instrument_id')
  LEFT JOIN currencies AS c ON c.code = i.currency
WHERE log_index = ? AND coalesce(c.currency_id, 1) = ?
  AND command = 'SPLIT_SHARES' AND result = 'APPLIED'
  AND json_extract(fields, '$.is_repeated') IS NULL
"""
_CHANGED_POSITION: Final = """
SELECT balance_e4 - amount_e4, balance_e4 FROM move_rows
WHERE account_id = ? AND instrument_id = ? AND log_index = ? AND what = 'SPLIT'
"""
# A split of 3 for 2 leaves a position of one share unchanged, and writes no movement for it.
_UNCHANGED_POSITION: Final = """
SELECT balance_e4, balance_e4 FROM movements
WHERE account_id = ? AND instrument_id = ? AND log_index < ?
ORDER BY log_index DESC, line DESC LIMIT 1
"""


class ClosedPosition(NamedTuple):
    """The amounts have four decimal places, and are negative for a short position."""

    time_ns: int
    instrument_id: int
    qty: int
    payment: int


class SettledFraction(NamedTuple):
    """The amounts have four decimal places, and are negative for a short position."""

    time_ns: int
    instrument_id: int
    qty: Fraction  # The quantity is in the split's new shares.
    payment: int


class SplitPayment(NamedTuple):
    """The sum that an account received in one currency for all splits of a log entry."""

    log_index: int
    time_ns: int
    currency_id: int
    amount: int


def closed_positions(db: sqlite3.Connection, day_seq: int) -> dict[int, list[ClosedPosition]]:
    found: dict[int, list[ClosedPosition]] = {}
    for account_id, *row in db.execute(_DELISTINGS, (day_seq,)):
        found.setdefault(account_id, []).append(ClosedPosition(*row))
    return found


def split_payments(db: sqlite3.Connection, day_seq: int) -> dict[int, list[SplitPayment]]:
    found: dict[int, list[SplitPayment]] = {}
    for account_id, *row in db.execute(_PAYMENTS, (day_seq,)):
        found.setdefault(account_id, []).append(SplitPayment(*row))
    return found


def fractions_of(
    db: sqlite3.Connection, account_id: int, paid: SplitPayment
) -> Iterator[SettledFraction]:
    """If an entry has split several instruments, the first fraction gets the whole payment."""
    ratios, amount = defaultdict(list), paid.amount
    for instrument_id, new, old in db.execute(_RATIOS, (paid.log_index, paid.currency_id)):
        ratios[instrument_id].append(Fraction(new, old))
    for instrument_id, its_ratios in ratios.items():
        position = account_id, instrument_id, paid.log_index
        before, after = (
            db.execute(_CHANGED_POSITION, position).fetchone()
            or db.execute(_UNCHANGED_POSITION, position).fetchone()
            or (0, 0)
        )
        if qty := before * math.prod(its_ratios, start=Fraction(1)) - after:
            yield SettledFraction(paid.time_ns, instrument_id, qty, amount)
            amount = 0
