"""Sends each web console the changes of its reference data and quotes, so that it need not poll.

The route of /v1/stream passes a console's requests to this module. One task looks for changes
once per period, and lets orders pass after every few consoles. A console receives nothing about
another user, and no quote that it does not show.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Final

import msgspec

from oms.gateways.api.calls import Answer, Call, Document, Route, Shared, fault
from oms.gateways.api.names import Asker
from oms.gateways.api.schema.field_errors import read_json
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream
from oms.gateways.http.console import messages as m
from oms.gateways.http.console.catalog import Catalog
from oms.gateways.http.console.changes import DayChanges
from oms.gateways.http.console.quotes import Quotes
from oms.gateways.http.endpoint import JSON

PERIOD_S: Final = 1.0
CONSOLES_AT_ONCE: Final = 32
PAUSE_S: Final = 0.004  # It follows each group of consoles.
DEFINITIONS_MAX: Final = 100  # After a larger change, the consoles load the catalog again.
LOAD_BYTES_PER_MS: Final = 20_000  # All consoles together load the catalog at about this rate.
LOADS_APART_MS_MIN: Final = 5
_encode = msgspec.json.Encoder().encode
_DECODER: Final = msgspec.json.Decoder(m.Request)


@dataclass(slots=True, eq=False)
class _Console:
    """The symbols that a console shows, and the states of which it was last notified."""

    stream: Stream
    shown: set[str] = field(default_factory=set)
    asker: Asker | None = None
    venue: m.VenueChanged | None = None


class ConsoleFeed:
    """The consoles of one gateway, and the `route` from which they load the catalog."""

    def __init__(self, shared: Shared) -> None:
        self.route = Route("GET", "/v1/console/catalog", self._serve_catalog, Document)
        self._shared = shared
        self._venue = shared.venue
        self._catalog = Catalog()
        self._announced_version = ""
        self._quotes = Quotes(shared.venue)
        self._changes = DayChanges(shared.venue)
        self._consoles: dict[Stream, _Console] = {}
        self._viewers: Counter[str] = Counter()  # The number of consoles that show each symbol.
        self._task: asyncio.Task[None] | None = None

    async def _serve_catalog(self, call: Call) -> Answer:
        self._catalog.update(call.venue.names)
        return Answer(Document(self._catalog.body, [JSON]))

    @contextmanager
    def serving(self, stream: Stream) -> Iterator[Callable[[bytes], Awaitable[None]]]:
        """Yield the function that handles the messages of a client, which may be a console."""
        try:
            yield partial(self._obey, stream)
        finally:
            if console := self._consoles.pop(stream, None):
                self._hide(console, console.shown)
            if not self._consoles and self._task is not None:
                self._task.cancel()
                self._task = None
                self._changes.stop()

    async def _obey(self, stream: Stream, text: bytes) -> None:
        if not text.startswith(m.REQUEST_PREFIX):
            await stream.obey(text)
            return
        await self._venue.catch_up()
        try:
            self._change_shown(stream, read_json(text, _DECODER))
        except Refusal as refusal:
            stream.refuse(refusal)

    def _change_shown(self, stream: Stream, request: m.Request) -> None:
        """Raises: Refusal for an unknown symbol, before anything has changed."""
        for symbol in request.show:
            self._venue.instrument(symbol)
        console = self._consoles.get(stream) or self._add(stream)
        self._hide(console, request.hide)
        if added := frozenset(request.show) - console.shown:
            console.shown |= added
            self._viewers.update(added)
            stream.say(self._encode_quotes(added))
            stream.say(self._encode_changes(added))

    def _add(self, stream: Stream) -> _Console:
        self._catalog.update(self._venue.names)
        if self._task is None:
            self._catalog.take_changes()
            self._announced_version = self._catalog.version
            self._task = asyncio.ensure_future(self._run())
        console = self._consoles[stream] = _Console(stream)
        stream.say(_encode(m.CatalogChanged(self._catalog.version, self._load_within_ms())))
        self._send_own_changes(console)
        return console

    def _hide(self, console: _Console, symbols: Iterable[str]) -> None:
        for symbol in console.shown.intersection(symbols):
            console.shown.remove(symbol)
            self._viewers[symbol] -= 1
            if not self._viewers[symbol]:
                del self._viewers[symbol]

    async def _run(self) -> None:
        while True:
            await asyncio.sleep(PERIOD_S)
            try:
                await self._send_changes()
            except Exception as error:  # noqa: BLE001 - Without its feed, a console would go stale.
                fault(self._shared, "console", error)
                for stream in list(self._consoles):
                    stream.end(End.FAULT)

    async def _send_changes(self) -> None:
        await self._venue.catch_up()
        await self._quotes.read_halts(self._viewers)
        changed = await self._changes.take_changes(self._viewers)
        catalog_message = self._take_catalog_changes()
        moved = self._quotes.take_changes(self._viewers)
        consoles = list(self._consoles.values())
        for first in range(0, len(consoles), CONSOLES_AT_ONCE):
            if first:
                await asyncio.sleep(PAUSE_S)
            # Quotes are read again after each pause, so none is older than a preceding event.
            encode_quotes = cache(self._encode_quotes)
            encode_changes = cache(self._encode_changes)
            for console in consoles[first : first + CONSOLES_AT_ONCE]:
                self._send_own_changes(console)
                if catalog_message is not None:
                    console.stream.say_in_turn(catalog_message(console.shown))
                if symbols := moved & console.shown:
                    console.stream.say_in_turn(encode_quotes(symbols))
                if symbols := changed & console.shown:
                    console.stream.say_in_turn(encode_changes(symbols))

    def _encode_changes(self, symbols: frozenset[str]) -> bytes:
        return _encode(m.DayChanged(self._changes.read(symbols)))

    def _encode_quotes(self, symbols: frozenset[str]) -> bytes:
        return _encode(m.QuotesChanged({symbol: self._quotes.read(symbol) for symbol in symbols}))

    def _take_catalog_changes(self) -> Callable[[set[str]], bytes] | None:
        """After a change, return a function from a console's symbols to its message."""
        self._catalog.update(self._venue.names)
        changed = self._catalog.take_changes()
        if not changed:
            return None
        before, self._announced_version = self._announced_version, self._catalog.version
        message = partial(m.CatalogChanged, self._catalog.version, self._load_within_ms())
        if len(changed) <= DEFINITIONS_MAX:
            text = _encode(message(before, list(changed.values())))
            return lambda _: text
        return lambda shown: _encode(
            message(None, [changed[one] for one in shown if one in changed])
        )

    def _load_within_ms(self) -> int:
        apart_ms = max(LOADS_APART_MS_MIN, len(self._catalog.body) // LOAD_BYTES_PER_MS)
        return len(self._consoles) * apart_ms

    def _send_own_changes(self, console: _Console) -> None:
        asker = self._venue.names.asker_by_id(console.stream.who.asker.user.user_id)
        if asker is not console.asker:
            if asker != console.asker:
                console.stream.say(_encode(m.UserChanged(str(self._venue.seq))))
            console.asker = asker
        has_role = asker is not None and asker.rights.get(0)
        if has_role and (state := self._venue_state()) != console.venue:
            console.venue = state
            console.stream.say_in_turn(_encode(state))

    def _venue_state(self) -> m.VenueChanged:
        venue = self._venue
        command_seq, _ = venue.recent_directory.commands[-1]
        may_administer = bool(self._shared.logins.identity.recent_seal_keys())
        return m.VenueChanged(
            events=str(venue.seq),
            logins=venue.logged_in.event_count,
            settings=f"{command_seq} {venue.names.directory.applied_index} {may_administer}",
        )
