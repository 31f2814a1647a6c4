"""Elects the stop orders that a command has triggered, and enters them.

Called by the engine at the start of each entry's work and after each command. Promises: nothing is
elected in the middle of a command; one entry enters at most WORK_STEPS_MAX of them.

A trade widens its instrument's *range* of prices; the *base* is the last price before the first of
them. The range elects buys whose stop price is not above its high, and sells whose stop price is
not below its low. They join the instrument's queue, the stop price nearest to the base first, and
enter one by one; after each, stop orders are checked again, so that its trades elect more at the
end of the queue. An order that enters is checked again (late_checks.py).
With the trigger IF_TOUCHED, the range elects buys by its low and sells by its high instead.

A stop order without a limit trades up to its *protection price*. From rule version 9 on, what is
left stays in the book as a limit order at that price. A purchase keeps the protection price for
which its cash is held. That of a sale is measured again from the price that has triggered it.
"""

from oms.messages.enums import OrdType, Phase, Side, Trigger
from oms.messages.event_records import ASKED
from oms.messages.reasons import RestatedReason
from oms.reference.budget import Budget
from oms.reference.checks import phases, stop_terms
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import LIMITED_STOPS, STOP_TYPES, Order
from oms.reference.records import nothing_asked
from oms.reference.state.state import Venue
from oms.reference.trading import links, matcher, release


def follow(venue: Venue, events: Events, budget: Budget) -> None:
    """Elect what the last command triggered, and enter or release what this entry still may."""
    while True:
        links.settle(venue, events)
        for place, stops in enumerate(venue.stops):
            if stops.parked or stops.queue or stops.high:
                _elect(venue, venue.instruments[place])
        instrument = next_waiting(venue)
        if instrument is None or budget.elected == 0 or venue.numbers.matches_left <= 0:
            return
        budget.elected -= 1
        if phases.is_call_unprepared(venue, instrument):
            release.prepare_call(venue, events, instrument)
        elif instrument.dormant.released:
            release.release_legs(venue, events, instrument)
        else:
            _enter_elected(venue, events, venue.stops_of(instrument.instrument_id).queue[0])


def next_waiting(venue: Venue) -> Instrument | None:
    """The first instrument that has an order to enter or to release now."""
    for instrument, stops in zip(venue.instruments, venue.stops, strict=True):
        dormant = instrument.dormant
        if (stops.queue or dormant.released) and _is_running(venue, instrument):
            return instrument
        if instrument.is_crossable and phases.is_call_unprepared(venue, instrument):
            return instrument
    return None


def _is_running(venue: Venue, instrument: Instrument) -> bool:
    return venue.numbers.is_day_open and instrument.phase == Phase.CONTINUOUS


def _elect(venue: Venue, instrument: Instrument) -> None:
    """Move every stop order that trades or best prices have triggered to the queue."""
    stops = venue.stops_of(instrument.instrument_id)
    if not stops.count:
        stops.forget_prints()
    is_moved = stops.high or stops.on_best  # without these nothing can be triggered
    if not is_moved or not _is_running(venue, instrument):
        return
    base = stops.base if stops.high else instrument.reference()
    waiting = list(stops.parked.values())
    elected = [order for order in waiting if _trails_and_is_elected(venue, instrument, order)]
    for order in sorted(elected, key=lambda o: (abs(o.stop_price - base), o.order_id)):
        is_on_best = order.trigger == Trigger.BEST_PRICE
        bid = venue.book(instrument.instrument_id).top().bid_price
        release.elect(venue, order, triggered_by=bid if is_on_best else stops.low)
    stops.forget_prints()


def _trails_and_is_elected(venue: Venue, instrument: Instrument, order: Order) -> bool:
    """Whether the market has reached the stop price, before or after it has trailed."""
    stops = venue.stops_of(instrument.instrument_id)
    if order.trigger != Trigger.BEST_PRICE and not stops.high:
        return False
    is_reached = stop_terms.is_reached(
        venue, instrument, side=order.side, trigger=order.trigger, price=order.stop_price
    )
    if order.trail:
        stop_terms.trail(venue, instrument, order)
        last = instrument.last_price
        if order.trigger == Trigger.LAST_TRADE:
            is_buy = order.side == Side.BUY
            is_last_there = last >= order.stop_price if is_buy else last <= order.stop_price
            return is_reached or is_last_there
    return is_reached


def _enter_elected(venue: Venue, events: Events, order: Order) -> None:
    """Enter an elected order as if it came now, or cancel it if new orders are stopped."""
    if not release.take_for_entry(venue, events, order):
        return
    was_here = order.ord_type not in STOP_TYPES  # it has waited for its next slice
    if not was_here:
        if order.link.is_leg:
            links.cancel_other_leg(venue, events, order)
        order.public_id = venue.numbers.take_order_id()  # in public data it is a new order
        events.restated(order, RestatedReason.ELECTED)
        is_limit = order.ord_type in LIMITED_STOPS
        order.ord_type = OrdType.LIMIT if is_limit else OrdType.MARKET
    order.asked = order.present_terms()[: ASKED.size]
    record = nothing_asked(self_trade=order.self_trade)
    order.stop_price = order.trigger = order.self_trade = order.trail = order.first_stop = 0
    order.is_elected = False
    matcher.enter_elected(venue, events, order, record, was_here=was_here)
