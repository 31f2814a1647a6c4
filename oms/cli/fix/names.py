"""What numbers and letters of FIX mean in the specification's words: by tag, then by value."""

from typing import Final

_SCOPES: Final = {"1": "orders of an instrument", "7": "all orders"}
_YES_NO: Final = {"Y": "yes", "N": "no"}

MEANINGS: Final[dict[str, dict[str, str]]] = {
    "18": {
        "6": "participate, do not initiate", "M": "mid-price peg", "P": "market peg",
        "R": "primary peg", "a": "trailing stop peg",
    },
    "20": {"0": "new", "1": "cancel", "2": "correct", "3": "status"},
    "39": {
        "0": "new", "1": "partially filled", "2": "filled", "4": "canceled", "8": "rejected",
        "C": "expired",
    },
    "40": {
        "1": "market", "2": "limit", "3": "stop", "4": "stop limit", "K": "market to limit",
        "P": "pegged", "5": "market on close", "B": "limit on close",
    },
    "43": _YES_NO,
    "54": {"1": "buy", "2": "sell", "5": "sell short", "6": "sell short exempt"},
    "59": {
        "0": "day", "1": "good till cancel", "2": "at the opening", "3": "immediate or cancel",
        "4": "fill or kill", "6": "good till date", "7": "at the close",
    },
    "98": {"0": "no encryption"},
    "102": {
        "0": "too late to cancel", "1": "unknown order", "2": "exchange option",
        "6": "duplicate ClOrdID", "99": "other",
    },
    "103": {
        "0": "exchange option", "1": "unknown symbol", "2": "exchange closed",
        "3": "order exceeds limit", "4": "too late to enter", "5": "unknown order",
        "6": "duplicate order", "11": "unsupported order characteristic",
        "13": "incorrect quantity", "15": "unknown account", "99": "other",
    },
    "123": {"Y": "gap fill", "N": "reset"},
    "141": _YES_NO,
    "150": {
        "0": "new", "1": "partial fill", "2": "fill", "4": "canceled", "5": "replaced",
        "8": "rejected", "C": "expired", "D": "restated", "F": "trade", "H": "trade cancel",
        "I": "order status",
    },
    "373": {
        "0": "invalid tag number", "1": "required tag missing",
        "2": "tag not defined for this message type", "3": "undefined tag",
        "4": "tag specified without a value", "5": "value is out of range",
        "6": "incorrect data format", "9": "CompID problem", "10": "SendingTime accuracy problem",
        "11": "invalid MsgType", "13": "tag appears more than once", "14": "tag out of order",
        "15": "group fields out of order", "16": "incorrect NumInGroup count",
        "18": "unsupported application version", "99": "other",
    },
    "378": {"5": "partial decline of the quantity"},
    "380": {
        "0": "other", "1": "unknown id", "2": "unknown security", "3": "unsupported message type",
        "4": "application not available", "5": "conditionally required field missing",
        "6": "not authorized",
    },
    "394": {"3": "no bidding process"},
    "434": {"1": "cancel request", "2": "cancel/replace request"},
    "530": _SCOPES,
    "531": {"0": "rejected", **_SCOPES},
    "532": {"99": "other"},
    "585": _SCOPES,
    "636": _YES_NO,
    "797": _YES_NO,
    "912": _YES_NO,
    "1385": {
        "1": "one cancels the other", "2": "one triggers the other",
        "3": "one updates the other, absolute", "4": "one updates the other, proportional",
    },
}  # fmt: skip
