"""Reads orders, executions and bars of past trading days from the tables of `oms report`.

Called by the routes. Another process writes the tables (docs/reports.md); a day can be read when
complete. Reads off the loop, in short transactions, so that SQLite can shorten its journal.
"""

import asyncio
import math
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Final, NamedTuple, TypeVar, cast

from oms.gateways.api import describe
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.fields import Side
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_decimal, write_time
from oms.gateways.api.steps import in_steps
from oms.messages import words
from oms.messages.order import StoredOrder
from oms.venue.history.gaps import MissingDays, missing_days
from oms.venue.history.queries import (
    connection,
    day_queries,
    stored_gaps,
    stored_orders,
    stored_trades,
)
from oms.venue.history.queries.day_queries import DayQuery, ExecutionRow
from oms.venue.history.queries.minutes import FOREVER, MINUTE_NS, MINUTES_MAX, Bar, TradeRange
from oms.venue.history.queries.progress import is_day_complete, last_event_seq
from oms.venue.history.reading.reports import FILLS, default_date
from oms.venue.history.sqlite_library import unmet_requirement
from oms.venue.history.standings import standing_of

NO_TABLES: Final = Path("/nonexistent")
DAYS_KEPT_MAX: Final = 128  # of all instruments together, whose minutes stay in memory
_SIDE_CODES: Final = words.SIDES.codes()
_E4: Final = 4  # digits of every amount in the tables
_CATCH_UP_S: Final = 20.0  # the longest wait for tables that are written on demand
FRESH_WITHIN_S: Final = 2.0  # the longest wait for a writer that runs continuously
TODAY_WITHIN_S: Final = 8.0  # A list of today waits this long, which is below common timeouts.
RECHECK_S: Final = 1.0  # Tables without a writer are read for their last event this often.
_POLL_S: Final = 0.05
_T = TypeVar("_T")

type PageQuery[Row] = Callable[[sqlite3.Connection, DayQuery], list[Row]]


class Writer(NamedTuple):
    """What a gateway knows about the process `history`, which writes the tables."""

    # This function starts a writer that runs only on demand, and then returns True.
    start: Callable[[], bool] = lambda: False
    is_on_demand: Callable[[], bool] = lambda: False
    is_unstarted: Callable[[], bool] = lambda: False
    is_turned_off: Callable[[], bool] = lambda: False  # No process writes the tables.


NO_WRITER: Final = Writer()


