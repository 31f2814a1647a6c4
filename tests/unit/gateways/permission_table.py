"""A request for every route, channel and method, with the permission that the manual requires.

The rules are those of docs/accounts.md and docs/reference/permissions.md. The rule of a REST route
is read from docs/reference/rest.md. In a request, `$order` and `$link` stand for another user's
order and link, `$own` for the client order ID of the user's own order, and `$new` for an unused ID.
"""

import re
from pathlib import Path


def anybody(_):
    return True


def needs_role(_):
    return False


def reads(rights):
    return bool(rights & {"READ", "DROP_COPY"}) or rights >= {"ENTER", "CANCEL"}


def enters(rights):
    return "ENTER" in rights


def cancels(rights):
    return "CANCEL" in rights


def sees_own(rights):
    return bool(rights)


def cancels_own(rights):
    return enters(rights) or cancels(rights)


def enters_and_reads(rights):
    return enters(rights) and reads(rights)


def cancels_other(rights):
    return cancels(rights) or enters_and_reads(rights)


def bot_cancels_other(rights):
    return cancels_other(rights) and reads(rights)


def _documented_rules():
    text = (Path(__file__).parents[3] / "docs/reference/rest.md").read_text()
    rules = {
        "the `READ`": reads, "the `ENTER`": enters, "the `CANCEL`": cancels, "the role": needs_role,
        "authentication": anybody, "no token": anybody,
    }  # fmt: skip
    pattern = rf"^### (\w+ /\S+)\n\n.*Requires ({'|'.join(rules)})"
    return {name: rules[words] for name, words in re.findall(pattern, text, re.MULTILINE)}


ACCOUNT = {"account": "A2"}
OAK = {"symbol": "OAK"}
BUY = OAK | {"side": "BUY", "price": "98", "order_qty": "2"}
LEG = BUY | {"side": "SELL", "price": "103"}
ENTRY = BUY | ACCOUNT | {"client_order_id": "$new"}
LINK = {"entry": ENTRY, "legs": [LEG | ACCOUNT]}
_OWN, _ORDER, _CHANGE = {"client_order_id": "$own"}, {"order_id": "$order"}, {"order_qty": "1"}

