"""Checks an order against Binance's filters without entering it.

`order/test` needs this, and so does `cancelReplace`, which must keep the old order if the new one
fails a filter. The checks repeat those of the engine, which alone decides about a real order.
"""

from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api import ticks, translate
from oms.gateways.api.calls import JsonObject, convert
from oms.gateways.api.problems import Refusal
from oms.gateways.api.venue import Venue
from oms.gateways.dialects.table import DialectRequest
from oms.messages.commands import NewOrder
from oms.messages.enums import Side
from oms.messages.event_records import Figures
from oms.messages.link import GetAccount
from oms.messages.reasons import RejectReason
from oms.messages.refusals import refusal_of
from oms.messages.views import AccountView, InstrumentView
from oms.messages.words import REFUSALS

_BASIS_POINTS: Final = 10_000


async def check_order(request: DialectRequest, body: JsonObject) -> None:
    """Check an order that is in the words of the REST API. Raises: Refusal."""
    entry, venue = convert(body, c.OrderEntry), request.call.venue
    instrument = venue.names.symbols[entry.symbol]
    account_id = venue.names.own_account(request.call.asker)
    order = translate.new_order(entry, account_id, instrument)
    if problem := await venue.check_steps(order, account_id, instrument):
        raise problem
    account, _ = await venue.questions.ask(GetAccount(account_id), AccountView, venue.seq)
    if breach := _breach(venue, order, instrument, account):
        reason, figures = breach
        measured = refusal_of(reason, figures, (instrument.price_scale, instrument.quantity_scale))
        raise Refusal(REFUSALS[reason], measured.text, measured=measured)


def _breach(
    venue: Venue, order: NewOrder, instrument: InstrumentView, account: AccountView
) -> tuple[RejectReason, Figures] | None:
    """The first limit that the order exceeds. An order without a limit price has no value yet."""
    most_qty = -(-account.max_order_qty * instrument.new_shares // instrument.old_shares)
    if order.order_qty > most_qty:
        return RejectReason.QUANTITY_ABOVE_MAX, Figures(order.order_qty, 0, most_qty)
    if not order.price:
        return None
    reference = (
        order.stop_price or venue.last_price(instrument.symbol) or instrument.reference_price
    )
    if reference and (instrument.price_collar_bps or instrument.price_collar_ticks):
        distance = (
            instrument.price_collar_ticks * ticks.tick_at(instrument, venue.names, reference)
            or reference * instrument.price_collar_bps // _BASIS_POINTS
        )
        direction = 1 if order.side == Side.BUY else -1
        if direction * (order.price - reference) > distance:
            limit = reference + direction * distance
            measured_from = -reference if order.stop_price else reference  # As the engine marks it.
            return RejectReason.PRICE_COLLAR, Figures(order.price, measured_from, limit)
    value = order.price * order.order_qty
    if value > account.max_order_value:
        return RejectReason.VALUE_ABOVE_MAX, Figures(value, 0, account.max_order_value)
    return None
