"""Lowers the prices of open buy and stop orders by a cash dividend, as in FINRA Rule 5330.

`lower_all` runs while the instrument still has its old prices. Quantities do not change, and no
hold of cash grows. A displayed order that is lowered gets a new public order ID, as in a split.
"""

from typing import NamedTuple

from oms.bounds import DIVIDEND_FOR_ORDERS_MIN
from oms.messages.enums import EventFlag, OrdType, Side, Trigger
from oms.messages.event_records import ASKED
from oms.messages.reasons import CancelReason, RestatedReason
from oms.messages.rule_versions import RULES_DERIVED_PRICES
from oms.reference.admin.order_list import is_in_book, live_orders, sort_stops
from oms.reference.checks import link_holds, stop_terms, ticks
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import LIMITED_STOPS, STOP_TYPES, Order
from oms.reference.state import ledger
from oms.reference.state.state import Venue
from oms.reference.trading import matcher


class _Dividend(NamedTuple):
    instrument: Instrument
    fall: int  # The dividend per share in price units, rounded up.
    is_small: bool

    def lowered(self, price: int) -> int:
        """Return `price` minus the dividend, rounded down to a valid price (0 if there is none)."""
        return ticks.price_floor(self.instrument, max(price - self.fall, 0))


class _Prices(NamedTuple):
    """An order's new prices after a dividend. If one of them is 0, the order is canceled."""

    limit: int  # The new limit price, or the new protection price of an order without a limit.
    stop: int | None = None


def lower_all(
    venue: Venue, events: Events, instrument: Instrument, *, amount: int, fall: int
) -> None:
    dividend = _Dividend(instrument, fall, amount < DIVIDEND_FOR_ORDERS_MIN)
    instrument_id, book = instrument.instrument_id, venue.book(instrument.instrument_id)
    planned = [
        (order, _new_prices(venue, dividend, order)) for order in live_orders(venue, instrument_id)
    ]
    for order, prices in planned:
        if order.leaves and prices is not None and 0 in prices:
            matcher.take_away(venue, events, order, CancelReason.DIVIDEND, EventFlag(0))
    before = events.top(instrument_id)
    # Hidden orders that keep their price are put back too, so that a level stays sorted by ID.
    moved = [(o, prices) for o, prices in planned if o.leaves and (prices or o.is_hidden)]
    for order, _ in moved:
        if is_in_book(order):
            book.remove(order)
    for order, prices in moved:
        if prices:
            _set_prices(venue, dividend, order, prices)
        if is_in_book(order):
            book.add(order)
        if prices:
            _restate(venue, events, order)
    sort_stops(venue, instrument_id)
    for link in instrument.dormant.links.values():
        link_holds.correct(venue, link)
        link.entry_price = link.entry_price and max(link.entry_price - fall, 1)
    events.book_top_if_changed(instrument_id, before)


def _new_prices(venue: Venue, dividend: _Dividend, order: Order) -> _Prices | None:
    """Return an order's prices after the dividend, or None if it does not change."""
    is_stop = order.ord_type in STOP_TYPES
    if is_stop and not stop_terms.waits_for_rise(order.side, order.trigger):
        return _new_stop_prices(venue, dividend, order)
    if venue.numbers.rule_version >= RULES_DERIVED_PRICES:
        if is_stop:
            return _reached_stop_prices(venue, dividend, order)
        if order.ord_type == OrdType.MARKET:
            return _market_prices(dividend, order)
    if dividend.is_small or order.side != Side.BUY or order.ord_type == OrdType.MARKET:
        return None
    if not is_stop:
        return _Prices(dividend.lowered(order.price))
    # A stop-limit order that has been triggered is treated as a limit order.
    if order.is_elected and order.ord_type in LIMITED_STOPS:
        return _Prices(dividend.lowered(_present_limit(dividend, order)), order.stop_price)
    return None


def _market_prices(dividend: _Dividend, order: Order) -> _Prices | None:
    """Return a market order's protection price lowered by the dividend, or None if it stays.

    An order that waits for a later auction is skipped, because it gets a new protection price when
    that auction begins.
    """
    limit = dividend.lowered(order.price) or ticks.price_ceil(dividend.instrument, 1)
    return None if dividend.is_small or order.is_dormant or limit >= order.price else _Prices(limit)


