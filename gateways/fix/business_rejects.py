"""Packs a BusinessMessageReject (35=j) for the log, which has room for 64 bytes of text.

Called by `conversation.py`, and by `reports.py`, which writes the message. Pure. The text begins
with the identifier of the rejected message and an SOH. A frequent explanation is stored as one
byte, so that it leaves room for a long identifier.
"""

from collections.abc import Mapping
from typing import Final, NamedTuple

from oms.gateways.fix.translate import TEXT_BYTES_MAX
from oms.wire.fix import SOH

OTHER: Final = 0  # This and the next four are values of BusinessRejectReason (380).
UNKNOWN_ID: Final = 1
NOT_SUPPORTED: Final = 3
FIELD_MISSING: Final = 5
NOT_AUTHORIZED: Final = 6


class Declined(NamedTuple):
    """The BusinessRejectReason (380) and Text (58) of a BusinessMessageReject."""

    reason: int
    text: str


UNSUPPORTED_TYPE: Final = Declined(NOT_SUPPORTED, "unsupported message type")
OF_THE_VENUE: Final = Declined(NOT_SUPPORTED, "this message type is sent only by the venue")
OF_MARKET_DATA: Final = Declined(
    NOT_SUPPORTED, "market data is served by the FIX market data gateway (fix-md)"
)
OF_DROP_COPY: Final = Declined(NOT_AUTHORIZED, "a drop copy session cannot send requests")
NO_OPEN_LIST: Final = Declined(UNKNOWN_ID, "this session has no open list with this ListID (66)")
NEEDS_ORIG_CL_ORD_ID: Final = Declined(
    FIELD_MISSING, "OrigClOrdID (41) is required; OrderID (37) is not sufficient"
)
NEEDS_CL_ORD_ID: Final = Declined(
    FIELD_MISSING, "ClOrdID (11) is required; OrderID (37) is not sufficient"
)
# The log stores these one-byte codes in place of the texts, so a released text must never change.
_TEXTS: Final = {
    b"\x02": UNSUPPORTED_TYPE.text.encode(),
    b"\x03": OF_THE_VENUE.text.encode(),
    b"\x04": OF_DROP_COPY.text.encode(),
    b"\x05": NO_OPEN_LIST.text.encode(),
    b"\x06": NEEDS_ORIG_CL_ORD_ID.text.encode(),
    b"\x07": NEEDS_CL_ORD_ID.text.encode(),
    b"\x08": OF_MARKET_DATA.text.encode(),
}
_CODES: Final = {text: code for code, text in _TEXTS.items()}

# Each key is the tag that identifies a message, and the value lists the message types that use that
# tag. If a type has several tags, the first one that the message contains is used. An
# ExecutionReport is left out, because QuickFIX's acceptance script 2r expects no
# BusinessRejectRefID (379) for it.
_IDENTIFIED: Final = {
    790: "H", 11: "D F G H q r 9 AB AC CA BZ", 17: "Q BN", 66: "E K L M N m", 2: "7", 23: "6",
    70: "J P BM", 117: "S Z b i AI", 131: "R AG", 148: "B", 164: "C", 262: "V W X Y",
    320: "c v x z", 322: "d w y AA", 324: "e f", 335: "g h BI BJ", 390: "l", 391: "k", 513: "o p",
    548: "s t u", 568: "AD AQ", 571: "AE AR", 584: "AF", 644: "AH", 649: "a", 664: "AK AU",
    693: "AJ", 710: "AL AN", 721: "AM AO AP BL", 755: "AS AT", 777: "T", 791: "AV", 833: "AW",
    859: "BH", 894: "AX", 902: "AY", 904: "AZ", 908: "BA", 909: "BB BG", 923: "BE BF", 932: "BD",
    933: "BC", 964: "BK BP", 1346: "BW", 1353: "BX", 1356: "BY", 1393: "BT", 1394: "BU BV",
}  # fmt: skip
_ID_TAGS: Final = {
    msg_type.encode(): [b"%d" % tag for tag, of in _IDENTIFIED.items() if msg_type in of.split()]
    for msg_types in _IDENTIFIED.values()
    for msg_type in msg_types.split()
}


def pack_business_reject(text: bytes, message: Mapping[bytes, bytes]) -> bytes:
    """Return the rejected message's identifier and `text`, packed for storage in the log.

    The identifier is left out if it does not fit.
    """
    ref_id = ref_id_of(message)
    packed = ref_id + SOH + _CODES.get(text, text)
    return packed if ref_id and len(packed) <= TEXT_BYTES_MAX else text


def ref_id_of(message: Mapping[bytes, bytes]) -> bytes:
    """BusinessRejectRefID (379) for a rejected message, or b"" if it has no identifier."""
    return next(filter(None, map(message.get, _ID_TAGS.get(message[b"35"], ()))), b"")


def unpack_business_reject(packed: bytes) -> tuple[bytes, bytes]:
    """Return BusinessRejectRefID (379), which may be empty, and Text (58)."""
    ref_id, _, text = packed.rpartition(SOH)
    return ref_id, _TEXTS.get(text, text)
