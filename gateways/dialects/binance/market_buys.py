"""Lets a market order spend the account's whole balance, as it can at Binance.

The engine reserves cash for the collar of a market order. `orders.py` calls this module, which
gives the order a lower limit if the account cannot pay that. It decides before the order is sent,
because the user data stream would report the rejection of a first attempt.
"""

from collections.abc import Iterable
from decimal import Decimal

from oms.gateways.api import contract as c
from oms.gateways.api import markets, ticks, translate
from oms.gateways.api.calls import JsonObject, convert
from oms.gateways.api.venue import Venue, has_right
from oms.gateways.dialects import fees, queries
from oms.gateways.dialects.binance import filters, notes
from oms.gateways.dialects.binance.order_terms import BOOK_LEVELS
from oms.gateways.dialects.table import DialectRequest
from oms.messages.enums import Side
from oms.messages.views import InstrumentView


async def within_cash(request: DialectRequest, body: JsonObject) -> JsonObject:
    """The order to enter for one that is in the words of the REST API. Raises: Refusal.

    An order that the account cannot pay at the prices in the book stays as it is, so that the
    engine rejects it.
    """
    if (body["ord_type"], body["side"]) != ("MARKET", "BUY"):
        return body
    venue, asker, entry = request.call.venue, request.call.asker, convert(body, c.OrderEntry)
    instrument, account_id = venue.instrument(entry.symbol), venue.names.own_account(asker)
    order = translate.new_order(entry, account_id, instrument)
    if order.order_qty <= 0 or not has_right(asker, account_id, reads=True):
        return body
    cash, fee_rate = await _free_cash(request, instrument)
    budget, quantity = cash / (1 + fee_rate), Decimal(entry.order_qty)
    reference = venue.last_price(entry.symbol) or instrument.reference_price
    collar = filters.worst_price(venue, Side.BUY, instrument, reference)
    if quantity * Decimal(collar).scaleb(-instrument.price_scale) <= budget:
        return body
    asks = (await markets.book(venue, entry.symbol, BOOK_LEVELS, venue.seq)).asks
    lot = Decimal(instrument.lot_size).scaleb(-instrument.quantity_scale)
    payable = payable_quantity(budget, asks, lot)
    if 0 < Decimal(notes.read(entry.note).quote_order_qty) <= cash:
        quantity = min(quantity, payable)  # Binance takes its fee from the purchased asset.
    if not 0 < quantity <= payable:
        return body
    highest = min(int((budget / quantity).scaleb(instrument.price_scale)), collar)
    return body | {
        "ord_type": "LIMIT",
        "order_qty": queries.plain(quantity),
        "price": queries.plain(_valid_limit(venue, instrument, reference, highest)),
        "note": notes.with_limit(entry.note),
    }


def payable_quantity(budget: Decimal, asks: Iterable[c.Level], lot: Decimal) -> Decimal:
    """The most lots that `budget` pays for at the price of the last level that they reach."""
    ahead = most = Decimal()
    for level in asks:
        most = budget // (Decimal(level.price) * lot) * lot
        if most <= ahead + Decimal(level.qty):
            return max(most, ahead // lot * lot)
        ahead += Decimal(level.qty)
    return most


async def _free_cash(
    request: DialectRequest, instrument: InstrumentView
) -> tuple[Decimal, Decimal]:
    """The free cash in the instrument's currency, and the fee rate that an order reserves."""
    view, account = await fees.read_account(request)
    rates = await fees.read_rates(request, view, account.seq)
    currency = request.call.venue.names.currencies.get(instrument.currency_id, "")
    free = {one.currency: Decimal(one.cash) - Decimal(one.hold) for one in account.balances}
    return max(free.get(currency, Decimal()), Decimal()), rates.reserved


def _valid_limit(venue: Venue, instrument: InstrumentView, reference: int, price: int) -> Decimal:
    """The highest price up to this one that is on a tick and within the price collar."""
    distance = filters.price_collar(venue, instrument, reference)
    if distance is not None:
        price = min(price, reference + distance)
    return Decimal(ticks.round_down(instrument, venue.names, price)).scaleb(-instrument.price_scale)
