"""Removes live orders, or reduces them in place.

All code that cancels orders calls this module. The cash or shares that an order holds always match
its open quantity.
"""

from oms.messages.reasons import CancelReason, RejectReason
from oms.reference.checks import close_only
from oms.reference.events.order_events import Events
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state import ledger
from oms.reference.state.state import Venue


def remove(venue: Venue, order: Order) -> None:
    """Remove a live order from the book and release its holds; it keeps its slot."""
    ledger.release_order(venue, order)
    venue.unlink(order)


def shorten(venue: Venue, order: Order, cut: int) -> None:
    """Reduce an open order by `cut` and release that part of its holds. It keeps its priority."""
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
    """Reduce an open order to `kept` shares because of a risk limit, and write the cancel event.

    `kept` may be 0, which cancels the order. `reason` is the reject reason that the event reports.
    """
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
    """Reduce a close-only order that is about to trade to the quantity that closes its position.

    Returns whether the order was reduced or canceled.
    """
    if not close_only.is_too_large(venue, resting):
        return False
    kept, cause = close_only.closable(venue, resting), close_only.cause_for(venue, resting)
    cut_for_limit(venue, events, resting, kept=kept, reason=cause or RejectReason.ENTRY_OFF)
    return True