REST_RULES = _documented_rules() | {
    "GET /v1/orders/by-client-order-id": sees_own,
    "DELETE /v1/orders/by-client-order-id": cancels_own,
    "PATCH /v1/orders/{order_id}": enters_and_reads,
    "DELETE /v1/orders/{order_id}": cancels_other,
    "DELETE /v1/links/{link_id}": cancels_other,
    "GET /v1/console/catalog": anybody,
    **{
        f"GET /v1/reports/{name}": reads
        for name in ("fills", "orders", "order", "statement", "trades")
    },
}
# Without `account`, these reports succeed with the rows of all readable accounts.
FILTERED = {f"GET /v1/reports/{name}" for name in ("fills", "orders", "trades")}
# Without `account`, these requests are invalid.
WITHOUT_DEFAULT = {
    "POST /v1/orders/cancel",
    "CancelOrders",
    "GetAccount",
    "GetProfit",
    "cancel_all",
    "orders",
    "account",
}
PATH_VALUES = ACCOUNT | OAK | _ORDER | {"link_id": "$link", "path_id": "1"}
REST_FIELDS = {
    "POST /v1/orders": ENTRY,
    "POST /v1/links": LINK,
    "POST /v1/orders/cancel": ACCOUNT,
    "PATCH /v1/orders/{order_id}": _CHANGE,
    "PATCH /v1/orders/by-client-order-id": _CHANGE,
    # No process keeps the reporting database up to date.
    **{route: {"partial": "true"} for route in REST_RULES if route.startswith("GET /v1/reports/")},
    "GET /v1/reports/order": {"order": "1", "partial": "true"},
    "GET /v1/admin/payout": OAK,
    "POST /v1/test/provoke": {"user": "U1", "fault": "late"},
    "POST /v1/test/kill": {"process": "n1"},
    "POST /v1/test/restart": {"process": "n1"},
    "POST /v1/test/counterparty/quote": OAK
    | {"side": "BUY", "levels": [{"qty": "1", "price": "9"}]},
    "POST /v1/test/paths": OAK | {"path": "x"},
}
# These routes are not part of the REST reference.
DEMO = dict.fromkeys(("GET /v1/demo", "GET /v1/demo/kill", "POST /v1/demo/kill"), anybody)
CHANNELS = {
    "orders": (reads, ACCOUNT),
    "account": (reads, ACCOUNT),
    "market": (anybody, OAK),
    "depth": (anybody, OAK),
    "cluster": (anybody, {}),
}
GRPC = {
    "EnterOrder": (enters, ENTRY),
    "EnterLink": (enters, LINK),
    "ChangeOrder": (enters_and_reads, {"order": _ORDER, "change": _CHANGE}),
    "CancelOrder": (cancels_other, _ORDER),
    "CancelOrders": (cancels, ACCOUNT),
    "GetLink": (reads, {"link_id": "$link"}),
    "CancelLink": (cancels_other, {"link_id": "$link"}),
    "CreateToken": (anybody, {}),
    "GetProfit": (reads, ACCOUNT),
    "ListPriceChanges": (anybody, {}),
    **dict.fromkeys(("GetOrder", "ListOrderEvents"), (reads, _ORDER)),
    **dict.fromkeys(
        ("ListOrders", "ListExecutions", "ListRejections", "GetAccount"), (reads, ACCOUNT)
    ),
    **dict.fromkeys(
        ("GetInstrument", "GetBook", "ListTrades", "ListBars", "GetStatistics"), (anybody, OAK)
    ),
    **dict.fromkeys(
        ("ListAccounts", "ListInstruments", "GetClock", "GetCalendar", "GetCluster", "RenewToken"),
        (anybody, {}),
    ),
}
TRADE = {
    "enter": (enters, ENTRY),
    "enter_link": (enters, LINK),
    "change": (enters, {"order": _OWN, "change": _CHANGE}),
    "cancel": (cancels_own, _OWN),
    "cancel_all": (cancels, ACCOUNT),
}


def _fields(text):
    return OAK | dict(one.split("=") for one in text.split())


def _gets(prefix, paths, rule, fields):
    return {f"GET {prefix}/{path}": (rule, fields) for path in paths.split()}


