"""Checks that a replace with a live order's own terms is accepted, and changes nothing.

Called by the readers that can send such a replace. The venue may reject it only because of
circumstances that would also stop a new order.
"""

from contextlib import contextmanager

from oms.messages.enums import EventKind, OrdType, Side, TimeInForce, Trigger
from oms.messages.reasons import RejectReason as Reason
from oms.messages.trails import distance_at
from tests.readers.truth import WITHOUT_LIMIT, Disagreement, agree

CIRCUMSTANCES = {
    Reason.MARKET_CLOSED, Reason.HALTED, Reason.ENTRY_OFF, Reason.ENTRY_DISABLED,
    Reason.RESTRICTED, Reason.CLOSE_ONLY, Reason.NOT_IN_PHASE, Reason.PRICE_COLLAR,
    Reason.POSITION_LIMIT, Reason.INSUFFICIENT_CASH, Reason.INSUFFICIENT_SHARES,
    Reason.QUANTITY_ABOVE_MAX, Reason.ORDER_NOT_CANCELABLE, Reason.DAY_LIMIT,
    Reason.VALUE_ABOVE_MAX,
}  # fmt: skip
AFTER_NEW_STEPS = {  # The operator has changed the tick size or the lot size under the order.
    Reason.PRICE_OFF_TICK, Reason.STOP_OFF_TICK, Reason.QUANTITY_OFF_LOT, Reason.DISPLAY_OFF_LOT,
    Reason.MIN_QTY_OFF_LOT, Reason.BAD_PEG_OFFSET,
}  # fmt: skip
KEPT = ("ord_type", "leaves_qty", "stop_price", "trail", "trigger", "peg_offset", "is_hidden")


@contextmanager
def replacing(reader, truth, order_id):
    """Check the replace that the body of the `with` statement sends for an order."""
    truth.look()
    before, start = truth.live.get(order_id), len(truth.events)
    limit_before = None if before is None else _limit(truth, before)
    yield
    if before is None:
        return
    life, kind = truth.lives[order_id], OrdType(before.ord_type).name
    has_new_steps = truth.has_new_steps(order_id)
    events = truth.events[start:]
    for event in events:
        reason = event.reject_reason if event.kind == EventKind.ORDER_CANCELED else 0
        reason = event.reason if event.kind == EventKind.CANCEL_REJECTED else reason
        is_excused = reason in CIRCUMSTANCES or (has_new_steps and reason in AFTER_NEW_STEPS)
        if reason and not is_excused:
            what = f"the own terms of a {kind} order are rejected as {Reason(reason).name}"
            raise Disagreement(reader, what, f"order {order_id}")
    truth.look()
    after = truth.live.get(life.last.order_id)
    has_traded = any(event.kind == EventKind.TRADE for event in events)
    if after is not None and not has_traded and not has_new_steps:
        times = {before.time_in_force, after.time_in_force}
        if times != {TimeInForce.GTT, TimeInForce.GTD}:  # REST keeps the time of expiry this way.
            what = "a replace with its own terms changes the time in force"
            agree(reader, what, after.time_in_force, before.time_in_force, f"order {order_id}")
        expected = {name: getattr(before, name) for name in KEPT}
        if after.stop_price == _nearer_stop_price(truth, before):
            expected["stop_price"] = after.stop_price
            limit_before += truth.price(after.stop_price - before.stop_price, before.instrument_id)
        for name in KEPT:
            what = f"a replace with its own terms changes the {name} of a {kind} order"
            agree(reader, what, getattr(after, name), expected[name], f"order {order_id}")
        if before.ord_type not in WITHOUT_LIMIT:  # Otherwise the venue computes the collar again.
            what = f"a replace with its own terms changes the price of a {kind} order"
            agree(reader, what, _limit(truth, after), limit_before, f"order {order_id}")


def _nearer_stop_price(truth, order):
    """The stop price at the trail's distance, if it is nearer to the market than the order's.

    A dividend moves the last price without a trade. A replace that names the stop price then
    starts the order at that distance (docs/rules/stop-orders.md).
    """
    if not order.trail or order.trigger == Trigger.BEST_PRICE:
        return None
    instrument = truth.instruments[order.instrument_id]
    market = instrument.last_price or instrument.reference_price
    sign = 1 if order.side == Side.BUY else -1
    price = market + sign * distance_at(order.trail, market)
    price += sign * (-sign * price % truth.tick_at(instrument, price))
    return price if sign * price < sign * order.stop_price else None


def _limit(truth, order):
    """A trailing stop's stored price belongs to a stop price that a replace can set again."""
    if order.ord_type == OrdType.TRAILING_STOP_LIMIT:
        return truth.limit_when_triggered(order.order_id)
    return truth.price(order.price, order.instrument_id)
