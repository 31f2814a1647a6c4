"""Price bands: how far continuous trading may go before it pauses.

Called by the administration, the matcher, the phases and the auction. Promises: nothing trades
outside the band that held when its command came; an order that would begins a volatility call.

The static band is around the price of the last call that traded, or the reference price if there
was none; the dynamic one around the last price. An order that would trade beyond trades to the
band's end. If it could go on trading there, the band has stopped it: it rests if it may, and the
instrument changes to a volatility call. An order that does not trade because of fill or kill or its
minimum stops nothing.
"""

from enum import IntEnum
from typing import NamedTuple

from oms.bounds import PRICE_MAX, TIMESTAMP_MAX
from oms.messages import records
from oms.messages.enums import CommandKind, Phase, Side
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_AUCTION_BANDS
from oms.reference.checks import ticks
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.state.state import Answer, Venue

_FIELDS = records.pick(
    CommandKind.SET_BANDS, "instrument_id", "static_bps", "dynamic_bps", "call_ns"
)
_BPS = 10_000


class Clamp(IntEnum):
    """The end of the band at which an uncross trades. 0 in the state: neither."""

    HIGH = 1
    LOW = 2


class Band(NamedTuple):
    """The lowest and the highest price that may trade; both are on the tick if a band sets them."""

    low: int
    high: int


_NONE = Band(0, PRICE_MAX)  # 0: orders that a later tick leaves off the grid trade, too


def set_bands(venue: Venue, record: bytes) -> Answer:
    instrument_id, static_bps, dynamic_bps, call_ns = _FIELDS.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    if venue.refuses(
        static_bps=static_bps > _BPS, dynamic_bps=dynamic_bps > _BPS,
        call_ns=not 0 <= call_ns <= TIMESTAMP_MAX // 2,
    ):  # fmt: skip
        return RejectReason.BAD_VALUE, instrument_id
    call = instrument.call
    call.static_bps, call.dynamic_bps, call.pause_ns = static_bps, dynamic_bps, call_ns
    return RejectReason.NONE, instrument_id


def band(instrument: Instrument) -> Band:
    """The band that holds now: the narrower of the static and the dynamic one at either end."""
    call, (low, high) = instrument.call, _NONE
    if not (call.static_bps or call.dynamic_bps):
        return _NONE
    around = (
        (call.band_reference or instrument.reference_price, call.static_bps),
        (instrument.last_price, call.dynamic_bps),
    )
    for reference, bps in around:
        if reference and bps:
            distance = reference * bps // _BPS
            high = min(high, ticks.price_floor(instrument, reference + distance))
            low = max(low, ticks.price_ceil(instrument, reference - distance))
    return Band(low, high)


def reach(venue: Venue, order: Order, worst: int) -> int:
    """The worst price at which an order may trade now, given its own.

    From rule version 10 on, it reaches nothing if the best opposite price is itself outside the
    band, even in the order's favor.
    """
    low, high = band(venue.instruments[order.instrument_id - 1])
    if low and venue.has_rules_10:
        first = venue.book(order.instrument_id).first_opposite(order.side, worst)
        if first is not None and not low <= first.stands_at() <= high:
            return 0 if order.side == Side.BUY else 2 * PRICE_MAX
    return min(worst, high) if order.side == Side.BUY else max(worst, low)


def clamp(venue: Venue, instrument: Instrument, price: int) -> int:
    """At which end of the band a call trades that would otherwise trade at `price`; 0: neither."""
    limits = band(instrument)
    is_for_all = venue.numbers.rule_version >= RULES_AUCTION_BANDS
    if price == 0 or not (is_for_all or instrument.phase == Phase.VOLATILITY_AUCTION):
        return 0
    return Clamp.HIGH if price > limits.high else Clamp.LOW if price < limits.low else 0
