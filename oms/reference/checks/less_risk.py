"""Recognizes the requests and orders that lower an account's risk, from rule version 13 on.

The risk checks exempt these requests and orders from limits (docs/rules/risk-limits.md, Lowering
risk). This module changes no state.
"""

from oms.messages.enums import Side, Trigger
from oms.messages.event_records import ASKED
from oms.messages.rule_versions import RULES_LESS_RISK
from oms.reference.checks import close_only, collateral, replace_type
from oms.reference.order import CALL_TIMES, LIMITED_STOPS, Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue


def applies(venue: Venue) -> bool:
    return venue.numbers.rule_version >= RULES_LESS_RISK


def only_lowers(venue: Venue, order: Order, record: OrderRecord) -> bool:
    """Whether a replace lowers the quantity, and keeps the prices and the order's auction."""
    if not applies(venue) or record.order_qty >= order.cum + order.leaves:
        return False
    times = {order.time_in_force, record.time_in_force}
    if len(times) > 1 and times & CALL_TIMES:
        return False
    if not order.is_waiting():
        return record.price == order.price or replace_type.stays_market(venue, order, record)
    keeps_stop = record.stop_price in {0, order.stop_price} and record.trail in {0, order.trail}
    return keeps_stop and (record.price == order.price or order.ord_type not in LIMITED_STOPS)


def only_closes(
    venue: Venue, account_id: int, instrument_id: int, *, side: int, added: int
) -> bool:
    position = venue.position(account_id, instrument_id)
    return applies(venue) and collateral.closes(position, is_buy=side == Side.BUY, added=added)


def is_stop_loss(venue: Venue, order: Order) -> bool:
    """Return whether the order is a stop order that closes a position, even if already triggered.

    An if-touched order is not a stop-loss.
    """
    if not order.accepted_stop():
        return False
    _, _, _, _, _, _, trigger, *_ = ASKED.unpack(order.asked)
    return trigger != Trigger.IF_TOUCHED and close_only.closable(venue, order) > 0


def is_canceled_last(venue: Venue, order: Order) -> bool:
    """Return whether the order protects a position, so that other orders are canceled before it.

    Besides a stop-loss, any leg that closes a position counts, because canceling the leg would also
    cancel the stop-loss that is linked to it.
    """
    protects = order.link.is_leg and close_only.closable(venue, order) > 0
    return applies(venue) and (protects or is_stop_loss(venue, order))


def passes_kill(venue: Venue, order: Order) -> bool:
    """Return whether the order is a stop-loss that may enter although a kill switch is on.

    Only the kill switches of the order's account and session are overridden.
    """
    session = venue.sessions[order.session_id - 1]
    is_killed = session.is_killed or venue.accounts[order.account_id - 1].is_killed
    is_stopped_otherwise = (
        venue.numbers.is_killed
        or venue.instruments[order.instrument_id - 1].is_killed
        or venue.users[session.user_id - 1].is_disabled
        or venue.is_disabled(session.user_id, order.account_id)
    )
    return applies(venue) and is_killed and not is_stopped_otherwise and is_stop_loss(venue, order)
