"""Releases dormant orders, which have waited outside the book, when their time has come.

These are the legs of linked orders whose entry order has ended, and the orders for an auction.
stops.py and the uncross call this module, and count each release as a step of their work. Like a
triggered stop order, a released order is checked again before it enters (late_checks.py).

Legs are released in continuous trading. Stop legs are activated first, and are triggered at once if
the market has reached their stop price. Then the limit leg enters. Orders for an auction join the
book in order of acceptance when their auction begins, and the uncross waits for them.
"""

from msgspec.structs import replace

from oms.bounds import PRICE_MAX
from oms.messages.enums import EventFlag, PostOnly, Side
from oms.messages.event_records import ASKED
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason, earlier
from oms.reference.checks import (
    close_only,
    late_checks,
    less_risk,
    link_holds,
    order_value,
    phases,
    risk,
    stop_terms,
    ticks,
)
from oms.reference.checks.restriction import check_open_order
from oms.reference.codes import HIDES
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.records import OrderRecord, nothing_asked
from oms.reference.state import ledger
from oms.reference.state.state import Venue
from oms.reference.trading import matcher, removal


def release_legs(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Activate the legs of the linked orders whose entry order ended first, stop legs first."""
    dormant = instrument.dormant
    link = dormant.links[next(iter(dormant.released))]
    del dormant.released[link.link_id]
    events.change_of(link)
    for leg in link.legs:
        if leg.is_waiting():
            _release_stop(venue, events, instrument, leg)
    for leg in link.legs:
        if not leg.is_waiting():
            _release_limit(venue, events, instrument, leg)


def _release_stop(venue: Venue, events: Events, instrument: Instrument, leg: Order) -> None:
    venue.unlink(leg)
    leg.is_dormant = False
    if leg.trail:
        if entry_price := venue.link_of(leg).entry_price:
            leg.stop_price = stop_terms.restarted(instrument, leg, entry_price)
        stop_terms.trail_from_now(venue, instrument, leg)
    events.restated(leg, RestatedReason.RELEASED, shown=0)
    venue.rest(leg)
    side, trigger = leg.side, leg.trigger
    if stop_terms.is_reached(venue, instrument, side=side, trigger=trigger, price=leg.stop_price):
        market = stop_terms.market_price(venue, instrument, side=side, trigger=trigger)
        elect(venue, leg, triggered_by=market)


def _release_limit(venue: Venue, events: Events, instrument: Instrument, leg: Order) -> None:
    if not take_for_entry(venue, events, leg):
        return
    record = as_accepted(leg)
    best = venue.book(leg.instrument_id).first_opposite(leg.side, leg.price)
    if best is not None and record.post_only:
        next_price = ticks.price_down if leg.side == Side.BUY else ticks.price_up
        price = next_price(instrument, best.stands_at())
        if record.post_only != PostOnly.SLIDE or not 0 < price <= PRICE_MAX:
            removal.cancel_rest(events, leg, CancelReason.POST_ONLY, None)
            venue.free_slot(leg)
            return
        leg.price = price
    leg.is_dormant, leg.public_id = False, venue.numbers.take_order_id()
    shown = min(record.display_qty or leg.leaves, leg.leaves)
    events.restated(leg, RestatedReason.RELEASED, shown=shown)
    matcher.enter_elected(venue, events, leg, record, was_here=False)


def prepare_call(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Cancel one order that is for another auction, or else release one for the present auction."""
    stray = phases.stray_order(venue, instrument)
    if stray is None:
        _release_for_call(venue, events, instrument)
    else:
        matcher.take_away(venue, events, stray, CancelReason.CROSS, EventFlag(0))


def _release_for_call(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Put the oldest order that waits for the present auction into the book."""
    order = instrument.dormant.due_in(instrument.phase)
    assert order is not None, "the caller has found an order that is due"
    before = events.top(order.instrument_id)
    if not take_for_entry(venue, events, order):
        return
    record = as_accepted(order)
    order.is_dormant, order.released_as = False, venue.numbers.take_order_id()
    order.public_id = 0 if risk.is_hiding(record) else order.released_as
    events.restated(order, RestatedReason.RELEASED, shown=0)
    matcher.put_to_rest(venue, order, record)
    events.book_top_if_changed(order.instrument_id, before)


def take_for_entry(venue: Venue, events: Events, order: Order) -> bool:
    """Remove a waiting order from its list, and set the price at which it enters the book.

    The order is checked again first. Returns False if the checks have canceled it.
    """
    price = late_checks.entering_price(venue, order)
    check_again(venue, events, order, price)
    if not order.leaves:
        return False
    removal.remove(venue, order)
    if _cancel_if_stopped(venue, events, order):
        return False
    order.price = price
    if order.side != Side.BUY and not order.waits_for_slice():
        instrument = venue.instruments[order.instrument_id - 1]
        valued = order_value.sale_price(venue, instrument, price, is_post_only=False)
        order.valuation = max(order.valuation, order_value.valuation_of(venue, valued, limit=price))
    return True


def check_again(venue: Venue, events: Events, order: Order, price: int) -> None:
    """Reduce a waiting order to the quantity that the risk limits let enter the book at `price`."""
    if not venue.has_rules_10:
        return
    kept, reason = late_checks.allowance(venue, order, price)
    if kept == order.leaves:
        return
    removal.cut_for_limit(venue, events, order, kept=kept, reason=reason)
    if order.link.is_leg and reason != close_only.cause_for(venue, order):
        # A leg that a limit has removed counts as reduced and not as canceled, so that the other
        # leg continues to protect the position.
        events.change_of(venue.link_of(order)).count_as_reduction()


def as_accepted(order: Order) -> OrderRecord:
    """Return an order record with the display, self-trade and post-only attributes of `order`."""
    _, _, shown, _, self_trade, post_only, _, hides, *_ = ASKED.unpack(
        order.asked or bytes(ASKED.size)
    )
    record = nothing_asked(self_trade=self_trade)
    return replace(record, display_qty=shown, post_only=post_only, display=HIDES if hides else 0)


def elect(venue: Venue, order: Order, *, triggered_by: int) -> None:
    """Queue a triggered stop order for entry into the book.

    `triggered_by` is the price that triggered it. For a sale without a limit, the protection price
    is lowered to the collar of that price.
    """
    instrument = venue.instruments[order.instrument_id - 1]
    venue.stops_of(order.instrument_id).elect(order)
    if not stop_terms.follows_trigger(venue, order):
        return
    ledger.release_order(venue, order)
    if order.trail:
        order.price = stop_terms.moved_along(instrument, order)
        order.first_stop = order.stop_price
        if venue.has_rules_10:
            order.price = stop_terms.collar_price(
                instrument, side=order.side, reference=order.stop_price
            )
    collar = stop_terms.collar_price(instrument, side=order.side, reference=triggered_by)
    order.price = min(order.price, collar)
    ledger.hold_order(venue, order)
    if order.link_id:
        link_holds.correct(venue, venue.link_of(order))


def _cancel_if_stopped(venue: Venue, events: Events, order: Order) -> bool:
    """Cancel an order about to enter the book if a kill switch or restriction now forbids it.

    The order's holds must already be released. Returns whether the order was canceled.
    """
    session = venue.sessions[order.session_id - 1]
    account = venue.accounts[order.account_id - 1]
    instrument = venue.instruments[order.instrument_id - 1]
    refusal = risk.check_kill(venue, session, account, instrument)
    if refusal is None or less_risk.passes_kill(venue, order):
        refusal = check_open_order(venue, order, freed=0)
    if refusal is None:
        return False
    reason = refusal.reason if refusal.reason == RejectReason.DAY_LIMIT else earlier(refusal.reason)
    qty, order.leaves = order.leaves, 0
    events.canceled(order, qty, CancelReason.SYSTEM, None, reject_reason=reason)
    venue.free_slot(order)
    return True
