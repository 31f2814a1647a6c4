"""The codes of our reasons match their descriptions in the OUCH 5.0 specification.

The tables are its appendices C (cancel reasons) and D (reject reasons), shortened. Those from 0x2B
on came with revisions after 2023.
"""

import pytest

from oms.messages.enums import EventKind
from oms.messages.reasons import OUCH_REJECT_CODE, CancelReason, RejectReason
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.outbound import SOUP_HEADER_BYTES, encode_packet
from tests.unit.wire.test_outbound import MIDNIGHT_NS, SYMBOLS, record

REJECTED = {
    0x01: "quote unavailable", 0x02: "destination closed", 0x03: "invalid display",
    0x04: "invalid max floor", 0x05: "invalid peg type", 0x06: "fat finger", 0x07: "halted",
    0x08: "ISO not allowed", 0x09: "invalid side", 0x0A: "processing error",
    0x0B: "cancel pending", 0x0C: "firm not authorized", 0x0D: "invalid min quantity",
    0x0E: "no closing reference price", 0x0F: "other", 0x10: "cancel not allowed",
    0x11: "pegging not allowed", 0x12: "crossed market", 0x13: "invalid quantity",
    0x14: "invalid cross order", 0x15: "replace not allowed", 0x16: "routing not allowed",
    0x17: "invalid symbol", 0x18: "test", 0x19: "late LOC too aggressive",
    0x1A: "retail not allowed", 0x1B: "invalid midpoint post only price",
    0x1C: "invalid destination", 0x1D: "invalid price", 0x1E: "shares exceed threshold",
    0x1F: "exceeds maximum allowed notional value", 0x20: "risk: aggregate exposure exceeded",
    0x21: "risk: market impact", 0x22: "risk: restricted stock",
    0x23: "risk: short sell restricted", 0x24: "risk: order type restricted",
    0x25: "risk: exceeds ADV limit", 0x26: "risk: fat finger", 0x27: "risk: locate required",
    0x28: "risk: symbol message rate restriction", 0x29: "risk: port message rate restriction",
    0x2A: "risk: duplicate message rate restriction", 0x2B: "risk: short sell not allowed",
    0x30: "risk: single order notional", 0x31: "risk: maximum quantity",
}  # fmt: skip
CANCELED = {
    "D": "regulatory restriction", "E": "closed", "F": "post only, would slide",
    "G": "post only, meets a displayed order", "H": "halted behind the opening cross",
    "I": "immediate or cancel", "K": "market collars", "Q": "self match prevention",
    "S": "supervisory", "T": "time in force has expired", "U": "user requested",
    "X": "opening price protection", "Z": "system", "e": "exceeds allowable shares offered",
    "C": "cross canceled",  # in other readers' tables only
}  # fmt: skip

WHY_REJECTED = {
    RejectReason.NOT_OFFERED: "other",
    RejectReason.NOT_ENTITLED: "firm not authorized",
    RejectReason.UNKNOWN_INSTRUMENT: "invalid symbol",
    RejectReason.MARKET_CLOSED: "destination closed",
    RejectReason.HALTED: "halted",
    RejectReason.BAD_SIDE: "invalid side",
    RejectReason.BAD_ORDER_TYPE: "other",
    RejectReason.BAD_QUANTITY: "invalid quantity",
    RejectReason.QUANTITY_ABOVE_MAX: "risk: maximum quantity",
    RejectReason.BAD_PRICE: "invalid price",
    RejectReason.NO_REFERENCE_PRICE: "quote unavailable",
    RejectReason.PRICE_COLLAR: "risk: fat finger",
    RejectReason.VALUE_ABOVE_MAX: "risk: single order notional",
    RejectReason.POSITION_LIMIT: "shares exceed threshold",
    RejectReason.INSUFFICIENT_SHARES: "risk: locate required",
    RejectReason.INSUFFICIENT_CASH: "risk: aggregate exposure exceeded",
    RejectReason.CAPACITY: "processing error",
    RejectReason.ORDER_NOT_CANCELABLE: "cancel not allowed",
    RejectReason.STORAGE_FULL: "processing error",
    RejectReason.BAD_MIN_QTY: "invalid min quantity",
    RejectReason.BAD_EXPIRE_TIME: "other",
    RejectReason.ENTRY_OFF: "firm not authorized",
    RejectReason.BAD_DISPLAY: "invalid max floor",
    RejectReason.BAD_STOP: "invalid price",
    RejectReason.BAD_PEG: "invalid peg type",
    RejectReason.RESTRICTED: "risk: restricted stock",
    RejectReason.DUPLICATE_ORDER: "risk: duplicate message rate restriction",
    RejectReason.RATE_LIMIT: "risk: port message rate restriction",
    RejectReason.OPEN_ORDERS_LIMIT: "processing error",
    RejectReason.EXPOSURE_LIMIT: "risk: aggregate exposure exceeded",
    RejectReason.SHORT_NOT_ALLOWED: "risk: short sell not allowed",
}
WHY_CANCELED = {
    CancelReason.CLOSED: "closed",
    CancelReason.CROSS: "cross canceled",
    CancelReason.HALTED: "market collars",  # it would have traded outside the band
    CancelReason.IOC_REMAINDER: "immediate or cancel",
    CancelReason.COLLAR: "market collars",
    CancelReason.POST_ONLY: "post only, meets a displayed order",
    CancelReason.SUPERVISORY: "supervisory",
    CancelReason.SPLIT: "supervisory",
    CancelReason.DIVIDEND: "supervisory",
    CancelReason.DELISTED: "supervisory",
    CancelReason.USER: "user requested",
    CancelReason.SYSTEM: "system",
    CancelReason.LINKED: "system",
    CancelReason.TIMEOUT: "time in force has expired",
}


def encode_message(*event):
    """The OUCH message without its packet."""
    return encode_packet(*event)[SOUP_HEADER_BYTES:]


def test_reject_codes_say_what_happened() -> None:
    """A standard client reacts to the code's meaning: it slows down, waits or gives up."""
    assert {reason: REJECTED[code] for reason, code in OUCH_REJECT_CODE.items()} == WHY_REJECTED


@pytest.mark.parametrize("reason", [r for r in CancelReason if r != CancelReason.SELF_TRADE])
def test_cancel_reasons_say_what_happened(reason: CancelReason) -> None:
    """Self-trade prevention has a message of its own."""
    event = record(EventKind.ORDER_CANCELED, reason=reason)
    message = ouch.decode_outbound(encode_message(event, 0, SYMBOLS, MIDNIGHT_NS))
    assert isinstance(message, m.Canceled)
    assert CANCELED[chr(message.reason)] == WHY_CANCELED[reason]
