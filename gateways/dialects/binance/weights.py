"""The weights that Binance documents for its requests. Pure.

A request's weight is counted before the request is checked, so invalid parameters have one too.
"""

from collections.abc import Callable, Mapping
from typing import Final

Parameters = Mapping[str, str]
CONNECTION: Final = 2  # The weight of a new connection to the WebSocket API.
_DEFAULT: Final = 1
_DEPTH_STEPS: Final = ((100, 5), (500, 25), (1_000, 50))  # The most levels for each weight.
_DEEPEST: Final = 250
_DAY_STEPS: Final = ((20, 2), (100, 40))  # The most symbols for each weight.
_ALL_SYMBOLS: Final = 80


def _symbol_count(parameters: Parameters) -> int:
    """The number of symbols in a request, or 0 if it asks for all."""
    if "symbols" in parameters:
        return parameters["symbols"].count(",") + 1
    return int("symbol" in parameters)


def _depth(parameters: Parameters) -> int:
    text = parameters.get("limit", "")
    levels = float(text) if text.isascii() and text.isdigit() else 0
    return next((weight for most, weight in _DEPTH_STEPS if levels <= most), _DEEPEST)


def _day_statistics(parameters: Parameters) -> int:
    count = _symbol_count(parameters)
    return next((weight for most, weight in _DAY_STEPS if 0 < count <= most), _ALL_SYMBOLS)


def _period_statistics(parameters: Parameters) -> int:
    return min(4 * max(_symbol_count(parameters), 1), 200)


def _test_order(parameters: Parameters) -> int:
    return 20 if parameters.get("computeCommissionRates", "").lower() == "true" else _DEFAULT


def _lighter_with(name: str, *, weight: int, without: int) -> Callable[[Parameters], int]:
    return lambda parameters: weight if name in parameters else without


_WEIGHTS: Final[dict[str, int | Callable[[Parameters], int]]] = {
    "GET /api/v3/exchangeInfo": 20,
    "GET /api/v3/depth": _depth,
    "GET /api/v3/trades": 25,
    "GET /api/v3/historicalTrades": 25,
    "GET /api/v3/aggTrades": 4,
    "GET /api/v3/klines": 2,
    "GET /api/v3/uiKlines": 2,
    "GET /api/v3/avgPrice": 2,
    "GET /api/v3/ticker/24hr": _day_statistics,
    "GET /api/v3/ticker/tradingDay": _period_statistics,
    "GET /api/v3/ticker/price": _lighter_with("symbol", weight=2, without=4),
    "GET /api/v3/ticker/bookTicker": _lighter_with("symbol", weight=2, without=4),
    "GET /api/v3/ticker": _period_statistics,
    "POST /api/v3/order/test": _test_order,
    "PUT /api/v3/order/amend/keepPriority": 4,
    "GET /api/v3/order": 4,
    "GET /api/v3/openOrders": _lighter_with("symbol", weight=6, without=80),
    "GET /api/v3/allOrders": 20,
    "GET /api/v3/orderList": 4,
    "GET /api/v3/allOrderList": 20,
    "GET /api/v3/openOrderList": 6,
    "GET /api/v3/account": 20,
    "GET /api/v3/account/commission": 20,
    "GET /api/v3/myTrades": _lighter_with("orderId", weight=5, without=20),
}


def of_request(name: str, parameters: Parameters) -> int:
    """The weight of a REST request. Binance counts its other APIs, such as futures, separately."""
    if " /api/" not in name:
        return 0
    weight = _WEIGHTS.get(name, _DEFAULT)
    return weight if isinstance(weight, int) else weight(parameters)


def of_method(method: str) -> int:
    """The weight of a request to the WebSocket API that has no counterpart in the REST API."""
    return 2 if method.startswith(("session.", "userDataStream.")) else _DEFAULT
