"""Rejects an order that could trade with an open order of its own account, as Alpaca does.

`entry.py` calls this module, only on a test venue. Alpaca exempts
trailing stops and the orders of the classes `bracket`, `oco` and `oto`.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api.calls import JsonObject, convert
from oms.gateways.api.schema import contract as c
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca import reports
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal

_FORBIDDEN: Final = 40310000
_MESSAGE: Final = "potential wash trade detected. use complex orders"
_WITH_LIMIT: Final = ("LIMIT", "STOP_LIMIT")


async def check(request: DialectRequest, body: JsonObject) -> None:
    """Check a simple order that is in the words of the REST API. Raises: Refusal."""
    new = convert(body, c.OrderEntry)
    for order in reversed(await queries.visible_orders(request, is_open=True)):
        if order.symbol == new.symbol and _could_trade(new, order):
            detail = f"order {order.order_id} is open on the other side"
            raise ServiceRefusal(
                "OPERATION_REJECTED", detail, number=_FORBIDDEN, text=_MESSAGE, status=403
            )


def _could_trade(new: c.OrderEntry, order: c.Order) -> bool:
    is_buy, types = new.side == "BUY", (new.ord_type, reports.order_type(order))
    if is_buy == (order.side == "BUY") or order.link_id or "TRAILING_STOP" in types:
        return False
    if not (new.price and order.price and all(one in _WITH_LIMIT for one in types)):
        return True
    bid, ask = (new.price, order.price) if is_buy else (order.price, new.price)
    return Decimal(bid) >= Decimal(ask)
