"""Checks the terms of stop orders, and computes how far a stop order trades.

Called by risk. Promises: changes nothing. Units: prices 10^-4.

A trailing stop holds what its first stop price requires, however far it trails. When it enters, its
price has moved by as much as its stop price, rounded away from the market. Its trail is a
distance, or from rule version 9 on a ratio of the market price that it follows.
"""

from typing import NamedTuple

import msgspec

from oms.bounds import PRICE_MAX
from oms.messages import trails
from oms.messages.enums import OrdType, Phase, Side, TimeInForce, Trigger
from oms.messages.reasons import RejectReason
from oms.reference.checks import ticks
from oms.reference.checks.refusals import Refusal, check_price
from oms.reference.instrument import Instrument
from oms.reference.order import LIMITED_STOPS, PEG_TYPES, STOP_TYPES, TRAILING_TYPES, Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue

# The phase of the market that a dormant leg expects. Its last price is its only price.
EXPECTED = 0
_BPS = 10_000
_TIMES = frozenset((TimeInForce.DAY, TimeInForce.GTC, TimeInForce.GTD, TimeInForce.GTT))
_TRIGGERS = frozenset(int(trigger) for trigger in Trigger)


def collar_distance(instrument: Instrument, reference: int, bps: int, collar_ticks: int) -> int:
    """The distance that a collar allows from its reference price."""
    if collar_ticks:
        return collar_ticks * ticks.tick_at(instrument, reference)
    return reference * bps // _BPS


def collar_price(instrument: Instrument, *, side: int, reference: int) -> int:
    """The worst price for an order without a limit, measured from `reference`."""
    distance = collar_distance(
        instrument, reference, instrument.market_collar_bps, instrument.market_collar_ticks
    )
    if side == Side.BUY:
        return ticks.price_floor(instrument, min(reference + distance, PRICE_MAX))
    return ticks.price_ceil(instrument, reference - distance)


def waits_for_rise(side: int, trigger: int) -> bool:
    """Whether the market must rise to reach the order's stop price."""
    return (side == Side.BUY) != (trigger == Trigger.IF_TOUCHED)


def has_bad_fields(
    venue: Venue, record: OrderRecord, ord_type: int, *, original: Order | None
) -> bool:
    """Whether a field is set that this type of order does not have, or not like this."""
    if record.trail and ord_type not in TRAILING_TYPES:
        return True
    if record.peg_offset and ord_type not in PEG_TYPES:
        return True
    if ord_type not in STOP_TYPES:
        return bool(record.stop_price or record.trigger)
    if original is not None and record.trigger not in (0, original.trigger):
        return True
    can_be_touched = venue.has_rules_9 and ord_type not in TRAILING_TYPES
    if record.trigger == Trigger.IF_TOUCHED and not can_be_touched:
        return True
    is_lasting = record.time_in_force in _TIMES
    return not is_lasting or record.min_qty > 0 or record.trigger not in _TRIGGERS


class StopTerms(NamedTuple):
    """The terms of a stop order."""

    stop_price: int
    trail: int
    worst: int  # its worst price
    first: int  # of a trailing stop: the stop price for which `worst` was computed; else 0


def own(order: Order) -> StopTerms:
    """The present terms of a stop order."""
    return StopTerms(order.stop_price, order.trail, order.price, order.first_stop)


def follows_trigger(venue: Venue, order: Order) -> bool:
    """Whether an elected order's protection price is measured from the price that triggered it."""
    is_sale = order.side != Side.BUY and order.ord_type not in LIMITED_STOPS
    return order.is_elected and is_sale and venue.has_rules_9


def with_terms_of(record: OrderRecord, order: Order) -> OrderRecord:
    """The record with the stop terms that its order has got."""
    return msgspec.structs.replace(
        record, stop_price=order.stop_price, trigger=order.trigger, trail=order.trail
    )


