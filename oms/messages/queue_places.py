"""Computes how much trades before an order at its own price.

Called by `oms admin show orders` and by the lab, which explains why an order did not trade. Pure.
"""

from collections.abc import Iterable

from oms.messages.enums import OrdType, Side
from oms.messages.views import OrderView

PEGS = frozenset((OrdType.PEG_PRIMARY, OrdType.PEG_MARKET, OrdType.PEG_MIDPOINT))


def stands_at(order: OrderView) -> int:
    """The price of the level in which an order rests.

    It is 0 for a waiting stop order, a dormant order and a suspended peg.
    """
    if order.stop_price or order.is_dormant:
        return 0
    return order.pegged_price if order.ord_type in PEGS else order.price


def quantity_ahead(order: OrderView, others: Iterable[OrderView]) -> int | None:
    """The quantity that trades before this order at its price, among all live orders; None: the
    order is in no book.

    An iceberg counts with at most its shown part: the rest comes after the orders that rest now.
    Hidden orders come after displayed ones, with their reserves.
    """
    price = stands_at(order)
    if not price:
        return None
    ahead = 0
    for other in others:
        is_in_queue = (
            other.instrument_id == order.instrument_id
            and (other.side == Side.BUY) == (order.side == Side.BUY)
            and stands_at(other) == price
        )
        if not is_in_queue:
            continue
        if other.is_hidden == order.is_hidden and _place_in_queue(other) < _place_in_queue(order):
            ahead += min(other.display_qty or other.leaves_qty, other.leaves_qty)
        elif order.is_hidden and not other.is_hidden:
            ahead += other.leaves_qty
    return ahead


def _place_in_queue(order: OrderView) -> int:
    """The order's number in public data: one that moves to the back of its queue gets a new one."""
    return order.public_id or order.order_id
