"""Finds when an account was created, and how many day trades it has made recently.

Alpaca's dialect calls this module. The nodes do not keep these facts, so everything before the
current trading day comes from the reporting database, and is then remembered. The database also
has the position after each of today's fills, which a gateway cannot always derive.
"""

import asyncio
import heapq
import sqlite3
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.orders.day_trades import DayTrades
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays
from oms.messages.views import AccountView
from oms.venue.history.queries import account_fills
from oms.venue.history.queries.account_times import created_ns
from oms.venue.history.queries.progress import last_event_seq

EARLIER_DAYS: Final = 4  # Day trades are counted on so many trading days before the current one.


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
        # Today's fills up to this event must be counted again. Later ones start at these positions.
        self._recount: tuple[int, dict[int, int]] | None = None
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
                self._recount = None
            positions = {one.instrument_id: one.qty for one in account.positions}
            seqs = range(period.day_seq, seq + 1)
            self._count_recent(positions, seqs, period)
            if None in {self._created_ns, self._earlier_count} and database.is_offered:
                await self._read_missing(database, period, may_wait=is_new_period)
            # The fills after a recount can be uncertain too, and then need a second one.
            while await self._count_again(database, period):
                self._count_recent(positions, seqs, period)
            return self._created_ns, self._today.count + (self._earlier_count or 0)

    @property
    def lacks_day_trades(self) -> bool:
        """Whether the last count needed fills that the database did not have."""
        return self._earlier_count is None or self._recount is not None

    def _count_recent(self, positions: dict[int, int], seqs: range, period: Period) -> None:
        if not self._today.add_recent(self._states.fills, positions, seqs, period.reset_ns):
            last_fill_seq = self._states.fills[-1].event.event_seq
            self._recount = min(last_fill_seq, seqs.stop - 1), positions

    async def _count_again(self, database: PastDays, period: Period) -> bool:
        """Replace an uncertain count of today with the database's. Returns whether it has."""
        if self._recount is None or not database.exists:
            return False
        seq, positions = self._recount
        read = partial(_todays_day_trades, self._states.account_id, period, seq)
        today = await database.try_to_read(read)
        if today is not None:
            today.continue_from(seq, positions)
            self._today, self._recount = today, None
        return today is not None

    async def _read_missing(self, database: PastDays, period: Period, *, may_wait: bool) -> None:
        account_id = self._states.account_id
        if may_wait:
            with suppress(Refusal):
                await database.catch_up(0, is_fresh=True)
        if self._created_ns is None:
            self._created_ns = await database.try_to_read(lambda db: created_ns(db, account_id))
        if self._earlier_count is None:
            read = partial(_earlier_day_trades, account_id, period)
            self._earlier_count = await database.try_to_read(read)


def _earlier_day_trades(account_id: int, period: Period, db: sqlite3.Connection) -> int | None:
    """Returns None if the database does not have those days completely."""
    if last_event_seq(db) < max(period.day_seq, period.bust_seq):
        return None
    fills = account_fills.of_earlier_days(
        db, account_id, day_seq=period.day_seq, day_count=EARLIER_DAYS, reset_ns=period.reset_ns
    )
    return sum(one.count for one in _count_by_day(fills))


def _todays_day_trades(
    account_id: int, period: Period, seq: int, db: sqlite3.Connection
) -> DayTrades | None:
    """Returns None if the database has not reached the event `seq`."""
    if last_event_seq(db) < max(seq, period.bust_seq):
        return None
    fills = account_fills.of_today(
        db, account_id, day_seq=period.day_seq, until_seq=seq, reset_ns=period.reset_ns
    )
    return next(iter(_count_by_day(fills)), DayTrades())


def _count_by_day(fills: Iterable[account_fills.PositionChange]) -> list[DayTrades]:
    days: defaultdict[int, DayTrades] = defaultdict(DayTrades)
    # A stored position includes the fills that were busted only later. This heap has, for each of
    # them, the event of the bust, the instrument and the change.
    later_busts: list[tuple[int, int, int]] = []
    excess: defaultdict[int, int] = defaultdict(int)
    for day, instrument_id, change, position, seq, bust_seq in fills:
        while later_busts and later_busts[0][0] < seq:
            _, busted_id, busted_change = heapq.heappop(later_busts)
            excess[busted_id] -= busted_change
        if bust_seq is None:
            days[day].add(instrument_id, change, position - excess[instrument_id])
        else:
            heapq.heappush(later_busts, (bust_seq, instrument_id, change))
            excess[instrument_id] += change
    return list(days.values())
