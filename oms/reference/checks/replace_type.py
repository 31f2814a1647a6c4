"""Decides the order type of a replacement.

A replace keeps the type of an untriggered stop order or a pegged order, and otherwise results in a
limit order. From rule version 9 on, a replace can state the type that it expects. It is then
rejected if it would result in another type, and a market order for an auction can stay a market
order.
"""

from typing import Final

from oms.messages.enums import OrdType, Policy
from oms.reference.checks import phases
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue

# Maps an order type to the type with which it shares a code in some protocols. A replace may state
# either one.
_SAME_AS: Final[dict[int, int]] = {
    OrdType.TRAILING_STOP: OrdType.STOP,
    OrdType.TRAILING_STOP_LIMIT: OrdType.STOP_LIMIT,
    OrdType.MARKET_TO_LIMIT: OrdType.LIMIT,
}


def type_after(venue: Venue, order: Order, record: OrderRecord) -> int:
    """Return the order's type after a replace, or 0 if the replace states a different type."""
    if stays_market(venue, order, record):
        return OrdType.MARKET
    if order.is_peg() and record.policy & Policy.UNPEGGED and venue.has_rules_10:
        return 0
    kept = order.ord_type if order.is_waiting() or order.is_peg() else OrdType.LIMIT
    asked = record.ord_type if record.ord_type and venue.has_rules_9 else kept
    return kept if _SAME_AS.get(asked, asked) == _SAME_AS.get(kept, kept) else 0


def stays_market(venue: Venue, order: Order, record: OrderRecord) -> bool:
    instrument = venue.instruments[order.instrument_id - 1]
    return (
        venue.has_rules_9
        and record.ord_type == order.ord_type == OrdType.MARKET
        and record.time_in_force == order.time_in_force
        and bool(instrument.is_crossable or phases.waits_for_call(instrument, order.time_in_force))
    )
