"""Sums the traded quantity and value of orders without a client order ID, for drop copies.

This module is called for each event of an order, by the bust, and at the end of each log entry. An
order gets sums with its first fill, and only while the venue has a drop copy session. The sums are
only reported, and affect no decision of the engine.
"""

from msgspec.structs import replace

from oms.messages.enums import EventKind, OrdStatus, Side
from oms.messages.reasons import CancelReason
from oms.reference.events.draft import Draft
from oms.reference.money import Trade, TradeSide
from oms.reference.order import Order, OrderSummary, OrderSums
from oms.reference.state.state import Venue

_EXPIRED = frozenset((CancelReason.CLOSED, CancelReason.TIMEOUT))


def start(venue: Venue) -> None:
    """Start summing each order's traded quantity and value, for drop copy reports.

    Earlier fills of open orders are valued at the order's price, because their own prices are
    unknown.
    """
    venue.keeps_sums = True
    for order in venue.live.values():
        if order.cum:
            begin(venue, order, traded=order.cum)


def begin(venue: Venue, order: Order, *, traded: int = 0) -> None:
    """Start summing the traded quantity and value of an order that is being filled.

    Nothing happens if the venue keeps no sums, or the order has sums or a client order ID already.
    """
    if venue.keeps_sums and not order.name_slot and order.sums is None:
        order.sums = OrderSums(traded=traded, value=traded * order.price)


def after_event(venue: Venue, order: Order, event: Draft) -> OrderSums | None:
    """Update an order's traded quantity, value and status for one of its events.

    Returns these sums if the order had traded before this event, and otherwise None.
    """
    if event.kind == EventKind.ORDER_EXECUTED:
        begin(venue, order)
    sums = order.sums
    if sums is None:
        return None
    had_traded = sums.traded > 0
    if event.kind == EventKind.ORDER_EXECUTED:
        match_id = int.from_bytes(event.cl_ord_id[:8], "little")
        if previous := at_fill(venue, sums.match_id, order.side):
            previous.to_next = match_id - sums.match_id
        sums.match_id = match_id
        sums.traded += event.qty
        sums.value += event.qty * event.price
    _describe(sums, order, event.leaves_qty)
    if event.kind == EventKind.ORDER_CANCELED and not event.leaves_qty:
        sums.order_qty += event.qty
        sums.status = OrdStatus.EXPIRED if event.reason in _EXPIRED else OrdStatus.CANCELED
    _store(venue, sums, order.side)
    return sums if had_traded else None


def after_bust(venue: Venue, trade: Trade, side: TradeSide) -> OrderSums | None:
    """Subtract a busted trade from its order's traded quantity and value.

    Returns the updated sums, or None if none are kept for the order.
    """
    sums = at_fill(venue, trade.match_id, side.side)
    while sums is not None and sums.to_next:
        sums = at_fill(venue, sums.match_id + sums.to_next, side.side)
    order = None
    if sums is None:  # The trade was made before the venue began to keep the order's traded sums.
        order = venue.live.get((side.session_id, side.user_ref_num))
        sums = order.sums if order is not None and order.order_id == side.order_id else None
    elif sums.leaves:
        order = next(one for one in venue.live.values() if one.order_id == sums.order_id)
        sums = order.sums
    if sums is None:
        return None
    sums.traded = max(sums.traded - trade.qty, 0)
    sums.value = max(sums.value - trade.qty * trade.price, 0) if sums.traded else 0
    if order is not None:
        _describe(sums, order, order.leaves)
        _store(venue, sums, order.side)
    return sums


def listed(order: Order) -> OrderSummary:
    """Return an order's summary for a list of open orders, with its traded sums if it has any."""
    summary, sums = order.summary(), order.sums
    if sums is None:
        return summary
    return replace(
        summary, traded=sums.traded, value=sums.value, order_qty=sums.traded + order.leaves,
        status=_status(sums, order.leaves),
    )  # fmt: skip


def at_fill(venue: Venue, match_id: int, side: int) -> OrderSums | None:
    """Return the order's traded sums that are stored with one side of a trade, or None.

    Only trades that can still be busted have sums.
    """
    sums = venue.fill_sums.get(_place(venue, match_id, side)) if _is_kept(venue, match_id) else None
    return sums if sums is not None and sums.match_id == match_id else None


def _store(venue: Venue, sums: OrderSums, side: int) -> None:
    """Store a copy of an order's traded sums with its last fill.

    A bust finds them there even after the order is no longer open.
    """
    if _is_kept(venue, sums.match_id):
        venue.fill_sums[_place(venue, sums.match_id, side)] = replace(sums)


def _is_kept(venue: Venue, match_id: int) -> bool:
    forgotten = venue.numbers.next_match_id - 1 - venue.trades_max
    return venue.trades_max > 0 and match_id > max(forgotten, venue.numbers.day_match_id)


def _place(venue: Venue, match_id: int, side: int) -> int:
    return 2 * (match_id % venue.trades_max) + (side != Side.BUY)


def _describe(sums: OrderSums, order: Order, leaves: int) -> None:
    sums.order_id, sums.user_ref_num = order.order_id, order.user_ref_num
    sums.order_qty, sums.leaves, sums.status = sums.traded + leaves, leaves, _status(sums, leaves)


def _status(sums: OrderSums, leaves: int) -> int:
    if not leaves:
        return OrdStatus.FILLED
    return OrdStatus.PARTIALLY_FILLED if sums.traded else OrdStatus.NEW
