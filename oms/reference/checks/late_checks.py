"""Decides the price and quantity of an order that enters the book later than its command.

The order is a triggered stop order, a dormant order whose auction has begun or whose entry order
has filled, a pegged order that is repriced, or the rest of an order that is executed in slices. The
order still holds its cash or shares. The decision table is in the manual
(docs/rules/risk-limits.md, Orders that enter the book later), and applies from rule version 10 on.
This module changes no state.
"""

from typing import NamedTuple

from oms.bounds import PRICE_MAX
from oms.messages.enums import OrdType, Side, Trigger
from oms.messages.reasons import RejectReason
from oms.reference.admin import currencies
from oms.reference.checks import (
    close_only,
    collateral,
    fees,
    less_risk,
    order_value,
    risk,
    stop_terms,
    ticks,
)
from oms.reference.instrument import Instrument
from oms.reference.order import LIMITED_STOPS, STOP_TYPES, Order
from oms.reference.state.state import Venue


class Allowance(NamedTuple):
    """How much of a waiting order may enter the book, and the reject reason for the rest."""

    qty: int
    reason: int


def entering_price(venue: Venue, order: Order) -> int:
    """Return the limit price with which a waiting order, such as a stop order, enters the book."""
    instrument = venue.instruments[order.instrument_id - 1]
    if order.waits_for_slice():
        return order.price
    if order.trail:
        return _trailing_price(venue, instrument, order)
    if order.ord_type == OrdType.MARKET:
        return _auction_price(venue, instrument, order)
    if not venue.has_rules_10 or (order.is_waiting() and order.trigger != Trigger.IF_TOUCHED):
        return order.price
    return _within_collar(instrument, order, instrument.reference())


def _trailing_price(venue: Venue, instrument: Instrument, order: Order) -> int:
    price = stop_terms.moved_along(instrument, order)
    if not venue.has_rules_10 or order.side != Side.BUY:
        return price
    if order.ord_type not in LIMITED_STOPS:
        price = stop_terms.collar_price(instrument, side=Side.BUY, reference=order.stop_price)
    return price if 0 < price <= PRICE_MAX and _can_pay(venue, order, price) else order.price


def _auction_price(venue: Venue, instrument: Instrument, order: Order) -> int:
    """Return the protection price with which a waiting market order enters its auction.

    The price is the edge of the current market collar. The order keeps its old price if there is no
    reference price, or if it is a purchase that cannot pay the new price or would break a limit.
    """
    if not instrument.reference():
        return order.price
    price = risk.worst_price(instrument, side=order.side, ord_type=OrdType.MARKET, price=0)
    if order.side != Side.BUY:
        return price
    breaks_limit = venue.has_rules_10 and broken_limit(venue, order, price, order.leaves)
    return order.price if breaks_limit or not _can_pay(venue, order, price) else price


def _can_pay(venue: Venue, order: Order, price: int) -> bool:
    value, balance = price * order.leaves, venue.balance(order.account_id, order.instrument_id)
    needed = value + fees.most(order.fees, Side.BUY, value, order.fee_carry)
    held = order.price * order.leaves + order.fee_held
    if price <= order.price:
        return True
    return needed - held <= balance.cash - balance.hold and _has_power(venue, order, needed - held)


def _has_power(venue: Venue, order: Order, added: int) -> bool:
    """Return whether the account's buying power covers `added` more cash for a buy order.

    An account without short-sale collateral, a stop-loss and a purchase that only closes a position
    always pass.
    """
    key = order.account_id, order.instrument_id
    return (
        not collateral.is_required(venue, order.account_id)
        or _covered(venue, order) >= order.leaves
        or collateral.closes(venue.position(*key), is_buy=True, added=0)
        or collateral.check(venue, *key, collateral.Change(buy_hold=added)) is None
    )


def _within_collar(instrument: Instrument, order: Order, reference: int) -> int:
    """Return the order's price, capped at the edge of the price collar around `reference`."""
    collar = instrument.price_collar_bps, instrument.price_collar_ticks
    if order.is_waiting() and order.ord_type not in LIMITED_STOPS:
        collar = instrument.market_collar_bps, instrument.market_collar_ticks
    if not reference or not any(collar):
        return order.price
    distance, edge = stop_terms.collar_distance(instrument, reference, *collar), order.price
    if order.side == Side.BUY and order.price > reference + distance:
        edge = ticks.price_floor(instrument, reference + distance)
    elif order.side != Side.BUY and order.price < reference - distance:
        edge = ticks.price_ceil(instrument, reference - distance)
    return edge if 0 < edge <= PRICE_MAX else order.price


def allowance(venue: Venue, order: Order, price: int) -> Allowance:
    """Return how much of a waiting order may enter the book at `price`, and why no more may."""
    if order.is_dormant and order.link.is_leg:
        instrument = venue.instruments[order.instrument_id - 1]
        if _within_collar(instrument, order, venue.link_of(order).entry_price) != order.price:
            return Allowance(0, RejectReason.PRICE_COLLAR)
    cause = close_only.cause_for(venue, order)
    if not cause and less_risk.passes_kill(venue, order):
        cause = RejectReason.ENTRY_OFF
    qty = min(order.leaves, close_only.closable(venue, order)) if cause else order.leaves
    covered = _covered(venue, order)
    if covered >= qty or order.waits_for_slice():
        return Allowance(qty, cause)
    broken = broken_limit(venue, order, price, qty)
    return Allowance(covered, broken) if broken else Allowance(qty, cause)


def _covered(venue: Venue, order: Order) -> int:
    """Return the quantity of a stop order that acts as a stop-loss by closing a position."""
    if order.ord_type not in STOP_TYPES or order.trigger == Trigger.IF_TOUCHED:
        return 0
    if order.link.is_leg and venue.link_of(order).closes:
        return order.leaves
    return close_only.closable(venue, order)


def broken_limit(venue: Venue, order: Order, price: int, qty: int) -> int:
    """Return the reject reason if `qty` of the order at its new `price` breaks a limit, or NONE.

    The limits are the account's maximum order value and maximum exposure.

    The order value is checked only if the price has risen, because otherwise the order can exceed
    the maximum only if it was accepted before that limit was set. As in a replace, the value
    includes the filled quantity.
    """
    account = venue.accounts[order.account_id - 1]
    instrument = venue.instruments[order.instrument_id - 1]
    accepted, valued = order.price, price
    if order.side != Side.BUY:
        accepted = order.accepted_stop() or accepted
        if order.is_post_only():
            price = order_value.price_against_bid(venue, instrument, price, is_post_only=True)
        valued = order_value.sale_price(venue, instrument, price, is_post_only=False)
    if valued > accepted and valued * (order.cum + qty) > account.max_order_value:
        return RejectReason.VALUE_ABOVE_MAX
    most = venue.account_limits[order.account_id].max_exposure
    counted = order.counted_price()
    if order.side != Side.BUY and order_value.is_kept(venue):
        price = max(valued, counted)
    has_risen = price > counted or (order.trail and order.stop_price > order.accepted_stop())
    if not most or not has_risen or order.is_peg():
        return RejectReason.NONE
    if less_risk.only_closes(
        venue, order.account_id, order.instrument_id, side=order.side, added=0
    ):
        return RejectReason.NONE
    added = price * qty - counted * order.leaves
    exposure = currencies.exposure(venue, account, currency_id=instrument.currency_id, added=added)
    return RejectReason.EXPOSURE_LIMIT if exposure > most else RejectReason.NONE
