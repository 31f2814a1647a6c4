"""Computes the high water mark of a trailing stop, and its stop price after a replace. Pure.

The venue keeps the stop price instead of the mark. The stop price is rounded to a tick, so the mark
is taken as the valid price that is nearest to the stop price and leads to it.
"""

from decimal import Decimal

from oms.gateways.api import ticks
from oms.gateways.api.names import Names
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import wrong_field


def high_water_mark(order: c.Order, names: Names) -> Decimal | None:
    """The best price that an order has followed, or None if it is not a trailing stop."""
    if not order.stop_price or not (order.trail or order.trail_percent):
        return None
    stop_price, is_buy = Decimal(order.stop_price), order.side == "BUY"
    if order.trail_percent:
        mark = stop_price / _factor(order, Decimal(order.trail_percent))
    else:
        mark = stop_price - _signed(order, Decimal(order.trail or 0))
    return _valid_price(mark, order, names, is_up=not is_buy) if mark > 0 else mark


def stop_price_for(order: c.Order, trail: Decimal, names: Names, *, is_percent: bool) -> Decimal:
    """A new trail keeps the mark at Alpaca, but the stop price at the venue. Raises: Refusal."""
    mark = high_water_mark(order, names) or Decimal()
    stop_price = mark * _factor(order, trail) if is_percent else mark + _signed(order, trail)
    if stop_price > 0:
        stop_price = _valid_price(stop_price, order, names, is_up=order.side == "BUY")
    if stop_price <= 0:
        raise wrong_field("trail", "must be less than the high water mark")
    return stop_price


def _signed(order: c.Order, trail: Decimal) -> Decimal:
    return trail if order.side == "BUY" else -trail


def _factor(order: c.Order, percent: Decimal) -> Decimal:
    return 1 + _signed(order, percent) / 100


def _valid_price(price: Decimal, order: c.Order, names: Names, *, is_up: bool) -> Decimal:
    """Round a positive price to a tick of the order's instrument."""
    view = names.symbols.get(order.symbol)
    if view is None:  # The order was rejected for its symbol.
        return price
    units = int(price.scaleb(view.price_scale))
    tick = Decimal(ticks.tick_at(view, names, units)).scaleb(-view.price_scale)
    count, rest = divmod(price, tick)
    return (count + 1 if rest and is_up else count) * tick
