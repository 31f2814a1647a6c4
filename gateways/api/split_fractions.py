"""Finds the fractions of shares that today's splits have settled in cash.

No event reports these payments, so they are read from the reporting database. It is read again
only after a split, or while it is behind.
"""

import math
import sqlite3
from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import suppress
from fractions import Fraction
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.delistings import IS_OF_TODAY
from oms.gateways.api.past_days import PastDays
from oms.gateways.api.problems import Refusal
from oms.gateways.api.reader import EventReader
from oms.history.queries.stored_trades import last_event_seq

_PAYMENTS: Final = f"""
SELECT account_id, log_index, time_ns, currency_id, amount_e4 FROM move_rows AS m
WHERE log_index IN (SELECT log_index FROM admin WHERE command = 'SPLIT_SHARES')
  AND what = 'SPLIT' AND currency_id > 0 AND {IS_OF_TODAY}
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


class SettledFraction(NamedTuple):
    """The amounts have four decimal places, and are negative for a short position."""

    time_ns: int
    instrument_id: int
    qty: Fraction  # It is in the split's new shares.
    payment: int


class _Payment(NamedTuple):
    """The sum that an account received in one currency for all splits of a log entry."""

    log_index: int
    time_ns: int
    currency_id: int
    amount: int


class _Known(NamedTuple):
    """What has been read for a day, up to an event. The keys are account IDs."""

    day_seq: int
    until_seq: int
    payments: Mapping[int, list[_Payment]]
    fractions: dict[int, list[SettledFraction]]


class SplitFractions:
    """The settled fractions of the current trading day, as one gateway knows them."""

    def __init__(self, reader: EventReader, database: PastDays) -> None:
        self._reader = reader
        self._database = database
        self._needed_seq = reader.event_seq  # No split follows this event.
        self._waited_seq = reader.event_seq
        self._known: _Known | None = None

    def note_split(self, event_seq: int) -> None:
        self._needed_seq = event_seq

    async def settled_today(self, account_id: int) -> list[SettledFraction]:
        """Return those of an account's fractions that the database has by now."""
        if self._reader.day_seq > self._needed_seq:
            return []
        await self._wait_once(self._needed_seq)
        if not self._database.exists:
            return []
        day_seq, known = self._reader.day_seq, self._known
        if known is None or known.day_seq != day_seq or known.until_seq < self._needed_seq:
            known = self._known = await self._database.try_to_read(partial(_payments, day_seq))
        if known is None or account_id not in known.payments:
            return []
        if account_id not in known.fractions:
            payments = known.payments[account_id]
            found = await self._database.try_to_read(
                lambda db: [one for paid in payments for one in _fractions(db, account_id, paid)]
            )
            if found is not None:
                known.fractions[account_id] = found
        return known.fractions.get(account_id, [])

    async def _wait_once(self, split_seq: int) -> None:
        """A database that stays behind must not delay every request of every account."""
        if self._waited_seq < split_seq and self._database.is_offered:
            with suppress(Refusal):
                await self._database.catch_up(split_seq, is_fresh=False)
            self._waited_seq = max(self._waited_seq, split_seq)


def _payments(day_seq: int, db: sqlite3.Connection) -> _Known:
    found, until_seq = defaultdict(list), last_event_seq(db)
    if until_seq >= day_seq:  # Otherwise the database's last day is an earlier one.
        for account_id, *row in db.execute(_PAYMENTS, (day_seq,)):
            found[account_id].append(_Payment(*row))
    return _Known(day_seq, until_seq, found, {})


def _fractions(
    db: sqlite3.Connection, account_id: int, paid: _Payment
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
