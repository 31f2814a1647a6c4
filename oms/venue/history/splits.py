"""Converts an order's filled, canceled and busted quantities to the new shares of a stock split.

The projector converts an order's row at each split. The checks repeat the calculation from the
order's fills and cancels, which keep the units in which they happened.
"""

import sqlite3
from collections import Counter, defaultdict
from typing import Final, NamedTuple

from oms.messages.order import read_standing
from oms.venue.history.standings import factors_of

_RATIOS: Final = """
SELECT log_index, json_extract(fields, '$.instrument_id'), json_extract(fields, '$.new_shares'),
  json_extract(fields, '$.old_shares')
FROM admin WHERE command = 'SPLIT_SHARES' AND result = 'APPLIED'
  AND json_extract(fields, '$.is_repeated') IS NULL
ORDER BY log_index, place
"""
_SPLIT_ORDERS: Final = """
SELECT first_seq, instrument_id, standing FROM orders WHERE first_seq IN (
  SELECT first_seq FROM event_rows WHERE what = 'RESTATED' AND reason = 'SPLIT'
)
"""
_EVENTS: Final = """
SELECT v.what, v.reason, v.log_index, v.quantity_e4, f.busted_seq
FROM order_events AS v LEFT JOIN fill_rows AS f USING (event_seq)
WHERE v.first_seq = ? ORDER BY v.event_seq
"""


class Ratio(NamedTuple):
    """A split gives so many new shares for so many old ones."""

    new_shares: int
    old_shares: int


class Quantities(NamedTuple):
    """The part of an order that is no longer open, in units of 0.0001."""

    filled: int = 0  # It includes `busted`.
    canceled: int = 0
    busted: int = 0

    def after(self, ratio: Ratio, unit: int) -> Quantities:
        """Convert to new shares, rounded down to `unit`, the instrument's smallest quantity."""
        kept, canceled, busted = (
            amount // unit * ratio.new_shares // ratio.old_shares * unit
            for amount in (self.filled - self.busted, self.canceled, self.busted)
        )
        return Quantities(kept + busted, canceled, busted)


def totals_of_split_orders(db: sqlite3.Connection) -> dict[int, Quantities]:
    """Add up the events of every order that a split has adjusted. The key is its first_seq."""
    ratios = defaultdict[tuple[int, int], list[Ratio]](list)
    for log_index, instrument_id, new_shares, old_shares in db.execute(_RATIOS):
        ratios[log_index, instrument_id].append(Ratio(new_shares, old_shares))
    if not ratios:
        return {}
    totals = {}
    for first_seq, instrument_id, standing in db.execute(_SPLIT_ORDERS).fetchall():
        unit = factors_of(read_standing(standing)[:2])[1]
        filled = canceled = busted = 0
        splits_seen = Counter[int]()  # by log index, because an entry can contain several splits
        for what, reason, log_index, quantity, busted_seq in db.execute(_EVENTS, (first_seq,)):
            if what == "EXECUTED":  # A trade cannot be busted after the next split.
                filled += quantity
                busted += quantity if busted_seq else 0
            elif what == "CANCELED":
                canceled += quantity
            elif (what, reason) == ("RESTATED", "SPLIT"):
                of_entry, nth = ratios[log_index, instrument_id], splits_seen[log_index]
                splits_seen[log_index] += 1
                if nth < len(of_entry):
                    before = Quantities(filled, canceled, busted)
                    filled, canceled, busted = before.after(of_entry[nth], unit)
        totals[first_seq] = Quantities(filled, canceled, busted)
    return totals
