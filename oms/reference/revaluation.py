"""Changes the price at which an open sale counts toward the limits on value and exposure.

This happens at a replace, when rule version 13 begins, and before an auction trades. A sale may
have entered while the instrument had no price, or a wrong one that an operator has corrected.
The account's exposure always follows.
"""

from oms.messages.reasons import RejectReason
from oms.reference import (
    call_price,
    close_only,
    currencies,
    ledger,
    less_risk,
    link_checks,
    link_holds,
    links,
    order_value,
    removal,
    replace_type,
    risk,
)
from oms.reference.codes import BUY
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.order_events import Events
from oms.reference.records import OrderRecord
from oms.reference.state import Venue


def follow_replace(venue: Venue, order: Order, record: OrderRecord) -> None:
    """Value an order as its accepted replace was valued. A pure reduction keeps its valuation."""
    if order.side == BUY or less_risk.only_lowers(venue, order, record):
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
    """Value the sales of earlier rule versions. A dormant limit leg is valued at its release."""
    for order in venue.live.values():
        if order.side == BUY:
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
    """Value the sales again before an auction trades. Returns whether one was cut.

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
        if order.side == BUY or order.counted_price() >= price:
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
    """The quantity for which the order is a stop-loss."""
    return close_only.closable(venue, order) if less_risk.is_stop_loss(venue, order) else 0


def _cut(venue: Venue, events: Events, order: Order, reason: RejectReason) -> None:
    """Reduce a sale to the shares that it covers. The other leg of its link stays."""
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
