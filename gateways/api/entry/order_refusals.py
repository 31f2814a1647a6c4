"""Turns the log's rejection of a request about an order into the error that a client receives.

Called by `order_commands.py` and `links.py`. An error shows no order that the user may not see.
"""

from collections.abc import Callable
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.api import ticks
from oms.gateways.api.full_tables import FullTables
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.nodes.requests import Outcome
from oms.gateways.api.queries.order_queries import OrderQueries
from oms.gateways.api.schema.problems import CODES, Refusal, wrong_field
from oms.messages.event_records import pick
from oms.messages.order import OrderState
from oms.messages.refusals import refusal_at
from oms.messages.views import InstrumentView

_INSTRUMENT: Final = pick("instrument_id")


class OrderRefusals:
    """The rejections of one gateway."""

    def __init__(
        self, *, names: Callable[[], Names], orders: OrderQueries, full_tables: FullTables
    ) -> None:
        self._names = names
        self._orders = orders
        self._full_tables = full_tables

    async def of_entry(self, asker: Asker, outcome: Outcome, symbol: str, name: str) -> Refusal:
        """The refusal of a new order with that symbol and client order ID."""
        if outcome.reason == "UNKNOWN_INSTRUMENT":
            detail = self._names().no_instrument(symbol).removeprefix("symbol ")
            return wrong_field("symbol", detail, code=outcome.reason)
        return await self.of_request(asker, outcome, name, self._names().symbols.get(symbol))

    async def of_request(
        self, asker: Asker, outcome: Outcome, name: str = "", view: InstrumentView | None = None,
        order: OrderState | None = None,
    ) -> Refusal:  # fmt: skip
        """The refusal of a request: its id, its instrument, the order that it was to change."""
        reason = outcome.reason
        shown = self._orders.visible(asker, order)
        measured = outcome.exact_refusal()
        if outcome.refusal:
            (instrument_id,) = _INSTRUMENT.unpack_from(outcome.refusal, EVENT_BYTES)
            scales = self._names().label(instrument_id)[1:]
            measured = refusal_at(outcome.refusal, EVENT_BYTES, scales)
        text = CODES[reason].title if measured is None else measured.text
        if reason == "CLIENT_ORDER_ID_USED":
            text = f"client_order_id {name} was already used for a different request"
            try:
                shown = await self._orders.by_name(asker, name)
            except Refusal:
                shown = None  # the other request was refused
        elif reason == "ORDER_NOT_CANCELABLE" and shown is not None:
            text = f"the order is already {shown.ord_status}"
        elif reason in {"BAD_PRICE", "BAD_QUANTITY"} and view is not None and not outcome.refusal:
            text += f": {ticks.steps(view, self._names())}"
        is_repeat = outcome.is_repeat
        refusal = Refusal(reason, text, order=shown, measured=measured, is_replayed=is_repeat)
        if reason == "MARKET_CLOSED" and view is not None and view.is_delisted:
            refusal.detail = f"{view.symbol} was delisted, so it accepts no orders"
            refusal.is_delisted = True
        user_id = asker.user.user_id
        return self._full_tables.explain(refusal, user_id, name, is_stored=is_repeat)
