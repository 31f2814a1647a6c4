"""What Binance documents for the trading and account endpoints that the venue offers.

The source is the spot API's documentation of July 2026. `tests/support/documented.py` explains the
shapes. `timestamp`, `recvWindow` and `signature` belong to every endpoint, and are left out.
"""

from tests.support.documented import DECIMAL, Endpoint
from tests.unit.gateways.dialects.binance.binance_market_table import AMOUNT

TYPE = {
    "LIMIT",
    "MARKET",
    "STOP_LOSS",
    "STOP_LOSS_LIMIT",
    "TAKE_PROFIT",
    "TAKE_PROFIT_LIMIT",
    "LIMIT_MAKER",
}
STATUS = {
    "NEW",
    "PENDING_NEW",
    "PARTIALLY_FILLED",
    "FILLED",
    "CANCELED",
    "REJECTED",
    "EXPIRED",
    "EXPIRED_IN_MATCH",
}
EXPIRY_REASON = {
    "REJECTED",
    "EXCHANGE_CANCELED",
    "OCO_TRIGGER",
    "OTO_PHASE_ONE_EXPIRED",
    "UNFILLED_IOC_QUANTITY_EXPIRED",
    "UNFILLED_FOK_ORDER_EXPIRED",
    "INSUFFICIENT_LIQUIDITY",
    "EXECUTION_RULE_PRICE_RANGE_EXCEEDED",
}
SIDE = {"BUY", "SELL"}
TIME_IN_FORCE = {"GTC", "IOC", "FOK"}
MODE = {"NONE", "EXPIRE_MAKER", "EXPIRE_TAKER", "EXPIRE_BOTH", "DECREMENT", "TRANSFER"}
CONTINGENCY = {"OCO", "OTO"}
LIST_STATUS = {"RESPONSE", "EXEC_STARTED", "UPDATED", "ALL_DONE"}
LIST_ORDER_STATUS = {"EXECUTING", "ALL_DONE", "REJECT"}


def decimals(names):
    return dict.fromkeys(names.split(), AMOUNT)


def integers(names):
    return dict.fromkeys(names.split(), int)


def booleans(names):
    return dict.fromkeys(names.split(), bool)


# ---- responses

