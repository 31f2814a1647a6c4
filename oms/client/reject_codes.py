"""OUCH's reject codes: names to compare with, and texts. Reasons that share a code are equal."""

from collections.abc import Mapping
from enum import IntEnum
from functools import cache
from typing import Final

from oms.messages.reasons import EXACT_ON_OUCH, OUCH_REJECT_CODE, RejectReason, earlier
from oms.wire.appendage import Tag

_CODE: Final = OUCH_REJECT_CODE


class RejectCode(IntEnum):
    """The OUCH reject codes, for comparison with `OrderRejected.reason` and `Rejected.reason`.

    Some reasons share one OUCH code. Their members compare equal, and `name` is that of the first.

    Attributes:
        NOT_OFFERED: The venue does not support the requested feature.
        NOT_ENTITLED: The account is unknown, or the user may not enter orders for it.
        UNKNOWN_INSTRUMENT: The symbol is not listed.
        MARKET_CLOSED: No trading day is open, or the instrument is closed.
        HALTED: The instrument is halted or accepts only cancels.
        BAD_SIDE: The side is invalid.
        BAD_ORDER_TYPE: The order type or time in force is invalid, or not allowed in this phase.
        BAD_QUANTITY: The quantity is zero or not a multiple of the lot size.
        QUANTITY_ABOVE_MAX: The quantity exceeds the account's maximum.
        BAD_PRICE: The price is out of range or not a multiple of the tick size.
        NO_REFERENCE_PRICE: The order requires a reference price, and the instrument has none.
        PRICE_COLLAR: The limit price is outside the price collar.
        VALUE_ABOVE_MAX: The order's value exceeds the account's maximum.
        POSITION_LIMIT: The order would exceed a position limit.
        INSUFFICIENT_SHARES: The account has too few available shares.
        INSUFFICIENT_CASH: The account has too little available cash.
        CAPACITY: A capacity of the engine is exhausted.
        ORDER_NOT_CANCELABLE: The order cannot be canceled now.
        STORAGE_FULL: The nodes' disks are full.
        BAD_MIN_QTY: The minimum quantity is invalid.
        BAD_EXPIRE_TIME: The expiry time is invalid.
        ENTRY_OFF: Order entry is disabled, for example by a kill switch.
        BAD_DISPLAY: The display quantity or hidden flag is invalid for this order.
        BAD_STOP: The stop price or trailing distance is invalid.
        BAD_PEG: The peg attributes are invalid.
        RESTRICTED: A trading restriction forbids the order.
        DUPLICATE_ORDER: The account entered an identical order a moment ago.
        RATE_LIMIT: The session or account has exceeded its rate limit.
        OPEN_ORDERS_LIMIT: The session or account has too many open orders.
        EXPOSURE_LIMIT: The value of the account's open orders would exceed its limit.
        SHORT_NOT_ALLOWED: The account may not sell short.
    """

    NOT_OFFERED = _CODE[RejectReason.NOT_OFFERED]
    NOT_ENTITLED = _CODE[RejectReason.NOT_ENTITLED]
    UNKNOWN_INSTRUMENT = _CODE[RejectReason.UNKNOWN_INSTRUMENT]
    MARKET_CLOSED = _CODE[RejectReason.MARKET_CLOSED]
    HALTED = _CODE[RejectReason.HALTED]
    BAD_SIDE = _CODE[RejectReason.BAD_SIDE]
    BAD_ORDER_TYPE = _CODE[RejectReason.BAD_ORDER_TYPE]
    BAD_QUANTITY = _CODE[RejectReason.BAD_QUANTITY]
    QUANTITY_ABOVE_MAX = _CODE[RejectReason.QUANTITY_ABOVE_MAX]
    BAD_PRICE = _CODE[RejectReason.BAD_PRICE]
    NO_REFERENCE_PRICE = _CODE[RejectReason.NO_REFERENCE_PRICE]
    PRICE_COLLAR = _CODE[RejectReason.PRICE_COLLAR]
    VALUE_ABOVE_MAX = _CODE[RejectReason.VALUE_ABOVE_MAX]
    POSITION_LIMIT = _CODE[RejectReason.POSITION_LIMIT]
    INSUFFICIENT_SHARES = _CODE[RejectReason.INSUFFICIENT_SHARES]
    INSUFFICIENT_CASH = _CODE[RejectReason.INSUFFICIENT_CASH]
    CAPACITY = _CODE[RejectReason.CAPACITY]
    ORDER_NOT_CANCELABLE = _CODE[RejectReason.ORDER_NOT_CANCELABLE]
    STORAGE_FULL = _CODE[RejectReason.STORAGE_FULL]
    BAD_MIN_QTY = _CODE[RejectReason.BAD_MIN_QTY]
    BAD_EXPIRE_TIME = _CODE[RejectReason.BAD_EXPIRE_TIME]
    ENTRY_OFF = _CODE[RejectReason.ENTRY_OFF]
    BAD_DISPLAY = _CODE[RejectReason.BAD_DISPLAY]
    BAD_STOP = _CODE[RejectReason.BAD_STOP]
    BAD_PEG = _CODE[RejectReason.BAD_PEG]
    RESTRICTED = _CODE[RejectReason.RESTRICTED]
    DUPLICATE_ORDER = _CODE[RejectReason.DUPLICATE_ORDER]
    RATE_LIMIT = _CODE[RejectReason.RATE_LIMIT]
    OPEN_ORDERS_LIMIT = _CODE[RejectReason.OPEN_ORDERS_LIMIT]
    EXPOSURE_LIMIT = _CODE[RejectReason.EXPOSURE_LIMIT]
    SHORT_NOT_ALLOWED = _CODE[RejectReason.SHORT_NOT_ALLOWED]


