"""Refuses prices and quantities off an instrument's tick or lot, and suggests the next ones.

Called by `order_checks.py` before the log, whose rejection would use up the client order ID.
It also rounds the moving limit of a trailing stop-limit order to the tick.
"""

from typing import Final

from oms.gateways.api.names import Names
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import write_decimal
from oms.messages.commands import NewOrder, ReplaceOrder
from oms.messages.enums import OrdType, Side
from oms.messages.order import OrderState
from oms.messages.views import InstrumentView

_LIMITS: Final = (OrdType.LIMIT, OrdType.STOP_LIMIT)
_STEPS: Final = {"price": ("tick", "BAD_PRICE"), "order_qty": ("lot", "BAD_QUANTITY")}


def tick_at(view: InstrumentView, names: Names, price: int) -> int:
    table = names.ticks.get(view.tick_table)
    return view.tick_size if table is None else table.tick_at(price)


def round_down(view: InstrumentView, names: Names, price: int) -> int:
    """The highest valid price that is not above this one, or 0 if there is none."""
    return max(price - price % tick_at(view, names, max(price, 0)), 0)


def round_up(view: InstrumentView, names: Names, price: int) -> int:
    """The lowest valid price that is not below this one."""
    price = max(price, 1)
    return price + -price % tick_at(view, names, price)


def present_price(order: OrderState, names: Names) -> int:
    """The order's price. That of a trailing stop-limit order has moved as far as its stop price,
    and is rounded away from the market, as the engine does when the order is triggered.
    """
    if not order.trailed_by:
        return order.price
    price = order.price + order.trailed_by
    tick = tick_at(names.instruments[order.instrument_id], names, price)
    rounded = price - price % tick if order.side == Side.BUY else price + -price % tick
    return rounded if rounded > 0 else price


def check(
    request: NewOrder | ReplaceOrder, view: InstrumentView, names: Names, *, may_be_odd: bool
) -> Refusal | None:
    """The refusal of a request whose price or quantity the log would refuse.

    `may_be_odd`: the log may accept a quantity off the lot, because it closes an odd position
    or a replace keeps it.
    """
    has_limit = isinstance(request, ReplaceOrder) or request.ord_type in _LIMITS
    if has_limit and request.price > 0:
        tick = tick_at(view, names, request.price)
        if request.price % tick:
            return _refuse_step("price", request.price, tick, view.price_scale)
    if request.order_qty % view.lot_size and not may_be_odd:
        return _refuse_step("order_qty", request.order_qty, view.lot_size, view.quantity_scale)
    return None


def steps(view: InstrumentView, names: Names) -> str:
    """The instrument's tick and lot, as a text."""
    tick = "the tick size" if view.tick_table else write_decimal(view.tick_size, view.price_scale)
    lot = write_decimal(view.lot_size, view.quantity_scale)
    symbol = names.label(view.instrument_id).symbol
    return f"prices of {symbol} must be multiples of {tick}, and quantities multiples of {lot}"


def _refuse_step(field: str, sent: int, step: int, scale: int) -> Refusal:
    (name, code), below = _STEPS[field], sent // step * step
    others = " or ".join(write_decimal(one, scale) for one in (below, below + step) if one > 0)
    value, size = write_decimal(sent, scale), write_decimal(step, scale)
    detail = f"{value} is not a multiple of the {name} size {size}; use {others}"
    if field == "order_qty":
        detail += ". Another quantity is allowed only to close the odd part of a position"
    return wrong_field(field, detail, code)
