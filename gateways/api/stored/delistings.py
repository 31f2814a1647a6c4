"""Finds the positions that today's delistings have closed, and what was paid for them.

A gateway observes the payments from its start on. It reads those from earlier on the same trading
day from the reporting database, for which only the first request waits.
"""

import sqlite3
from contextlib import suppress

from oms.gateways.api.names import Names
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays
from oms.messages.corporate_actions import Payment, payment_at
from oms.messages.enums import EventKind, LaterKind
from oms.messages.views import Directory
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries.progress import last_event_seq
from oms.venue.history.queries.settlements import ClosedPosition, closed_positions

_ByAccount = dict[int, list[ClosedPosition]]


class Delistings:
    """The delistings of the current trading day, as one gateway knows them."""

    def __init__(self, reader: EventReader, database: PastDays, directory: Directory) -> None:
        self._reader = reader
        self._database = database
        self._start_seq = reader.event_seq
        self._must_wait = any(one.is_delisted for one in directory.instruments)
        self._stored: _ByAccount | None = None
        self._observed: dict[int, list[tuple[int, Payment]]] = {}  # Each has its event_seq.
        reader.handlers[int(EventKind.PAYMENT)] = self._note_payment

    async def closed_today(
        self, account_id: int, until_seq: int, names: Names
    ) -> set[ClosedPosition]:
        """Return an account's closed positions up to an event that the gateway has read."""
        found = set((await self._before_start()).get(account_id, ()))
        for seq, paid in self._observed.get(account_id, ()):
            scale = names.label_at(paid.instrument_id, paid.timestamp_ns).quantity_scale
            qty = paid.position * 10 ** (MONEY_DIGITS - scale)
            closed = ClosedPosition(paid.timestamp_ns, paid.instrument_id, qty, paid.payment)
            if self._reader.day_seq <= seq <= until_seq:
                found.add(closed)
        return found

    def _note_payment(self, data: bytes, offset: int) -> None:
        paid, reader = payment_at(data, offset), self._reader
        if paid.command == LaterKind.DELIST:
            earlier = self._observed.get(paid.account_id, ())
            todays = [(seq, one) for seq, one in earlier if seq >= reader.day_seq]
            self._observed[paid.account_id] = [*todays, (reader.event_seq, paid)]

    async def _before_start(self) -> _ByAccount:
        if self._reader.day_seq > self._start_seq:
            return {}
        if self._must_wait and self._database.is_offered:
            with suppress(Refusal):
                await self._database.catch_up(self._start_seq, is_fresh=False)
            self._must_wait = False
        # The database is read in any case, because an instrument may have been listed again.
        if self._stored is None and self._database.exists:
            self._stored = await self._database.try_to_read(self._read)
        return self._stored or {}

    def _read(self, db: sqlite3.Connection) -> _ByAccount | None:
        if last_event_seq(db) < self._start_seq:
            return None
        return closed_positions(db, self._reader.day_seq)