class PastDays:
    """The tables in one file. `event_seq` returns the last event that the gateway has read."""

    def __init__(
        self, tables: Path, event_seq: Callable[[], int] = lambda: 0, writer: Writer = NO_WRITER
    ) -> None:
        self.start_writer: Final = writer.start
        self.is_on_demand: Final = writer.is_on_demand
        self.lacks_writer: Final = writer.is_unstarted
        self.is_turned_off: Final = writer.is_turned_off
        self._final_seq, self._recheck_at_s = FOREVER, -math.inf
        self.overdue_seq = 0  # This is the last event for which a request has waited in vain.
        self._rechecking = asyncio.Lock()
        self._tables = tables
        self._event_seq = event_seq
        self._minutes: dict[tuple[int, int], list[Bar]] = {}  # by date and instrument

    async def executions(self, wanted: DayQuery) -> c.Executions:
        """One page of a day's executions, marked if it may lack a bust. Raises: Refusal."""
        event_seq = self._event_seq()
        is_behind = await self._may_lack_busts(wanted.date, event_seq)
        rows, is_last = await self._page(day_queries.executions, wanted)
        if is_behind and await self.reaches(event_seq):
            rows, is_last = await self._page(day_queries.executions, wanted)
            is_behind = False
        found = [describe_execution(row) async for row in in_steps(rows)]
        cursor = None if is_last else found[-1].seq
        return c.Executions(found, cursor, may_be_incomplete=is_behind)

    async def _may_lack_busts(self, date: int, event_seq: int) -> bool:
        """A day's trades can be busted until the next day starts."""

        def read(db: sqlite3.Connection) -> bool:
            is_behind = last_event_seq(db) < event_seq
            return is_behind and default_date(db, FILLS) <= date

        return bool(await self.try_to_read(read))

    async def orders(self, wanted: DayQuery) -> tuple[list[StoredOrder], bool]:
        """One page of the orders of that day, and whether it is the last. Raises: Refusal."""
        rows, is_last = await self._page(day_queries.nearby_orders, wanted)
        if is_last:  # Further orders can have more distant IDs.
            rows, is_last = await self._page(day_queries.past_orders, wanted)
        return [standing_of(*row) async for row in in_steps(rows)], is_last

    async def todays_rows(
        self, query: PageQuery[_T], wanted: DayQuery, needed_seq: int
    ) -> tuple[list[_T], bool]:
        """Return the rows that exist, and whether the day is complete up to `needed_seq`."""

        def read(db: sqlite3.Connection) -> tuple[list[_T], bool]:
            has_gap = missing_days(db, wanted.date, wanted.date)
            is_complete = last_event_seq(db) >= needed_seq and not has_gap
            return query(db, wanted), is_complete

        if self.is_offered and not unmet_requirement() and not await self.has_event(needed_seq):
            is_started = await asyncio.to_thread(self.start_writer)
            if is_started or not self.is_turned_off():
                await self._seq_reached(needed_seq, _CATCH_UP_S if is_started else TODAY_WITHIN_S)
        return await self.try_to_read(read) or ([], False)

    async def minutes(self, date: int, instrument_id: int) -> list[Bar]:
        """The bars of an instrument's day. Bots ask again and again, and a day that is over does
        not change, so they are kept. Raises: Refusal.
        """
        bars = self._minutes.pop((date, instrument_id), None)
        if bars is None:
            period = await self.trading_period(date, instrument_id)
            bars = await asyncio.to_thread(self._read_minutes, instrument_id, period)
        self._minutes[date, instrument_id] = bars
        if len(self._minutes) > DAYS_KEPT_MAX:
            del self._minutes[next(iter(self._minutes))]  # the longest not asked for
        return bars

    async def trading_period(self, date: int, instrument_id: int) -> TradeRange:
        """The times of an instrument's first and last trade on a day. Raises: Refusal."""

        def read(db: sqlite3.Connection, _wanted: DayQuery) -> list[TradeRange]:
            return [stored_trades.trading_period(db, date=date, instrument_id=instrument_id)]

        (period,), _ = await self._page(read, DayQuery(date, 0, instrument_id, 0, 1))
        return period

    async def recall(self, order_ids: list[int]) -> list[StoredOrder]:
        """Orders by their numbers, as the tables have them by now; none if there are no tables."""
        _, orders = await self.recall_with_progress(order_ids)
        return orders

    async def recall_with_progress(self, order_ids: list[int]) -> tuple[int, list[StoredOrder]]:
        """The last event in the tables, and the orders as of that event."""

        def read(db: sqlite3.Connection) -> tuple[int, list[StoredOrder]]:
            return last_event_seq(db), stored_orders.by_ids(db, order_ids)

        found = await self.try_to_read(read) if order_ids and self.exists else None
        return found or (0, [])

    async def try_to_read(self, read: Callable[[sqlite3.Connection], _T | None]) -> _T | None:
        """Call `read` in a thread. Returns None if the database is only being created."""

        def connect_and_read() -> _T | None:
            with closing(self.connect(is_snapshot=True)) as db:
                return read(db)

        try:
            return await asyncio.to_thread(connect_and_read)
        except sqlite3.Error:
            return None

    def connect(self, *, is_snapshot: bool = False) -> sqlite3.Connection:
        """Open the tables for reading. This blocks, so it is called in a thread."""
        return connection.connect(self._tables, is_snapshot=is_snapshot)

    async def _page(self, query: PageQuery[_T], wanted: DayQuery) -> tuple[list[_T], bool]:
        """At most `limit` rows, and whether they are the last. Raises: Refusal."""
        self._require_sqlite()
        if await asyncio.to_thread(self.start_writer):
            await self._wait_for_writer(self._event_seq())
        rows = await asyncio.to_thread(self._read, query, wanted)
        return rows[: wanted.limit], len(rows) <= wanted.limit

    def _require_sqlite(self) -> None:
        """Raises: Refusal, so that no request waits for a writer that cannot start."""
        if why := unmet_requirement():
            text = f"cannot read the reporting database: {why}"
            raise Refusal("UNAVAILABLE" if self.exists else "NOT_OFFERED", text)

    async def _wait_for_writer(self, event_seq: int) -> None:
        """Wait until the tables contain this event. Raises: Refusal."""
        if await self._seq_reached(event_seq, _CATCH_UP_S) < event_seq:
            raise Refusal("NOT_YET", "the reporting database is still being built", retry_after_s=1)

    @property
    def exists(self) -> bool:
        return self._tables.exists()

    @property
    def is_offered(self) -> bool:
        """Whether the tables exist, or will be written when they are needed."""
        return self._tables.exists() or (self.is_on_demand() and not unmet_requirement())

    @property
    def why_missing(self) -> str:
        """A clause that follows "the reporting database" in a rejection."""
        if self.exists and self.is_turned_off():
            return "which is out of date because the process `history` is turned off"
        return "which this gateway does not have"

    async def final_event(self) -> int:
        """The last event that a request may wait for. It is FOREVER unless the tables exist and
        their writer is turned off. Only `oms report` then adds to them.
        """
        if not (self.is_turned_off() and self.exists):
            return FOREVER
        async with self._rechecking:
            now_s = asyncio.get_running_loop().time()
            if now_s >= self._recheck_at_s:
                # Unreadable tables do not count as old, so that a request reports their error.
                self._final_seq = await self.last_event() or FOREVER
                self._recheck_at_s = now_s + RECHECK_S
        return self._final_seq

    async def can_provide(self, event_seq: int) -> bool:
        """Whether the tables contain this event, or a writer will add it."""
        return self.is_offered and event_seq <= await self.final_event()

    async def can_provide_until(self, end: int, read: Callable[[sqlite3.Connection], int]) -> bool:
        """Whether the tables reach a time or date, or are current, or have a writer.

        `read` returns their own end, in the same unit. Raises: Refusal.
        """

        def is_stored() -> bool:
            with self._reading() as db:
                return end <= read(db) or event_seq <= last_event_seq(db)

        event_seq = self._event_seq()
        if self.is_turned_off() and self.exists:
            return await asyncio.to_thread(is_stored)
        return self.is_offered

    async def first_gap(self, first_ns: int, last_ns: int) -> MissingDays | None:
        """Return the days of the first gap between these inclusive times. Raises: Refusal."""

        def read() -> MissingDays | None:
            with self._reading() as db:
                return stored_gaps.first_gap(db, first_ns, last_ns)

        return await asyncio.to_thread(read)

    async def catch_up(self, min_seq: int, *, is_fresh: bool) -> None:
        """Wait until the tables contain the event `min_seq`. With `is_fresh`, also wait a moment
        for all other events that the gateway has read. Raises: Refusal.
        """
        wanted = max(min_seq, self._event_seq() if is_fresh else 0)
        self._require_sqlite()
        if await asyncio.to_thread(self.start_writer):
            await self._wait_for_writer(wanted)
        elif not self._tables.exists():
            text = "reports require the reporting database, which this gateway does not have"
            raise Refusal("NOT_OFFERED", f"{text}; see docs/reports.md, Reports by REST")
        elif (seq := await self._wait_until_fresh(wanted)) < min_seq:
            text = f"min_seq is {min_seq}, but the reporting database is at event {seq}"
            raise Refusal("NOT_YET", self._with_cause(text), retry_after_s=1)

    async def _wait_until_fresh(self, event_seq: int) -> int:
        """Return the tables' last event, after a short wait unless their writer is turned off."""
        if self.is_turned_off():
            return await self.last_event()
        return await self._seq_reached(event_seq, FRESH_WITHIN_S)

    def _with_cause(self, text: str) -> str:
        """Complete a message about missing rows, if waiting alone will not add them."""
        if self.is_turned_off():
            return f"{text}; the process `history` is turned off"
        return text

    async def wait_briefly(self, event_seq: int) -> None:
        """Give the writer of existing tables FRESH_WITHIN_S to reach this event. It starts none."""
        if not self.exists or unmet_requirement() or await self.has_event(event_seq):
            return
        if not await asyncio.to_thread(self.lacks_writer):
            await self._wait_until_fresh(event_seq)

    async def reaches(self, event_seq: int) -> bool:
        """Whether the tables contain this event after `wait_briefly`."""
        await self.wait_briefly(event_seq)
        return await self.has_event(event_seq)

    async def last_event(self) -> int:
        """The last event in the tables, or 0 if they cannot be read."""
        return await asyncio.to_thread(self._written_seq)

    async def has_event(self, event_seq: int) -> bool:
        """Whether the tables already contain this event. It does not wait for their writer."""
        return self.exists and await self.last_event() >= event_seq

    async def _seq_reached(self, event_seq: int, within_s: float) -> int:
        """Wait for the tables to reach this event, and return their last one."""
        loop = asyncio.get_running_loop()
        until = loop.time() + within_s
        known_seq = self._event_seq()  # A client can request an event that does not exist.
        while True:
            seq = await asyncio.to_thread(self._written_seq)
            if seq >= event_seq:
                return seq
            if loop.time() > until:
                self.overdue_seq = max(self.overdue_seq, min(event_seq, known_seq))
                return seq
            await asyncio.sleep(_POLL_S)

    def _written_seq(self) -> int:
        """The last event in the tables, or 0 while they are being created."""
        try:
            with closing(self.connect()) as db:
                return last_event_seq(db)
        except sqlite3.Error:
            return 0

    def _read_minutes(self, instrument_id: int, period: TradeRange) -> list[Bar]:
        """Read the latest MINUTES_MAX bars of a period."""
        with self._reading() as db:
            bars = stored_trades.bars(
                db,
                instrument_id,
                since_ns=period.since_ns,
                before_ns=period.until_ns + 1,
                step_ns=MINUTE_NS,
            )
        return bars[-MINUTES_MAX:]

    def _read(self, query: PageQuery[_T], wanted: DayQuery) -> list[_T]:
        """Read one row more than the limit, if there is one."""
        if not self._tables.exists():
            text = "past days require the reporting database, which this gateway does not have"
            raise Refusal("NOT_OFFERED", text)
        with self._reading() as db:
            if not is_day_complete(db, wanted.date):
                text = f"day {wanted.date} has not ended, or its reporting data is incomplete"
                raise Refusal("NOT_YET", self._with_cause(text))
            if wanted.account_id and (gaps := missing_days(db, wanted.date, wanted.date)):
                text = f"{gaps[0].sentence()}; /v1/reports has the rows that exist"
                raise Refusal("NOT_OFFERED", text)
            return query(db, wanted._replace(limit=wanted.limit + 1))

    @contextmanager
    def _reading(self) -> Iterator[sqlite3.Connection]:
        """Open the tables, and turn an error of SQLite into a Refusal."""
        try:
            with closing(self.connect()) as db:
                yield db
        except sqlite3.Error as error:
            raise Refusal("UNAVAILABLE", f"cannot read the reporting database: {error}") from error


def describe_execution(row: ExecutionRow) -> c.Execution:
    return c.Execution(
        exec_id=describe.exec_id(row.match_id, _SIDE_CODES[row.side]),
        match_id=str(row.match_id), order_id=str(row.order_id),
        client_order_id=row.client_order_id or None, account=row.account,
        symbol=row.symbol, side=cast("Side", row.side),
        last_qty=write_decimal(row.quantity_e4, _E4),
        last_price=write_decimal(row.price_e4, _E4), fee=write_decimal(row.fee_e4, _E4),
        liquidity=row.liquidity, time=write_time(row.time_ns), seq=str(row.event_seq),
        is_busted=row.busted_seq is not None,
    )  # fmt: skip
