"""What Binance documents for its general and market data endpoints, its market streams, and the
session methods of its WebSocket API. The source is binance-spot-api-docs of July 2026.
"""

from tests.support.documented import DECIMAL, Endpoint, Row, Text

AMOUNT = Text("a string with eight decimals", r"-?\d+\.\d{8}")


def amounts(names: str) -> dict[str, object]:
    return dict.fromkeys(names.split(), AMOUNT)


def integers(names: str) -> dict[str, object]:
    return dict.fromkeys(names.split(), int)


def booleans(names: str) -> dict[str, object]:
    return dict.fromkeys(names.split(), bool)


def one_or_list(*shapes: object) -> tuple[object, ...]:
    return (*shapes, *([shape] for shape in shapes))


def shortened(value: object) -> object:
    """The value without the trailing zeros of its amounts, so that tests can write `"99.5"`."""
    if isinstance(value, dict):
        return {name: shortened(item) for name, item in value.items()}
    if isinstance(value, list):
        return [shortened(item) for item in value]
    is_amount = isinstance(value, str) and AMOUNT.pattern.fullmatch(value)
    return value.rstrip("0").removesuffix(".") if is_amount else value


RATE_LIMIT = {
    "rateLimitType": {"REQUEST_WEIGHT", "ORDERS", "RAW_REQUESTS"},
    "interval": {"SECOND", "MINUTE", "DAY"},
    **integers("intervalNum limit"),
}
FILTER = (
    {"filterType": {"PRICE_FILTER"}, **amounts("minPrice maxPrice tickSize")},
    {"filterType": {"LOT_SIZE"}, **amounts("minQty maxQty stepSize")},
    {
        "filterType": {"NOTIONAL"},
        **amounts("minNotional maxNotional"),
        **booleans("applyMinToMarket applyMaxToMarket"),
        "avgPriceMins": int,
    },
    {
        "filterType": {"PERCENT_PRICE_BY_SIDE"},
        **dict.fromkeys(
            ["bidMultiplierUp", "bidMultiplierDown", "askMultiplierUp", "askMultiplierDown"],
            DECIMAL,
        ),
        "avgPriceMins": int,
    },
    {
        "filterType": {"TRAILING_DELTA"},
        **integers("minTrailingAboveDelta maxTrailingAboveDelta"),
        **integers("minTrailingBelowDelta maxTrailingBelowDelta"),
    },
)
ORDER_TYPES = "LIMIT LIMIT_MAKER MARKET STOP_LOSS STOP_LOSS_LIMIT TAKE_PROFIT TAKE_PROFIT_LIMIT"
SELF_TRADE_MODES = {"NONE", "EXPIRE_MAKER", "EXPIRE_TAKER", "EXPIRE_BOTH", "DECREMENT", "TRANSFER"}
SYMBOL = {
    "symbol": str,
    "status": {"TRADING", "END_OF_DAY", "HALT", "BREAK", "CANCEL_ONLY"},
    "baseAsset": str,
    "quoteAsset": str,
    **integers("baseAssetPrecision quotePrecision quoteAssetPrecision"),
    **integers("baseCommissionPrecision quoteCommissionPrecision"),
    "orderTypes": [set(ORDER_TYPES.split())],
    **booleans("icebergAllowed ocoAllowed otoAllowed opoAllowed quoteOrderQtyMarketAllowed"),
    **booleans("allowTrailingStop cancelReplaceAllowed amendAllowed pegInstructionsAllowed"),
    **booleans("isSpotTradingAllowed isMarginTradingAllowed"),
    "filters": [FILTER],
    "permissions": [str],
    "permissionSets": [[str]],
    "defaultSelfTradePreventionMode": SELF_TRADE_MODES,
    "allowedSelfTradePreventionModes": [SELF_TRADE_MODES],
}
EXCHANGE_INFO = {
    "timezone": {"UTC"},
    "serverTime": int,
    "rateLimits": [RATE_LIMIT],
    "exchangeFilters": Row(),
    "symbols": [SYMBOL],
}
LEVELS = [Row(AMOUNT, AMOUNT)]
BOOK = {"lastUpdateId": int, "bids": LEVELS, "asks": LEVELS}
TRADE = integers("id time") | amounts("price qty quoteQty") | booleans("isBuyerMaker isBestMatch")
AGGREGATE = integers("a f l T") | amounts("p q") | booleans("m M")
KLINE = Row(int, *[AMOUNT] * 5, int, AMOUNT, int, AMOUNT, AMOUNT, str)
BEST_PRICES = {"symbol": str, **amounts("bidPrice bidQty askPrice askQty")}
MINI_STATISTICS = {
    "symbol": str,
    **amounts("openPrice highPrice lowPrice lastPrice volume quoteVolume"),
    **integers("openTime closeTime firstId lastId count"),
}
WINDOW_STATISTICS = (
    MINI_STATISTICS | amounts("priceChange weightedAvgPrice") | {"priceChangePercent": DECIMAL}
)
DAY_STATISTICS = WINDOW_STATISTICS | BEST_PRICES | amounts("prevClosePrice lastQty")

