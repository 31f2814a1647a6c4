"""Lets a gateway catch up before it denies that an order exists.

Another gateway can acknowledge an order before the order's events arrive here. `order_queries.py`
and `links.py` therefore call this after a search has failed, and then search again.
"""

from collections.abc import Iterable

from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.requests import Requests
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.contract import ENTER_WITHIN_MS
from oms.gateways.api.schema.problems import Refusal
from oms.messages.commands import OrderStatusQuery


async def await_entry(
    requests: Requests, asker: Asker, order_id: int, known: Iterable[OrderStates]
) -> None:
    """Return when the gateway has the entry of this order, if the log has it. Raises: Refusal.

    Order IDs ascend, so a later order in one of the `known` accounts makes a query unnecessary.
    """
    if any(next(states.table.behind(order_id), None) is not None for states in known):
        return
    try:
        await requests.submit(asker, OrderStatusQuery(0, 0, 0, 0), within_ms=ENTER_WITHIN_MS)
    except Refusal as refusal:
        text = f"the gateway cannot reach the log to look for ID {order_id}; nothing was changed"
        raise Refusal("UNAVAILABLE", text, retry_after_s=1) from refusal