IDS = {"symbol": str, "orderId": int, "orderListId": int, "clientOrderId": str}
TERMS = {
    "status": STATUS,
    "timeInForce": TIME_IN_FORCE,
    "type": TYPE,
    "side": SIDE,
    "selfTradePreventionMode": MODE,
    "expiryReason?": EXPIRY_REASON,
    **decimals("price executedQty icebergQty? stopPrice? preventedQuantity?"),
    **integers("preventedMatchId? trailingDelta? trailingTime?"),
}
ORDER = IDS | TERMS | decimals("origQty origQuoteOrderQty cummulativeQuoteQty")
ACK = IDS | {"transactTime": int}
PREVENTED_MATCH = integers("preventedMatchId makerOrderId?") | decimals(
    "price takerPreventedQuantity? makerPreventedQuantity?"
)
RESULT = ORDER | integers("transactTime workingTime") | {"preventedMatches?": [PREVENTED_MATCH]}
FILL = decimals("price qty commission") | {"commissionAsset": str, "tradeId": int}
FULL = RESULT | {"fills": [FILL]}
ENTERED = (ACK, RESULT, FULL)
CANCELED = ORDER | {"origClientOrderId": str, "transactTime": int}
QUERIED = {
    **ORDER,
    **decimals("stopPrice icebergQty"),
    **integers("time updateTime workingTime"),
    "isWorking": bool,
}
AMENDED = {
    **IDS,
    **TERMS,
    **decimals("qty preventedQty quoteOrderQty cumulativeQuoteQty"),
    "origClientOrderId": str,
    "workingTime?": int,
}
LIST = {
    "orderListId": int,
    "contingencyType": CONTINGENCY,
    "listStatusType": LIST_STATUS,
    "listOrderStatus": LIST_ORDER_STATUS,
    "listClientOrderId": str,
    "transactionTime": int,
    "symbol": str,
    "orders": [{"symbol": str, "orderId": int, "clientOrderId": str}],
}
ENTERED_LIST = LIST | {"orderReports": [ENTERED]}
CANCELED_LIST = LIST | {"orderReports": [CANCELED]}
CANCELED_ORDER = (CANCELED, CANCELED | CANCELED_LIST)  # An order's list is canceled with it.
ERROR = {"code": int, "msg": str, "quorate": {"code": str, "detail": str}}  # `quorate` is ours.
REPLACED = {
    "cancelResult": {"SUCCESS", "FAILURE"},
    "newOrderResult": {"SUCCESS", "FAILURE", "NOT_ATTEMPTED"},
    "cancelResponse": (*CANCELED_ORDER, ERROR),
    "newOrderResponse": (*ENTERED, ERROR, None),
}
FAILED_REPLACE = {"code": {-2021, -2022}, "msg": str, "data": REPLACED}
RATES = decimals("maker taker buyer seller")
DISCOUNT = {
    **booleans("enabledForAccount enabledForSymbol"),
    "discountAsset": str,
    "discount": AMOUNT,
}
KINDS_OF_COMMISSION = ("standardCommission", "specialCommission", "taxCommission")
ORDER_COMMISSION = {f"{kind}ForOrder": decimals("maker taker") for kind in KINDS_OF_COMMISSION}
ACCOUNT = {
    **integers("makerCommission takerCommission buyerCommission sellerCommission updateTime uid"),
    **booleans("canTrade canWithdraw canDeposit brokered requireSelfTradePrevention preventSor"),
    "commissionRates": RATES,
    "accountType": {"SPOT"},
    "balances": [{"asset": str, **decimals("free locked")}],
    "permissions": [str],
}
TRADE = {
    **integers("id orderId orderListId time"),
    **decimals("price qty quoteQty commission"),
    **booleans("isBuyer isMaker isBestMatch"),
    "symbol": str,
    "commissionAsset": str,
}

# ---- parameters

OF_ORDER = (
    "symbol side type timeInForce quantity quoteOrderQty price newClientOrderId stopPrice"
    " trailingDelta icebergQty newOrderRespType selfTradePreventionMode"
)
NOT_OF_ORDER = "strategyId strategyType pegPriceType pegOffsetValue pegOffsetType"
OF_LIST = "symbol listClientOrderId newOrderRespType selfTradePreventionMode"
OF_LEG = "type clientOrderId icebergQty price stopPrice trailingDelta timeInForce"
OF_WORKING = "type side clientOrderId price quantity icebergQty timeInForce"
PAGE = "startTime endTime limit"


def prefixed(names, *prefixes):
    return " ".join(one + name[0].upper() + name[1:] for one in prefixes for name in names.split())


