"""Gives the numbers of orders and events the types that state their instrument's units.

The order table calls this module, which is pure, for an instrument whose units are not ordinary.
A program can then pass a quantity or a price back, although a plain integer would be ambiguous.
"""

from typing import Final

from msgspec.structs import force_setattr, replace

from oms.client.instrument_units import InstrumentUnits
from oms.client.orders import EventOfOrder, Order
from oms.client.prices import MARKET
from oms.client.quantities import QuantityUnits
from oms.client.terms import NO_TERMS

_ORDER_QUANTITIES: Final = ("order_qty", "leaves_qty", "cum_qty", "kept_qty")
_QUANTITIES: Final = ("qty", "last_qty", "min_qty", "display_qty")
_PRICES: Final = ("last_price", "display_price", "stop_price", "trail", "peg_offset")


def mark_order(order: Order, units: InstrumentUnits) -> None:
    if order.price != MARKET:
        order.price = units.as_price(order.price)
    if units.quantity_decimals:
        for name in _ORDER_QUANTITIES:
            setattr(order, name, QuantityUnits(getattr(order, name)))
    if order.terms is not NO_TERMS:
        order.terms = replace(order.terms, **_marked(order.terms, units))


def mark_event(event: EventOfOrder, order: Order, units: InstrumentUnits) -> None:
    """Mark a new event and its order."""
    mark_order(order, units)
    stood = (order.state, order.price, order.order_qty, order.cum_qty, order.leaves_qty)
    for name, value in {"stood": stood, **_marked(event, units)}.items():
        force_setattr(event, name, value)


def _marked(subject: object, units: InstrumentUnits) -> dict[str, int]:
    marked: dict[str, int] = {}
    for name in _PRICES:
        if value := getattr(subject, name, 0):
            marked[name] = units.as_price(value)
    for name in _QUANTITIES if units.quantity_decimals else ():
        if value := getattr(subject, name, 0):
            marked[name] = QuantityUnits(value)
    return marked
