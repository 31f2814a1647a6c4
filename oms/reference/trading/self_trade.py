"""Prevents trades between orders of one owner.

Called by the matcher. Promises: with a mode set no owner ever trades with itself; the resting
order's event comes before the incoming one's.
"""

from oms.messages.enums import Liquidity, SelfTrade
from oms.messages.event_records import pick_within
from oms.messages.reasons import CancelReason
from oms.reference.checks import close_only
from oms.reference.events import order_sums
from oms.reference.events.order_events import Events
from oms.reference.order import Order, liquidity_of
from oms.reference.records import OrderRecord
from oms.reference.state import ledger
from oms.reference.state.state import Venue

_PREVENTED = pick_within(
    "cl_ord_id", "prevented_price", "prevented_qty", "prevented_liquidity", "prevented_mode"
)


def mode_of(venue: Venue, order: Order, record: OrderRecord) -> int:
    """The mode of an incoming order, or else its account's; 0: it may trade with its owner."""
    return record.self_trade or venue.accounts[order.account_id - 1].self_trade


def is_same_owner(venue: Venue, one: Order, other: Order) -> bool:
    """Whether both orders are of one account, or of two in one group."""
    group = venue.accounts[one.account_id - 1].owner_group
    is_one_group = group != 0 and group == venue.accounts[other.account_id - 1].owner_group
    return one.account_id == other.account_id or is_one_group


def can_trade(venue: Venue, incoming: Order, worst: int, mode: int, needed: int) -> bool:
    """Whether at least `needed` would trade at once, after self-trade prevention."""
    found = close_only.Tradable(venue)
    for level in venue.book(incoming.instrument_id).reachable(incoming.side, worst):
        for resting in level:
            if not mode or not is_same_owner(venue, resting, incoming):
                found.add(resting, resting.shown())
            elif mode != SelfTrade.CANCEL_OLDEST:
                return found.qty >= needed
        # Reserves trade at the end of the level, after every order of the same owner.
        for resting in level:
            if resting.reserve and not (mode and is_same_owner(venue, resting, incoming)):
                found.add(resting, resting.reserve)
        if found.qty >= needed:
            return True
    return False


def prevent(
    venue: Venue, events: Events, resting: Order, incoming: Order, mode: int, record: OrderRecord
) -> None:
    """Cancel or reduce the incoming order, the resting one, or both, depending on the mode."""
    price, both = resting.stands_at(), min(resting.leaves, incoming.leaves)

    def give_way(order: Order, qty: int, liquidity: Liquidity) -> None:
        is_resting = liquidity != Liquidity.REMOVED
        if is_resting:
            ledger.release(venue, order, qty)
        order.cut(qty)
        if is_resting:
            ledger.hold_fees(venue, order, order.leaves)
        if mode == SelfTrade.DECREMENT and not order.name_slot:
            order_sums.begin(venue, order)
            order.cum += qty  # with a client order id the sums show only real trades
        events.canceled(
            order,
            qty,
            CancelReason.SELF_TRADE,
            None if is_resting else record,
            prevented=_PREVENTED.pack(price, both, liquidity, mode),
        )
        if is_resting and order.leaves == 0:
            venue.unlink(order)
            venue.free_slot(order)

    is_decrement = mode == SelfTrade.DECREMENT
    if mode != SelfTrade.CANCEL_NEWEST:
        give_way(resting, both if is_decrement else resting.leaves, liquidity_of(resting))
    if mode != SelfTrade.CANCEL_OLDEST:
        give_way(incoming, both if is_decrement else incoming.leaves, Liquidity.REMOVED)
