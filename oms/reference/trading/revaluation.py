"""Changes the price at which an open sale counts toward the limits on value and exposure.

A sale is revalued at a replace, when rule version 13 begins, and before an auction trades. It may
have entered while the instrument had no price, or a wrong one that an operator has since corrected.
The account's exposure is always updated with the valuation.
"""

from oms.messages.enums import Side
from oms.messages.reasons import RejectReason
from oms.reference.admin import currencies
from oms.reference.checks import (
    close_only,
    less_risk,
    link_checks,
    link_holds,
    order_value,
    replace_type,
    risk,
)
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state import ledger
from oms.reference.state.state import Venue
from oms.reference.trading import call_price, links, removal


def follow_replace(venue: Venue, order: Order, record: OrderRecord) -> None:
    """Set a sell order's valuation to the price at which its accepted replace was checked.

    A replace that only lowers the quantity keeps the old valuation.
    """
    if order.side == Side.BUY or less_risk.only_lowers(venue, order, record):
        return
    asked = risk.Asked(
        account=venue.accounts[order.account_id - 1],
        instrument=link_checks.instrument_for(venue, order),
        record=record,
        side=order.side,
        ord_type=replace_type.type_after(venue, order, record),
        qty=max(record.order_qty - order.cum, 0),
        original=order,
    )
    _revalue(venue, order, asked.valuation(venue))


def value_open_sales(venue: Venue) -> None:
    """Give a valuation to each open sell order, when the venue upgrades to rule version 13.

    A limit leg that still waits for its entry order is skipped, and is valued when it is released.
    """
    for order in venue.live.values():
        if order.side == Side.BUY:
            continue
        if order.is_waiting():
            price = order.stop_price
        elif order.is_dormant and order.link.is_leg:
            continue
        else:
            instrument = venue.instruments[order.instrument_id - 1]
            price = order_value.sale_price(venue, instrument, order.price, is_post_only=False)
        _revalue(venue, order, order_value.valuation_of(venue, price, limit=order.price))


def cancel_undervalued_sale(venue: Venue, events: Events, instrument: Instrument) -> bool:
    """Revalue the resting sell orders at the current price before an auction trades.

    The first order that would then exceed a value or exposure limit is canceled, except for any
    part that is a stop-loss. Returns whether there was such an order.

    A cancel can change the auction price, so the caller starts again.
    """
    if not order_value.is_kept(venue):
        return False
    book = venue.book(instrument.instrument_id)
    price = (
        instrument.reference()
        or call_price.find(book, instrument, venue.numbers.rule_version).price
    )
    for order in book.orders():
        if order.side == Side.BUY or order.counted_price() >= price:
            continue
        if reason := _limit_broken_at(venue, order, price):
            _cut(venue, events, order, reason)
            return True
        _revalue(venue, order, price)
    return False


def _limit_broken_at(venue: Venue, order: Order, price: int) -> RejectReason:
    account = venue.accounts[order.account_id - 1]
    if _covered(venue, order) >= order.leaves:
        return RejectReason.NONE
    if price * order.leaves > account.max_order_value:
        return RejectReason.VALUE_ABOVE_MAX
    if less_risk.only_closes(
        venue, order.account_id, order.instrument_id, side=order.side, added=0
    ):
        return RejectReason.NONE
    exposure = currencies.exposure(
        venue,
        account,
        currency_id=venue.instruments[order.instrument_id - 1].currency_id,
        added=(price - order.counted_price()) * order.leaves,
    )
    most = venue.account_limits[order.account_id].max_exposure
    return RejectReason.EXPOSURE_LIMIT if 0 < most < exposure else RejectReason.NONE


def _covered(venue: Venue, order: Order) -> int:
    """Return the quantity that the order protects as a stop-loss, or 0 if it is not one."""
    return close_only.closable(venue, order) if less_risk.is_stop_loss(venue, order) else 0


def _cut(venue: Venue, events: Events, order: Order, reason: RejectReason) -> None:
    """Cancel a sell order that breaks a limit, except for any quantity that is a stop-loss.

    If the order is a linked leg, the other leg is not canceled.
    """
    before = events.top(order.instrument_id)
    removal.cut_for_limit(venue, events, order, kept=_covered(venue, order), reason=reason)
    if order.link.is_leg:
        events.change_of(venue.link_of(order)).count_as_reduction()
    events.book_top_if_changed(order.instrument_id, before)
    links.settle(venue, events)


def _revalue(venue: Venue, order: Order, valuation: int) -> None:
    ledger.release(venue, order, order.leaves)
    order.valuation = valuation
    ledger.hold(venue, order, order.leaves)
    if order.link_id:
        link_holds.correct(venue, venue.link_of(order))
