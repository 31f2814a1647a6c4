"""Serves the calls of `Trade`, from their first message to their status.

The server calls this module. `trade.py` has a call of the current trading day, and
`previous_day.py` one that resumes the day before.
"""

from collections.abc import AsyncIterator, Iterator
from typing import Final

from grpc.aio import ServicerContext

from oms.gateways.api.calls import Shared
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.stream_numbers import read_seq
from oms.gateways.api.streams.stream import Streams
from oms.gateways.grpc.calls import caller, end_stream, first_message, refuse
from oms.gateways.grpc.hooks import GrpcHooks, StreamOutlet
from oms.gateways.grpc.previous_day import PreviousDay
from oms.gateways.grpc.trade import Trade
from oms.gateways.grpc.trade_login import read_login
from oms.grpc import quorate_pb2 as pb
from oms.venue.link.commands import VenueLink

NAME: Final = f"/{pb.DESCRIPTOR.services_by_name['Quorate'].full_name}/Trade"


class Trades:
    """All open calls of `Trade`."""

    def __init__(self, shared: Shared, streams: Streams, link: VenueLink, hooks: GrpcHooks) -> None:
        self._shared = shared
        self._streams = streams
        self._link = link
        self._hooks = hooks
        self._calls: dict[Trade, None] = {}  # These calls are logins in the log.

    def __len__(self) -> int:
        return len(self._calls)

    def __iter__(self) -> Iterator[Trade]:
        return iter(self._calls)

    async def serve(self, requests: AsyncIterator[bytes], context: ServicerContext) -> None:
        try:
            call = await self._serve(requests, context)
        except Refusal as refusal:
            await refuse(context, refusal)
            return
        if call.refusal is not None and call.why is End.LOGGED_OUT:
            await refuse(context, call.refusal)
        await end_stream(context, call)

    async def _serve(
        self, requests: AsyncIterator[bytes], context: ServicerContext
    ) -> Trade | PreviousDay:
        """Return the call when it is over. Raises: Refusal, before anything is written."""
        request = await first_message(requests)
        self._shared.require_leader()
        who, login = caller(self._shared, NAME, context), read_login(request)
        if login.after:
            number = read_seq(login.after, self._shared.venue.names.directory)
            login = login._replace(after=str(number))
        arguments = self._shared, self._streams.pacing, who, self._link
        if 0 < login.resumed_date < self._link.events.trading_date:
            day = PreviousDay(*arguments, trading_date=login.resumed_date, after=int(login.after))
            await self._exchange(day, requests, context, StreamOutlet(context))
            return day
        outlet = self._hooks.grpc_stream(who.asker.session_id, context)
        trade = Trade(*arguments, login, outlet)
        self._calls[trade] = None
        try:
            await self._exchange(trade, requests, context, outlet)
        finally:
            del self._calls[trade]
        await outlet.abort_if_cut()
        return trade

    async def _exchange(
        self,
        call: Trade | PreviousDay,
        requests: AsyncIterator[bytes],
        context: ServicerContext,
        outlet: StreamOutlet,
    ) -> None:
        with self._streams.serving(call):
            if (logged_in := await call.log_in()) is None:
                return
            with outlet.connected(lambda: call.end(End.GONE)):
                await context.write(pb.TradeMessage(logged_in=logged_in).SerializeToString())
                await call.serve(_run(call, requests), call.write(outlet), drains=True)


async def _run(call: Trade | PreviousDay, requests: AsyncIterator[bytes]) -> None:
    try:
        await call.run(requests)
    except Refusal as refusal:
        call.finish_with(refusal)
    except Exception as error:  # noqa: BLE001 - A fault ends only this call.
        call.fail(error)