def terms_of(
    venue: Venue, instrument: Instrument, record: OrderRecord, *, ord_type: int, side: int,
    original: Order | None,
) -> StopTerms:  # fmt: skip
    """The terms that a record gives an order; a replace without a stop price keeps it."""
    is_trailing = ord_type in TRAILING_TYPES
    is_limit = ord_type in LIMITED_STOPS
    trail = record.trail or (original.trail if original else 0)
    trigger = original.trigger if original else record.trigger
    if original is not None and is_trailing and record.stop_price == 0:
        stop_price = original.stop_price
        if trail != original.trail:
            begin = start(venue, instrument, side=side, trigger=trigger)
            stop_price = _trailed(instrument, stop_price, begin, side=side, trail=trail)
        worst = record.price if is_limit else original.price
        return StopTerms(stop_price, trail, worst, original.first_stop)
    stop_price = record.stop_price or (original.stop_price if original else 0)
    price = record.price
    if is_trailing:
        begin = start(venue, instrument, side=side, trigger=trigger)
        nearer = _trailed(instrument, stop_price, begin, side=side, trail=trail)
        price += nearer - stop_price
        stop_price = nearer
    worst = price if is_limit else collar_price(instrument, side=side, reference=stop_price)
    if original is not None and follows_trigger(venue, original):
        worst = original.price
    return StopTerms(stop_price, trail, worst, stop_price if is_trailing else 0)


def trail(venue: Venue, instrument: Instrument, order: Order) -> None:
    """Move a trailing stop's price with trades or best prices, in the order's favor."""
    if order.trigger == Trigger.BEST_PRICE:
        to = _best(venue, instrument, order.side)
    else:
        stops = venue.stops_of(instrument.instrument_id)
        to = stops.low if order.side == Side.BUY else stops.high
    order.stop_price = _trailed(
        instrument, order.stop_price, to, side=order.side, trail=order.trail
    )


def trail_from_now(venue: Venue, instrument: Instrument, order: Order) -> None:
    """Move the stop price of a released trailing leg after the market, in the order's favor."""
    to = start(venue, instrument, side=order.side, trigger=order.trigger)
    if to:
        order.stop_price = _trailed(
            instrument, order.stop_price, to, side=order.side, trail=order.trail
        )


def restarted(instrument: Instrument, leg: Order, entry_price: int) -> int:
    """The stop price of a trailing leg whose entry has traded at that price."""
    price = _trailed(instrument, leg.given_stop, entry_price, side=leg.side, trail=leg.trail)
    lowest, highest = ticks.price_ceil(instrument, 1), ticks.price_floor(instrument, PRICE_MAX)
    return min(max(price, lowest), highest)


def start(venue: Venue, instrument: Instrument, *, side: int, trigger: int) -> int:
    """The market price from which a new trailing stop measures its distance; 0: there is none."""
    if trigger == Trigger.BEST_PRICE:
        return _best(venue, instrument, side) or instrument.reference()
    prices = [price for price in (instrument.reference(), *_prints(venue, instrument)) if price]
    return (min(prices) if side == Side.BUY else max(prices)) if prices else 0


def _trailed(instrument: Instrument, stop_price: int, to: int, *, side: int, trail: int) -> int:
    """The stop price, or if nearer the one at this distance from `to` (0: no market price)."""
    if to == 0:
        return stop_price
    distance = trails.distance_at(trail, to)
    if side == Side.BUY:
        at = ticks.price_ceil(instrument, to + distance)
        return min(at, stop_price) if stop_price else at
    at = ticks.price_floor(instrument, to - distance)
    return max(at, stop_price) if stop_price else at


def moved_along(instrument: Instrument, order: Order) -> int:
    """The limit of a trailing stop that enters: it has moved as far as the stop price."""
    price = order.price + order.stop_price - order.first_stop
    is_buy = order.side == Side.BUY
    valid = (ticks.price_floor if is_buy else ticks.price_ceil)(instrument, price)
    return valid if 0 < valid <= PRICE_MAX else price


