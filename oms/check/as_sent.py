"""Compares an acceptance with the order that was sent.

Called by the rules of orders. Fields that the venue returns must be as sent. Missing ones are no
error here (rules before version 2 return no terms); the comparison with the log finds them.
"""

from typing import Final

from oms.messages.terms import TERMS
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, parse_appendage
from oms.wire.errors import ProtocolError

_ORDER_AS_SENT: Final = slice(1, 27)  # of EnterOrder: UserRefNum to time in force
_ORDER_AS_TOLD: Final = slice(9, 35)  # of Accepted: the same fields
_BEFORE_PRICE_SENT: Final = slice(1, 18)
_BEFORE_PRICE_TOLD: Final = slice(9, 26)
_PRICE_SENT: Final = slice(18, 26)
_ID_SENT: Final = slice(31, 45)  # of EnterOrder: the ClOrdID
_ID_TOLD: Final = slice(48, 62)
_SENT_BYTES: Final = 47  # of EnterOrder without optional fields
_TOLD_BYTES: Final = 64  # of Accepted without optional fields
_MARKET_PRICES: Final = frozenset((m.PRICE_MARKET, m.PRICE_MARKET_ROUND, m.PRICE_MARKET_U64))
_ECHOED: Final = frozenset((Tag.PRICE_TYPE, *(term.ouch_tag for term in TERMS)))
_UNSAID: Final = {Tag.STOP_TRIGGER: ord("L")}  # the default


def is_as_sent(sent: bytes, told: bytes) -> bool:
    is_same = sent[_ORDER_AS_SENT] == told[_ORDER_AS_TOLD] and sent[_ID_SENT] == told[_ID_TOLD]
    return is_same and _has_terms_as_sent(sent, told)


def is_near_enough(sent: bytes, told: bytes) -> bool:
    """Whether all but the price is as sent. The venue sets it for market orders."""
    is_plain = len(sent) == _SENT_BYTES
    is_market = int.from_bytes(sent[_PRICE_SENT], "big") in _MARKET_PRICES
    is_same = sent[_BEFORE_PRICE_SENT] == told[_BEFORE_PRICE_TOLD]
    is_same = is_same and sent[_ID_SENT] == told[_ID_TOLD] and (is_market or not is_plain)
    return is_same and _has_terms_as_sent(sent, told)


def is_linked(sent: bytes) -> bool:
    """Whether an Enter Order message is part of a link."""
    try:
        return len(sent) > _SENT_BYTES and Tag.LINK_PLACE in dict(
            parse_appendage(sent[_SENT_BYTES:])
        )
    except ProtocolError:
        return False


def _has_terms_as_sent(sent: bytes, told: bytes) -> bool:
    """Whether the returned terms are as sent. A trailing stop's price depends on the market."""
    if len(told) == _TOLD_BYTES:
        return True
    try:
        asked = dict(parse_appendage(sent[_SENT_BYTES:]))
        said = dict(parse_appendage(told[_TOLD_BYTES:]))
    except ProtocolError:
        return False
    return all(
        asked.get(tag, _UNSAID.get(Tag(tag))) == value
        for tag, value in said.items()
        if tag in _ECHOED and not (tag == Tag.STOP_PRICE and Tag.STOP_TRAIL in asked)
    )
