"""Writes and reads the FIX fields that describe who is behind an order, in the order's echo text.

Called by the FIX gateway and by the reporting database. Pure. The fields are the Parties group and
the order attributes of MiFID II, as `tag=value` with SOH between them. From rule version 15 on, a
text that would be too long has one control character in place of each such `tag=`. The log stores
these characters, so none may ever change.
"""

from typing import Final

from oms.messages.signed import ECHO_BYTES_MAX

_SEPARATOR: Final = b"\x01"
_MARKS: Final = {
    b"453": b"\x10", b"448": b"\x11", b"447": b"\x12", b"452": b"\x13", b"2376": b"\x14",
    b"802": b"\x15", b"523": b"\x16", b"803": b"\x17", b"2593": b"\x18", b"2594": b"\x19",
    b"2595": b"\x1a", b"1724": b"\x1b",
}  # fmt: skip
_TAGS: Final = {mark: tag for tag, mark in _MARKS.items()}
PARTY_TAGS: Final = frozenset(_MARKS)


def read_parties(text: bytes) -> list[tuple[bytes, bytes]]:
    """Return the tags and values of the parties in an echo text, which can have other fields."""
    fields = []
    for part in text.split(_SEPARATOR):
        tag, _, value = part.partition(b"=")
        if part[:1] in _TAGS:
            fields.append((_TAGS[part[:1]], part[1:]))
        elif tag in PARTY_TAGS:
            fields.append((tag, value))
    return fields


def shortened(text: bytes) -> bytes:
    """Return an echo text unchanged if it fits into the log, and otherwise in its short form."""
    if len(text) <= ECHO_BYTES_MAX:
        return text
    parts = []
    for part in text.split(_SEPARATOR):
        tag, _, value = part.partition(b"=")
        parts.append(_MARKS[tag] + value if tag in _MARKS else part)
    return _SEPARATOR.join(parts)
