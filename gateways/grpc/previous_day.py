"""Serves a `Trade` call that resumes the session of an earlier trading day.

Such a call is not a login in the log, so it ends no other call and cancels no order. It reads no
requests. If no event is left, the login is rejected, so that a client which only ever resumes
still learns that the day is over.
"""

import asyncio
from collections.abc import AsyncIterator
from typing import Final

from oms.gateways.api.auth.logins import Login
from oms.gateways.api.calls import Shared
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.steps import in_steps
from oms.gateways.api.stream_end import End
from oms.gateways.api.stream_numbers import write_seq
from oms.gateways.api.streams.turns import Pacing
from oms.gateways.grpc.session_call import SessionCall
from oms.grpc import quorate_pb2 as pb
from oms.messages.link import Records, ReplaySession
from oms.venue.link.commands import VenueLink
from oms.wire.event_runs import numbered

PIECE_WITHIN_S: Final = 15.0


class PreviousDay(SessionCall):
    """A call that wants the events of `trading_date` after the number `after`."""

    def __init__(
        self,
        shared: Shared,
        pacing: Pacing,
        who: Login,
        link: VenueLink,
        *,
        trading_date: int,
        after: int,
    ) -> None:
        super().__init__(shared, pacing, who)
        self._link = link
        self._trading_date, self._after = trading_date, after
        self._piece: Records | None = None

    async def log_in(self) -> pb.LoggedIn:
        """Raises: Refusal, unless the day has later events."""
        piece = self._piece = await self._fetch_next()
        if self._after > piece.last_out_seq:
            text = f"after {self._after} is beyond the session's last seq {piece.last_out_seq}"
            raise Refusal("NOT_FOUND", text)
        if self._after == piece.last_out_seq:
            raise Refusal("NOT_FOUND", End.NEW_DAY.value)
        seq = write_seq(self._after, self._shared.venue.names.directory)
        return pb.LoggedIn(trading_date=str(self._trading_date), seq=seq)

    async def run(self, _requests: AsyncIterator[bytes]) -> None:
        """Queue the day's remaining events. Raises: Refusal."""
        piece, self._piece = self._piece, None
        while piece is not None and self.is_open:
            found = numbered(piece.data, 0, len(piece.data), self.who.asker.session_id)
            async for offset, _ in in_steps(found):
                self.say_event(piece.data, offset)
            self._after += len(found)
            if self._after == piece.last_out_seq:
                self.finish(End.NEW_DAY)
            else:
                await self.wait_for_room()
                piece = await self._fetch_next()

    async def _fetch_next(self) -> Records:
        request = ReplaySession(self.who.asker.session_id, self._after + 1, self._trading_date)
        return await _fetch(self._link, request)


async def _fetch(link: VenueLink, request: ReplaySession) -> Records:
    responses: asyncio.Queue[Records | None] = asyncio.Queue()
    question = link.events.replay_previous_day(request, responses.put_nowait)
    try:
        piece = await asyncio.wait_for(responses.get(), PIECE_WITHIN_S)
    except TimeoutError:
        raise Refusal("UNAVAILABLE", "no node has responded in time", retry_after_s=1) from None
    finally:
        link.cancel(question)
    if piece is None:
        text = (
            f"events may be missing, because the trading day {request.trading_date} cannot be"
            ' resumed; list the orders and executions, and log in with `after` set to "0"'
        )
        raise Refusal("NOT_FOUND", text)
    return piece
