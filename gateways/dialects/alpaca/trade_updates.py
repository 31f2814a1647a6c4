"""Translates the events of an account's orders into Alpaca's trade updates.

The WebSocket `/stream` and the server-sent events of `/v2/events/trades` both use this module.
"""

from decimal import Decimal
from functools import partial

import msgspec

from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca import classes, reports
from oms.gateways.dialects.alpaca.notes import read_note
from oms.gateways.dialects.alpaca.reports import Revision
from oms.gateways.dialects.alpaca.words import WORDS, IdKind, execution_number, uuid_of
from oms.gateways.dialects.connection import (
    JsonMessage,
    ask_until_answered,
    link_of,
    wait_for_answer,
)
from oms.gateways.dialects.positions import PositionTracker
from oms.gateways.dialects.table import DialectRequest


class TradeUpdates:
    """The trade updates of one connection."""

    def __init__(self) -> None:
        self._positions = PositionTracker()

    async def translate(self, request: DialectRequest, message: JsonMessage) -> list[JsonMessage]:
        """Return the updates for one message of the channel `orders`."""
        if not WORDS.letters["updates"][message["event"]]:
            return []
        event = msgspec.convert(message, c.OrderEvent)
        await wait_for_answer(request, queries.ms(event.time))
        link = await link_of(request, event.order)
        revision = await ask_until_answered(partial(reports.current_revision, request, event.order))

        def update(name: str, about: Revision = revision) -> JsonMessage:
            return {
                "event": name,
                "order": reports.order_json(about, request.call.venue.names, link),
                "timestamp": event.time,
            }

        if event.event == "EXECUTED":
            kind = "fill" if event.order.ord_status == "FILLED" else "partial_fill"
            return [update(kind) | await self._fill_fields(request, event)]
        if event.event == "REPLACED":
            replaced = await ask_until_answered(partial(_replaced_revision, request, event))
            if replaced is not None:
                return [update("replaced", replaced), update(_first_event(event.order, link))]
        name = _event_name(event, link)
        return [update(name)] if name else []

    async def _fill_fields(self, request: DialectRequest, event: c.OrderEvent) -> JsonMessage:
        position = await ask_until_answered(partial(self._position_after, request, event))
        return {
            "execution_id": uuid_of(IdKind.EXECUTION, execution_number(event.exec_id)),
            "price": event.last_price,
            "qty": event.last_qty,
            "position_qty": None if position is None else queries.plain(position),
        }

    async def _position_after(self, request: DialectRequest, event: c.OrderEvent) -> Decimal | None:
        try:
            return await self._positions.after(request, event)
        except Refusal as refusal:
            if refusal.code == "NOT_YET":  # The gateway is behind the node that has answered.
                raise Refusal("UNAVAILABLE", refusal.detail) from None
            raise


async def _replaced_revision(request: DialectRequest, event: c.OrderEvent) -> Revision | None:
    """The revision that this event ends, or None if another protocol has changed the order."""
    order = event.order
    number = read_note(order.note).revision - 1
    if number < 0:
        return None
    if all(
        one.event_seq != int(order.seq) for one in await reports.replacements_of(request, order)
    ):
        return None
    earlier = await reports.replaced_revisions(request, order)
    # If its earlier events are no longer kept, the old order is shown with the new terms.
    stand_in = Revision(order, number, order.created_at, event.time)
    return next((one for one in earlier if one.number == number), stand_in)


def _first_event(order: c.Order, link: c.Link | None) -> str:
    """The event that announces an order."""
    status = classes.status_of(order, link)
    return status if status in {"held", "accepted", "canceled", "expired"} else "new"


def _event_name(event: c.OrderEvent, link: c.Link | None) -> str | None:
    """Alpaca's name for an event that is no fill. It has none for a mere change of the terms."""
    order = event.order
    if event.event == "ACCEPTED":
        return _first_event(order, link)
    if order.ord_status in WORDS.events:
        return "expired" if classes.status_of(order, link) == "expired" else "canceled"
    has_started = event.cause == "RELEASED" or (
        event.cause == "ELECTED" and classes.is_one_of_two_legs(order, link)
    )
    return "new" if has_started and _first_event(order, link) == "new" else None