def _prints(venue: Venue, instrument: Instrument) -> tuple[int, int]:
    """The range of the trades that stop orders have not been compared with, or zeros."""
    stops = venue.stops_of(instrument.instrument_id)
    return (0, 0) if instrument.phase == EXPECTED else (stops.low, stops.high)


def _best(venue: Venue, instrument: Instrument, side: int) -> int:
    """The best price with which an order of this side would trade; 0: there is none."""
    if instrument.phase == EXPECTED:
        return instrument.last_price
    if instrument.phase != Phase.CONTINUOUS:
        return 0  # there is no best price while orders are collected
    top = venue.book(instrument.instrument_id).top()
    return top.ask_price if side == Side.BUY else top.bid_price


def check_stop(
    venue: Venue, instrument: Instrument, record: OrderRecord, *, ord_type: int, side: int,
    original: Order | None,
) -> Refusal | None:  # fmt: skip
    """Check the stop price and the trail."""
    is_buy, trigger = side == Side.BUY, original.trigger if original else record.trigger
    trail = record.trail or (original.trail if original else 0)
    is_ratio = venue.has_rules_9 and trails.ratio_of(trail)
    if ord_type in TRAILING_TYPES and not (is_ratio or 0 < trail <= PRICE_MAX):
        return Refusal(RejectReason.BAD_TRAIL, needed=trail, limit=PRICE_MAX)
    stop = record.stop_price
    if original is not None and stop == 0:
        stop = original.first_stop or original.stop_price
    if stop or ord_type != OrdType.TRAILING_STOP:
        refusal = check_price(
            instrument, stop, bad=RejectReason.BAD_STOP, off_tick=RejectReason.STOP_OFF_TICK
        )
        if refusal:
            return refusal
    is_beyond_limit = record.price < stop if is_buy else record.price > stop
    if ord_type in LIMITED_STOPS and trigger != Trigger.IF_TOUCHED and is_beyond_limit:
        return Refusal(RejectReason.STOP_BEYOND_LIMIT, needed=stop, limit=record.price)
    begin = start(venue, instrument, side=side, trigger=trigger)
    if stop == 0 and begin == 0:
        return None  # refused later, as NO_REFERENCE_PRICE
    terms = terms_of(venue, instrument, record, ord_type=ord_type, side=side, original=original)
    price = terms.stop_price
    if not 0 < price <= PRICE_MAX:
        most = ticks.price_floor(instrument, PRICE_MAX) - begin
        if not is_buy:
            most = begin - ticks.price_ceil(instrument, 1)
        distance = trails.distance_at(trail, begin)
        return Refusal(RejectReason.BAD_TRAIL, needed=distance, limit=max(most, 0))
    refusal = check_price(
        instrument, price, bad=RejectReason.BAD_STOP, off_tick=RejectReason.STOP_OFF_TICK
    )
    if refusal:
        return refusal
    if original is not None and original.is_elected:
        is_late = (price, terms.trail) != (original.stop_price, original.trail)
        price = original.stop_price
    else:
        is_same = original is not None and price == original.stop_price
        is_late = not is_same and is_reached(
            venue, instrument, side=side, trigger=trigger, price=price
        )
    market = market_price(venue, instrument, side=side, trigger=trigger)
    return Refusal(RejectReason.STOP_REACHED, needed=price, had=market) if is_late else None


def is_reached(
    venue: Venue, instrument: Instrument, *, side: int, trigger: int, price: int
) -> bool:
    """Whether the market has reached a stop price."""
    market = market_price(venue, instrument, side=side, trigger=trigger)
    return market > 0 and (market >= price if waits_for_rise(side, trigger) else market <= price)


def market_price(venue: Venue, instrument: Instrument, *, side: int, trigger: int) -> int:
    """The market price that reaches stop prices first; 0: there is none."""
    if trigger == Trigger.BEST_PRICE:
        return _best(venue, instrument, side)
    prices = [price for price in (instrument.last_price, *_prints(venue, instrument)) if price]
    return (max if waits_for_rise(side, trigger) else min)(prices, default=0)
