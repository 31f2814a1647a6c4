"""The OUCH 5.0 appendage: optional fields as tag, length, value at the end of a message.

Called by the users of `ouch.py` on both sides. Pure. The values of unknown and private (128 and
above) tags stay raw bytes, so an appendage that was read is written again byte for byte.

Source: OUCH 5.0, appendage table. A length counts its tag, not itself.
"""

import struct
from enum import IntEnum, unique
from typing import Final, NamedTuple

from oms.wire.errors import ProtocolError

APPENDAGE_BYTES_MAX: Final = 0xFFFF


@unique
class Tag(IntEnum):
    """Known optional fields. 8, 19, 20 and 21 are not assigned."""

    SECONDARY_ORD_REF_NUM = 1
    FIRM = 2
    MIN_QTY = 3
    CUSTOMER_TYPE = 4
    MAX_FLOOR = 5
    PRICE_TYPE = 6
    PEG_OFFSET = 7
    DISCRETION_PRICE = 9
    DISCRETION_PRICE_TYPE = 10
    DISCRETION_PEG_OFFSET = 11
    POST_ONLY = 12
    RANDOM_RESERVES = 13
    ROUTE = 14
    EXPIRE_TIME = 15
    TRADE_NOW = 16
    HANDLE_INST = 17
    BBO_WEIGHT_INDICATOR = 18
    DISPLAY_QUANTITY = 22
    DISPLAY_PRICE = 23
    GROUP_ID = 24
    SHARES_LOCATED = 25
    LOCATE_BROKER = 26
    SIDE = 27
    USER_REF_IDX = 28
    AIQ_STRATEGY = 29
    AIQ_GROUP_ID = 30
    STOP_PRICE = 200  # private
    STOP_TRIGGER = 201  # private
    STOP_TRAIL = 202  # private
    EXECUTED_QUANTITY = 203  # private
    VENUE_REASON = 204  # private
    REJECT_CODE = 205  # private
    REJECTED_USER_REF_NUM = 206  # private
    LINK_PLACE = 207  # private
    LINK_SIZE = 208  # private
    LINK_OPTIONS = 209  # private
    LINK_ID = 210  # private
    DORMANT = 211  # private
    REJECT_REASON = 212  # private
    REJECT_NEEDED = 213  # private
    REJECT_HAD = 214  # private
    REJECT_LIMIT = 215  # private
    CROSS_TYPE = 216  # private
    KEEP_STOP = 217  # private
    STOP_TRAIL_RATIO = 218  # private
    KEEP_ORDER = 219  # private
    UNCHANGED = 220  # private
    CORPORATE_ACTION = 221  # private


class Option(NamedTuple):
    """One optional field. The value is bytes for text and unknown tags, else a number."""

    tag: int
    value: int | bytes


_FORMATS: Final[dict[str, tuple[Tag, ...]]] = {  # all others have one byte
    "Q": (
        Tag.SECONDARY_ORD_REF_NUM, Tag.DISCRETION_PRICE, Tag.DISPLAY_PRICE, Tag.STOP_PRICE,
        Tag.LINK_ID,
    ),
    "q": (Tag.REJECT_NEEDED, Tag.REJECT_HAD, Tag.REJECT_LIMIT),
    "I": (
        Tag.MIN_QTY, Tag.MAX_FLOOR, Tag.RANDOM_RESERVES, Tag.EXPIRE_TIME, Tag.DISPLAY_QUANTITY,
        Tag.STOP_TRAIL, Tag.EXECUTED_QUANTITY, Tag.REJECTED_USER_REF_NUM, Tag.STOP_TRAIL_RATIO,
    ),
    "i": (Tag.PEG_OFFSET, Tag.DISCRETION_PEG_OFFSET),
    "H": (Tag.GROUP_ID, Tag.REJECT_CODE),
    "4s": (Tag.FIRM, Tag.ROUTE, Tag.LOCATE_BROKER),
    "2s": (Tag.AIQ_GROUP_ID,),
}  # fmt: skip
_VALUES: Final = {int(tag): struct.Struct("B") for tag in Tag} | {
    int(tag): struct.Struct(">" + form) for form, tags in _FORMATS.items() for tag in tags
}
_TEXT_TAGS: Final = frozenset(_FORMATS["4s"] + _FORMATS["2s"])


def parse_appendage(data: bytes) -> list[Option]:
    """The fields of an appendage (without its length), in the order of the wire.

    Raises: ProtocolError when a field runs past the end, a known tag has a wrong size, or a tag is
    repeated; the offset counts from the start of the appendage.
    """
    options: list[Option] = []
    seen: set[int] = set()
    start = 0
    size = len(data)
    while start < size:
        length = data[start]
        end = start + 1 + length
        if length == 0 or end > size:
            reason = f"invalid optional field length {length}, with {size - start - 1} bytes left"
            raise ProtocolError(start, reason)
        tag = data[start + 1]
        if tag in seen:
            raise ProtocolError(start, f"optional field {tag} appears twice")
        seen.add(tag)
        options.append(Option(tag, _unpacked(tag, data[start + 2 : end], start)))
        start = end
    return options


def numbers_of(appendage: bytes | None) -> dict[int, int]:
    """The numeric fields of an appendage, by tag. Raises: ProtocolError."""
    options = parse_appendage(appendage) if appendage else ()
    return {tag: value for tag, value in options if isinstance(value, int)}


def build_appendage(options: list[Option]) -> bytes:
    """The bytes of these fields, without the appendage's length. Raises: ValueError."""
    parts: list[bytes] = []
    for tag, value in options:
        body = _packed(tag, value)
        parts.append(bytes((1 + len(body), tag)) + body)
    data = b"".join(parts)
    if len(data) > APPENDAGE_BYTES_MAX:
        raise ValueError(
            f"appendage of {len(data)} bytes exceeds the maximum of {APPENDAGE_BYTES_MAX}"
        )
    return data


def _unpacked(tag: int, data: bytes, offset: int) -> int | bytes:
    layout = _VALUES.get(tag)
    if layout is None:
        return data
    if len(data) != layout.size:
        reason = f"optional field {tag} has {len(data)} bytes, expected {layout.size}"
        raise ProtocolError(offset, reason)
    value: int | bytes = layout.unpack(data)[0]
    return value.rstrip(b" ") if isinstance(value, bytes) else value


def _packed(tag: int, value: int | bytes) -> bytes:
    layout = _VALUES.get(tag)
    if isinstance(value, bytes):
        if layout is None:
            return value
        if tag not in _TEXT_TAGS or len(value) > layout.size:
            raise ValueError(f"{value!r} does not fit optional field {tag}")
        return value.ljust(layout.size)
    if layout is None or tag in _TEXT_TAGS:
        raise ValueError(f"optional field {tag} requires bytes, not {value}")
    try:
        return layout.pack(value)
    except struct.error as error:
        raise ValueError(f"{value} does not fit optional field {tag}") from error