def _reached_stop_prices(venue: Venue, dividend: _Dividend, order: Order) -> _Prices | None:
    """Return lower prices for a stop order that triggers on a rise, if its stop was reached.

    The order then still triggers after the dividend has lowered the market price. The result is
    None if the order does not change.
    """
    market = 0
    has_entry = order.link.is_leg and venue.link_of(order).entry is not None
    if not (order.is_elected or has_entry or order.trigger == Trigger.BEST_PRICE):
        market = stop_terms.market_price(
            venue, dividend.instrument, side=order.side, trigger=order.trigger
        )
    is_reached = market >= order.stop_price
    is_withdrawn = is_reached and market - dividend.fall < order.stop_price
    if not is_withdrawn and (dividend.is_small or not (is_reached or order.is_elected)):
        return None
    stop = dividend.lowered(order.stop_price)
    # A sell order keeps its limit price, because a sell limit also waits for the price to rise.
    if order.side != Side.BUY and order.ord_type in LIMITED_STOPS:
        return _Prices(order.price, stop)
    return _Prices(stop and _new_limit(dividend, order, stop), stop)


def _new_stop_prices(venue: Venue, dividend: _Dividend, order: Order) -> _Prices | None:
    """Return lower prices for a stop order that triggers on a fall, or None if it does not change.

    The fall that the dividend causes must not trigger the order.
    """
    instrument, is_on_best = dividend.instrument, order.trigger == Trigger.BEST_PRICE
    market = stop_terms.market_price(venue, instrument, side=order.side, trigger=order.trigger)
    if is_on_best:
        market = venue.book(order.instrument_id).top().bid_price
    if order.is_elected:
        market = 0
    is_waiting = market > order.stop_price
    is_in_reach = is_waiting and not is_on_best and market - dividend.fall <= order.stop_price
    if dividend.is_small and not is_in_reach:
        return None
    stop = dividend.lowered(order.stop_price)
    # Keep the stop price below the lowered best bid. A tick table could round both to one price.
    if is_waiting and is_on_best:
        stop = min(stop, ticks.price_floor(instrument, max(dividend.lowered(market) - 1, 0)))
    elif market and not is_waiting and order.stop_price > dividend.fall:
        stop = min(ticks.price_ceil(instrument, order.stop_price - dividend.fall), order.stop_price)
    return _Prices(stop and _new_limit(dividend, order, stop), stop)


def _new_limit(dividend: _Dividend, order: Order, stop: int) -> int:
    """Return the limit or protection price that belongs to the new stop price."""
    present = _present_limit(dividend, order)
    if order.ord_type in LIMITED_STOPS:
        limit = dividend.lowered(present)
    # A triggered sell stop's protection price was derived from the price that triggered it, so it
    # is lowered by the dividend and not recomputed from the stop price.
    elif order.is_elected and order.side != Side.BUY:
        limit = dividend.lowered(present) or ticks.price_ceil(dividend.instrument, 1)
    else:
        collar = stop_terms.collar_price(dividend.instrument, side=order.side, reference=stop)
        limit = min(collar, present)
    return limit if order.side == Side.BUY else min(limit, stop)


def _present_limit(dividend: _Dividend, order: Order) -> int:
    return stop_terms.moved_along(dividend.instrument, order) if order.trail else order.price


def _set_prices(venue: Venue, dividend: _Dividend, order: Order, prices: _Prices) -> None:
    """Set the new prices of an order that is not in a book, and update its hold.

    A trailing stop starts trailing again from the new prices.
    """
    ledger.release_order(venue, order)
    order.price = prices.limit
    ledger.hold_order(venue, order)
    if prices.stop is None:
        return
    order.stop_price = prices.stop
    order.first_stop = prices.stop if order.trail else 0
    if order.side != Side.BUY or (
        order.trail and venue.numbers.rule_version >= RULES_DERIVED_PRICES
    ):
        order.given_stop = dividend.lowered(order.given_stop)
    if order.asked:
        order.asked = ASKED.pack(prices.stop, *ASKED.unpack(order.asked)[1:])


def _restate(venue: Venue, events: Events, order: Order) -> None:
    is_displayed = is_in_book(order) and not order.is_hidden
    if is_displayed:
        order.public_id = venue.numbers.take_order_id()
    events.restated(order, RestatedReason.DIVIDEND, shown=None if is_displayed else 0)
