"""Guarantee 9: no limit prevents lowering risk. `stop_losses.py` checks kill switches."""

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, OrdType
from oms.messages.reasons import CancelReason, RejectReason
from tests.guarantees.checker.orders import Order, sign_of
from tests.guarantees.checker.record import Violation

SIZE_LIMITS = (
    RejectReason.QUANTITY_ABOVE_MAX,
    RejectReason.VALUE_ABOVE_MAX,
    RejectReason.POSITION_LIMIT,
    RejectReason.EXPOSURE_LIMIT,
)


def rejected(record, _order, event):
    request = record.request
    if not record.spares_less_risk:
        return
    if isinstance(request, c.CancelOrder) and event.reason == RejectReason.RATE_LIMIT:
        yield Violation("9: a cancel is throttled", str(record.target))
    if isinstance(request, c.NewOrder) and event.reason == RejectReason.EXPOSURE_LIMIT:
        order = Order(request.account_id, 0, request.side, sign_of(request.side), request.trigger)
        if record.open_on_side(order) + request.order_qty <= record.closable(order):
            yield Violation("9: the exposure limit rejects a closing order", str(request))
    yield from _check_replace(record, event.reason)


def canceled(record, order, event):
    """An OUCH replace is rejected by canceling its order."""
    if order is record.target and event.client_seq:
        yield from _check_replace(record, event.reject_reason)
    is_breach = isinstance(record.command, ac.SetRisk) and _is_by_operator(event)
    if record.spares_less_risk and is_breach and record.covered(order) and record.closable(order):
        for later in filter(_is_by_operator, record.events[record.events.index(event) + 1 :]):
            other = record.orders.get(later.order_id)
            if other and not (other.is_stop or other.is_leg or other.is_triggered):
                yield Violation("9: a stop-loss is canceled before a plain order", str(order))


def _is_by_operator(event):
    return event.kind == EventKind.ORDER_CANCELED and event.reason == CancelReason.SUPERVISORY


def _check_replace(record, reason):
    if reason not in SIZE_LIMITS or not record.only_lowers():
        return
    request, order = record.request, record.target_before
    moves_trail = order.request.trail and (request.stop_price or request.trail)
    gets_limit = order.ord_type == OrdType.MARKET != request.ord_type
    if request.time_in_force == order.time_in_force and not (moves_trail or gets_limit):
        yield Violation(f"9: a reduction is rejected with {RejectReason(reason).name}", str(order))
