"""Finds the time at which an account's balances last changed, for Binance's dialect.

An order's event has the exact time. A deposit, a withdrawal, a transfer or a split has no event on
the account's topic, so its time comes from the reporting database. If the database does not have
it yet, it gets the time of the latest administrative command.
"""

import sqlite3
from collections import deque
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.past_days import PastDays
from oms.gateways.api.recent_directory import LastCommand
from oms.messages.enums import EventKind
from oms.messages.event_records import Event

_EVENTS_MAX: Final = 1_024  # A node's answer is rarely older than so many events of the account.
_WITHOUT_EFFECT: Final = frozenset((EventKind.ORDER_REJECTED, EventKind.CANCEL_REJECTED))

_LAST_MOVEMENT: Final = """
SELECT time_ns FROM move_rows WHERE account_id = ? ORDER BY log_index DESC LIMIT 1
"""
_LAST_ORDER_EVENT: Final = """
SELECT time_ns FROM entries WHERE event_seq = (
  SELECT max(last_seq - last_place) FROM order_rows WHERE account_id = ? AND order_id > 0
)
"""


class _Reading(NamedTuple):
    seq: int
    balances: object
    changed_ns: int


class BalanceChanges:
    """The changes of one account."""

    def __init__(self) -> None:
        self._events: deque[tuple[int, int]] = deque(maxlen=_EVENTS_MAX)  # Numbers and times.
        self._last: _Reading | None = None
        self._stored_ns = 0
        self._stored_after: LastCommand | None = None

    def note(self, event: Event) -> None:
        """Record the account's next event."""
        if event.kind not in _WITHOUT_EFFECT:
            self._events.append((event.event_seq, event.timestamp_ns))

    async def read_database(
        self, database: PastDays, account_id: int, command: LastCommand
    ) -> None:
        """Look up the last stored change, at first and then after each administrative command.

        This never waits for the database's writer, so that it does not delay a bot.
        """
        if command == self._stored_after:
            return
        if database.exists:
            needs_orders = not self._events and not self._stored_ns
            read = partial(_last_stored_ns, account_id, with_orders=needs_orders)
            stored_ns = await database.try_to_read(read)
            self._stored_ns = max(self._stored_ns, stored_ns or 0)
        self._stored_after = command

    def changed_ns(self, balances: object, seq: int, command: LastCommand, now_ns: int) -> int:
        """The time of the last change in the balances that a node had after the event `seq`."""
        included = (one for one in reversed(self._events) if one[0] <= seq)
        event_seq, event_ns = next(included, (0, 0))
        known_ns, last = max(event_ns, self._stored_ns), self._last
        if last is None or seq < last.seq:
            changed_ns = known_ns or now_ns
        elif event_seq > last.seq or known_ns > last.changed_ns:
            changed_ns = max(known_ns, last.changed_ns)
        elif balances == last.balances:
            changed_ns = last.changed_ns
        else:
            is_by_command = command.event_seq > last.seq and command.time_ns > last.changed_ns
            changed_ns = command.time_ns if is_by_command else now_ns
        if last is None or seq >= last.seq:
            self._last = _Reading(seq, balances, changed_ns)
        return changed_ns


def _last_stored_ns(account_id: int, db: sqlite3.Connection, *, with_orders: bool) -> int:
    """`with_orders` reads all orders of the account, which the nodes' events make unnecessary."""
    queries = (_LAST_MOVEMENT, _LAST_ORDER_EVENT) if with_orders else (_LAST_MOVEMENT,)
    return max((row[0] for one in queries for row in db.execute(one, (account_id,))), default=0)
