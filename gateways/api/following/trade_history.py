"""An instrument's public trades and bars of any period, across trading days.

Called by `bars.py` and the dialects. The newest part comes from the nodes (`tape.py`), and the part
before it from the reporting database. Amounts are in units of 0.0001. If the start of a period is
not available, the request is rejected; it never silently starts later.
"""

import asyncio
import math
import sqlite3
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import closing, suppress
from fractions import Fraction
from functools import partial
from typing import Final, NamedTuple, TypeVar

from oms.gateways.api.following.channels import Channel
from oms.gateways.api.following.tape import EventsGoneError, Start, Tape
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.api.stored.past_days import PastDays
from oms.gateways.api.stored.recovery import Recovery
from oms.messages.views import InstrumentView
from oms.venue.history.queries import corporate_actions, stored_trades
from oms.venue.history.queries.corporate_actions import Dividend, Split
from oms.venue.history.queries.minutes import DAY_NS, FOREVER, MINUTE_NS, Bar, Trade, TradeRange
from oms.venue.history.queries.progress import last_event_seq

DIGITS: Final = 4  # of every amount
STORED_BARS_MAX: Final = 200_000  # of all instruments together, which stay in memory
DAYS_AT_ONCE_MAX: Final = 32  # Opening the database takes longer than reading a quiet day.
SHORT_PAGES_MAX: Final = 8_192
_BEHIND: Final = "the reporting database does not have the requested trades yet"
_T = TypeVar("_T")


class TapeSnapshot(NamedTuple):
    """The bars of a tape after the event `seq` of its channel. Later trades do not change them."""

    seq: int
    bars: list[Bar]
    start: Start
    bust_seq: int


class BarQuery(NamedTuple):
    """The bars that start in a period, whose bounds must be those of steps.

    The period may also begin at `available_since`. Its first bar is then that of the same minute.

    `step_ns` is a whole number of minutes that divides a day. No bar extends over two steps, but a
    step can have several bars, which the caller joins. `is_needed` tells whether the caller, after
    the bars that it has received, still has a use for a bar of the given time. Queries with
    the same `snapshot` include the same trades.
    """

    period: TradeRange
    step_ns: int = MINUTE_NS
    is_needed: Callable[[int], bool] = lambda _: True
    snapshot: TapeSnapshot | None = None


class _StoredPage(NamedTuple):
    """What a page of stored trades depends on."""

    instrument_id: int
    wanted: TradeRange
    limit: int
    bust_seq: int


class _StoredDay(NamedTuple):
    """What the stored bars of one UTC day depend on."""

    instrument_id: int
    since_ns: int
    before_ns: int
    step_ns: int
    bust_seq: int

    def read(self, db: sqlite3.Connection) -> list[Bar]:
        period = {"since_ns": self.since_ns, "before_ns": self.before_ns}
        return stored_trades.bars(db, self.instrument_id, step_ns=self.step_ns, **period)


