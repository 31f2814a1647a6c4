"""Finds the time at which an account's balances last changed, for Binance's dialect.

An order's event has the exact time. A deposit, a withdrawal, a transfer or a corporate action has
no event on the account's topic, so its time comes from the reporting database. If the database does
not have it yet, it gets the time of the first administrative command that can have caused it. That
is never later than the true time, so the database can correct it without making the result
decrease.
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
_RETRY_NS: Final = 200_000_000  # A database that is behind is read at most this often.
_WITHOUT_EFFECT: Final = frozenset((EventKind.ORDER_REJECTED, EventKind.CANCEL_REJECTED))

Commands = Sequence[tuple[int, int]]  # See `RecentDirectory.commands`.


class _Reading(NamedTuple):
    seq: int
    balances: object
    changed_ns: int


class _Stored(NamedTuple):
    seq: int = 0  # The last event in the database.
    changed_ns: int = 0


class BalanceChanges:
    """The changes of one account."""

    def __init__(self) -> None:
        self._seqs = array("Q")  # These two arrays describe the account's latest events.
        self._times_ns = array("q")
        self._last: _Reading | None = None
        self._first_seq = 0  # The event of the first reading.
        self._stored = _Stored()
        self._retry_ns = 0

    def note(self, event: Event) -> None:
        """Record the account's next event."""
        if event.kind not in _WITHOUT_EFFECT:
            self._seqs.append(event.event_seq)
            self._times_ns.append(event.timestamp_ns)
            if len(self._seqs) > _EVENTS_MAX + _DROPPED_AT_ONCE:
                del self._seqs[:_DROPPED_AT_ONCE], self._times_ns[:_DROPPED_AT_ONCE]

    async def read_database(
        self, database: PastDays, account_id: int, seq: int, commands: Commands, now_ns: int
    ) -> None:
        """Look up the last stored change, unless the last result is still complete.

        This never waits for the database's writer, so that it does not delay a bot.
        """
        self._first_seq = self._first_seq or seq
        needed_seq = max(self._first_seq, commands[-1][0])
        if self._stored.seq >= needed_seq or now_ns < self._retry_ns or not database.exists:
            return
        needs_orders = not self._seqs
        read = partial(_read_stored, account_id, with_orders=needs_orders)
        self._stored = max(self._stored, await database.try_to_read(read) or _Stored())
        if self._stored.seq < needed_seq:
            self._retry_ns = now_ns + _RETRY_NS

    def changed_ns(self, balances: object, seq: int, commands: Commands, now_ns: int) -> int:
        """The time of the last change in the balances that a node had after the event `seq`."""
        index = bisect_right(self._seqs, seq) - 1
        event_seq, event_ns = (self._seqs[index], self._times_ns[index]) if index >= 0 else (0, 0)
        known_ns, last = max(event_ns, self._stored.changed_ns), self._last
        if known_ns and self._stored.seq >= max(self._first_seq, commands[-1][0]):
            changed_ns = known_ns  # Nothing is missing, so every gateway has this result.
        elif last is None or seq < last.seq:
            changed_ns = known_ns or now_ns
        elif event_seq > last.seq or known_ns > last.changed_ns:
            changed_ns = max(known_ns, last.changed_ns)
        elif balances == last.balances:
            changed_ns = last.changed_ns
        else:
            later = (time_ns for one, time_ns in commands if one > last.seq)
            changed_ns = max(next(later, now_ns), last.changed_ns)
        if last is None or seq >= last.seq:
            self._last = _Reading(seq, balances, changed_ns)
        return changed_ns


def _read_stored(account_id: int, db: sqlite3.Connection, *, with_orders: bool) -> _Stored | None:
    """`with_orders` reads all orders of the account, which the nodes' events make unnecessary."""
    stored = position(db)
    if stored is None:
        return None
    return _Stored(stored.event_seq, last_change_ns(db, account_id, with_orders=with_orders))
