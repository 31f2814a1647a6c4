"""Finds the fractions of shares that today's splits have settled in cash.

No event reports these payments, so they are read from the reporting database. It is read again
only after a split, or while it is behind.
"""

import sqlite3
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays
from oms.venue.history.queries.progress import last_event_seq
from oms.venue.history.queries.settlements import (
    SettledFraction,
    SplitPayment,
    fractions_of,
    split_payments,
)


class _Known(NamedTuple):
    """What has been read for a day, up to an event. The keys are account IDs."""

    day_seq: int
    until_seq: int
    payments: Mapping[int, list[SplitPayment]]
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
                lambda db: [one for paid in payments for one in fractions_of(db, account_id, paid)]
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
    until_seq = last_event_seq(db)
    # The last day of a database that has not reached `day_seq` is an earlier one.
    payments = split_payments(db, day_seq) if until_seq >= day_seq else {}
    return _Known(day_seq, until_seq, payments, {})
