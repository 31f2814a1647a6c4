"""Changes the units of an instrument's prices and quantities.

Called by the administration. Promises: money never changes, because the two scales always add up to
that of money; a change that cannot be exact is refused.
"""

from typing import Final

from oms.bounds import MONEY_MAX, ORDER_QTY_MAX, PRICE_MAX, SCALE_CHANGES_MAX
from oms.messages import records
from oms.messages.enums import CommandKind, Phase
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_YESTERDAYS_IDS
from oms.reference.instrument import Instrument
from oms.reference.state.state import Answer, Venue

_FIELDS = records.pick(CommandKind.SET_SCALES, "instrument_id", "price_scale", "quantity_scale")
MONEY_SCALE: Final = 4
_NOBODY_ENTERS = (Phase.HALTED, Phase.CANCEL_ONLY, Phase.CLOSED)


def are_bad(price_scale: int, quantity_scale: int) -> bool:
    return price_scale + quantity_scale != MONEY_SCALE


def set_scales(venue: Venue, record: bytes) -> Answer:
    instrument_id, price_scale, quantity_scale = _FIELDS.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    if venue.refuses(
        quantity_scale=are_bad(price_scale, quantity_scale),
        instrument_id=not is_at_rest(venue, instrument) or instrument.tick_table,
    ):
        return RejectReason.BAD_VALUE, instrument_id
    if quantity_scale == instrument.quantity_scale:
        return RejectReason.NONE, instrument_id
    positions = [p for (_, its_id), p in venue.positions.items() if its_id == instrument_id]
    finer = quantity_scale - instrument.quantity_scale
    call = instrument.call
    prices = [
        _shifted(price, -finer, PRICE_MAX)
        for price in (
            instrument.tick_size, instrument.reference_price, instrument.last_price,
            call.band_reference,
        )
    ]  # fmt: skip
    lot_size = _shifted(instrument.lot_size, finer, ORDER_QTY_MAX)
    issued = _shifted(instrument.shares_issued, finer, MONEY_MAX)
    held = [_shifted(position.qty, finer, MONEY_MAX) for position in positions]
    if venue.refuses(quantity_scale=None in (*prices, lot_size, issued, *held)):
        return RejectReason.BAD_VALUE, instrument_id
    instrument.tick_size, instrument.reference_price = prices[0] or 0, prices[1] or 0
    instrument.last_price, call.band_reference = prices[2] or 0, prices[3] or 0
    instrument.lot_size, instrument.shares_issued = lot_size or 0, issued or 0
    for position, qty in zip(positions, held, strict=True):
        position.qty = qty or 0
    if venue.has_rules_10:
        ended = venue.numbers.last_timestamp, instrument.quantity_scale
        instrument.earlier_scales = (*instrument.earlier_scales, ended)[-SCALE_CHANGES_MAX:]
    if venue.numbers.rule_version >= RULES_YESTERDAYS_IDS:
        venue.client_order_ids.mark_scale(instrument_id, instrument.quantity_scale)
    instrument.price_scale, instrument.quantity_scale = price_scale, quantity_scale
    instrument.scaled_match_id = venue.numbers.next_match_id - 1
    return RejectReason.NONE, instrument_id


def is_at_rest(venue: Venue, instrument: Instrument) -> bool:
    """Whether the instrument takes no orders and has none."""
    return is_shut(venue, instrument) and not venue.has_orders(instrument.instrument_id)


def is_shut(venue: Venue, instrument: Instrument) -> bool:
    """Whether the instrument takes no orders and no uncross is under way."""
    is_out = not venue.numbers.is_day_open or instrument.phase in _NOBODY_ENTERS
    return is_out and not instrument.call.stage


def _shifted(value: int, digits: int, most: int) -> int | None:
    """The value with so many decimal digits more, or (below 0) less; None: it is not exact."""
    if digits >= 0:
        shifted, rest = value * 10**digits, 0
    else:
        shifted, rest = divmod(value, 10**-digits)
    return None if rest or abs(shifted) > most else shifted
