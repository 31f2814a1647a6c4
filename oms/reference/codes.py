"""Codes that nearly every order needs, as plain names.

Python 3.11 needs five times as long to look up `Side.BUY` as to compare something with it; codes
that few orders need stay in their lists (`oms/messages/enums.py`).
"""

from oms.messages.enums import (
    CommandKind,
    Entitlement,
    EventFlag,
    EventKind,
    Liquidity,
    OrdType,
    Phase,
    SessionOption,
    ShortSale,
    Side,
    TimeInForce,
)
from oms.messages.reasons import RejectReason

NEW_ORDER, CANCEL_ORDER = CommandKind.NEW_ORDER, CommandKind.CANCEL_ORDER
BUY, SELL = Side.BUY, Side.SELL
LIMIT, MARKET, MARKET_TO_LIMIT = OrdType.LIMIT, OrdType.MARKET, OrdType.MARKET_TO_LIMIT
FOK, GTD, GTT = TimeInForce.FOK, TimeInForce.GTD, TimeInForce.GTT
CONTINUOUS, CLOSED = Phase.CONTINUOUS, Phase.CLOSED
SHORT_FORBIDDEN = ShortSale.FORBIDDEN
NOT_REFUSED = RejectReason.NONE
ADDED, REMOVED = Liquidity.ADDED, Liquidity.REMOVED
ORDER_ACCEPTED, ORDER_REPLACED = EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED
ORDER_CANCELED, ORDER_EXECUTED = EventKind.ORDER_CANCELED, EventKind.ORDER_EXECUTED
ADMINISTERS, GETS_COPIES = int(Entitlement.ADMIN), int(Entitlement.DROP_COPY)
READS_COPIES = int(SessionOption.READS_COPIES)
ASKS_FOR_OTHERS = int(SessionOption.ASKS_FOR_OTHERS)
NUMBERS_LOGINS = int(SessionOption.NUMBERS_LOGINS)
IS_LIVE, IS_HIDDEN = int(EventFlag.LIVE), int(EventFlag.HIDDEN)
IS_DORMANT = int(EventFlag.DORMANT)
HIDES = ord("N")  # in `display`
HAS_TERMS, HAS_NAME = int(EventFlag.HAS_TERMS), int(EventFlag.HAS_NAME)
