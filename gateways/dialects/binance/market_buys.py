"""Lets a market order spend the account's whole balance, as it can at Binance.

The engine reserves cash for the collar of a market order. `orders.py` calls this module, which
gives the order a lower limit if the account cannot pay that. It decides before the order is sent,
because the user data stream would report the rejection of a first attempt.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Iterable
from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api import markets, ticks, translate
from oms.gateways.api.access import has_right
from oms.gateways.api.calls import JsonObject, convert
from oms.gateways.api.schema import contract as c
from oms.gateways.api.venue import Venue
from oms.gateways.dialects import fees, queries
from oms.gateways.dialects.binance import filters, notes
from oms.gateways.dialects.binance.order_terms import BOOK_LEVELS
from oms.gateways.dialects.spendable import spendable_cash
from oms.gateways.dialects.table import DialectRequest
from oms.messages.enums import Side
from oms.messages.link import GetAccount
from oms.messages.views import AccountView, InstrumentView

_WAIT_S_MAX: Final = 1.0  # An order must not be entered long after its client has given up.


class _Cash(NamedTuple):
    """An account's free cash, and the value that it can buy after the fee."""

    free: Decimal
    budget: Decimal


@contextlib.asynccontextmanager
async def within_cash(request: DialectRequest, body: JsonObject) -> AsyncIterator[JsonObject]:
    """Provide the order to enter for one that is in the words of the REST API. Raises: Refusal.

    The caller enters the order within the block. If the account cannot pay its pending market buys
    together with this one, this one first waits for them, and then sees the cash that they leave.
    """
    if (body["ord_type"], body["side"]) != ("MARKET", "BUY"):
        yield body
        return
    venue, asker, entry = request.call.venue, request.call.asker, convert(body, c.OrderEntry)
    instrument, account_id = venue.instrument(entry.symbol), venue.names.own_account(asker)
    order = translate.new_order(entry, account_id, venue.names)
    if order.order_qty <= 0 or not has_right(asker, account_id, reads=True):
        yield body
        return
    with request.pending_buys.add(account_id, _cost_at_collar(venue, entry)) as earlier:
        cash = await _free_cash(request, account_id, instrument, Decimal(entry.order_qty))
        cost = _cost_at_collar(venue, entry) + sum(one.cost for one in earlier)
        if earlier and cost > cash.budget:
            await asyncio.wait([one.ended for one in earlier], timeout=_WAIT_S_MAX)
            cash = await _free_cash(request, account_id, instrument, Decimal(entry.order_qty))
        is_payable = _cost_at_collar(venue, entry) <= cash.budget
        yield body if is_payable else body | await _lower_terms(venue, entry, cash)


async def _lower_terms(venue: Venue, entry: c.OrderEntry, cash: _Cash) -> JsonObject:
    """The terms of a limit order that the cash pays for.

    There are none if it does not pay the prices in the book, so that the engine rejects the order.
    """
    instrument, quantity = venue.instrument(entry.symbol), Decimal(entry.order_qty)
    asks = (await markets.book(venue, entry.symbol, BOOK_LEVELS, venue.seq)).asks
    lot = Decimal(instrument.lot_size).scaleb(-instrument.quantity_scale)
    payable = payable_quantity(cash.budget, asks, lot)
    if 0 < Decimal(notes.read(entry.note).quote_order_qty) <= cash.free:
        quantity = min(quantity, payable)  # Binance takes its fee from the purchased asset.
    if not 0 < quantity <= payable:
        return {}
    highest = int((cash.budget / quantity).scaleb(instrument.price_scale))
    return {
        "ord_type": "LIMIT",
        "order_qty": queries.plain(quantity),
        "price": queries.plain(_valid_limit(venue, instrument, highest)),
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
    request: DialectRequest, account_id: int, instrument: InstrumentView, quantity: Decimal
) -> _Cash:
    """Read the account without its other positions, because every market buy waits for this."""
    venue = request.call.venue
    wanted = GetAccount(account_id, instrument_ids=(instrument.instrument_id,))
    view, seq = await venue.questions.ask(wanted, AccountView, venue.seq)
    rates = await fees.read_rates(request, view, str(seq))
    cash = spendable_cash(view, instrument, quantity)
    return _Cash(cash, cash / (1 + rates.reserved))


def _cost_at_collar(venue: Venue, entry: c.OrderEntry) -> Decimal:
    instrument = venue.instrument(entry.symbol)
    collar = filters.worst_price(venue, Side.BUY, instrument, _reference(venue, instrument))
    return Decimal(entry.order_qty) * Decimal(collar).scaleb(-instrument.price_scale)


def _reference(venue: Venue, instrument: InstrumentView) -> int:
    return venue.last_price(instrument.symbol) or instrument.reference_price


def _valid_limit(venue: Venue, instrument: InstrumentView, price: int) -> Decimal:
    """The highest price up to this one that is on a tick and within both collars."""
    reference = _reference(venue, instrument)
    price = min(price, filters.worst_price(venue, Side.BUY, instrument, reference))
    distance = filters.price_collar(venue, instrument, reference)
    if distance is not None:
        price = min(price, reference + distance)
    return Decimal(ticks.round_down(instrument, venue.names, price)).scaleb(-instrument.price_scale)
