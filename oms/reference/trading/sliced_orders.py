"""Matches very large orders in slices: what exceeds one entry's matches continues in the next ones.

Called by the matcher. Promises: what is left of such an order waits in the queue of its
instrument's elected stop orders, and is in no book meanwhile.

It holds the same as a resting order of its price, and is restated with nothing shown. A later entry
goes on matching it. If it comes to rest then, it is first restated with all that is left, so that
it has the highest number of its level. Meanwhile it can be canceled and reduced, but not replaced.
Orders with terms that slices cannot keep are matched in one entry: FOK, a minimum, icebergs, hidden
orders, pegs; their matches are counted, too.
"""

from oms.messages.enums import OrdType, TimeInForce
from oms.messages.reasons import RestatedReason
from oms.reference.checks import risk
from oms.reference.events.order_events import Events
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state import ledger
from oms.reference.state.state import Venue


def may_match(venue: Venue, order: Order, record: OrderRecord) -> bool:
    """Whether the entry has matches left, or the order has to be matched in one entry."""
    if venue.numbers.matches_left > 0 or order.is_peg():
        return True
    is_at_once = record.min_qty or record.display_qty or order.time_in_force == TimeInForce.FOK
    return bool(is_at_once) or risk.is_hiding(record)


def show_anew(venue: Venue, events: Events, order: Order, shown: int) -> None:
    """Write ORDER_RESTATED: nothing of the order is in the book (0), or all that is left."""
    order.public_id = venue.numbers.take_order_id()
    events.restated(order, RestatedReason.DISPLAY, shown=shown)


def needs_another_slice(venue: Venue, order: Order, worst: int) -> bool:
    """Whether the entry has no matches left while the order could go on trading."""
    if order.leaves == 0 or venue.numbers.matches_left > 0:
        return False
    return venue.book(order.instrument_id).first_opposite(order.side, worst) is not None


def wait_for_slice(
    venue: Venue, events: Events, order: Order, limit: int, record: OrderRecord
) -> None:
    """Append what is left of the order to the queue; `limit`: its worst price."""
    if order.ord_type != OrdType.LIMIT:
        order.price = limit
    show_anew(venue, events, order, 0)
    order.stop_price, order.self_trade = order.price, record.self_trade
    order.is_elected = True
    ledger.hold_order(venue, order)
    venue.rest(order)
    venue.stops_of(order.instrument_id).queue.append(order)
