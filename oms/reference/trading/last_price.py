"""Corrects an instrument's last price, for an operator or because a trade was busted.

The administrative commands and the bust call this module. A correction is not a trade, so it
triggers no stop order and moves no trailing stop. The next trade is compared with the stop orders
as usual.

Each recorded trade stores the last price before it. Busting the latest trade restores that price.
Busting an earlier trade passes its stored price on to the next trade, so the order of busts does
not matter.
"""

from oms.bounds import PRICE_MAX
from oms.messages import records
from oms.messages.enums import LaterKind
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_PRICE_DESPITE_ORDERS
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.money import Trade
from oms.reference.state import movements
from oms.reference.state.state import Answer, Venue

_FIELDS = records.pick(LaterKind.SET_LAST_PRICE, "instrument_id", "last_price")


def set_last_price(venue: Venue, events: Events, record: bytes) -> Answer:
    """Apply SET_LAST_PRICE. Before rule version 9 the instrument must have no orders."""
    instrument_id, price = _FIELDS.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    if instrument.is_delisted:
        return RejectReason.DELISTED, instrument_id
    may_have_orders = venue.numbers.rule_version >= RULES_PRICE_DESPITE_ORDERS
    is_in_use = instrument.call.stage or (venue.has_orders(instrument_id) and not may_have_orders)
    if venue.refuses(last_price=not 0 <= price <= PRICE_MAX or is_in_use):
        return RejectReason.BAD_VALUE, instrument_id
    instrument.last_price, instrument.call.band_reference = price, 0
    movements.note_price(venue, instrument_id, price)
    if may_have_orders:
        venue.stops_of(instrument_id).forget_prints()
        _publish_call(events, instrument)
    return RejectReason.NONE, instrument_id


def take_back(venue: Venue, events: Events, trade: Trade) -> bool:
    """Undo a busted trade's effect on the last price and on the price band's reference.

    Returns whether the last price has changed.
    """
    instrument, before = venue.instruments[trade.instrument_id - 1], trade.price_before
    call = instrument.call
    if trade.is_from_call and 0 < call.first_match_id <= trade.match_id:
        call.standing -= 1
        call.band_reference = call.band_reference if call.standing else 0
    if before is None or before == trade.price:
        return False
    following = _next_trade(venue, trade)
    call_stands = following and following.is_from_call and following.price == trade.price
    # Before rule version 10, `call.standing` does not count an auction's unbusted trades. A bust of
    # such a trade clears the band's reference if that equals the trade's price, unless the next
    # unbusted trade is an auction trade at the same price.
    is_uncounted = trade.is_from_call and not call.first_match_id
    if is_uncounted and not call_stands and call.band_reference == trade.price:
        call.band_reference = 0
    if following is not None:
        if following.price_before == trade.price:
            following.price_before = before
        return False
    if instrument.last_price != trade.price:  # An operator has already corrected the last price.
        return False
    instrument.last_price = before
    stops = venue.stops_of(trade.instrument_id)
    if stops.high and stops.low <= before <= stops.high:
        # The stop orders have not been compared with the recent trades yet, as during a halt.
        # Narrow that price range to the restored price, so that the busted price triggers no stop
        # order.
        stops.low = stops.high = before
    else:
        stops.forget_prints()
    _publish_call(events, instrument)
    return True


def _next_trade(venue: Venue, trade: Trade) -> Trade | None:
    """The instrument's next trade that has not been busted."""
    for match_id in range(trade.match_id + 1, venue.numbers.next_match_id):
        later = venue.trades.get(match_id)
        if later and later.instrument_id == trade.instrument_id and not later.is_busted:
            return later
    return None


def _publish_call(events: Events, instrument: Instrument) -> None:
    """Mark an auction's indicative price for recomputation, because the last price breaks ties."""
    if instrument.is_crossable:
        events.touched[instrument.instrument_id] = None
