"""The table of Binance's general and market data endpoints, which need no signature."""

from typing import Final

from oms.gateways.dialects.binance import depth, klines, tickers, trades
from oms.gateways.dialects.binance.exchange_info import exchange_info
from oms.gateways.dialects.binance.tickers import for_symbols, statistics_for_symbols
from oms.gateways.dialects.queries import server_time_ms
from oms.gateways.dialects.table import DialectRequest, Operation

_SYMBOLS: Final = "symbol symbols symbolStatus"
_KLINES: Final = Operation(
    klines.list_klines, "symbol interval", "startTime endTime timeZone limit"
)


async def _server_time(request: DialectRequest) -> object:
    return {"serverTime": server_time_ms(request)}


MARKET: Final = {
    "GET /api/v3/ping": Operation({}),
    "GET /api/v3/time": Operation(_server_time),
    "GET /api/v3/exchangeInfo": Operation(
        exchange_info, takes=f"{_SYMBOLS} permissions showPermissionSets"
    ),
    "GET /api/v3/depth": Operation(depth.order_book, "symbol", "limit symbolStatus"),
    "GET /api/v3/trades": Operation(trades.list_trades, "symbol", "limit"),
    "GET /api/v3/historicalTrades": Operation(trades.list_trades, "symbol", "limit fromId"),
    "GET /api/v3/aggTrades": Operation(
        trades.list_aggregates, "symbol", "fromId startTime endTime limit"
    ),
    "GET /api/v3/klines": _KLINES,
    "GET /api/v3/uiKlines": _KLINES,
    "GET /api/v3/avgPrice": Operation(statistics_for_symbols(tickers.average_price), "symbol"),
    "GET /api/v3/ticker/24hr": Operation(
        statistics_for_symbols(tickers.day_statistics), takes=f"{_SYMBOLS} type"
    ),
    "GET /api/v3/ticker/tradingDay": Operation(
        statistics_for_symbols(tickers.trading_day_statistics, needs_symbols=True),
        takes=f"{_SYMBOLS} type timeZone",
    ),
    "GET /api/v3/ticker/price": Operation(for_symbols(tickers.last_price), takes=_SYMBOLS),
    "GET /api/v3/ticker/bookTicker": Operation(for_symbols(tickers.best_prices), takes=_SYMBOLS),
    "GET /api/v3/ticker": Operation(
        statistics_for_symbols(tickers.rolling_statistics, needs_symbols=True),
        takes=f"{_SYMBOLS} type windowSize",
    ),
    # Clients request these before they trade. The venue has no futures, margin or transfers.
    "GET /fapi/v1/exchangeInfo": Operation({"symbols": []}),
    "GET /dapi/v1/exchangeInfo": Operation({"symbols": []}),
    "GET /sapi/v1/margin/allPairs": Operation([]),
    "GET /sapi/v1/margin/isolated/allPairs": Operation([]),
    "GET /sapi/v1/asset/assetDetail": Operation({}),
    "GET /sapi/v1/capital/config/getall": Operation([]),
    "GET /sapi/v1/system/status": Operation({"status": 0, "msg": "normal"}),
}
