"""Classifies every field of every request, in all versions of FIX.

Called by `screening.py`, and by the tests that compare this table with the dictionaries and with
docs/protocols/fix.md. A field is honored, harmless or rejected. A field that the table lacks is
rejected, so a new field in a dictionary is never ignored by accident. The rows also name requests
that do not define a field, because the dictionary has already rejected such a message.
"""

from collections.abc import Sequence
from enum import Enum, auto
from typing import Final, NamedTuple

from oms.messages.reasons import RejectReason


class Use(Enum):
    """What the gateway does with a field."""

    SESSION = auto()  # The session layer has already checked the field.
    HONORED = auto()  # The field is applied, or compared with the order or the venue.
    HARMLESS = auto()  # The field cannot affect an order, and is ignored.
    # The field causes a rejection that names it, unless it has one of the accepted values.
    REJECTED = auto()


class Rule(NamedTuple):
    """How the gateway treats a field of a request.

    A rejected field is still allowed with the values in `accepted`, which describe what the venue
    does anyway.
    """

    use: Use
    accepted: tuple[bytes, ...] = ()
    reason: RejectReason = RejectReason.NOT_OFFERED


class Row(NamedTuple):
    """A rule, and the message types and tags to which it applies."""

    rule: Rule
    msg_types: str
    tags: Sequence[int]


UNCLASSIFIED: Final = Rule(Use.REJECTED)
_SESSION: Final = Rule(Use.SESSION)
_HONORED: Final = Rule(Use.HONORED)
_HARMLESS: Final = Rule(Use.HARMLESS)

_ORDERS: Final = "D E G"
_CHANGES: Final = "D E G F K q"  # Only these requests can affect an order.
_ALL: Final = f"{_CHANGES} H AF"
_PARTIES: Final = (453, 448, 447, 452, 2376, 802, 523, 803)
_ATTRIBUTES: Final = (2593, 2594, 2595, 1724)
_SECURITY: Final = (55, 48, 22, 461)
_MARKETS: Final = (100, 207, 1301, 128)


def _other_security(tags: Sequence[int], *accepted: bytes) -> list[Row]:
    """Return rules for tags that describe a security other than a common stock.

    Unless their value is in `accepted`, such fields are rejected as an unknown instrument. An
    OrderStatusRequest ignores them.
    """
    rule = Rule(Use.REJECTED, accepted, RejectReason.UNKNOWN_INSTRUMENT)
    return [Row(rule, f"{_CHANGES} AF", tags), Row(_HARMLESS, "H", tags)]


def _not_offered(tags: Sequence[int], *accepted: bytes) -> list[Row]:
    """Return rules for tags that request something that the venue does not offer.

    Unless their value is in `accepted`, such fields are rejected. Status requests ignore them.
    """
    return [Row(Rule(Use.REJECTED, accepted), _CHANGES, tags), Row(_HARMLESS, "H AF", tags)]


HONORED_ROWS: Final = (
    Row(_HONORED, _ALL, (43, 122)),
    Row(_HONORED, _CHANGES, (97,)),
    Row(_HONORED, "K q", (60,)),
    Row(_HONORED, "D E G F H q", (11,)),
    Row(_HONORED, "D E G F q AF", (1, 54, *_SECURITY)),
    Row(_HONORED, _CHANGES, _MARKETS),
    Row(_HONORED, _ORDERS, (38, 40, 44, 99, 211, 1094, 18, 59, 126, 432, 110, 111, 1138)),
    Row(_HONORED, _ORDERS, (15, 120, 47, 528, *_PARTIES, *_ATTRIBUTES)),
    Row(_HONORED, "G F", (41, 37)),
    Row(_HONORED, "G F E K", (66,)),
    Row(_HONORED, "E", (67, 68, 73, 1385)),
    Row(_HONORED, "H", (790,)),
    Row(_HONORED, "q", (530,)),
    Row(_HONORED, "AF", (584, 585)),
)

