"""Public order books, made of events as the publishers of market data make them.

Called by `venue.py`. Promises: no hidden order is shown, nor a book halfway through one order's
events; after a fault only the books are missing. The first request reads all events of the day,
and so does the next request after a fault.
"""

import asyncio
from collections import deque
from datetime import date
from itertools import islice
from struct import iter_unpack
from typing import Final, Protocol

from oms.bounds import EVENT_BYTES
from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.schema.problems import SEE_LOG, Refusal
from oms.gateways.api.steps import Steps
from oms.gateways.itch.days import PLACES, Days
from oms.messages.event_records import pick
from oms.messages.views import BookView, LevelView
from oms.runtime.process_log import Log, trace_of
from oms.venue.link.events import VenueEvents
from oms.wire.itch_book import BookWithoutTrades

INSTRUMENT_ID_MAX: Final = 0xFFFF  # market data has no books of instruments above that
HELD_BYTES_MAX: Final = 16 << 20  # If more new events arrive during a load, a node sends them.
RELOAD_PAUSE_S: Final = 5.0  # A lasting fault must not make every request read the whole day.
_PART_BYTES: Final = 256 * EVENT_BYTES
_SEQ: Final = pick("event_seq")


class PublicBook(Protocol):
    """An instrument's book on one trading day."""

    @property
    def number(self) -> int:
        """The number of the last market data message about the instrument."""

    def levels_since(self, is_ask: bool, number: int = 0) -> bytes:  # noqa: FBT001
        """The records of a side's levels."""


class _NoBook:
    number = 0

    def levels_since(self, is_ask: bool, number: int = 0) -> bytes:  # noqa: FBT001
        del is_ask, number
        return b""


NO_BOOK: Final[PublicBook] = _NoBook()


def levels_of(
    book: PublicBook, *, is_ask: bool, since: int = 0, most: int | None = None
) -> list[LevelView]:
    """A side's levels, the best first.

    With `since`, they are the levels that changed from that message on, including emptied ones.
    """
    records = iter_unpack("<qqq", book.levels_since(is_ask, since))
    return [LevelView(*record) for record in islice(records, most)]


def short_number(message_number: int) -> int:
    """Shorten the number of a market data message to less than 2^53, keeping the order."""
    session, place = divmod(message_number, PLACES)
    return date.fromisoformat(str(session // 100)).toordinal() * PLACES + place if session else 0


class Books:
    """The gateway's copy of all public books."""

    def __init__(self, events: VenueEvents, questions: Questions, log: Log) -> None:
        self._events = events
        self._questions = questions
        self._log = log
        self._turn = asyncio.Lock()
        self._reload_at_s = 0.0
        self._reload_pause_s = 0.0  # Only the first fault is followed by no pause.
        self._discard()

    def _discard(self) -> None:
        self._is_broken = False
        self._market = Days(self._symbol_of, has_file=False, book_type=BookWithoutTrades)
        self._next_seq = 0  # It is 0 before the first request.
        self._is_loaded = False
        self._held: deque[bytes] = deque()  # These are the newest frames during the load.
        self._held_bytes = 0
        self._last_seq = 0  # The load ends with this event.

    def _symbol_of(self, instrument_id: int) -> bytes:
        assert self._events.directory is not None, "it is there before any event"
        return self._events.directory.symbols[instrument_id]

    def hear(self, events: bytes) -> None:
        if self._is_loaded:
            self._add_unseen(events)
        elif self._next_seq:
            (last_seq,) = _SEQ.unpack_from(events, len(events) - EVENT_BYTES)
            self._last_seq = max(self._last_seq, last_seq)
            self._held.append(events)
            self._held_bytes += len(events)
            while self._held_bytes > HELD_BYTES_MAX:
                self._held_bytes -= len(self._held.popleft())

    def _add_unseen(self, events: bytes) -> None:
        """A node can be ahead of the gateway, so the load may have included some of the events."""
        seen_count = self._next_seq - _SEQ.unpack_from(events)[0]
        if seen_count >= 0 and (unseen := events[seen_count * EVENT_BYTES :]):
            self._next_seq += len(unseen) // EVENT_BYTES
            self._update_books(unseen)

    async def _load(self) -> None:
        """Apply today's events in steps. After a Refusal, another call continues the load."""
        if not self._next_seq:
            self._next_seq, self._last_seq = self._events.events_base + 1, self._events.event_seq
        steps = Steps()
        while self._next_seq <= self._last_seq and not self._is_broken:
            events = await self._next_events()
            for start in range(0, len(events), _PART_BYTES):
                self._add_unseen(events[start : start + _PART_BYTES])
                if steps.is_over():
                    await steps.pause()
        self._is_loaded = True
        self._held.clear()

    async def _next_events(self) -> bytes:
        if self._held and _SEQ.unpack_from(self._held[0])[0] <= self._next_seq:
            self._held_bytes -= len(self._held[0])
            return self._held.popleft()
        past = await self._questions.events(self._next_seq)
        if not past.data:
            raise Refusal("UNAVAILABLE", "no node returned today's events", retry_after_s=1)
        return past.data

    def _update_books(self, events: bytes) -> None:
        if not self._is_broken:
            try:
                self._market.hear(events, self._events.whole_seq)
                if not self._is_loaded:
                    self._market.prepare()
            except Exception as error:  # noqa: BLE001 - the edge of the books
                self._is_broken = True
                self._reload_at_s = asyncio.get_running_loop().time() + self._reload_pause_s
                self._reload_pause_s = RELOAD_PAUSE_S
                self._log.error("books_fault", trace=trace_of(error))

    async def best_levels(self, instrument_id: int, levels: int) -> tuple[BookView, int]:
        """So many levels of a book, and the last event in them. Raises: Refusal."""
        book = await self.present(instrument_id)
        bids, asks = (levels_of(book, is_ask=is_ask, most=levels) for is_ask in (False, True))
        return BookView(instrument_id, bids, asks), self._market.heard_seq

    async def present(self, instrument_id: int) -> PublicBook:
        """Today's book, which later events change. Raises: Refusal."""
        async with self._turn:
            if self._is_broken and asyncio.get_running_loop().time() >= self._reload_at_s:
                self._discard()
            if not self._is_loaded:
                await self._load()
        self._update_books(b"")
        if self._is_broken:
            raise Refusal("INTERNAL", SEE_LOG)
        symbol = self._symbol_of(instrument_id).decode().rstrip()
        day = self._market.days.get(self._market.newest)
        book: PublicBook | None = None if day is None else day.books.books.get(symbol)
        return NO_BOOK if book is None else book
