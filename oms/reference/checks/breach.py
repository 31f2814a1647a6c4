"""Finds live orders that would be refused if they were entered now, so that they can be canceled.

Called by mass cancels. Promises: changes nothing; uses the state at the moment when an order is
examined, so that each canceled order makes room for the others.

If only some orders have to be canceled, it is those in the lowest slots, because they are examined
first. Slots are part of the state, so every replica chooses the same. Choosing by order_id would
need all live orders sorted, which no bound on an entry's work allows, and an older order has no
more right to stay.
"""

from oms.messages.enums import ShortSale, Side
from oms.reference.admin import currencies
from oms.reference.checks import close_only, less_risk
from oms.reference.checks.restriction import check_open_order
from oms.reference.order import Order
from oms.reference.state.state import CancelTask, Venue

OF_RESTRICTION = 1
OF_LIMIT = 2
OF_TRIP = 3
OF_LIMIT_AGAIN = 4  # The second pass also takes the orders that protect a position.


def is_meant(venue: Venue, task: CancelTask, order: Order) -> bool:
    """Whether the order has the breach for which the task cancels; True if it is for none."""
    if task.breach == OF_RESTRICTION:
        is_close_only = bool(close_only.cause_for(venue, order))
        return is_restricted(venue, order) or (is_close_only and _is_surplus(venue, order))
    if task.breach == OF_LIMIT and less_risk.is_canceled_last(venue, order):
        return False
    return not task.breach or _is_beyond(venue, order)


def is_restricted(venue: Venue, order: Order) -> bool:
    return check_open_order(venue, order, freed=order.leaves) is not None


def is_against_trip(venue: Venue, order: Order) -> bool:
    """Whether the venue's own search for close-only positions cancels or reduces the order."""
    is_tripped = venue.account_limits[order.account_id].day.tripped_by
    is_included = is_tripped or (order.must_close and close_only.cause_for(venue, order))
    return bool(is_included) and _is_surplus(venue, order)


def _is_surplus(venue: Venue, order: Order) -> bool:
    """Whether a close-only position has no room for all of the order.

    A stop order or a leg only has to fit by itself. A dormant leg follows its entry, and is checked
    again when it is released.
    """
    if order.link.is_leg and order.is_dormant:
        return False
    position = venue.position(order.account_id, order.instrument_id)
    on_offer = position.open_buy_qty if order.side == Side.BUY else position.open_sell_qty
    needed = order.leaves if close_only.is_protective(venue, order) else max(on_offer, order.leaves)
    return needed > close_only.closable(venue, order)


def kept_of_surplus(venue: Venue, order: Order) -> int:
    """What stays of a surplus order. A stop order or a leg keeps covering the position."""
    return close_only.closable(venue, order) if close_only.is_protective(venue, order) else 0


def _is_beyond(venue: Venue, order: Order) -> bool:
    """Whether this live order breaches a limit of its account or session."""
    account = venue.accounts[order.account_id - 1]
    own = venue.account_limits[order.account_id]
    session = venue.session_limits[order.session_id]
    in_shares = venue.instruments[order.instrument_id - 1].in_shares
    position = venue.position(order.account_id, order.instrument_id)
    if order.side == Side.BUY:
        held, limit = position.qty + position.open_buy_qty, account.long_limit
    else:
        held, limit = position.open_sell_qty - position.qty, account.short_limit
    is_short = order.side in (Side.SELL_SHORT, Side.SELL_SHORT_EXEMPT)
    live_of_session = venue.sessions[order.session_id - 1].live_orders
    return (
        order.leaves > in_shares(account.max_order_qty)
        or order.counted_price() * order.leaves > account.max_order_value
        or held > in_shares(limit)
        or (own.max_open_orders > 0 and account.live_orders > own.max_open_orders)
        or (session.max_open_orders > 0 and live_of_session > session.max_open_orders)
        or (own.max_exposure > 0 and currencies.exposure(venue, account) > own.max_exposure)
        or (is_short and own.short_sale == ShortSale.FORBIDDEN)
    )
