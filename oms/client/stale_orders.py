"""Updates an order from the gateway's list of open orders, after its messages were missed.

The order table calls this module, which is pure. The order keeps what the list lacks, such as its
`cl_ord_id`, and takes what a fill, a trigger or a corporate action can have changed.
"""

from msgspec.structs import replace

from oms.client.orders import Order
from oms.client.prices import PriceUnits
from oms.client.term_fields import terms_of_message
from oms.wire.appendage import Tag, numbers_of
from oms.wire.open_orders import ListedOrder


def refresh(order: Order, listed: ListedOrder) -> None:
    accepted = listed.accepted
    # Both sides include what self-trade prevention has subtracted.
    missed_qty = listed.used_qty - max(order.cum_qty, order.order_qty - order.leaves_qty)
    missed_qty = max(missed_qty, -order.kept_qty)  # A reverse split reduces the quantities.
    order.cum_qty += missed_qty
    order.kept_qty += missed_qty
    order._unpriced_qty += missed_qty
    order.order_qty, order.leaves_qty = listed.used_qty + accepted.qty, accepted.qty
    order.price, order.public_id = PriceUnits(accepted.price), listed.public_id
    order.is_dormant = Tag.DORMANT in numbers_of(accepted.appendage)
    order._is_stale = False
    known, current = order.terms, terms_of_message(accepted.display, accepted.appendage)
    if current.stop_price or current.is_trailing:
        known = replace(known, stop_price=current.stop_price, trail=current.trail)
    elif known.stop_price or known.is_trailing:
        order.is_triggered = True
    order.terms = replace(
        known, display_qty=current.display_qty or known.display_qty, peg_offset=current.peg_offset
    )
