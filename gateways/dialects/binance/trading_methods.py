"""The methods of Binance's WebSocket API that are also endpoints of its REST API.

Such a method has the parameters, the response, the weight and the errors of its endpoint.
`session.py` therefore runs the endpoint's operation, and a test venue injects the same faults.
"""

from typing import Final

_ENDPOINTS: Final = {
    "order.place": "POST /api/v3/order",
    "order.test": "POST /api/v3/order/test",
    "order.status": "GET /api/v3/order",
    "order.cancel": "DELETE /api/v3/order",
    "order.cancelReplace": "POST /api/v3/order/cancelReplace",
    "order.amend.keepPriority": "PUT /api/v3/order/amend/keepPriority",
    "openOrders.status": "GET /api/v3/openOrders",
    "openOrders.cancelAll": "DELETE /api/v3/openOrders",
    "allOrders": "GET /api/v3/allOrders",
    "orderList.place": "POST /api/v3/order/oco",
    "orderList.place.oco": "POST /api/v3/orderList/oco",
    "orderList.place.oto": "POST /api/v3/orderList/oto",
    "orderList.place.otoco": "POST /api/v3/orderList/otoco",
    "orderList.status": "GET /api/v3/orderList",
    "orderList.cancel": "DELETE /api/v3/orderList",
    "openOrderLists.status": "GET /api/v3/openOrderList",
    "allOrderLists": "GET /api/v3/allOrderList",
    "account.status": "GET /api/v3/account",
    "account.commission": "GET /api/v3/account/commission",
    "myTrades": "GET /api/v3/myTrades",
}
TRADING_METHODS: Final = tuple(_ENDPOINTS)


def endpoint_of(method: str) -> str:
    """The HTTP method and the path of a method's endpoint, or an empty text if it has none."""
    return _ENDPOINTS.get(method.removeprefix("v3/"), "")
