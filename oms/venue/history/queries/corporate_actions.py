"""Reads an instrument's stock splits and cash dividends, oldest first."""

import sqlite3
from fractions import Fraction
from typing import Final, NamedTuple

_SPLITS: Final = """
SELECT time_ns, json_extract(fields, '$.new_shares'), json_extract(fields, '$.old_shares')
FROM admin WHERE command = 'SPLIT_SHARES' AND result = 'APPLIED'
  AND json_extract(fields, '$.is_repeated') IS NULL
  AND json_extract(fields, '$.instrument_id') = ?
ORDER BY log_index, place
"""
# A rejected or repeated command has no `price_fall`.
_DIVIDENDS: Final = """
SELECT time_ns, json_extract(fields, '$.amount'), json_extract(fields, '$.price_before'),
  json_extract(fields, '$.price_fall') AS price_fall
FROM admin WHERE command = 'PAY_DIVIDEND' AND price_fall IS NOT NULL
  AND json_extract(fields, '$.instrument_id') = ?
ORDER BY log_index, place
"""


class Split(NamedTuple):
    """A stock split. `ratio` is the number of new shares for one old share."""

    time_ns: int
    ratio: Fraction


class Dividend(NamedTuple):
    """A cash dividend. The fields are those of its CORPORATE_ACTION event."""

    time_ns: int
    per_share: int
    price_before: int
    price_fall: int

    @property
    def price_factor(self) -> Fraction:
        """The last price after the dividend, divided by that before it."""
        return Fraction(max(self.price_before - self.price_fall, 1), self.price_before)


def dividends(db: sqlite3.Connection, instrument_id: int) -> list[Dividend]:
    return [Dividend(*row) for row in db.execute(_DIVIDENDS, (instrument_id,))]


def splits(db: sqlite3.Connection, instrument_id: int) -> list[Split]:
    rows = db.execute(_SPLITS, (instrument_id,))
    return [Split(time_ns, Fraction(new, old)) for time_ns, new, old in rows]