class TradeHistory:
    """The trades of all instruments. Every method can raise a Refusal."""

    def __init__(
        self,
        reader: EventReader,
        past_days: PastDays,
        recovery: Recovery,
        instrument: Callable[[str], InstrumentView],
        market: Callable[[str], Awaitable[Channel]],
        *,
        hidden_times: Callable[[], range],
    ) -> None:
        self._reader = reader
        self._past_days = past_days
        self._recovery = recovery
        self._instrument = instrument
        self._market = market
        self._hidden_times = hidden_times
        self._tapes: dict[str, Tape] = {}
        self._stored_seq = 0  # The reporting database is known to have this event.
        self._final_seq = FOREVER  # It will get no later event. `tape` updates this.
        self._first_stored_ns = FOREVER
        self._short_pages: dict[_StoredPage, list[Trade]] = {}
        self._stored_bars: dict[_StoredDay, list[Bar]] = {}  # least recently used first
        self._stored_bar_count = 0
        self._splits: dict[str, tuple[int, list[Split]]] = {}  # with the database's last event
        self._unobserved_seq = 0  # A split up to this event may have preceded the gateway's start.
        self._dividends: dict[str, tuple[int, list[Dividend]]] = {}  # It is like `_splits`.
        self._has_waited_for_dividends = False

    async def tape(self, symbol: str) -> Tape:
        """The instrument's tape, with all events that the gateway has read."""
        self._final_seq = await self._past_days.final_event()
        channel = await self._market(symbol)
        view, tape = self._instrument(symbol), self._tapes.get(symbol)
        scales = self._recovery.scales.periods(view.instrument_id), view.quantity_scale
        hidden = self._hidden_times()
        if tape is None or tape.scales != scales or tape.hidden_times != hidden:
            tape = self._tapes[symbol] = Tape(
                lambda: self._reader.day_seq, scales, self._recovery.observes_after_seq, hidden
            )
        await tape.read_on(channel)
        return tape

    async def available_since(self, symbol: str) -> int:
        """The earliest start of a period that is not rejected."""
        tape = await self.tape(symbol)
        start = self._start(symbol, tape, max(tape.trades_start, tape.bars_start))
        return 0 if not start.time_ns or self._is_stored_until(tape, start) else start.time_ns

    # ---- trades

    async def trades(self, symbol: str, wanted: TradeRange, limit: int) -> list[Trade]:
        """The first `limit` trades of the range."""
        while True:
            try:
                return await self._trades(symbol, wanted, limit)
            except EventsGoneError:
                continue  # The tape now starts later, and the reporting database has the rest.

    async def _trades(self, symbol: str, wanted: TradeRange, limit: int) -> list[Trade]:
        tape, channel = await self.tape(symbol), await self._market(symbol)
        start = self._start(symbol, tape, tape.trades_start)
        on_tape = wanted._replace(since_ns=max(wanted.since_ns, start.time_ns))
        recent = await tape.trades(channel, on_tape, limit)
        if tape.trades_start.time_ns > start.time_ns:
            raise EventsGoneError
        is_page_full = wanted.newest_first and len(recent) == limit
        if is_page_full or wanted.since_ns >= start.time_ns or tape.has_all_from(wanted.from_id):
            return recent
        is_open_ended = wanted.newest_first and not wanted.since_ns and not wanted.from_id
        if not self._has_older(symbol, tape, start, is_required=not is_open_ended):
            return recent
        older = wanted._replace(until_ns=min(wanted.until_ns, start.time_ns - 1))
        room = limit - len(recent) if wanted.newest_first else limit
        instrument_id = self._instrument(symbol).instrument_id
        query = _StoredPage(instrument_id, older, room, tape.older_bust_seq)
        stored = await self._stored_page(query, start.event_seq)
        return recent + stored if wanted.newest_first else (stored + recent)[:limit]

    async def _stored_page(self, query: _StoredPage, min_seq: int) -> list[Trade]:
        """Short pages are kept: the last trade of a quiet instrument is a long way back."""
        trades = self._short_pages.get(query)
        if trades is None:
            read = partial(
                stored_trades.trades,
                instrument_id=query.instrument_id,
                wanted=query.wanted,
                limit=query.limit,
            )
            trades = await self._read(read, max(min_seq, query.bust_seq))
        if len(trades) <= 1:
            self._short_pages[query] = trades
            if len(self._short_pages) > SHORT_PAGES_MAX:
                del self._short_pages[next(iter(self._short_pages))]
        return trades

    # ---- bars

    async def snapshot(self, symbol: str) -> TapeSnapshot:
        return self._snapshot(symbol, await self.tape(symbol))

    def _snapshot(self, symbol: str, tape: Tape) -> TapeSnapshot:
        start = self._bars_start(symbol, tape)
        return TapeSnapshot(tape.seq, list(tape.bars), start, tape.older_bust_seq)

    async def has_trades_before(self, symbol: str, time_ns: int) -> bool:
        """Whether an available trade can precede a time. False is certain, and True is not."""
        tape = await self.tape(symbol)
        start = self._bars_start(symbol, tape)
        if tape.bars and tape.bars[0].start_ns < time_ns:
            return True
        if not start.time_ns or not self._is_stored_until(tape, start):
            return False
        return await self._first_stored(start.event_seq) < min(time_ns, start.time_ns)

    async def _first_stored(self, min_seq: int) -> int:
        if self._first_stored_ns == FOREVER:
            self._first_stored_ns = await self._read(stored_trades.first_trade_ns, min_seq)
        return self._first_stored_ns

    async def bars(self, symbol: str, query: BarQuery) -> AsyncIterator[Bar]:
        """The bars in the order of the query's period."""
        tape, wanted = await self.tape(symbol), query.period
        _, on_tape, start, bust_seq = query.snapshot or self._snapshot(symbol, tape)
        first_ns = max(wanted.since_ns, start.time_ns) // MINUTE_NS * MINUTE_NS
        recent = [bar for bar in on_tape if first_ns <= bar.start_ns <= wanted.until_ns]
        if wanted.newest_first:
            async for bar in in_steps(reversed(recent)):
                yield bar
            if not query.is_needed(start.time_ns - 1):
                return
        is_required = not wanted.newest_first or wanted.since_ns > 0
        if wanted.since_ns < start.time_ns and self._has_older(
            symbol, tape, start, is_required=is_required
        ):
            async for bar in self._older_bars(symbol, query, start, bust_seq):
                yield bar
        if not wanted.newest_first:
            async for bar in in_steps(recent):
                yield bar

    async def available_minutes(self, symbol: str, since_ns: int) -> tuple[list[Bar], int]:
        """Return the minutes from a time on, and the time before which some may be missing.

        That time is 0 unless the reporting database exists, but has not reached the tape.
        """
        tape, database = await self.tape(symbol), self._past_days
        start = self._bars_start(symbol, tape)
        needs_stored = since_ns < start.time_ns
        # An empty tape starts at the latest event, which a busy venue has never stored yet.
        seq = start.event_seq if tape.seq else max(self._reader.day_seq, database.overdue_seq)
        if needs_stored and (seq <= self._stored_seq or await database.has_event(seq)):
            with suppress(Refusal):
                return [bar async for bar in self.bars(symbol, BarQuery(TradeRange(since_ns)))], 0
        minutes = [bar for bar in tape.bars if bar.start_ns >= since_ns]
        return minutes, start.time_ns if needs_stored and database.exists else 0

    def _bars_start(self, symbol: str, tape: Tape) -> Start:
        """A full tape drops a bar each minute. Its start is rounded to a day, so that the stored
        bars of the day before can be kept.
        """
        start = self._start(symbol, tape, tape.bars_start)
        if not tape.has_dropped_bars:
            return start
        midnight_ns = start.time_ns + -start.time_ns % DAY_NS
        first = next((bar for bar in tape.bars if bar.start_ns >= midnight_ns), None)
        if first is None:  # The day can still get trades, so its stored bars must not be kept.
            return start
        rounded = Start(midnight_ns, first.event_seq)
        return rounded if self._is_stored_until(tape, rounded) else start

    async def _older_bars(
        self, symbol: str, query: BarQuery, start: Start, bust_seq: int
    ) -> AsyncIterator[Bar]:
        wanted, min_seq = query.period, max(start.event_seq, bust_seq)
        first_ns = max(wanted.since_ns, await self._first_stored(min_seq))
        last_ns = min(wanted.until_ns, start.time_ns - 1)
        instrument_id = self._instrument(symbol).instrument_id
        order = -1 if wanted.newest_first else 1
        days = range(first_ns - first_ns % DAY_NS, last_ns + 1, DAY_NS)[::order]

        def stored_day(day_ns: int) -> _StoredDay:
            before_ns = min(day_ns + DAY_NS, start.time_ns)
            return _StoredDay(instrument_id, day_ns, before_ns, query.step_ns, bust_seq)

        for place, day in enumerate(map(stored_day, days)):
            if not query.is_needed(day.before_ns - 1 if wanted.newest_first else day.since_ns):
                return
            # At most a fifth of the days that a request reads turn out not to be needed.
            ahead = days[place + 1 : place + min(1 + place // 4, DAYS_AT_ONCE_MAX)]
            bars = await self._bars_of_day(day, map(stored_day, ahead), min_seq)
            async for bar in in_steps(bars[::order]):
                if wanted.since_ns <= bar.start_ns <= wanted.until_ns:
                    yield bar

    async def _bars_of_day(
        self, day: _StoredDay, ahead: Iterable[_StoredDay], min_seq: int
    ) -> list[Bar]:
        """Bots ask for the same days again and again, so their bars are kept.

        If the day has to be read, the days `ahead` are read with it.
        """
        kept = self._stored_bars
        if day in kept:
            found = {day: kept[day]}
        else:
            missing = [day, *(one for one in ahead if one not in kept)]
            found = await self._read(lambda db: {one: one.read(db) for one in missing}, min_seq)
        for one, bars in found.items():
            if kept.pop(one, None) is None:
                self._stored_bar_count += len(bars) + 1
            kept[one] = bars
        while self._stored_bar_count > STORED_BARS_MAX:
            self._stored_bar_count -= len(kept.pop(next(iter(kept)))) + 1
        return found[day]

    # ---- the previous day, splits and dividends

    async def last_trade_before_today(self, symbol: str) -> Trade | None:
        tape = await self.tape(symbol)
        day_seq = self._reader.day_seq
        closing_bar = next((bar for bar in reversed(tape.bars) if bar.event_seq < day_seq), None)
        if closing_bar is not None:
            wanted = TradeRange(to_id=closing_bar.last_id, newest_first=True)
        elif not tape.has_dropped_bars:
            wanted = TradeRange(to_id=tape.first_id - 1, newest_first=True)
        elif self._is_stored_until(tape, Start(event_seq=tape.bars[0].event_seq)):
            read = partial(stored_trades.last_id_before, event_seq=day_seq)
            wanted = TradeRange(
                to_id=await self._read(read, tape.bars[0].event_seq), newest_first=True
            )
        else:
            return None
        return next(iter(await self.trades(symbol, wanted, 1)), None)

    async def splits(self, symbol: str) -> list[Split]:
        """The instrument's splits, oldest first. Only the reporting database has their times."""
        view = self._instrument(symbol)
        product = Fraction(view.new_shares, view.old_shares)
        self._unobserved_seq = self._unobserved_seq or self._reader.event_seq
        split_seq = self._recovery.split_seqs.get(view.instrument_id, 0)

        def read(db: sqlite3.Connection) -> tuple[int, list[Split]]:
            return last_event_seq(db), corporate_actions.splits(db, view.instrument_id)

        # Splits can cancel each other, so the right product does not prove that none is missing.
        stored_seq, found = self._splits.get(symbol, (0, []))
        if stored_seq < max(split_seq, self._unobserved_seq) and self._past_days.exists:
            with suppress(Refusal):  # The tables are just being created.
                stored_seq, found = await self._read(read, 0)
        # The database is waited for only if it is known to lack a split.
        is_behind = stored_seq < split_seq and self._past_days.is_offered
        is_explained = math.prod(one.ratio for one in found) == product
        if is_behind or (not is_explained and stored_seq < self._unobserved_seq):
            min_seq = max(split_seq, self._unobserved_seq)
            if not await self._past_days.can_provide(min_seq):
                text = f"adjusting for the splits of {symbol} requires the reporting database"
                raise Refusal("NOT_OFFERED", f"{text}, {self._past_days.why_missing}")
            stored_seq, found = await self._read(read, min_seq)
        self._splits[symbol] = stored_seq, found
        return found

    async def known_splits(self, symbol: str, since_ns: int) -> list[Split]:
        """The splits from a time on, or none if the reporting database cannot provide them."""
        with suppress(Refusal):
            return await self.offered_splits(symbol, since_ns) or []
        return []

    async def offered_splits(self, symbol: str, since_ns: int) -> list[Split] | None:
        """Return the splits from a time on, or None if no process will add them to the database.

        The request is rejected while a database that has a writer lacks a split.
        """
        try:
            return [one for one in await self.splits(symbol) if one.time_ns >= since_ns]
        except Refusal as refusal:
            if refusal.code != "NOT_OFFERED":
                raise
            return None

    async def dividends(
        self, symbol: str, since_ns: int, *, is_required: bool, only_for_trades: bool = True
    ) -> list[Dividend]:
        """The instrument's dividends from a time on, oldest first.

        Only the reporting database has those from before the gateway's start. Unless they are
        required, they are left out while it lacks them, and it is waited for only once. With
        `only_for_trades`, it is not read unless they can affect a trade.
        """
        instrument_id = self._instrument(symbol).instrument_id
        start_seq = self._recovery.observes_after_seq
        stored_seq, found = self._dividends.get(symbol, (0, []))

        def read(db: sqlite3.Connection) -> tuple[int, list[Dividend]]:
            return last_event_seq(db), corporate_actions.dividends(db, instrument_id)

        lacks_some = instrument_id in self._recovery.paid_before_start and stored_seq < start_seq
        if lacks_some and (
            not only_for_trades or await self._has_unobserved_trades(symbol, since_ns)
        ):
            if is_required and not await self._past_days.can_provide(start_seq):
                text = f"adjusting for the dividends of {symbol} requires the reporting database"
                raise Refusal("NOT_OFFERED", f"{text}, {self._past_days.why_missing}")
            if is_required:
                stored_seq, found = await self._read(read, start_seq)
            elif self._past_days.is_offered:
                await self._wait_once(start_seq)
                stored_seq, found = await self._past_days.try_to_read(read) or (stored_seq, found)
            self._dividends[symbol] = stored_seq, found
        observed = self._recovery.dividends.get(instrument_id, ())
        later = [dividend for event_seq, dividend in observed if event_seq > stored_seq]
        return [dividend for dividend in found + later if dividend.time_ns >= since_ns]

    async def _has_unobserved_trades(self, symbol: str, since_ns: int) -> bool:
        """Whether there can be a trade between a time and the gateway's start."""
        tape = await self.tape(symbol)
        if since_ns < self._start(symbol, tape, tape.bars_start).time_ns:
            return True
        return tape.unobserved_trade_ns is not None and since_ns <= tape.unobserved_trade_ns

    async def _wait_once(self, event_seq: int) -> None:
        if not self._has_waited_for_dividends:
            with suppress(Refusal):
                await self._past_days.catch_up(event_seq, is_fresh=False)
            self._has_waited_for_dividends = True

    # ---- the two sources

    def _start(self, symbol: str, tape: Tape, start: Start) -> Start:
        """A tape without any event cannot tell whether the nodes have dropped some."""
        view = self._instrument(symbol)
        if tape.seq or not view.last_price:
            return start
        return Start(self._reader.time_ns, self._reader.event_seq)

    def _is_stored_until(self, tape: Tape, start: Start) -> bool:
        """Whether the reporting database has the trades before `start`, or will get them."""
        min_seq = max(start.event_seq, tape.older_bust_seq)
        return min_seq <= self._final_seq and self._past_days.is_offered

    def _has_older(self, symbol: str, tape: Tape, start: Start, *, is_required: bool) -> bool:
        """Whether trades before the tape's start can be read."""
        is_stored = self._is_stored_until(tape, start)
        if is_required and not is_stored:
            text = (
                f"trades of {symbol} before {write_time(start.time_ns)} require the reporting"
                f" database, {self._past_days.why_missing}; request a later start"
            )
            raise Refusal("NOT_OFFERED", text)
        return is_stored

    async def _read(self, read: Callable[[sqlite3.Connection], _T], min_seq: int) -> _T:
        """Call `read` in a thread, once the reporting database has the event `min_seq`."""

        def connect_and_read() -> _T:
            with closing(self._past_days.connect(is_snapshot=True)) as db:
                if last_event_seq(db) < min_seq:  # The database is being rebuilt.
                    raise Refusal("NOT_YET", _BEHIND)
                return read(db)

        try:
            if min_seq > self._stored_seq:
                await self._past_days.catch_up(min_seq, is_fresh=False)
                self._stored_seq = max(self._stored_seq, min_seq)
            return await asyncio.to_thread(connect_and_read)
        except Refusal as refusal:
            self._stored_seq = 0
            raise Refusal(refusal.code, _BEHIND, retry_after_s=1) from None
        except sqlite3.Error as error:
            self._stored_seq = 0
            text = f"cannot read the reporting database: {error}"
            raise Refusal("UNAVAILABLE", text, retry_after_s=1) from error
