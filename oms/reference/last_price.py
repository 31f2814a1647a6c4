"""Corrects an instrument's last price, for an operator or because a trade was busted.

Called by the administration and by the bust. A correction is not a trade: it triggers no stop
order, and trailing stops stay where they are. The next trade is compared with them as usual.

Each recorded trade has the last price before it. Busting the latest trade restores that price.
Busting an earlier one passes it on to the next trade, so the order of busts does not matter.
"""

from oms.bounds import PRICE_MAX
from oms.messages import records
from oms.messages.enums import LaterKind
from oms.messages.reasons import RejectReason
from oms.reference import movements
from oms.reference.instrument import Instrument
from oms.reference.money import Trade
from oms.reference.order_events import Events
from oms.reference.state import Answer, Venue

_FIELDS = records.pick(LaterKind.SET_LAST_PRICE, "instrument_id", "last_price")


def set_last_price(venue: Venue, events: Events, record: bytes) -> Answer:
    """Apply SET_LAST_PRICE. Before rule version 9 the instrument must have no orders."""
    instrument_id, price = _FIELDS.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    if instrument.is_delisted:
        return RejectReason.DELISTED, instrument_id
    is_in_use = instrument.call.stage or (venue.has_orders(instrument_id) and not venue.has_rules_9)
    if venue.refuses(last_price=not 0 <= price <= PRICE_MAX or is_in_use):
        return RejectReason.BAD_VALUE, instrument_id
    instrument.last_price, instrument.call.band_reference = price, 0
    movements.note_price(venue, instrument_id, price)
    if venue.has_rules_9:
        venue.stops_of(instrument_id).forget_prints()
        _publish_call(events, instrument)
    return RejectReason.NONE, instrument_id


def take_back(venue: Venue, events: Events, trade: Trade) -> bool:
    """Undo what a busted trade did to the prices. Returns whether the last price has changed."""
    instrument, before = venue.instruments[trade.instrument_id - 1], trade.price_before
    call = instrument.call
    if trade.is_from_call and 0 < call.first_match_id <= trade.match_id:
        call.standing -= 1
        call.band_reference = call.band_reference if call.standing else 0
    if before is None or before == trade.price:
        return False
    following = _next_trade(venue, trade)
    call_stands = following and following.is_from_call and following.price == trade.price
    is_uncounted = trade.is_from_call and not call.first_match_id  # Earlier rules go by the price.
    if is_uncounted and not call_stands and call.band_reference == trade.price:
        call.band_reference = 0
    if following is not None:
        if following.price_before == trade.price:
            following.price_before = before
        return False
    if instrument.last_price != trade.price:  # An operator has corrected it already.
        return False
    instrument.last_price = before
    stops = venue.stops_of(trade.instrument_id)
    if stops.high and stops.low <= before <= stops.high:
        stops.low = stops.high = before  # The busted price must not trigger stops after a halt.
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
    """Have the indicative price computed again, because the last price breaks its ties."""
    if instrument.is_crossable:
        events.touched[instrument.instrument_id] = None
