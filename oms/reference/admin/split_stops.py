"""Converts a waiting stop order for a split, so that it keeps its meaning.

Called by split.py from rule version 9 on, while the market still has its old prices. It changes
nothing. Rounding each price by itself would lose the relations between them, so:

* A trailing stop starts again from its present stop price and the limit that belongs to it.
* A stop price that rounding would put at the market price moves one more tick away, with its limit.
* From rule version 10 on, a stop price that the market has reached is rounded the other way, so
  that it stays reached.
* A limit that rounding would put on the wrong side of the stop price becomes equal to it.
* From rule version 15 on, a buy order that protects a position and lacks the cash for a higher
  limit has both prices rounded down, so that it stays open.
"""

from typing import NamedTuple

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.messages.enums import Side, Trigger
from oms.messages.rule_versions import RULES_SPLIT_COVER
from oms.reference.admin.split_ratio import Split
from oms.reference.checks import fees, link_holds, stop_terms, ticks
from oms.reference.order import STOP_TYPES, Order
from oms.reference.state.state import Venue


class StopPrices(NamedTuple):
    """A stop order's prices after a stock split. `limit` is its limit or protection price."""

    stop: int
    limit: int

    def are_valid(self) -> bool:
        return 0 < self.stop <= PRICE_MAX and 0 < self.limit <= PRICE_MAX


def converted(venue: Venue, its: Split, order: Order) -> StopPrices:
    """The prices that a stop order has after the split."""
    instrument, is_buy = its.instrument, order.side == Side.BUY
    limit = stop_terms.moved_along(instrument, order) if order.trail else order.price
    limit = its.price_of(limit, is_down=is_buy)
    is_rise = stop_terms.waits_for_rise(order.side, order.trigger)
    stop = its.price_of(order.stop_price, is_down=not is_rise)
    market = _market_price(venue, its, order)
    was_reached = market >= order.stop_price if is_rise else market <= order.stop_price
    if venue.has_rules_10 and market and was_reached and not order.is_elected:
        stop = its.price_of(order.stop_price, is_down=is_rise)
    is_waiting = market and not was_reached and not order.is_elected
    if is_waiting and its.price_of(market, is_down=not is_rise) == stop:
        moved = (ticks.price_up if is_rise else ticks.price_down)(instrument, stop)
        rounded = ticks.price_floor if is_buy else ticks.price_ceil
        stop, limit = moved, rounded(instrument, limit + moved - stop)
    # An if-touched order's limit may be on either side of its stop price.
    if order.trigger == Trigger.IF_TOUCHED:
        return StopPrices(stop, limit)
    return StopPrices(stop, max(limit, stop) if is_buy else min(limit, stop))


def leaves_after(venue: Venue, its: Split, order: Order) -> int:
    """Return an order's open quantity after a stock split.

    For a leg that waits for its entry order, the shares which that order has yet to trade are
    rounded separately from the rest, as the entry order and the position are. The leg therefore
    never exceeds their sum.
    """
    entry = _entry_of(venue, order)
    to_come = min(entry.leaves, order.leaves) if entry else 0
    return its.shares(to_come) + _rounded(venue, its, order, order.leaves - to_come)


def _rounded(venue: Venue, its: Split, order: Order, qty: int) -> int:
    """Convert a quantity to whole lots, or to the whole shares that it protects if more."""
    protected = min(qty, _protectable(venue, order))
    return max(its.shares(qty), min(protected * its.new // its.old, ORDER_QTY_MAX))


def _protectable(venue: Venue, order: Order) -> int:
    """Return the position that a stop order, or a leg without an entry order, would reduce."""
    is_protective = order.ord_type in STOP_TYPES or order.link.is_leg
    if (
        not is_protective
        or _entry_of(venue, order)
        or venue.numbers.rule_version < RULES_SPLIT_COVER
    ):
        return 0
    held = venue.position(order.account_id, order.instrument_id).qty
    return max(-held if order.side == Side.BUY else held, 0)


def _entry_of(venue: Venue, order: Order) -> Order | None:
    return venue.link_of(order).entry if order.link.is_leg else None


def affordable(venue: Venue, its: Split, order: Order, prices: StopPrices) -> StopPrices:
    """Return the prices, lowered if a protective order lacks the cash for their limit."""
    if not prices.are_valid() or not _protectable(venue, order):
        return prices
    balance = venue.balance(order.account_id, order.instrument_id)
    if added_hold(venue, its, order, prices) <= max(balance.cash - balance.hold, 0):
        return prices
    limit = min(prices.limit, its.price_of(order.price, is_down=True))
    is_if_touched = order.trigger == Trigger.IF_TOUCHED
    return StopPrices(prices.stop if is_if_touched else min(prices.stop, limit), limit)


def added_hold(venue: Venue, its: Split, order: Order, prices: StopPrices) -> int:
    """Return how much more cash a buy order must hold after a split, at its new `prices`."""
    if order.side != Side.BUY:
        return 0
    if order.link.is_leg:
        link = venue.link_of(order)
        buys = [leg for leg in link.legs if leg.side == Side.BUY]
        qty = _rounded(venue, its, order, link_holds.largest(buys))
        needed = link_holds.cash_for(buys, prices.limit * qty)
        return max(needed - link_holds.needs_of(link).cash, 0)
    value = prices.limit * _rounded(venue, its, order, order.leaves)
    needed = value + fees.most(order.fees, order.side, value, order.fee_carry)
    return max(needed - order.price * order.leaves - order.fee_held, 0)


def _market_price(venue: Venue, its: Split, order: Order) -> int:
    """The price that the order's trigger would see if trading resumed now; 0: there is none."""
    if order.trigger == Trigger.BEST_PRICE:
        top = venue.book(order.instrument_id).top()
        return top.ask_price if order.side == Side.BUY else top.bid_price
    return stop_terms.market_price(venue, its.instrument, side=order.side, trigger=order.trigger)
