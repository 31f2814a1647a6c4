"""Removes live orders, or reduces them in place.

Called by everything that cancels. The holds of an order always follow its open quantity.
"""

from oms.messages.reasons import CancelReason, RejectReason
from oms.reference import close_only, ledger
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


def cut_for_limit(venue: Venue, events: Events, order: Order, *, kept: int, reason: int) -> None:
    """Reduce a live order to `kept`, which may be 0, because of that reject reason."""
    cut = order.leaves - kept
    if kept:
        shorten(venue, order, cut)
    else:
        remove(venue, order)
        order.leaves = 0
    events.canceled(order, cut, CancelReason.SYSTEM, None, reject_reason=reason)
    if not kept:
        venue.free_slot(order)


def cut_to_position(venue: Venue, events: Events, resting: Order) -> bool:
    """Reduce an order that is about to trade to its close-only position. Returns whether it did."""
    if not close_only.is_too_large(venue, resting):
        return False
    kept, cause = close_only.closable(venue, resting), close_only.cause_for(venue, resting)
    cut_for_limit(venue, events, resting, kept=kept, reason=cause or RejectReason.ENTRY_OFF)
    return True
