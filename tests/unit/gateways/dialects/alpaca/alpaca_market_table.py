"""What Alpaca documents for stock market data, assets, the clock and the calendar.

The sources are the OpenAPI descriptions and pages in alpacahq/alpaca-docs. Where a page has no
entry for a field or parameter that Alpaca's Go and Python SDKs use, the SDKs are the source.
"""

from tests.support.documented import DATE, DECIMAL, NUMBER, TIME, Endpoint, Keyed, Text

TRADE = {"t": TIME, "x": str, "p": NUMBER, "s": int, "c": [str], "i": int, "z": {"A", "B", "C"}}
QUOTE = {
    "t": TIME,
    "ax": str,
    "ap": NUMBER,
    "as": int,
    "bx": str,
    "bp": NUMBER,
    "bs": int,
    "c": [str],
    "z": {"A", "B", "C"},
}
BAR = {"t": TIME, "v": int, "n": int} | dict.fromkeys(("o", "h", "l", "c", "vw"), NUMBER)
SNAPSHOT = {
    "latestTrade?": TRADE,
    "latestQuote?": QUOTE,
    "minuteBar?": BAR,
    "dailyBar?": BAR,
    "prevDailyBar?": BAR,
}
ASSET = {
    "id": Text("a UUID", r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"),
    "class": {"us_equity", "crypto"},
    "exchange": {"AMEX", "ARCA", "BATS", "NYSE", "NASDAQ", "NYSEARCA", "OTC"},
    "symbol": str,
    "name": str,
    "status": {"active", "inactive"},
    "tradable": bool,
    "marginable": bool,
    "maintenance_margin_requirement": int,
    "shortable": bool,
    "margin_requirement_long": DECIMAL,
    "margin_requirement_short": DECIMAL,
    "borrow_status": {"easy_to_borrow", "hard_to_borrow"},
    "easy_to_borrow": bool,
    "fractionable": bool,
    "attributes": [str],
    "min_order_size": DECIMAL,
    "min_trade_increment": DECIMAL,
    "price_increment": DECIMAL,
}
CLOCK = {"timestamp": TIME, "is_open": bool, "next_open": TIME, "next_close": TIME}
_HOUR, _SESSION_HOUR = Text("HH:MM", r"\d\d:\d\d"), Text("HHMM", r"\d{4}")
CALENDAR_DAY = {
    "date": DATE,
    "open": _HOUR,
    "close": _HOUR,
    "session_open": _SESSION_HOUR,
    "session_close": _SESSION_HOUR,
}

_PAGE = {"next_page_token": (str, None)}
_ONE = {"symbol": str}
_LATEST = "feed currency"
_TRADES = f"start end limit page_token sort asof {_LATEST}"
_BARS = f"timeframe adjustment {_TRADES}"
ENDPOINTS = {
    "GET /v2/stocks/bars": Endpoint({"bars": Keyed([BAR])} | _PAGE, f"symbols {_BARS}"),
    "GET /v2/stocks/{symbol}/bars": Endpoint({"bars": [BAR]} | _ONE | _PAGE, _BARS),
    "GET /v2/stocks/trades": Endpoint({"trades": Keyed([TRADE])} | _PAGE, f"symbols {_TRADES}"),
    "GET /v2/stocks/{symbol}/trades": Endpoint({"trades": [TRADE]} | _ONE | _PAGE, _TRADES),
    "GET /v2/stocks/bars/latest": Endpoint({"bars": Keyed(BAR)}, f"symbols {_LATEST}"),
    "GET /v2/stocks/{symbol}/bars/latest": Endpoint({"bar": BAR} | _ONE, _LATEST),
    "GET /v2/stocks/trades/latest": Endpoint({"trades": Keyed(TRADE)}, f"symbols {_LATEST}"),
    "GET /v2/stocks/{symbol}/trades/latest": Endpoint({"trade": TRADE} | _ONE, _LATEST),
    "GET /v2/stocks/quotes/latest": Endpoint({"quotes": Keyed(QUOTE)}, f"symbols {_LATEST}"),
    "GET /v2/stocks/{symbol}/quotes/latest": Endpoint({"quote": QUOTE} | _ONE, _LATEST),
    "GET /v2/stocks/snapshots": Endpoint(Keyed(SNAPSHOT), f"symbols {_LATEST}"),
    "GET /v2/stocks/{symbol}/snapshot": Endpoint(SNAPSHOT | _ONE, _LATEST),
    "GET /v2/assets": Endpoint([ASSET], "status asset_class exchange attributes"),
    "GET /v2/assets/{asset}": Endpoint(ASSET),
    "GET /v2/clock": Endpoint(CLOCK),
    "GET /v2/calendar": Endpoint([CALENDAR_DAY], "start end", "date_type"),
}
NOT_OFFERED = (
    "/stocks/quotes?symbols=OAK",
    "/stocks/OAK/quotes",
    "/stocks/auctions?symbols=OAK",
    "/stocks/meta/exchanges",
    "/stocks/meta/conditions/trade?tape=C",
)

# The channels of the stream, with the type of their messages.
CHANNELS = {
    "trades": "t",
    "quotes": "q",
    "bars": "b",
    "updatedBars": "u",
    "dailyBars": "d",
    "statuses": "s",
}
REJECTED_CHANNELS = ("lulds", "imbalances", "orderbooks", "news", "pricing")
_DATA = {"T": str, "S": str}
MESSAGES = {
    "t": _DATA | TRADE,
    "q": _DATA | QUOTE,
    "b": _DATA | BAR,
    "u": _DATA | BAR,
    "d": _DATA | BAR,
    "s": _DATA | {"sc": str, "sm": str, "rc": str, "rm": str, "t": TIME, "z": str},
    "x": _DATA | {"i": int, "x": str, "p": NUMBER, "s": int, "a": {"C", "E"}, "z": str, "t": TIME},
    "success": {"T": str, "msg": {"connected", "authenticated"}},
    "error": {"T": str, "code": int, "msg": str, "quorate?": {"code": str, "detail": str}},
    "subscription": {"T": str, "trades": [str], "quotes": [str], "bars": [str]}
    | {
        f"{channel}?": [str]
        for channel in ("updatedBars", "dailyBars", "statuses", "corrections", "cancelErrors")
    },
}
