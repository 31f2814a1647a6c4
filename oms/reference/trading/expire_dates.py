"""Ends an order with the trading day of its ExpireDate, even if its expiry time is still ahead.

A trading date need not be the calendar date, so the expiry time is not enough to decide. Only FIX
has an ExpireDate. The FIX gateway sends the date in `user_ref_num`, which a request with a client
order ID does not otherwise use. The date is stored with the order's first client order ID.
"""

from typing import Final

from msgspec.structs import replace

from oms.bounds import MATCHES_MAX
from oms.messages.enums import EventFlag, Protocol, TimeInForce
from oms.messages.reasons import CancelReason, RejectReason
from oms.messages.rule_versions import RULES_EXPIRE_DATE
from oms.reference.events.order_events import Events
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Session, Venue
from oms.reference.trading import matcher

_DATE_OFFSET: Final = 52  # This is the offset of `user_ref_num` in a record.


def stated(venue: Venue, session: Session, record: OrderRecord) -> int:
    """Return the ExpireDate of a request with a client order ID as yyyymmdd, or 0."""
    has_date = (
        record.time_in_force == TimeInForce.GTD
        and session.protocol == Protocol.FIX
        and venue.numbers.rule_version >= RULES_EXPIRE_DATE
    )
    return record.user_ref_num if has_date else 0


def without_date(data: bytes, date: int) -> bytes:
    """Return the command record with its ExpireDate zeroed, for the hash that detects resends.

    The original request may have arrived under a rule version that did not carry the date.
    """
    return data[:_DATE_OFFSET] + bytes(4) + data[_DATE_OFFSET + 4 :] if date else data


def refused_if_past(venue: Venue, record: OrderRecord, date: int) -> OrderRecord:
    if 0 < date < venue.numbers.trading_date and not record.refuse_reason:
        return replace(record, refuse_reason=int(RejectReason.BAD_EXPIRE_TIME))
    return record


def ends_by(venue: Venue, order: Order, trading_date: int) -> bool:
    """Return whether an open GTD order has an ExpireDate on or before `trading_date`."""
    if order.time_in_force != TimeInForce.GTD or not order.name_slot:
        return False
    ids = venue.client_order_ids
    return 0 < ids.names[ids.root_of(order)].expire_date <= trading_date


def expire_before(venue: Venue, events: Events, trading_date: int) -> bool:
    """Cancel the GTD orders whose ExpireDate is before `trading_date`.

    Such orders remain if no trading day had their date. One call cancels at most MATCHES_MAX
    orders, and returns False if more are left.
    """
    count = 0
    for slot in sorted(order.slot for order in venue.timers.values()):
        order = venue.slots.get(slot)
        if order is None or not ends_by(venue, order, trading_date - 1):
            continue
        if count == MATCHES_MAX:
            return False
        matcher.take_away(venue, events, order, CancelReason.TIMEOUT, EventFlag(0))
        count += 1
    return True