LIMIT = _fields("side=BUY type=LIMIT timeInForce=GTC price=98 quantity=2 newClientOrderId=$new")
_PAIR = _fields("side=BUY quantity=2 listClientOrderId=$new")
_WORKING = _fields(
    "workingType=LIMIT workingSide=BUY workingPrice=98 workingQuantity=2 workingTimeInForce=GTC"
    " pendingSide=SELL pendingQuantity=2 listClientOrderId=$new"
)
OTO = _WORKING | _fields("pendingType=LIMIT_MAKER pendingPrice=103")
BINANCE = {
    "POST /api/v3/order": (enters, LIMIT),
    "POST /api/v3/order/test": (enters, LIMIT),
    "GET /api/v3/order": (reads, _fields("orderId=$order")),
    "DELETE /api/v3/order": (bot_cancels_other, _fields("orderId=$order")),
    "DELETE /api/v3/openOrders": (cancels, OAK),
    "POST /api/v3/order/cancelReplace": (
        enters_and_reads,
        LIMIT | _fields("cancelReplaceMode=STOP_ON_FAILURE cancelOrderId=$order"),
    ),
    "PUT /api/v3/order/amend/keepPriority": (enters_and_reads, _fields("orderId=$order newQty=1")),
    "POST /api/v3/order/oco": (enters, _PAIR | _fields("price=98 stopPrice=103")),
    "POST /api/v3/orderList/oco": (
        enters,
        _PAIR
        | _fields("aboveType=STOP_LOSS aboveStopPrice=103 belowType=LIMIT_MAKER belowPrice=98"),
    ),
    "POST /api/v3/orderList/oto": (enters, OTO),
    "POST /api/v3/orderList/otoco": (
        enters,
        _WORKING
        | _fields("pendingAboveType=LIMIT_MAKER pendingAbovePrice=103")
        | _fields("pendingBelowType=STOP_LOSS pendingBelowStopPrice=96"),
    ),
    "GET /api/v3/orderList": (reads, {"orderListId": "$link"}),
    "DELETE /api/v3/orderList": (bot_cancels_other, _fields("orderListId=$link")),
    "GET /sapi/v1/asset/tradeFee": (reads, {}),
    **_gets("/api/v3", "openOrders openOrderList allOrderList account", reads, {}),
    **_gets("/api/v3", "allOrders account/commission myTrades", reads, OAK),
    **_gets("/api/v3", "ping time exchangeInfo", anybody, {}),
    **_gets("/api/v3", "depth trades historicalTrades aggTrades avgPrice ticker", anybody, OAK),
    **_gets("/api/v3/ticker", "24hr tradingDay price bookTicker", anybody, OAK),
    **_gets("/api/v3", "klines uiKlines", anybody, _fields("interval=1m")),
    **_gets("", "fapi/v1/exchangeInfo dapi/v1/exchangeInfo", anybody, {}),
    **_gets("/sapi/v1", "margin/allPairs margin/isolated/allPairs system/status", anybody, {}),
    **_gets("/sapi/v1", "asset/assetDetail capital/config/getall", anybody, {}),
}
BINANCE_SESSION = {
    **dict.fromkeys(("userDataStream.subscribe", "userDataStream.subscribe.signature"), reads),
    **dict.fromkeys(("ping", "time", "userDataStream.unsubscribe"), anybody),
    **{f"session.{name}": anybody for name in ("logon", "status", "logout", "subscriptions")},
}
_BINANCE_STREAMS = (
    "trade aggTrade bookTicker depth depth5 depth10 depth20 kline_INTERVAL avgPrice ticker"
    " ticker_WINDOW miniTicker !miniTicker@arr !ticker_WINDOW@arr"
)
BINANCE_STREAMS = dict.fromkeys(_BINANCE_STREAMS.split(), anybody)
ALPACA_CHANNELS = dict.fromkeys(
    ("trades", "quotes", "bars", "updatedBars", "dailyBars", "statuses"), anybody
)
ALPACA_ORDER = _fields("side=buy type=limit time_in_force=day qty=2 limit_price=98")
ALPACA_PATH_VALUES = _fields("asset=OAK position=OAK order_id=$uuid activity_type=FILL")
_LATEST = "trades bars/latest trades/latest quotes/latest"
ALPACA = {
    "POST /v2/orders": (enters, ALPACA_ORDER),
    "DELETE /v2/orders": (cancels, {}),
    "GET /v2/orders:by_client_order_id": (sees_own, _OWN),
    "PATCH /v2/orders/{order_id}": (enters_and_reads, {"qty": "1"}),
    "DELETE /v2/orders/{order_id}": (bot_cancels_other, {}),
    "DELETE /v2/positions": (enters_and_reads, {}),
    "DELETE /v2/positions/{position}": (enters_and_reads, {"qty": "1"}),
    **_gets("/v2", "orders orders/{order_id} positions positions/{position}", reads, {}),
    **_gets("/v2", "account events/trades", reads, {}),
    **_gets("/v2/account", "configurations activities activities/{activity_type}", reads, {}),
    **_gets("/v2", "assets assets/{asset} clock", anybody, {}),
    "GET /v2/calendar": (anybody, {"start": "2026-09-21", "end": "2026-09-22"}),
    **_gets("/v2/stocks", f"{_LATEST} snapshots", anybody, {"symbols": "OAK"}),
    **_gets("/v2/stocks/{symbol}", f"{_LATEST} snapshot", anybody, {}),
    "GET /v2/stocks/bars": (anybody, {"symbols": "OAK", "timeframe": "1Min"}),
    "GET /v2/stocks/{symbol}/bars": (anybody, {"timeframe": "1Min"}),
}
