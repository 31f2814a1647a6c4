"""Finds when an account was created, and how many day trades it has made recently.

Alpaca's dialect calls this module. The nodes do not keep these facts, so everything before the
current trading day comes from the reporting database, and is then remembered.
"""

import asyncio
import heapq
import sqlite3
from collections import defaultdict
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.day_trades import DayTrades
from oms.gateways.api.order_states import OrderStates
from oms.gateways.api.past_days import PastDays
from oms.gateways.api.problems import Refusal
from oms.messages.views import AccountView

EARLIER_DAYS: Final = 4  # Day trades are counted on so many trading days before the current one.

_CREATED: Final = """
SELECT time_ns FROM admin
WHERE command = 'ADD_ACCOUNT' AND result = 'APPLIED' AND json_extract(fields, '$.account_id') = ?
ORDER BY log_index LIMIT 1
"""
_EARLIER_FILLS: Final = """
SELECT f.day, f.instrument_id, iif(k.side = 'BUY', f.quantity_e4, -f.quantity_e4), f.shares_e4,
  f.event_seq, f.busted_seq
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.account_id = :account_id AND e.time_ns > :reset_ns AND f.day IN (
  SELECT day FROM days WHERE last_seq < :day_seq ORDER BY day DESC LIMIT :day_count
)
ORDER BY f.day, f.event_seq
"""


class Period(NamedTuple):
    """What decides which of an account's fills are counted."""

    day_seq: int  # The first event of the current trading day.
    reset_ns: int
    bust_seq: int  # The account's last bust.


class AccountFacts:
    """The facts about one account. Only the first request of a period waits for the database."""

    def __init__(self, states: OrderStates) -> None:
        self._states = states
        self._created_ns: int | None = None
        self._period: Period | None = None
        self._today = DayTrades()
        self._earlier_count: int | None = None
        self._turn = asyncio.Lock()

    async def read(
        self, database: PastDays, account: AccountView, seq: int, period: Period
    ) -> tuple[int | None, int]:
        """The time of the account's creation, if it is known, and the number of its day trades.

        `account` is the state after the event `seq`, which the gateway must have applied. While the
        database is missing or behind, only the day trades of the current day are counted.
        """
        async with self._turn:
            is_new_period = period != self._period
            if is_new_period:
                self._period, self._today, self._earlier_count = period, DayTrades(), None
            positions = {one.instrument_id: one.qty for one in account.positions}
            seqs = range(period.day_seq, seq + 1)
            self._today.add_recent(self._states.fills, positions, seqs, period.reset_ns)
            if None in {self._created_ns, self._earlier_count} and database.is_offered:
                await self._read_missing(database, period, may_wait=is_new_period)
            return self._created_ns, self._today.count + (self._earlier_count or 0)

    async def _read_missing(self, database: PastDays, period: Period, *, may_wait: bool) -> None:
        account_id = self._states.account_id
        if may_wait:
            with suppress(Refusal):
                await database.catch_up(0, is_fresh=True)
        if self._created_ns is None:
            self._created_ns = await database.try_to_read(partial(_created_ns, account_id))
        if self._earlier_count is None:
            read = partial(_earlier_day_trades, account_id, period)
            self._earlier_count = await database.try_to_read(read)


def _created_ns(account_id: int, db: sqlite3.Connection) -> int | None:
    row = db.execute(_CREATED, (account_id,)).fetchone()
    return None if row is None else int(row[0])


def _earlier_day_trades(account_id: int, period: Period, db: sqlite3.Connection) -> int | None:
    """Returns None if the database does not have those days completely."""
    progress = db.execute("SELECT event_seq FROM progress").fetchone()
    if progress is None or progress[0] < max(period.day_seq, period.bust_seq):
        return None
    values = period._asdict() | {"account_id": account_id, "day_count": EARLIER_DAYS}
    days: defaultdict[int, DayTrades] = defaultdict(DayTrades)
    # A stored position includes the fills that were busted only later. This heap has, for each of
    # them, the event of the bust, the instrument and the change.
    later_busts: list[tuple[int, int, int]] = []
    excess: defaultdict[int, int] = defaultdict(int)
    for day, instrument_id, change, position, seq, bust_seq in db.execute(_EARLIER_FILLS, values):
        while later_busts and later_busts[0][0] < seq:
            _, busted_id, busted_change = heapq.heappop(later_busts)
            excess[busted_id] -= busted_change
        if bust_seq is None:
            days[day].add(instrument_id, change, position - excess[instrument_id])
        else:
            heapq.heappush(later_busts, (bust_seq, instrument_id, change))
            excess[instrument_id] += change
    return sum(one.count for one in days.values())