# Where to find the values that the order was checked against.
_WHERE: Final = {
    RejectCode.BAD_ORDER_TYPE: (
        "the order's attributes cannot be combined, or are not allowed in this trading phase; "
        "during an auction, a market order must be AT_THE_OPEN or AT_THE_CLOSE, and a volatility "
        "auction takes no new market orders; on a paper venue, AT_THE_CLOSE requires a schedule "
        "with CLOSING_AUCTION"
    ),
    RejectCode.BAD_PRICE: (
        "a price must be a multiple of the tick size, which `oms admin show directory` shows; "
        "a stop price must not have been reached already"
    ),
    RejectCode.BAD_QUANTITY: (
        "a quantity must be positive and a multiple of the lot size, unless it closes the odd part"
        " of a position"
    ),
    RejectCode.INSUFFICIENT_CASH: (
        "the order exceeds the account's available cash or its exposure limit, counting open "
        "orders; `oms admin show account` shows both"
    ),
    RejectCode.INSUFFICIENT_SHARES: (
        "the sale exceeds the shares that the account holds and has not already offered; "
        "`oms admin show account` shows its positions, and a short sale needs the side SELL_SHORT"
    ),
    RejectCode.POSITION_LIMIT: (
        "the order would exceed the account's long or short position limit, counting open orders; "
        "`oms admin show account` shows the positions and limits"
    ),
    RejectCode.PRICE_COLLAR: (
        "the limit price is too far from the last price, or from the reference price before the "
        "first trade; `oms admin show directory` shows both prices and the collar"
    ),
    RejectCode.UNKNOWN_INSTRUMENT: (
        "symbols are case-sensitive; `oms admin show directory` lists them"
    ),
}


def exact_reason(code: int, numbers: Mapping[int, int], announced: int) -> RejectReason | None:
    """The reason in a Debug packet or an optional field, or else the only one with this code."""
    return _reason_of(code, announced or numbers.get(Tag.REJECT_REASON, 0))


@cache
def _reason_of(code: int, number: int) -> RejectReason | None:
    if number:
        return next((one for one in RejectReason if one == number), None)
    possible = (one for one in RejectReason if one not in EXACT_ON_OUCH)
    found = [one for one in possible if _CODE.get(RejectReason(earlier(one))) == code]
    return found[0] if len(found) == 1 else None


@cache
def reject_text(code: int) -> str:
    """The text for OUCH's code. It names all reasons that share the code."""
    text = f"{reject_names(code) or 'unknown reason'} (code 0x{code:02X})"
    return f"{text}: {_WHERE[RejectCode(code)]}" if code in _WHERE else text


def reject_names(code: int) -> str:
    """The names of all reasons that share OUCH's code, or "" if the code is unknown."""
    return " or ".join(name for name, member in RejectCode.__members__.items() if member == code)
