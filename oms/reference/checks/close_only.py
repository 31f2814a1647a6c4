"""Decides which orders may only reduce a position, because of a daily limit or a restriction.

From rule version 10 on, an order is compared with its position immediately before it trades. A
check at any earlier time is not enough, because several orders may protect the same shares, and a
bust can change the position. This module changes nothing.
"""

from collections import Counter

from oms.messages.enums import Restriction, Side
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_LESS_RISK
from oms.reference.order import STOP_TYPES, Order
from oms.reference.state.state import Venue


def cause(venue: Venue, account_id: int, instrument_id: int) -> int:
    """Return why a position is close-only (reject reason CLOSE_ONLY or DAY_LIMIT), or NONE."""
    if not venue.has_rules_10:
        return RejectReason.NONE
    bits = venue.instruments[instrument_id - 1].restriction
    if (bits | venue.position(account_id, instrument_id).restriction) & Restriction.CLOSE_ONLY:
        return RejectReason.CLOSE_ONLY
    is_tripped = venue.account_limits[account_id].day.tripped_by
    return RejectReason.DAY_LIMIT if is_tripped else RejectReason.NONE


def cause_for(venue: Venue, order: Order) -> int:
    return cause(venue, order.account_id, order.instrument_id)


def closable(venue: Venue, order: Order) -> int:
    """Return how much the orders on this order's side can trade before they open a position."""
    held = venue.position(order.account_id, order.instrument_id).qty
    return max(-held if order.side == Side.BUY else held, 0)


def is_protective(venue: Venue, order: Order) -> bool:
    """Return whether the order is a leg of linked orders or a stop order.

    Before rule version 10, a stop order no longer counts once it has been triggered.
    """
    if order.link.is_leg or order.ord_type in STOP_TYPES:
        return True
    return venue.has_rules_10 and order.accepted_stop() != 0


def _is_killed_stop(venue: Venue, resting: Order) -> bool:
    """Whether this is a triggered stop order under its account's or session's kill switch."""
    if venue.numbers.rule_version < RULES_LESS_RISK or not resting.accepted_stop():
        return False
    session = venue.sessions[resting.session_id - 1]
    return session.is_killed or venue.accounts[resting.account_id - 1].is_killed


def is_bound(venue: Venue, resting: Order) -> bool:
    """Return whether a resting order may only trade as much as closes its position.

    A close-only restriction exempts the plain orders that were accepted before it. A tripped daily
    limit exempts no order.
    """
    if not cause_for(venue, resting):
        return _is_killed_stop(venue, resting)
    return bool(
        venue.account_limits[resting.account_id].day.tripped_by
        or resting.must_close
        or resting.is_peg()
        or is_protective(venue, resting)
    )


def is_too_large(venue: Venue, resting: Order) -> bool:
    return is_bound(venue, resting) and resting.leaves > closable(venue, resting)


def has_excess(venue: Venue, account_id: int, instrument_id: int, *, is_buy: bool) -> bool:
    """Return whether a close-only position's open orders on one side exceed what would close it."""
    if not cause(venue, account_id, instrument_id):
        return False
    position = venue.position(account_id, instrument_id)
    if is_buy:
        return position.open_buy_qty > max(-position.qty, 0)
    return position.open_sell_qty > max(position.qty, 0)


class Tradable:
    """Adds up the quantity that the resting orders on one side of a book are certain to trade.

    An account's close-only orders count only up to the quantity that closes its position.
    """

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        # `_offered` is the quantity of each account's orders. `_unbound` is the part of that
        # quantity to which the close-only rule does not apply.
        self._offered: Counter[int] = Counter()
        self._unbound: Counter[int] = Counter()
        self.qty = 0

    def add(self, resting: Order, qty: int) -> None:
        self.qty -= self._of_account(resting)
        self._offered[resting.account_id] += qty
        if not is_bound(self._venue, resting):
            self._unbound[resting.account_id] += qty
        self.qty += self._of_account(resting)

    def _of_account(self, resting: Order) -> int:
        closing = min(self._offered[resting.account_id], closable(self._venue, resting))
        return max(closing, self._unbound[resting.account_id])
