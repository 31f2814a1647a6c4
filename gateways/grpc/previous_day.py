"""Serves a `Trade` call that resumes the session of an earlier trading day.

Such a call is not a login in the log, so it ends no other call and cancels no order. It reads no
requests. If no event is left, the login is rejected, so that a client which only ever resumes
still learns that the day is over.
"""

import asyncio
from collections.abc import AsyncIterator
from typing import Final

from oms.gateways.api.calls import Shared
from oms.gateways.api.logins import Login
from oms.gateways.api.problems import Refusal
from oms.gateways.api.steps import in_steps
from oms.gateways.grpc.trade_messages import event_of
from oms.gateways.revocation import REVOKED
from oms.grpc import quorate_pb2 as pb
from oms.link.commands import VenueLink
from oms.messages.link import Records, ReplaySession
from oms.wire.event_runs import numbered
from oms.wire.protobuf_writer import repeated

NEW_DAY: Final = 'a new trading day has begun; log in again with `after` set to "0"'
BATCH_MAX: Final = 256  # A message contains at most this many events.
PIECE_WITHIN_S: Final = 15.0


async def remaining_messages(
    shared: Shared, link: VenueLink, who: Login, *, trading_date: int, after: int
) -> AsyncIterator[bytes]:
    """Yield `logged_in`, and then that day's events after `after`. Raises: Refusal."""
    session_id = who.asker.session_id
    piece = await _fetch(link, ReplaySession(session_id, after + 1, trading_date))
    if after > piece.last_out_seq:
        text = f"after {after} is beyond the session's last seq {piece.last_out_seq}"
        raise Refusal("NOT_FOUND", text)
    if after == piece.last_out_seq:
        raise Refusal("NOT_FOUND", NEW_DAY)
    logged_in = pb.LoggedIn(trading_date=str(trading_date), seq=str(after))
    yield pb.TradeMessage(logged_in=logged_in).SerializeToString()
    while True:
        found = numbered(piece.data, 0, len(piece.data), session_id)
        for first in range(0, len(found), BATCH_MAX):
            events = [
                event_of(piece.data, at, shared.venue.names)
                async for at, _ in in_steps(found[first : first + BATCH_MAX])
            ]
            if who.credential.is_revoked(shared.venue.names):
                raise Refusal("UNKNOWN_CREDENTIALS", REVOKED)
            asker = shared.venue.names.asker_by_id(who.asker.user.user_id)
            yield repeated(
                pb.TradeMessage.EVENTS_FIELD_NUMBER, [one.seen_by(asker) for one in events]
            )
        after += len(found)
        if after == piece.last_out_seq:
            return
        piece = await _fetch(link, ReplaySession(session_id, after + 1, trading_date))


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
