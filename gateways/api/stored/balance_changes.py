"""Finds the time at which an account's balances last changed, for Binance's dialect.

An order's event has the exact time. A deposit, a withdrawal, a transfer or a corporate action has
no event on the account's topic, so its time comes from the reporting database. While that database
is missing or stays behind, the result is the latest time at which such a change can have happened.
It must never be earlier than the true time, because a bot would then discard the newer balances.
"""

import sqlite3
from array import array
from bisect import bisect_right
from collections.abc import Sequence
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.stored.past_days import PastDays
from oms.messages.enums import EventKind
from oms.messages.event_records import Event
from oms.venue.history.queries.account_times import last_change_ns
from oms.venue.history.queries.progress import position

_EVENTS_MAX: Final = 1_024  # A node's answer is rarely older than so many events of the account.
_DROPPED_AT_ONCE: Final = 64
_WITHOUT_EFFECT: Final = frozenset((EventKind.ORDER_REJECTED, EventKind.CANCEL_REJECTED))

Commands = Sequence[tuple[int, int]]  # See `RecentDirectory.commands`.


class Reading(NamedTuple):
    """When a gateway has read an account's balances."""

    seq: int  # The balances include this event, which the gateway must have applied.
    time_ns: int  # This time must not precede that event.
    start_seq: int  # The gateway has observed every command after this event.


class _Stored(NamedTuple):
    seq: int = 0  # The last event in the database.
    changed_ns: int = 0


class BalanceChanges:
    """The changes of one account."""

    def __init__(self) -> None:
        self._seqs = array("Q")  # These two arrays describe the account's latest events.
        self._times_ns = array("q")
        self._first_ns = 0  # The time of the first reading, which follows the gateway's start.
        self._stored = _Stored()

    def note(self, event: Event) -> None:
        """Record the account's next event."""
        if event.kind not in _WITHOUT_EFFECT:
            self._seqs.append(event.event_seq)
            self._times_ns.append(event.timestamp_ns)
            if len(self._seqs) > _EVENTS_MAX + _DROPPED_AT_ONCE:
                del self._seqs[:_DROPPED_AT_ONCE], self._times_ns[:_DROPPED_AT_ONCE]

    async def changed_ns(
        self, database: PastDays, account_id: int, commands: Commands, reading: Reading
    ) -> int:
        """A time after which the balances did not change up to this reading."""
        seq, read_ns, start_seq = reading
        self._first_ns = self._first_ns or read_ns
        # Up to this event, the balances can have changed without an event of the account.
        command = next((one for one in reversed(commands) if one[0] <= seq), (seq, read_ns))
        needed_seq, latest_ns = max(start_seq, command[0]), max(self._first_ns, command[1])
        index = max(bisect_right(self._seqs, seq) - 1, 0)
        event_ns = self._times_ns[index] if self._seqs else 0
        if event_ns >= latest_ns:
            return event_ns
        if self._stored.seq < needed_seq and database.exists:
            await self._read_database(database, account_id, needed_seq)
        known_ns = max(event_ns, self._stored.changed_ns)
        return known_ns if self._stored.seq >= needed_seq else max(known_ns, latest_ns)

    async def _read_database(self, database: PastDays, account_id: int, needed_seq: int) -> None:
        """Look up the last stored change. A database that stays behind delays a bot only once."""
        if await database.has_event(database.overdue_seq):
            await database.wait_briefly(needed_seq)
        if await database.has_event(needed_seq):
            read = partial(_read_stored, account_id, with_orders=not self._seqs)
            found = await database.try_to_read(read) or _Stored()
            self._stored = max(self._stored, found)


def _read_stored(account_id: int, db: sqlite3.Connection, *, with_orders: bool) -> _Stored | None:
    """`with_orders` reads all orders of the account, which the nodes' events make unnecessary."""
    stored = position(db)
    if stored is None:
        return None
    return _Stored(stored.event_seq, last_change_ns(db, account_id, with_orders=with_orders))
