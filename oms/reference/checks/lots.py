"""Decides whether an order's quantity is allowed by the instrument's lot size.

Called by the checks of new orders, replaces and reductions. It changes nothing.

A quantity must be a multiple of the lot size. Splits, deposits and changes of the lot size can
leave a position that is not. From rule version 9 on, an order may therefore have another quantity
if it only reduces the position, and leaves whole lots once the account's other orders on that side
have filled.

The venue itself can give an order an odd quantity, for example by reducing it to a close-only
position. From rule version 13 on, a replace may keep the order's quantity, whatever it is.
"""

from oms.messages.enums import Side
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_OWN_QUANTITY
from oms.reference.checks.refusals import Refusal
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.state.state import Venue


def check_lot(
    venue: Venue, instrument: Instrument, account_id: int, *, side: int, order_qty: int,
    original: Order | None,
) -> Refusal | None:  # fmt: skip
    """Reject a total quantity that the lot size does not allow, or return None.

    `original` is the order that is being replaced or reduced, or None for a new order.
    """
    lot = instrument.lot_size
    if order_qty % lot == 0 or _keeps_quantity(venue, original, order_qty):
        return None
    position = venue.position(account_id, instrument.instrument_id)
    if side == Side.BUY:
        closable = -position.qty - position.open_buy_qty
    else:
        closable = position.qty - position.open_sell_qty
    qty = order_qty
    if original is not None:
        qty, closable = order_qty - original.cum, closable + original.leaves
    if venue.has_rules_9 and 0 < qty <= closable and (closable - qty) % lot == 0:
        return None
    return Refusal(RejectReason.QUANTITY_OFF_LOT, needed=order_qty, limit=lot)


def _keeps_quantity(venue: Venue, original: Order | None, order_qty: int) -> bool:
    if original is None or venue.numbers.rule_version < RULES_OWN_QUANTITY:
        return False
    return order_qty == original.cum + original.leaves
