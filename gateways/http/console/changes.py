"""The day's change of the instruments that consoles show.

The console's feed calls this module. A previous close is read again only after something that can
alter it. That happens in a task of its own, so a reporting database that is behind delays no quote.
"""

import asyncio
from collections.abc import Collection, Iterable
from contextlib import suppress
from decimal import Decimal
from typing import Final, NamedTuple

import msgspec

from oms.admin.trading_day import trading_day
from oms.datadir.paper_mark import TIME_ZONE
from oms.gateways.api.handlers.day_routes import describe_change
from oms.gateways.api.prices.previous_close import previous_closes
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.venue import Venue
from oms.messages.views import InstrumentView

WAIT_S: Final = 0.05  # A period of the feed waits this long for the closes that it has requested.
RETRY_PERIODS: Final = 5  # An unknown close is read again after so many periods.
_PENDING: Final = b"null"


class _Close(NamedTuple):
    """A previous close, with the states on which it depends."""

    basis: tuple[int, ...]
    view: InstrumentView
    price: Decimal | None


class DayChanges:
    """The latest figures of each symbol that has been shown."""

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        self._closes: dict[str, _Close] = {}
        self._encoded: dict[str, bytes] = {}
        self._task: asyncio.Task[None] | None = None
        self._period_count = 0

    def read(self, symbols: Iterable[str]) -> dict[str, msgspec.Raw]:
        """Return the figures that `take_changes` has last found."""
        return {one: msgspec.Raw(self._encoded.get(one, _PENDING)) for one in symbols}

    async def take_changes(self, shown: Collection[str]) -> frozenset[str]:
        """Update the figures of these symbols, and return the symbols whose figures differ."""
        await self._request_closes(shown)
        basis, before, self._encoded = self._basis(), self._encoded, {}
        for symbol in shown:
            if close := self._current(symbol, basis):
                found = describe_change(self._venue, symbol, close.price)
                figures = found.previous_close, found.change, found.change_percent
                self._encoded[symbol] = msgspec.json.encode(figures)
        return frozenset(one for one in shown if self._encoded.get(one) != before.get(one))

    def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()
        self._task, self._encoded = None, {}

    async def _request_closes(self, shown: Collection[str]) -> None:
        if self._task is not None:
            if not self._task.done():
                return
            task, self._task = self._task, None
            task.result()  # The feed reports an unexpected error.
        self._period_count += 1
        basis, is_retry = self._basis(), self._period_count % RETRY_PERIODS == 0
        views = [
            self._venue.instrument(symbol)
            for symbol in shown
            if (close := self._current(symbol, basis)) is None or (is_retry and not close.price)
        ]
        if views:
            self._task = asyncio.ensure_future(self._read_closes(views, basis))
            await asyncio.wait([self._task], timeout=WAIT_S)

    async def _read_closes(self, views: list[InstrumentView], basis: tuple[int, ...]) -> None:
        prices: list[Decimal | None] = [None] * len(views)
        with suppress(Refusal):  # The closes are then unknown until the next attempt.
            prices = await previous_closes(self._venue, views, is_exact=True)
        for view, price in zip(views, prices, strict=True):
            self._closes[view.symbol] = _Close(basis, view, price)

    def _current(self, symbol: str, basis: tuple[int, ...]) -> _Close | None:
        close = self._closes.get(symbol)
        if close and close.basis == basis and close.view is self._venue.instrument(symbol):
            return close
        return None

    def _basis(self) -> tuple[int, ...]:
        """New York's date counts, because a computed close is that of the day before."""
        venue = self._venue
        day, _ = trading_day(venue.requests.log_ns(), TIME_ZONE)
        return venue.reader.day_seq, venue.recovery.action_count, venue.reset_ns(), day
