"""The endpoints, parameters and fields that Alpaca documents for its Trading API.

The source is Alpaca's OpenAPI description. A name under `FROM_SDKS` is missing there, but is in
the models of alpaca-py 0.44 or of the Go SDK 3.9.
"""

from tests.support.documented import DATE, DECIMAL, TIME, Endpoint, Text

UUID = Text("a UUID", r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
ACTIVITY_ID = Text("an activity ID", rf"\d{{17}}::{UUID.pattern.pattern}")
ULID = Text("a ULID", r"[0-7][0-9A-HJKMNP-TV-Z]{25}")
SIDE = {"buy", "sell"}
ORDER_TYPE = {"market", "limit", "stop", "stop_limit", "trailing_stop"}
STATUS = {
    "new",
    "partially_filled",
    "filled",
    "canceled",
    "expired",
    "replaced",
    "accepted",
    "held",
}


def fields(names, shape):
    return dict.fromkeys(names.split(), shape)


FROM_SDKS = {
    "order": {
        "position_intent": ({"buy_to_open", "buy_to_close", "sell_to_open", "sell_to_close"}, None)
    },
    "account": fields(
        "non_marginable_buying_power effective_buying_power position_market_value accrued_fees",
        DECIMAL,
    ),
    "configurations": {"ptp_no_exception_entry": bool},
    "activity": {"account_id": UUID},
    "non_trade_activity": {"description": str, "status": {"executed"}},
}
LEG = {
    **fields("id asset_id", UUID),
    **fields("client_order_id symbol", str),
    **fields("created_at updated_at submitted_at", TIME),
    **fields("filled_at expired_at canceled_at failed_at replaced_at", (TIME, None)),
    **fields("replaced_by replaces", (UUID, None)),
    **fields("notional qty filled_avg_price limit_price stop_price", (DECIMAL, None)),
    **fields("trail_percent trail_price hwm", (DECIMAL, None)),
    **fields("order_type type", ORDER_TYPE),
    "asset_class": {"us_equity"},
    "filled_qty": DECIMAL,
    "order_class": {"simple", "bracket", "oco", "oto"},
    "side": SIDE,
    "time_in_force": {"day", "gtc", "opg", "cls", "ioc", "fok"},
    "status": STATUS,
    "extended_hours": bool,
    "legs": None,
    **FROM_SDKS["order"],
}
ORDER = LEG | {"legs": ([LEG], None)}
POSITION = {
    "asset_id": UUID,
    "symbol": str,
    "exchange": {"AMEX", "ARCA", "BATS", "NYSE", "NASDAQ", "NYSEARCA", "OTC"},
    "asset_class": {"us_equity"},
    "asset_marginable": bool,
    "side": {"long", "short"},
    **fields("avg_entry_price qty qty_available market_value cost_basis", DECIMAL),
    **fields("unrealized_pl unrealized_plpc", DECIMAL),
    **fields("unrealized_intraday_pl unrealized_intraday_plpc", DECIMAL),
    **fields("current_price lastday_price change_today", DECIMAL),
}
ACCOUNT = {
    "id": UUID,
    **fields("account_number currency", str),
    "status": {"ACTIVE"},
    "created_at": (TIME, None),  # It is null without a reporting database.
    "daytrade_count?": int,  # Only a production venue has the optional fields.
    "daytrading_buying_power?": DECIMAL,
    "pattern_day_trader?": bool,
    **fields("trade_suspended_by_user shorting_enabled", bool),
    **fields("trading_blocked transfers_blocked account_blocked", bool),
    **fields("cash portfolio_value equity last_equity", DECIMAL),
    **fields("long_market_value short_market_value multiplier sma", DECIMAL),
    **fields("buying_power regt_buying_power", DECIMAL),
    **fields("initial_margin maintenance_margin last_maintenance_margin", DECIMAL),
    **FROM_SDKS["account"],
}
CONFIGURATIONS = {
    **fields("dtbp_check? pdt_check?", {"both", "entry", "exit"}),
    **fields("suspend_trade no_shorting fractional_trading", bool),
    "trade_confirm_email": {"all", "none"},
    "max_margin_multiplier": {"1", "2"},
    **FROM_SDKS["configurations"],
}
TRADE_ACTIVITY = {
    "id": ACTIVITY_ID,
    "activity_type": {"FILL"},
    **fields("cum_qty leaves_qty price qty", DECIMAL),
    "side": SIDE,
    "symbol": str,
    "transaction_time": TIME,
    "order_id": UUID,
    "type": {"fill", "partial_fill"},
    "order_status": STATUS,
    **FROM_SDKS["activity"],
}
NON_TRADE_ACTIVITY = {
    "id": ACTIVITY_ID,
    "activity_type": {"FEE", "CSD", "CSW", "JNLC", "JNLS", "ACATS", "SSP", "DIV", "MA"},
    "date": DATE,
    "net_amount": DECIMAL,
    "symbol?": str,
    "qty?": DECIMAL,
    "per_share_amount?": DECIMAL,
    **FROM_SDKS["activity"],
    **FROM_SDKS["non_trade_activity"],
}
ACTIVITIES = [(TRADE_ACTIVITY, NON_TRADE_ACTIVITY)]
ERROR = {"code": int, "message": str, "quorate": {"code": str, "detail": str}}

OTHER_UPDATE = {
    "event": {"new", "canceled", "expired", "replaced", "accepted", "held"},
    "order": LEG,
    "timestamp": TIME,
}
FILL_UPDATE = OTHER_UPDATE | {
    "event": {"fill", "partial_fill"},
    "execution_id": UUID,
    **fields("price qty position_qty", DECIMAL),
}
TRADE_UPDATE = (FILL_UPDATE, OTHER_UPDATE)
TRADE_EVENT = tuple(
    update | {"at": TIME, "event_id": ULID, "account_id": UUID} for update in TRADE_UPDATE
)

ACTIVITY_FILTERS = "date after until direction page_size page_token"
ENDPOINTS = {
    "POST /v2/orders": Endpoint(
        ORDER,
        "symbol qty notional side type time_in_force limit_price stop_price trail_price"
        " trail_percent extended_hours client_order_id order_class take_profit stop_loss"
        " position_intent",
        rejected="legs",
    ),
    "GET /v2/orders": Endpoint([ORDER], "status limit after until direction nested symbols side"),
    "DELETE /v2/orders": Endpoint([{"id": UUID, "status": int}]),
    "GET /v2/orders:by_client_order_id": Endpoint(ORDER, "client_order_id"),
    "GET /v2/orders/{order_id}": Endpoint(ORDER, "nested"),
    "PATCH /v2/orders/{order_id}": Endpoint(
        ORDER, "qty time_in_force limit_price stop_price trail client_order_id"
    ),
    "DELETE /v2/orders/{order_id}": Endpoint({"text": {""}}),  # It has no body.
    "GET /v2/positions": Endpoint([POSITION]),
    "DELETE /v2/positions": Endpoint(
        [{"symbol": str, "status": int, "body": (ORDER, ERROR | {"symbol": str})}], "cancel_orders"
    ),
    "GET /v2/positions/{position}": Endpoint(POSITION),
    "DELETE /v2/positions/{position}": Endpoint(ORDER, "qty percentage"),
    "GET /v2/account": Endpoint(ACCOUNT),
    "GET /v2/account/configurations": Endpoint(CONFIGURATIONS),
    "GET /v2/account/activities": Endpoint(
        ACTIVITIES, f"activity_types category {ACTIVITY_FILTERS}"
    ),
    "GET /v2/account/activities/{activity_type}": Endpoint(ACTIVITIES, ACTIVITY_FILTERS),
    "GET /v2/events/trades": Endpoint(TRADE_EVENT, "since until since_id until_id"),
}
