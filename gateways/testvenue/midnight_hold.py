"""Holds the requests to a paper venue while one trading day ends and the next one starts.

`http_hooks.py` wraps the routes and the dialects with this class. For a moment at midnight, the
market is closed. A bot would get a rejection, or would read the clock and sleep for a day. After a
long stop, the books are also empty until the simulated traders have started.
"""

import asyncio
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Final

import msgspec

from oms.admin.trading_day import NS
from oms.gateways.api.calls import Answer, Call, Route
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.venue import Venue
from oms.gateways.dialects.table import Dialect, DialectRequest, Operation
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import Phase
from oms.messages.link import GetBook, GetDirectory
from oms.messages.views import BookView, Directory
from oms.testvenue.large_levels import PAPER_DEPTH, has_large_quotes
from oms.venue.timetable.paper_days import WAIT_NS_MAX, DayChange

_POLL_S: Final = 0.02
_OPENING_NS_MAX: Final = 60 * NS  # Later, missing quotes have another cause, such as a price path.
_INSTRUMENTS: Final = GetDirectory(wanted=RowSelection(also=Also.ALL_INSTRUMENTS))


class MidnightHold:
    """`symbols` are the stocks that the simulated traders quote."""

    def __init__(self, venue: Venue, symbols: list[str], is_scheduled: Callable[[], bool]) -> None:
        self._venue = venue
        self._symbols = symbols
        self._is_scheduled = is_scheduled
        self._change = DayChange(is_scheduled)
        self._open_date = venue.trading_date
        self._turn = asyncio.Lock()  # The held requests continue in the order of their arrival.

    def in_route(self, route: Route) -> Route:
        async def handle(call: Call) -> Answer:
            await self.wait()
            return await route.handle(call)

        return route if route.is_open else msgspec.structs.replace(route, handle=handle)

    def in_dialect(self, dialect: Dialect) -> Dialect:
        def hold(operations: Mapping[str, Operation]) -> dict[str, Operation]:
            return {name: self._in_operation(one) for name, one in operations.items()}

        return dialect._replace(public=hold(dialect.public), private=hold(dialect.private))

    def _in_operation(self, operation: Operation) -> Operation:
        if not callable(respond := operation.answer):
            return operation

        async def answer(request: DialectRequest) -> object:
            await self.wait()
            return await respond(request)

        return operation._replace(answer=answer)

    async def wait(self) -> None:
        """Return when today's market is open and quoted, or when the time limit has passed."""
        venue, is_pending = self._venue, self._change.is_pending
        async with self._turn:
            while is_pending(venue.requests.log_ns(), venue.trading_date):  # noqa: ASYNC110
                await asyncio.sleep(_POLL_S)
            if self._open_date != venue.trading_date:
                if self._may_be_opening() and self._is_scheduled():
                    with suppress(TimeoutError, Refusal):
                        await asyncio.wait_for(self._await_quotes(), WAIT_NS_MAX / NS)
                self._open_date = venue.trading_date

    def _may_be_opening(self) -> bool:
        venue = self._venue
        started_ns, date = venue.day_start
        return date != venue.trading_date or venue.requests.log_ns() < started_ns + _OPENING_NS_MAX

    async def _await_quotes(self) -> None:
        questions = self._venue.questions
        unquoted = {self._venue.instrument(symbol).instrument_id for symbol in self._symbols}
        while True:
            directory, _ = await questions.ask(_INSTRUMENTS, Directory)
            for view in directory.instruments:
                if view.instrument_id not in unquoted or view.phase == Phase.PRE_OPEN:
                    continue
                if view.phase == Phase.CONTINUOUS and not view.is_killed:
                    book, _ = await questions.ask(
                        GetBook(view.instrument_id, PAPER_DEPTH), BookView
                    )
                    if not has_large_quotes(book):
                        break
                unquoted.remove(view.instrument_id)
            if not unquoted:
                return
            await asyncio.sleep(_POLL_S)
