"""Restrictions: which orders may not be entered in an instrument, by all accounts or by one.

Called by risk, by the election of stop orders and by the search for breaches. Promises: changes
nothing. An account that a daily limit has tripped is close-only in all instruments.
"""

from oms.messages.enums import Restriction, Side
from oms.messages.reasons import RejectReason
from oms.reference.checks.refusals import Refusal
from oms.reference.order import Order
from oms.reference.state.state import Venue


def check_restrictions(
    venue: Venue, account_id: int, instrument_id: int, *, side: int, qty: int, freed: int = 0
) -> Refusal | None:
    """Why an order of `qty` may not be entered, after `freed` on that side is released."""
    position = venue.position(account_id, instrument_id)
    bits = venue.instruments[instrument_id - 1].restriction | position.restriction
    day = venue.account_limits[account_id].day
    if not bits and not day.tripped_by:
        return None
    if _is_side_restricted(bits, side):
        return Refusal(RejectReason.RESTRICTED)
    if not bits & Restriction.CLOSE_ONLY and not day.tripped_by:
        return None
    held, on_offer = position.qty, position.open_sell_qty
    if side == Side.BUY:
        held, on_offer = -position.qty, position.open_buy_qty
    left = max(held, 0) - on_offer + freed
    keeps_fitting = venue.has_rules_10 and qty <= min(freed, held)
    if held > 0 and (qty <= left or (freed and keeps_fitting)):
        return None
    if not bits & Restriction.CLOSE_ONLY:
        return Refusal(RejectReason.DAY_LIMIT, day.tripped_by, day.tripped_used, day.tripped_limit)
    return Refusal(RejectReason.CLOSE_ONLY, needed=qty, had=max(left, 0))


def check_open_order(venue: Venue, order: Order, *, freed: int) -> Refusal | None:
    """Why a restriction cancels an order. From rule version 10 on, close_only.py has its part."""
    ids = order.account_id, order.instrument_id
    refusal = check_restrictions(venue, *ids, side=order.side, qty=order.leaves, freed=freed)
    if refusal and venue.has_rules_10 and refusal.reason != RejectReason.RESTRICTED:
        return None
    return refusal


def _is_side_restricted(bits: int, side: int) -> bool:
    """Whether all orders of this side are restricted, whatever the position is."""
    if side == Side.BUY:
        return bool(bits & Restriction.NO_BUY)
    is_short = side in (Side.SELL_SHORT, Side.SELL_SHORT_EXEMPT)
    return bool(bits & Restriction.NO_SELL or (bits & Restriction.NO_SHORT and is_short))
