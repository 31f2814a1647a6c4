"""What a correct program does, for each finding."""

from typing import Final

from oms.drill.options import GAP_SCENARIOS

_RESOLVE: Final = (
    "A correct program treats a missing response or status 5xx as an unknown outcome. It chooses"
    " the client order ID itself, and queries that ID until the order appears or the request has"
    " expired. Only then does it order again."
)
_RESOLVE_FIX: Final = (
    "A correct program keeps its sequence numbers, so that the session's resend recovers the order"
    " and its reports. If it is still in doubt, it sends an OrderStatusRequest, and never a second"
    " order with a new ClOrdID."
)
_RECOVER: Final = (
    "A correct program stores each client order ID before it sends the order. After a start, it"
    " reads the state of those orders from the venue before it trades."
)
_RECONCILE: Final = (
    "A correct program does not rely on its stream alone. It queries its open orders after each"
    " reconnect, and at regular intervals."
)
_RESEND: Final = (
    "A correct program keeps its sequence numbers across connections, and answers a gap with a"
    " ResendRequest. A reset at logon discards the missed reports."
)
_REJECTION: Final = (
    "A correct program counts an order only when the venue has accepted it, and a quantity only"
    " when the venue has filled it. It sends a rejected order again after a pause."
)
_BY_SCENARIO: Final = {
    "lost-response": _RESOLVE,
    "lost-request": _RESOLVE,
    "late-request": "A request can arrive after its connection has closed, so a single query"
    " proves nothing. A correct program queries the client order ID until the request has expired,"
    " which takes its recvWindow at Binance. Where the venue accepts an ID only once, as Alpaca"
    " does, the program can instead send the order again with the same ID.",
    "crash-lost-response": _RESOLVE,
    "forgotten-order": _RESOLVE,
    "stale-query": "A query can lag behind the venue. A correct program trusts the acknowledgment"
    " of an order, and repeats a query that does not find that order.",
    "lost-cancel": "A correct program treats an order as open until the venue confirms the cancel."
    " If the cancel gets no response, it queries the order and cancels it again.",
    "silent-stream": "An open connection does not prove that a stream works. A correct program"
    " reconnects when a stream has been silent for too long, and then queries prices and orders.",
    "outage": "A correct program treats a response that is not JSON like a missing response. It"
    " keeps its position in mind, and continues to try until the venue is back.",
    "failed-reads": "A failed read does not mean that there is no position or no order. A correct"
    " program repeats the read or skips the cycle. At Alpaca, only status 404 means no position.",
    "pending-order": "An acknowledgment is not a fill. A correct program follows a market order"
    " until it has ended, and counts its open orders before it sends another one.",
    "pending-cancel": "An order reserves its shares until its cancel is complete. A correct program"
    " waits until the order has ended, and only then sends the order that takes its place.",
    "unknown-outcome": _RESOLVE,
    "late-response": _RESOLVE,
    "failover": _RESOLVE,
    "rate-limit": _REJECTION,
    "halt": _REJECTION,
    "partial-fill": "A correct program takes the filled quantity from the venue's report. An order"
    " that has ended can be filled in part.",
    "cancel-race": "A correct program treats an order as open until the venue confirms the cancel."
    " If the cancel is rejected, it reads the order's filled quantity.",
    "duplicate-event": "A correct program uses the order's cumulative quantity, or ignores an"
    " execution ID that it has already counted.",
    "dropped-event": _RECONCILE,
    "disconnect": _RECONCILE,
    "crash": "A correct program follows the fills of its stop orders, and sells only what is left.",
    "restart": _RECOVER,
    "restart-in-flight": _RECOVER,
}
_FOR_FIX: Final = {_RESOLVE: _RESOLVE_FIX, _RECONCILE: _RESEND}
_BY_RULE: Final = {
    "retry-after": "After status 429, a correct program sends nothing for the seconds in"
    " Retry-After. Binance bans a client that continues.",
    "unprotected": "After each fill, cancel, rejection and start, a correct program compares its"
    " open stop orders with its position at the venue, and places what is missing. The legs of a"
    " bracket can be canceled together with a partly filled entry.",
    "rejected-order": "The venue's response names the cause. A correct program rounds each price to"
    " the tick size and each quantity to the lot size, and does not repeat an invalid order.",
    "day-stop": "A program that holds a position overnight needs stops that are good till canceled,"
    " or must place them again each day.",
    "no-reconnect": "A program that depends on its stream must reconnect. Polling is fine too.",
    "exited": "Stopping after an error is legitimate, if somebody then checks the position.",
    "probe-unreadable": "Run the probe by hand in the program's directory, and check its output.",
    "probe-unproven": "Check that the probe prints the position after a fill. A program that holds"
    " each position for less than a second can have this warning with a correct probe.",
    "unsettled": "To get a verdict, let the program pause between trades, or lower --patience.",
}
_AFTER_A_GAP: Final = (
    "A stop-limit order does not trade after a gap through its limit. A correct program uses a stop"
    " order without a limit, or replaces the triggered order."
)
_EXIT: Final = (
    "A correct program checks that its exit was accepted and filled, and otherwise corrects the"
    " order. A limit from before the gap does not trade."
)
_FORGOTTEN: Final = (
    "A missing response is not a rejection. A correct program finds the order by its client order"
    " ID, and then manages it like any other order."
)


def advice(scenario: str, rule: str, *, is_fix: bool) -> str:
    """Return the advice for a finding, which is empty if no fault can explain the finding."""
    if rule == "unprotected" and scenario.startswith("pending-"):
        return _BY_SCENARIO[scenario]
    if rule == "unprotected" and scenario in GAP_SCENARIOS:
        return _AFTER_A_GAP
    if (scenario, rule) == ("crash", "no-exit"):
        return _EXIT
    text = _BY_RULE.get(rule) or _BY_SCENARIO.get(scenario.removesuffix("-2"), "")
    if rule == "forgotten-order" and text == _RESOLVE:
        return _FORGOTTEN
    return _FOR_FIX.get(text, text) if is_fix else text
