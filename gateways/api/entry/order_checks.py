"""Checks a new or changed order before the gateway sends it to the log."""

from collections.abc import Callable
from typing import Final

from oms.gateways.api import ticks
from oms.gateways.api.names import Names
from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.messages.commands import NewOrder, ReplaceOrder
from oms.messages.enums import TimeInForce
from oms.messages.link import GetAccount
from oms.messages.order import OrderState
from oms.messages.views import AccountView, InstrumentView

_NO_CLOSE: Final = (
    "cannot be for the close, because this paper venue's schedule has no closing auction; send a"
    " day order instead, or install another schedule with `oms admin timetable set`"
)


class OrderChecks:
    """`never_closes` tells whether a paper venue has no closing auction for an instrument ID."""

    def __init__(
        self,
        questions: Questions,
        reader: EventReader,
        names: Callable[[], Names],
        never_closes: Callable[[int], bool],
    ) -> None:
        self._questions = questions
        self._reader = reader
        self._names = names
        self._never_closes = never_closes

    async def problem(
        self,
        request: NewOrder | ReplaceOrder,
        account_id: int,
        view: InstrumentView,
        changed: OrderState | None = None,
    ) -> Refusal | None:
        """Return the rejection of a price off the tick, a quantity off the lot, or an order for a
        close that never comes.

        If the order may be keeping an odd quantity or closing the odd part of a position, the
        engine decides.
        """
        if self._misses_close(request, view, changed):
            return wrong_field("time_in_force", _NO_CLOSE)
        lot = view.lot_size
        may_be_odd = changed is not None and bool(changed.order_qty % lot or changed.traded % lot)
        if request.order_qty % lot and not may_be_odd:
            seq = self._reader.event_seq
            account, _ = await self._questions.ask(GetAccount(account_id), AccountView, seq)
            held = {one.instrument_id: one.qty for one in account.positions}
            may_be_odd = held.get(view.instrument_id, 0) % lot != 0
        return ticks.check(request, view, self._names(), may_be_odd=may_be_odd)

    def _misses_close(
        self, request: NewOrder | ReplaceOrder, view: InstrumentView, changed: OrderState | None
    ) -> bool:
        if request.time_in_force != TimeInForce.AT_THE_CLOSE:
            return False
        if changed is not None and changed.time_in_force == request.time_in_force:
            return False
        return self._never_closes(view.instrument_id)
