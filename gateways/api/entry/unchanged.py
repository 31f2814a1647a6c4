"""Leaves the fields that a change does not name to the engine.

Called by the gateways of the API with a translated change, just before they send it. Pure. The
gateway's copy of an order can be outdated by the time that the change reaches the log. The command
then has no values from that copy, so a repeated change also results in the same command.
"""

from msgspec.structs import replace

from oms.gateways.api.schema.contract import OrderChange
from oms.messages.commands import ReplaceOrder
from oms.messages.enums import OrdType, Policy, TimeInForce
from oms.messages.order import OrderState


def only_named(request: ReplaceOrder, change: OrderChange, order: OrderState) -> ReplaceOrder:
    request = _leaving(request, Policy.SAME_DISPLAY, "display")
    request = _leaving(request, Policy.SAME_POST_ONLY, "post_only")
    request = _leaving(request, Policy.SAME_SELF_TRADE, "self_trade")
    if change.order_qty is None:
        request = _leaving(request, Policy.SAME_QUANTITY, "order_qty")
    becomes_gtd = order.time_in_force == TimeInForce.GTT  # It keeps its expiry time that way.
    if change.time_in_force is None and change.expire_at is None and not becomes_gtd:
        request = _leaving(request, Policy.SAME_LIFETIME, "time_in_force", "expire_ns")
    if change.display_qty is None and change.peg_offset is None:
        request = _leaving(request, Policy.SAME_PEAK_AND_OFFSET, "display_qty", "peg_offset")
    if order.ord_type == OrdType.TRAILING_STOP_LIMIT and change.stop_price is None:
        if not request.stop_price:  # The change leaves the limit where it has trailed to.
            return _leaving(request, Policy.SAME_PRICE, "price")
        # An order of another protocol needs both prices, because its events lack the API's text.
        return request if change.price is None else replace(request, stop_price=0)
    return _leaving(request, Policy.SAME_PRICE, "price") if change.price is None else request


def _leaving(request: ReplaceOrder, bit: Policy, *fields: str) -> ReplaceOrder:
    return replace(request, policy=request.policy | bit.value, **dict.fromkeys(fields, 0))
