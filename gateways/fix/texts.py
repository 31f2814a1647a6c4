"""The generated texts for FIX Text (58) since rule version 9, and the choice of texts for an event.

Called by everything that writes a FIX message from an event. Pure. A resent message must be
identical to the first, so do not edit a released text. New wording needs a new rule version, and a
copy of the replaced texts like `texts_before_rules_9.py`.
"""

from typing import Final

from oms.gateways.fix.texts_before_rules_9 import BEFORE_RULES_9
from oms.gateways.fix.wording import LogonTexts, Wording, cancel_texts
from oms.messages.reasons import MEANINGS
from oms.messages.views import Directory

CURRENT: Final = Wording(
    meanings=MEANINGS,
    rejects={
        "NOT_ENTITLED": "Account (1) is unknown, or you lack permission to trade for it",
        "UNKNOWN_INSTRUMENT": (
            "Symbol (55) is missing or unknown, or another field identifies a different security"
        ),
        "BAD_SIDE": "Side (54) is not supported",
        "BAD_ORDER_TYPE": (
            "OrdType (40) and TimeInForce (59) are incompatible, or not allowed in this trading"
            " phase"
        ),
        "BAD_QUANTITY": (
            "a quantity is zero, negative, not a multiple of the lot size, or above {qty}"
        ),
        "QUANTITY_ABOVE_MAX": "OrderQty (38) exceeds the account's limit",
        "BAD_PRICE": "Price (44) is missing, not a multiple of the tick size, or above {price}",
        "PRICE_COLLAR": "Price (44) is outside the price collar",
        "BAD_MIN_QTY": "MinQty (110) exceeds OrderQty (38), or is not a multiple of the lot size",
        "BAD_EXPIRE_TIME": "ExpireTime (126) is missing or in the past",
        "ENTRY_OFF": (
            "order entry is disabled for the venue, the instrument, the account or the user"
        ),
        "BAD_DISPLAY": "MaxFloor (111) is invalid for this order",
        "BAD_STOP": (
            "StopPx (99) or the trailing distance (211) is missing or above {price}, or StopPx is"
            " not a multiple of the tick size, already reached, or on the wrong side of Price (44)"
        ),
        "BAD_PEG": (
            "the order's attributes are not allowed for a pegged order, or its offset (211)"
            " exceeds {price}"
        ),
        "RESTRICTED": "the instrument is restricted for this account",
        "CLIENT_ORDER_ID_USED": "ClOrdID (11) was already used for another request",
        "TOO_LATE": "the request is from an earlier trading day and will never take effect",
        "BAD_CLIENT_ORDER_ID": (
            "ClOrdID (11) must be 1 to 64 printable ASCII characters without spaces"
        ),
    },
    rejected_changes={
        "NOT_ENTITLED": (
            "Account (1) does not match the order, or you lack permission to trade for it"
        ),
        "UNKNOWN_INSTRUMENT": "Symbol (55) or another security identifier does not match the order",
        "BAD_SIDE": "Side (54) does not match the order",
        "UNKNOWN_ID": "OrderID (37) does not match the order that OrigClOrdID (41) identifies",
        "NOT_OFFERED": (
            "the venue does not support this change, for example of OrderCapacity (528) or Rule80A"
            " (47)"
        ),
    },
    unknown_maximum="the venue's maximum",
    ouch_order=(
        "OrderID (37) belongs to an OUCH order, which FIX can cancel only with a mass cancel (q)"
    ),
    other_cl_ord_id="the order is open, but its current ClOrdID is {cl_ord_id}",
    still_open="the order is open, but the venue rejected this request",
    canceled=cancel_texts(
        CLOSED="the trading day has ended",
        TIMEOUT="the order has expired",
        CROSS="the auction for which the order was entered has ended",
        HALTED="the order would have traded outside the price band",
        IOC_REMAINDER="the remaining quantity could not be filled immediately",
        COLLAR="the remaining quantity would have traded outside the price collar",
        POST_ONLY="the post-only order would have taken liquidity",
        SELF_TRADE="canceled by self-trade prevention",
        SUPERVISORY="canceled by the venue's operator, or by a mass cancel for the account",
        SPLIT="the order could not be carried over a stock split",
        DIVIDEND="a dividend would have lowered the order's price to zero or below",
        DELISTED="the instrument was delisted",
        LINKED="another order of the list was filled, triggered, reduced or canceled",
        SYSTEM="the venue could not keep the order open",
    ),
    disconnected=b"canceled because the session was disconnected",
    split=b"SPLIT: quantities and prices were adjusted for a stock split",
    dividend=b"DIVIDEND: prices were lowered for a cash dividend",
    triggered=b"ELECTED: the stop order was triggered and enters the book",
    protected=b"PROTECTED: the remaining quantity is now a limit order at the protection price",
    dormant=b"DORMANT: the order waits for the entry of its list, or for its auction",
    released=b"RELEASED: the order is no longer dormant",
    busted=b"ExecID %b of OrderID %d was busted: %b %b at %b",
    logon=LogonTexts(
        wrong_version="BeginString (8) must be {right} for this session, not {wrong}",
        encrypted="EncryptMethod (98) must be 0",
        wrong_heartbeat="HeartBtInt (108) must be 0 to {most}",
        reset_with_number="ResetSeqNumFlag (141) requires MsgSeqNum 1",
        reset_with_next_expected="NextExpectedMsgSeqNum (789) must be 1 with ResetSeqNumFlag (141)",
        number_too_low="MsgSeqNum too low, expecting {expected} but received {number}",
        next_expected_too_high=(
            "NextExpectedMsgSeqNum (789) too high, the venue's next MsgSeqNum is {next_number}"
        ),
        number_too_high=(
            "MsgSeqNum too high, expecting {expected} but received {number}: sequence numbers have"
            " been reset since your last Logon"
        ),
    ),
)


def wording_at(timestamp_ns: int, directory: Directory) -> Wording:
    """Return the set of texts that was in force for an event with this log time."""
    return CURRENT if 0 < directory.rules_9_since_ns < timestamp_ns else BEFORE_RULES_9