_SYMBOLS = "symbol symbols symbolStatus"
_KLINES = Endpoint([KLINE], "symbol interval startTime endTime timeZone limit")
ENDPOINTS = {
    "GET /api/v3/ping": Endpoint({}),
    "GET /api/v3/time": Endpoint({"serverTime": int}),
    "GET /api/v3/exchangeInfo": Endpoint(
        EXCHANGE_INFO, f"{_SYMBOLS} permissions showPermissionSets"
    ),
    "GET /api/v3/depth": Endpoint(BOOK, "symbol limit symbolStatus"),
    "GET /api/v3/trades": Endpoint([TRADE], "symbol limit"),
    "GET /api/v3/historicalTrades": Endpoint([TRADE], "symbol limit fromId"),
    "GET /api/v3/aggTrades": Endpoint([AGGREGATE], "symbol fromId startTime endTime limit"),
    "GET /api/v3/klines": _KLINES,
    "GET /api/v3/uiKlines": _KLINES,
    "GET /api/v3/avgPrice": Endpoint({"mins": int, "price": AMOUNT, "closeTime": int}, "symbol"),
    "GET /api/v3/ticker/24hr": Endpoint(one_or_list(DAY_STATISTICS), f"{_SYMBOLS} type"),
    "GET /api/v3/ticker/tradingDay": Endpoint(
        one_or_list(WINDOW_STATISTICS), f"{_SYMBOLS} type timeZone"
    ),
    "GET /api/v3/ticker/price": Endpoint(one_or_list({"symbol": str, "price": AMOUNT}), _SYMBOLS),
    "GET /api/v3/ticker/bookTicker": Endpoint(one_or_list(BEST_PRICES), _SYMBOLS),
    "GET /api/v3/ticker": Endpoint(one_or_list(WINDOW_STATISTICS), f"{_SYMBOLS} type windowSize"),
    # These belong to other products, which the venue does not have. Their lists are empty.
    "GET /fapi/v1/exchangeInfo": Endpoint({"symbols": Row()}),
    "GET /dapi/v1/exchangeInfo": Endpoint({"symbols": Row()}),
    "GET /sapi/v1/margin/allPairs": Endpoint(Row()),
    "GET /sapi/v1/margin/isolated/allPairs": Endpoint(Row()),
    "GET /sapi/v1/asset/assetDetail": Endpoint({}, rejected="asset"),
    "GET /sapi/v1/capital/config/getall": Endpoint(Row()),
    "GET /sapi/v1/system/status": Endpoint({"status": int, "msg": str}),
}
UNSUPPORTED_ENDPOINTS = (
    "executionRules",
    "historicalBlockTrades",
    "referencePrice",
    "referencePrice/calculation",
)


def event(name: str, fields: dict[str, object]) -> dict[str, object]:
    return {"e": {name}, "E": int, "s": str} | fields


_MINI_FIELDS = amounts("c o h l v q")
_WINDOW_FIELDS = _MINI_FIELDS | amounts("p w") | {"P": DECIMAL} | integers("O C F L n")
_CANDLE = (
    {"s": str, "i": str, "x": bool, "B": str} | integers("t T f L n") | amounts("o c h l v q V Q")
)
_DEPTH_UPDATE = event("depthUpdate", {"U": int, "u": int, "b": LEVELS, "a": LEVELS})
_WINDOWS = ("1h", "4h", "1d")
STREAMS = {
    "oak@trade": event("trade", integers("t T") | amounts("p q") | booleans("m M")),
    "oak@aggTrade": event("aggTrade", AGGREGATE),
    "oak@bookTicker": {"u": int, "s": str, **amounts("b B a A")},
    "oak@kline_1s": event("kline", {"k": _CANDLE}),
    "oak@kline_1m": event("kline", {"k": _CANDLE}),
    "oak@kline_1M@+08:00": event("kline", {"k": _CANDLE}),
    "oak@miniTicker": event("24hrMiniTicker", _MINI_FIELDS),
    "!miniTicker@arr": [event("24hrMiniTicker", _MINI_FIELDS)],
    "oak@ticker": event("24hrTicker", _WINDOW_FIELDS | amounts("x Q b B a A")),
    **{f"oak@ticker_{one}": event(f"{one}Ticker", _WINDOW_FIELDS) for one in _WINDOWS},
    **{f"!ticker_{one}@arr": [event(f"{one}Ticker", _WINDOW_FIELDS)] for one in _WINDOWS},
    "oak@avgPrice": event("avgPrice", {"i": str, "w": AMOUNT, "T": int}),
    **{f"oak@depth{levels}{speed}": BOOK for levels in (5, 10, 20) for speed in ("", "@100ms")},
    "oak@depth": _DEPTH_UPDATE,
    "oak@depth@100ms": _DEPTH_UPDATE,
}
UNSUPPORTED_STREAMS = ("oak@referencePrice", "oak@blockTrade", "!ticker@arr", "oak@depth@5ms")

_SESSION = {
    "apiKey": (str, None),
    "authorizedSince": (int, None),
    **integers("connectedSince serverTime"),
    **booleans("returnRateLimits userDataStream"),
}
_SIGNED = "apiKey timestamp signature recvWindow"
_SUBSCRIPTION = {"subscriptionId": int}
METHODS = {
    "ping": Endpoint({}),
    "time": Endpoint({"serverTime": int}),
    "session.logon": Endpoint(_SESSION, _SIGNED),
    "session.status": Endpoint(_SESSION),
    "session.logout": Endpoint(_SESSION),
    "session.subscriptions": Endpoint([_SUBSCRIPTION]),
    "userDataStream.subscribe": Endpoint(_SUBSCRIPTION),
    "userDataStream.subscribe.signature": Endpoint(_SUBSCRIPTION, _SIGNED),
    "userDataStream.unsubscribe": Endpoint({}, "subscriptionId"),
}


def method_response(method: str) -> dict[str, object]:
    return {
        "id": (int, str, None),
        "status": {200},
        "result": METHODS[method].response,
        "rateLimits?": [RATE_LIMIT | {"count": int}],
    }