HARMLESS_ROWS: Final = (
    # The header and the trailer describe the sender, the route and the encoding.
    Row(_HARMLESS, _ALL, (
        50, 57, 89, 93, 115, 116, 129, 142, 143, 144, 145, 212, 213, 347, 369, 370, 627, 628, 629,
        630, 1129, 1156,
    )),
    # These tags are notes, times, and the client's own references.
    Row(_HARMLESS, _ALL, (
        23, 58, 75, 117, 140, 229, 354, 355, 376, 494, 513, 526, 583, 586,
    )),
    # These tags describe the client and how it received the order.
    Row(_HARMLESS, _ALL, (
        21, 76, 77, 109, 114, 204, 377, 480, 481, 529, 581, 582, 660, 1028, 1029, 1030, 1031, 1032,
        768, 769, 770, 771, 1033, 1034, 1035, 1116, 1117, 1118, 1119, 1120, 1121, 1122,
    )),
    # Commissions, allocations and clearing are arranged outside the venue.
    Row(_HARMLESS, _ALL, (
        12, 13, 70, 78, 79, 80, 81, 427, 439, 440, 467, 479, 497, 524, 525, 538, 539, 545, 589, 590,
        591, 635, 661, 736, 804, 805,
    )),
    # These tags describe the instrument without identifying it.
    Row(_HARMLESS, _ALL, (
        106, 107, 255, 348, 349, 350, 351, 470, 471, 472, 543, 965, 969, 970, 971, 1018, 1019, 1050,
        1051, 1052, 1053, 1054, 1146, 1151, 1227,
    )),
    # These tags only qualify another field, which is itself compared or rejected.
    Row(_HARMLESS, _ALL, (
        220, 221, 222, 468, 469, 662, 663, 696, 697, 698, 699, 701, 761, 841, 842, 843, 844, 846,
        1133,
    )),
    Row(_HARMLESS, "F", (38,)),  # A cancel always applies to the entire open quantity.
    # In a cancel or a status request, Parties only identifies the request's sender.
    Row(_HARMLESS, "F K q H AF", _PARTIES),
    Row(_HARMLESS, "H AF", (97,)),
    Row(_HARMLESS, "D E G F H AF", (60,)),
    Row(_HARMLESS, "H", (1, 37, 54, *_SECURITY)),
    Row(_HARMLESS, "H AF", _MARKETS),
)  # fmt: skip

REJECTED_ROWS: Final = (
    *_other_security((167,), b"CS"),
    *_other_security((231,), b"1"),
    *_other_security((460,), b"5"),
    *_other_security((454, 711, 864, 1435, 1483), b"0"),
    *_other_security((
        65, 200, 201, 202, 203, 205, 206, 223, 224, 225, 226, 227, 228, 239, 240, 455, 456, 541,
        667, 691, 762, 865, 866, 867, 868, 873, 874, 875, 876, 947, 966, 967, 968, 996, 997, 1049,
        1079, 1145, 1147, 1184, 1185, 1186, *range(1191, 1201), 1242, 1244, 1439, 1449, 1450, 1451,
        1452, 1457, 1458, 1478, 1479, 1480, 1482, *range(1484, 1497),
    )),
    *_not_offered((63, 232, 386, 775, 835, 836, 837, 854, 957, 1461), b"0"),
    *_not_offered((433, 544, 840, 1084), b"1"),
    *_not_offered((423, 838, 1083), b"2"),
    *_not_offered((394,), b"3"),
    *_not_offered((1092,), b"0", b"1"),
    *_not_offered((121,), b"N"),
    *_not_offered((893, 1091), b"Y"),
    # These tags request encryption, another settlement or trading session, or an amount instead of
    # a quantity.
    *_not_offered((90, 91, 64, 152, 160, 168, 192, 193, 336, 516, 625, 640, 1300)),
    # These tags belong to bonds and loans.
    *_not_offered((218, 233, 234, 235, 236, 788, 898, *range(913, 920))),
    # These tags request a strategy, discretion, another kind of display or peg, or a trigger.
    *_not_offered((
        210, 388, 389, 847, 848, 849, 958, 959, 960, 1080, 1081, 1082, *range(1085, 1091),
        *range(1096, 1115),
    )),
    # These tags belong to program trading, or select orders by party.
    *_not_offered((69, 352, 353, 390, 391, 401, 414, 415, 765, 766, 767, 1462, 1463, 1464)),
    # These tags describe an underlying instrument.
    *_not_offered((
        *range(241, 248), 256, *range(305, 314), 315, 316, 317, 318, 362, 363, 364, 365, 435, 436,
        457, 458, 459, 462, 463, 542, 592, 593, 594, 595, 763, 810, 877, 878, 879, *range(882, 890),
        941, 972, 973, 974, 975, 998, 1000, 1038, 1039, 1044, 1045, 1046, *range(1058, 1065), 1213,
        1419, 1423, 1424, 1425, 1437, 1441, 1453, 1454, 1455, 1456, 1459, 1460, 1481,
    )),
)  # fmt: skip

ROWS: Final = (
    Row(_SESSION, _ALL, (8, 9, 10, 34, 35, 49, 52, 56, 1128)),
    *HONORED_ROWS,
    *HARMLESS_ROWS,
    *REJECTED_ROWS,
)

RULES: Final[dict[bytes, dict[bytes, Rule]]] = {  # The keys are a MsgType (35) and a tag.
    msg_type.encode(): {
        b"%d" % tag: row.rule
        for row in ROWS
        if msg_type in row.msg_types.split()
        for tag in row.tags
    }
    for msg_type in _ALL.split()
}