ENDPOINTS = {
    "POST /api/v3/order": Endpoint(ENTERED, OF_ORDER, NOT_OF_ORDER),
    "POST /api/v3/order/test": Endpoint(
        ({}, ORDER_COMMISSION | {"discount": DISCOUNT}),
        f"{OF_ORDER} computeCommissionRates",
        NOT_OF_ORDER,
    ),
    "GET /api/v3/order": Endpoint(QUERIED, "symbol orderId origClientOrderId"),
    "DELETE /api/v3/order": Endpoint(
        CANCELED_ORDER, "symbol orderId origClientOrderId newClientOrderId cancelRestrictions"
    ),
    "GET /api/v3/openOrders": Endpoint([QUERIED], "symbol"),
    "DELETE /api/v3/openOrders": Endpoint([(CANCELED, CANCELED_LIST)], "symbol"),
    "GET /api/v3/allOrders": Endpoint([QUERIED], f"symbol orderId {PAGE}"),
    "POST /api/v3/order/cancelReplace": Endpoint(
        REPLACED,
        f"{OF_ORDER} cancelReplaceMode cancelNewClientOrderId cancelOrigClientOrderId"
        " cancelOrderId cancelRestrictions orderRateLimitExceededMode",
        NOT_OF_ORDER,
    ),
    "PUT /api/v3/order/amend/keepPriority": Endpoint(
        {"transactTime": int, "executionId": int, "amendedOrder": AMENDED},
        "symbol orderId origClientOrderId newClientOrderId newQty",
    ),
    "POST /api/v3/order/oco": Endpoint(
        ENTERED_LIST,
        f"{OF_LIST} side quantity limitClientOrderId price limitIcebergQty stopClientOrderId"
        " stopPrice stopLimitPrice stopIcebergQty stopLimitTimeInForce",
        f"trailingDelta {prefixed('strategyId strategyType', 'limit', 'stop')}",
    ),
    "POST /api/v3/orderList/oco": Endpoint(
        ENTERED_LIST,
        f"{OF_LIST} side quantity {prefixed(OF_LEG, 'above', 'below')}",
        prefixed(NOT_OF_ORDER, "above", "below"),
    ),
    "POST /api/v3/orderList/oto": Endpoint(
        ENTERED_LIST,
        f"{OF_LIST} {prefixed(OF_WORKING, 'working')} pendingSide pendingQuantity"
        f" {prefixed(OF_LEG, 'pending')}",
        prefixed(NOT_OF_ORDER, "working", "pending"),
    ),
    "POST /api/v3/orderList/otoco": Endpoint(
        ENTERED_LIST,
        f"{OF_LIST} {prefixed(OF_WORKING, 'working')} pendingSide pendingQuantity"
        f" {prefixed(OF_LEG, 'pendingAbove', 'pendingBelow')}",
        prefixed(NOT_OF_ORDER, "working", "pendingAbove", "pendingBelow"),
    ),
    "GET /api/v3/orderList": Endpoint(LIST, "orderListId origClientOrderId"),
    "DELETE /api/v3/orderList": Endpoint(
        CANCELED_LIST, "symbol orderListId listClientOrderId newClientOrderId"
    ),
    "GET /api/v3/openOrderList": Endpoint([LIST]),
    "GET /api/v3/allOrderList": Endpoint([LIST], f"fromId {PAGE}"),
    "GET /api/v3/account": Endpoint(ACCOUNT, "omitZeroBalances"),
    "GET /api/v3/account/commission": Endpoint(
        {"symbol": str, **dict.fromkeys(KINDS_OF_COMMISSION, RATES), "discount": DISCOUNT}, "symbol"
    ),
    "GET /sapi/v1/asset/tradeFee": Endpoint(
        [{"symbol": str, "makerCommission": DECIMAL, "takerCommission": DECIMAL}], "symbol"
    ),
    "GET /api/v3/myTrades": Endpoint([TRADE], f"symbol orderId fromId {PAGE}"),
}

# ---- the user data stream

EVENTS = {
    "executionReport": {
        **dict.fromkeys("escC", str),
        **integers("E g i T t I O W? d? D? v? U?"),
        "Cs?": str,
        **decimals("q p P F l z L Z Y Q A? B? pl? pL? pY?"),
        "n": (AMOUNT, {"0"}),
        **booleans("w m M"),
        "S": SIDE,
        "o": TYPE,
        "f": TIME_IN_FORCE,
        "x": {"NEW", "CANCELED", "REPLACED", "REJECTED", "TRADE", "EXPIRED", "TRADE_PREVENTION"},
        "X": STATUS,
        "r": {
            "NONE",
            "INSUFFICIENT_BALANCES",
            "STOP_PRICE_WOULD_TRIGGER_IMMEDIATELY",
            "WOULD_MATCH_IMMEDIATELY",
            "OCO_BAD_PRICES",
        },
        "N": (str, None),
        "V": MODE,
        "eR?": EXPIRY_REASON,
    },
    "listStatus": {
        **dict.fromkeys("esrC", str),
        **integers("E g T"),
        "c": CONTINGENCY,
        "l": LIST_STATUS,
        "L": LIST_ORDER_STATUS,
        "O": [{"s": str, "i": int, "c": str}],
    },
    "outboundAccountPosition": {"e": str, **integers("E u"), "B": [{"a": str, **decimals("f l")}]},
}
