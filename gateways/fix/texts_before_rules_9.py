"""The generated texts for FIX Text (58) of events from before rule version 9. Never edit them.

Called by `texts.py`. Clients have received these texts, and a ResendRequest or `oms fix log` must
reproduce them byte for byte, also after an upgrade.
"""

from typing import Final

from oms.gateways.fix.wording import LogonTexts, Wording, cancel_texts
from oms.messages.declared_reason import Meaning, Unit
from oms.messages.reasons import NameReject, RejectReason

_R, _N = RejectReason, NameReject
_MEANINGS: Final[dict[int, Meaning]] = {
    _R.NOT_OFFERED: Meaning("the venue does not do that"),
    _R.NOT_ENTITLED: Meaning("the account is unknown, or not yours to trade for"),
    _R.UNKNOWN_INSTRUMENT: Meaning("no instrument has this symbol"),
    _R.MARKET_CLOSED: Meaning("the market is closed"),
    _R.HALTED: Meaning("the instrument is halted"),
    _R.BAD_SIDE: Meaning("there is no such side"),
    _R.BAD_ORDER_TYPE: Meaning(
        "type, time in force and options do not go together",
        old="type, time in force and options do not go together, or not now",
    ),
    _R.NOT_IN_PHASE: Meaning("such an order is not taken in this phase"),
    _R.BAD_QUANTITY: Meaning(
        "the quantity is 0 or too large", "{needed}, at most {limit}", Unit.QUANTITY,
        old="the quantity is 0, too large, or no multiple of the lot",
    ),
    _R.QUANTITY_OFF_LOT: Meaning(
        "the quantity is no multiple of the lot", "{needed}, the lot is {limit}", Unit.QUANTITY
    ),
    _R.QUANTITY_ABOVE_MAX: Meaning(
        "the quantity is above the account's limit", "{needed}, the limit is {limit}",
        Unit.QUANTITY,
    ),
    _R.BAD_PRICE: Meaning(
        "the price is missing or too high", "{needed}, at most {limit}", Unit.PRICE,
        old="the price is missing, too high, or between two ticks",
    ),
    _R.PRICE_OFF_TICK: Meaning(
        "the price is between two ticks", "{needed}, the tick is {limit}", Unit.PRICE
    ),
    _R.NO_REFERENCE_PRICE: Meaning("there is no price yet that the order could go by"),
    _R.PRICE_COLLAR: Meaning(
        "the price is too far from the market",
        "{needed}, the market is at {had}, the limit {limit}", Unit.PRICE,
    ),
    _R.VALUE_ABOVE_MAX: Meaning(
        "the order's value is above the account's limit", "{needed}, the limit is {limit}",
        Unit.MONEY,
    ),
    _R.POSITION_LIMIT: Meaning(
        "the position would go beyond the account's limit",
        "{needed}, the limit is {limit}", Unit.QUANTITY,
    ),
    _R.INSUFFICIENT_SHARES: Meaning(
        "the account has fewer to sell", "needs {needed}, has {had}", Unit.QUANTITY
    ),
    _R.INSUFFICIENT_CASH: Meaning(
        "the account has less money", "needs {needed}, has {had}", Unit.MONEY
    ),
    _R.CAPACITY: Meaning("the venue has no room for more", "{limit} at most"),
    _R.ORDER_NOT_CANCELABLE: Meaning("the order is over, or was never there"),
    _R.STORAGE_FULL: Meaning("the nodes' disks are full: only cancels pass"),
    _R.BAD_MIN_QTY: Meaning(
        "the minimum is above the quantity", "{needed} of {limit}", Unit.QUANTITY,
        old="the minimum is above the quantity, or no multiple of the lot",
    ),
    _R.MIN_QTY_OFF_LOT: Meaning(
        "the minimum is no multiple of the lot", "{needed}, the lot is {limit}", Unit.QUANTITY
    ),
    _R.BAD_EXPIRE_TIME: Meaning(
        "the order's end is missing, or is over",
        old="the order's end is missing, over, or has no place there",
    ),
    _R.EXPIRE_TIME_NOT_TAKEN: Meaning("only GTD and GTT orders have an end of their own"),
    _R.ENTRY_OFF: Meaning(
        "new orders are stopped by an operator", old="new orders are stopped, by an operator or you"
    ),
    _R.ENTRY_DISABLED: Meaning("you have stopped your own new orders"),
    _R.BAD_DISPLAY: Meaning(
        "the shown part is above the quantity or below a thousandth of it", "{needed} of {limit}",
        Unit.QUANTITY, old="the shown part does not go with the order",
    ),
    _R.DISPLAY_OFF_LOT: Meaning(
        "the shown part is no multiple of the lot", "{needed}, the lot is {limit}", Unit.QUANTITY
    ),
    _R.DISPLAY_NOT_TAKEN: Meaning(
        "only a limit order that may rest and does not hide shows a part of itself"
    ),
    _R.STOP_HIDDEN: Meaning("a stop order cannot hide"),
    _R.BAD_STOP: Meaning(
        "the stop price is missing or too high", "{needed}, at most {limit}", Unit.PRICE,
        old=(
            "the stop price is missing, between two ticks, reached already, or on the wrong side "
            "of the limit"
        ),
    ),
    _R.STOP_OFF_TICK: Meaning(
        "the stop price is between two ticks", "{needed}, the tick is {limit}", Unit.PRICE
    ),
    _R.STOP_BEYOND_LIMIT: Meaning(
        "the limit is on the wrong side of the stop price, so the order could not trade",
        "stop {needed}, limit {limit}", Unit.PRICE,
    ),
    _R.STOP_REACHED: Meaning(
        "the market has reached the stop price already", "stop {needed}, market {had}", Unit.PRICE
    ),
    _R.BAD_TRAIL: Meaning(
        "the distance is missing, or leaves no stop price", "{needed}, at most {limit}", Unit.PRICE
    ),
    _R.BAD_PEG: Meaning(
        "a peg rests, and takes no minimum",
        old="the order does not go with a peg, or its offset is beyond any price",
    ),
    _R.BAD_PEG_OFFSET: Meaning(
        "the peg's offset is beyond any price", "{needed}, at most {limit}", Unit.PRICE
    ),
    _R.RESTRICTED: Meaning(
        "this side is restricted in the instrument",
        old="the instrument is restricted, or the account in it",
    ),
    _R.CLOSE_ONLY: Meaning(
        "the account may only close its position", "needs {needed}, has {had}", Unit.QUANTITY
    ),
    _R.DUPLICATE_ORDER: Meaning("the account has entered the same order a moment ago"),
    _R.RATE_LIMIT: Meaning("too many commands in too short a time", "the limit is {limit}"),
    _R.OPEN_ORDERS_LIMIT: Meaning("too many live orders", "has {had}, the limit is {limit}"),
    _R.EXPOSURE_LIMIT: Meaning(
        "the value of all live orders would be above the account's limit",
        "{needed}, the limit is {limit}", Unit.MONEY,
    ),
    _R.SHORT_NOT_ALLOWED: Meaning("the account may not sell short"),
    _R.UNKNOWN_ID: Meaning("there is no such order"),
    _N.CLIENT_ORDER_ID_USED: Meaning("the client order id names another request"),
    _N.TOO_LATE: Meaning("the request came too late: it never takes effect"),
    _N.BAD_CLIENT_ORDER_ID: Meaning("a client order id is 1 to 64 visible ASCII characters"),
}  # fmt: skip

