"""Completes a replace with the order's present values of the fields that it leaves unchanged.

Called by `changes.py` before a replace is checked, so the completed replace obeys the same rules as
any other. It changes no state.
"""

from msgspec.structs import replace

from oms.messages import rule_versions
from oms.messages.enums import UNCHANGED_FIELDS, OrdType, Policy, TimeInForce
from oms.messages.event_records import ASKED
from oms.messages.reasons import RejectReason
from oms.reference.checks import stop_terms
from oms.reference.codes import HIDES
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue

_SHOWS = ord("Y")


def completed(venue: Venue, order: Order, record: OrderRecord) -> OrderRecord:
    has_rule = venue.numbers.rule_version >= rule_versions.RULES_UNCHANGED_FIELDS
    if not has_rule or not record.policy & UNCHANGED_FIELDS:
        return record
    if record.policy & Policy.SAME_QUANTITY:
        record = replace(record, order_qty=order.cum + order.leaves)
    if record.policy & Policy.SAME_LIFETIME:
        is_duration = order.time_in_force == TimeInForce.GTT
        expire_ns = order.expires_ns - (venue.numbers.last_timestamp if is_duration else 0)
        record = replace(record, time_in_force=order.time_in_force, expire_ns=expire_ns)
    return _with_attributes(venue, order, _with_prices(venue, order, record))


def _with_prices(venue: Venue, order: Order, record: OrderRecord) -> OrderRecord:
    """Fill in the prices that a replace leaves unchanged, from the order's present prices.

    The limit of a trailing stop-limit order has moved as far as its stop price. If the replace
    specifies only one of these two prices, the other one keeps its present value.
    """
    is_trailing = order.is_waiting() and order.ord_type == OrdType.TRAILING_STOP_LIMIT
    if not record.policy & Policy.SAME_PRICE:
        if is_trailing and not record.stop_price:
            return replace(record, stop_price=order.stop_price)
        return record
    if is_trailing and record.stop_price:
        instrument = venue.instruments[order.instrument_id - 1]
        return replace(record, price=max(stop_terms.moved_along(instrument, order), 0))
    if order.ord_type == OrdType.MARKET and not record.ord_type:
        record = replace(record, ord_type=OrdType.MARKET)
    return replace(record, price=order.price)


def _with_attributes(venue: Venue, order: Order, record: OrderRecord) -> OrderRecord:
    display_qty, is_hidden, self_trade, post_only = order.peak, order.is_hidden, 0, 0
    if order.asked:
        _, _, display_qty, _, self_trade, post_only, _, is_hidden, *_ = ASKED.unpack(order.asked)
    if record.policy & Policy.SAME_DISPLAY:
        record = replace(record, display=HIDES if is_hidden else _SHOWS)
    if record.policy & Policy.SAME_POST_ONLY:
        record = replace(record, post_only=post_only)
    if record.policy & Policy.SAME_SELF_TRADE:
        record = replace(record, self_trade=self_trade)
    if record.policy & Policy.SAME_PEAK_AND_OFFSET:
        # The old display quantity exceeds the new order quantity, so all of the order is displayed.
        if display_qty > record.order_qty:
            is_odd = record.order_qty % venue.instruments[order.instrument_id - 1].lot_size
            display_qty = 0 if is_odd else record.order_qty
        record = replace(record, display_qty=display_qty, peg_offset=order.peg_offset)
    return record


def refused_if_unclear(venue: Venue, order: Order, record: OrderRecord) -> OrderRecord:
    """Mark a completed replace for rejection if its new limit belongs to no certain stop price.

    The limit could be measured from the accepted stop price or from the one that has trailed. The
    rejection leaves the order open in every protocol, because the request is valid in itself.
    """
    if (
        order.is_waiting()
        and order.ord_type == OrdType.TRAILING_STOP_LIMIT
        and order.stop_price != order.first_stop
        and record.price != order.price
        and not (record.stop_price or record.refuse_reason)
        and venue.numbers.rule_version >= rule_versions.RULES_TRAILED_LIMITS
    ):
        policy = record.policy & ~int(Policy.INVALID_REPLACE_CANCELS)
        return replace(record, policy=policy, refuse_reason=RejectReason.BAD_STOP)
    return record
