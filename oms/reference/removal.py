"""Removes live orders, or reduces them in place.

Called by everything that cancels. The holds of an order always follow its open quantity.
"""

from oms.messages.reasons import CancelReason
from oms.reference import ledger
from oms.reference.order import Order
from oms.reference.order_events import Events
from oms.reference.records import OrderRecord
from oms.reference.state import Venue


def remove(venue: Venue, order: Order) -> None:
    """Remove a live order from the book and release its holds; it keeps its slot."""
    ledger.release_order(venue, order)
    venue.unlink(order)


def shorten(venue: Venue, order: Order, cut: int) -> None:
    """Reduce a live order, which keeps its place."""
    ledger.release(venue, order, cut)
    order.cut(cut)
    ledger.hold_fees(venue, order, order.leaves)


def cancel_rest(
    events: Events, order: Order, reason: CancelReason, record: OrderRecord | None
) -> None:
    """Write the cancel of what is left of an order; the caller frees its slot."""
    qty, order.leaves = order.leaves, 0
    events.canceled(order, qty, reason, record)