BEFORE_RULES_9: Final = Wording(
    meanings=_MEANINGS,
    rejects={
        "NOT_ENTITLED": "the account (1) is unknown, or not yours to trade for",
        "UNKNOWN_INSTRUMENT": (
            "Symbol (55) is missing, no instrument has it, or another field names another security"
        ),
        "BAD_SIDE": "the venue does not have this side (54)",
        "BAD_ORDER_TYPE": "type (40) and time in force (59) do not go together, or not now",
        "BAD_QUANTITY": "a quantity is zero, no multiple of the lot, or above {qty}",
        "QUANTITY_ABOVE_MAX": "the quantity (38) is above the account's limit",
        "BAD_PRICE": "the price (44) is missing, between two ticks, or above {price}",
        "NO_REFERENCE_PRICE": "nothing has traded yet that the order's price could go by",
        "PRICE_COLLAR": "the price (44) is too far from the market",
        "STORAGE_FULL": "the venue's disks are full: only cancels pass",
        "BAD_MIN_QTY": "MinQty (110) is above the quantity, or no multiple of the lot",
        "BAD_EXPIRE_TIME": "ExpireTime (126) is missing or over",
        "ENTRY_OFF": "new orders are stopped for the venue, the instrument, the account or you",
        "BAD_DISPLAY": "MaxFloor (111) does not go with the order",
        "BAD_STOP": (
            "the stop price (99) or the distance (211) is missing or above {price}, or the stop"
            " price is between two ticks, reached already or beyond the limit (44)"
        ),
        "BAD_PEG": "the order does not go with a peg, or its offset (211) is beyond {price}",
        "RESTRICTED": "the instrument is restricted for this account",
        "RATE_LIMIT": "too many requests in too short a time",
        "CLIENT_ORDER_ID_USED": "this ClOrdID (11) names another request",
        "TOO_LATE": "the request is of an earlier day: it never takes effect",
        "BAD_CLIENT_ORDER_ID": "a ClOrdID (11) is 1 to 64 visible ASCII characters",
    },
    rejected_changes={
        "NOT_ENTITLED": "the account (1) is not the order's, or not yours to trade for",
        "UNKNOWN_INSTRUMENT": "Symbol (55), or what names a security besides, is not the order's",
        "BAD_SIDE": "the side (54) is not the order's",
    },
    unknown_maximum="what the venue can carry",
    ouch_order="OrderID (37) is that of an order by OUCH, which FIX reaches by a mass cancel (q)",
    other_cl_ord_id="the order lives, with the ClOrdID {cl_ord_id}",
    canceled=cancel_texts(
        CLOSED="the trading day is over",
        TIMEOUT="the order's time is over",
        CROSS="the call that it was for is over",
        HALTED="it would have traded outside of the price band",
        IOC_REMAINDER="no more could be traded at once",
        COLLAR="the rest of the market is too far from the last price",
        POST_ONLY="it would have traded at once, which it must not",
        SELF_TRADE="it would have traded with an order of the same owner",
        SUPERVISORY="by the venue's operator, or by who may cancel all of the account",
        SYSTEM="the venue could not keep it",
    ),
    disconnected=b"canceled because the session was disconnected",
    split=b"SPLIT: the shares were split, quantities and prices with them",
    triggered=b"ELECTED: the stop price is reached, the order enters the book",
    protected=b"",  # Rule versions before 9 have no PROTECTED event, and no dormant orders.
    dormant=b"",
    released=b"",
    busted=b"ExecID %b of OrderID %d is taken back: %b %b at %b",
    logon=LogonTexts(
        wrong_version=(
            "this session speaks {right}, not {wrong}: log on with BeginString (8) {right}"
        ),
        encrypted="EncryptMethod (98) must be 0",
        wrong_heartbeat="HeartBtInt (108) must be 0 to {most}",
        reset_with_number="ResetSeqNumFlag (141) goes with MsgSeqNum 1",
        reset_with_next_expected="NextExpectedMsgSeqNum (789) is 1 where numbers begin anew",
        number_too_low="MsgSeqNum too low, expecting {expected} but received {number}",
        next_expected_too_high="NextExpectedMsgSeqNum (789) is above ours, {next_number}",
        number_too_high=(
            "MsgSeqNum too high, expecting {expected} but received {number}: numbers have begun"
            " anew since your last Logon"
        ),
    ),
)
