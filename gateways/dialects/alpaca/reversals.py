"""Finds orders that could take a position from one side to the other, which Alpaca rejects.

Only a test venue calls this module. The engine itself already rejects a sale of more shares than
a long position has available.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal

_FORBIDDEN: Final = 40310000
_BESIDE_SALE: Final = "cannot open a long buy while a short sell order is open"
_BESIDE_PURCHASE: Final = "cannot open a short sell while a long buy order is open"


async def rejection(
    request: DialectRequest, symbol: str, quantity: Decimal, *, is_buy: bool
) -> Refusal | None:
    """The rejection of a request that adds this quantity to the open orders. Raises: Refusal."""
    if not queries.may_read(request):  # The rejection would disclose the position.
        return None
    positions = (await queries.held(request)).positions
    position = next((one for one in positions if one.symbol == symbol), None)
    if position is None or not Decimal(position.qty):
        return await _opposite_order(request, symbol, is_buy=is_buy)
    short_qty = -Decimal(position.qty)
    available = max(short_qty - Decimal(position.open_buy_qty), Decimal(0))
    if is_buy and short_qty > 0 and quantity > available:
        figures = f"{queries.plain(quantity)} required, {queries.plain(available)} available"
        return Refusal("INSUFFICIENT_SHARES", f"the purchase exceeds the short position: {figures}")
    return None


async def _opposite_order(request: DialectRequest, symbol: str, *, is_buy: bool) -> Refusal | None:
    for order in await queries.visible_orders(request, is_open=True):
        is_waiting_exit = order.is_dormant and order.link_role == "LEG"
        if order.symbol == symbol and is_buy != (order.side == "BUY") and not is_waiting_exit:
            detail = f"order {order.order_id} is open on the other side"
            text = _BESIDE_SALE if is_buy else _BESIDE_PURCHASE
            return ServiceRefusal(
                "OPERATION_REJECTED", detail, number=_FORBIDDEN, text=text, status=403
            )
    return None
