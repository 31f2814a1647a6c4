"""Reads and completes raw FIX messages for the script player, without the product's FIX codec."""

import re
import time
from collections.abc import Mapping
from typing import Final

SOH: Final = b"\x01"
ADMIN_TYPES: Final = {b"0", b"1", b"2", b"3", b"4", b"5", b"A"}
HEARTBEAT: Final = b"0"
TEST_REQUEST: Final = b"1"
EXECUTION_REPORT: Final = b"8"
LOGON: Final = b"A"
BUSINESS_REJECT: Final = b"j"
COMP_ID_TAGS: Final = (49, 56, 115, 128)
TIME_PLACEHOLDER: Final = re.compile(rb"<TIME([+-]\d+)?>")
VARIABLE: Final = re.compile(rb"<\$(\w+)>")


def split_fields(message: bytes) -> list[tuple[bytes, bytes]]:
    """Return the tag and value of each field. A field without `=` has an empty value."""
    parts = [piece.partition(b"=") for piece in message.split(SOH) if piece]
    return [(tag, value) for tag, _, value in parts]


def field(message: bytes, tag: int) -> bytes | None:
    """Return the first value of a tag, or None if the message lacks the tag."""
    found = re.search(rb"(?:^|\x01)%d=([^\x01]*)" % tag, message)
    return found[1] if found else None


def message_type(message: bytes) -> bytes:
    return field(message, 35) or b""


def is_plain_heartbeat(message: bytes) -> bool:
    """Return whether the message is a Heartbeat that does not respond to a TestRequest."""
    return message_type(message) == HEARTBEAT and field(message, 112) is None


def checksum(data: bytes) -> bytes:
    return b"%03d" % (sum(data) & 0xFF)


def readable(message: bytes | None) -> str:
    return "" if message is None else message.replace(SOH, b"|").decode("latin-1")


def complete(message: bytes) -> bytes:
    """Add BodyLength and CheckSum where the script omits them."""
    if not message.startswith(b"8="):
        return message
    begin_string, _, body = message.partition(SOH)
    trailer = b""
    trailer_at = (SOH + body).rfind(SOH + b"10=")
    if trailer_at >= 0:
        body, trailer = body[:trailer_at], body[trailer_at:]
    if field(body, 9) is None:
        body = b"9=%d" % len(body) + SOH + body
    summed = begin_string + SOH + body
    return summed + (trailer or b"10=" + checksum(summed) + SOH)


def fill_in_times(message: bytes, now_s: float) -> bytes:
    """Replace <TIME>, <TIME+n> and <TIME-n> with UTC timestamps."""

    def timestamp(placeholder: re.Match[bytes]) -> bytes:
        moment = time.gmtime(now_s + int(placeholder[1] or 0))
        return time.strftime("%Y%m%d-%H:%M:%S", moment).encode()

    return TIME_PLACEHOLDER.sub(timestamp, message)


def replace_test_request_id(message: bytes, old: bytes, new: bytes) -> bytes:
    return message.replace(SOH + b"112=" + old + SOH, SOH + b"112=" + new + SOH)


def rename_comp_ids(message: bytes, names: Mapping[bytes, bytes]) -> bytes:
    """Replace CompIDs. An explicit BodyLength is adjusted, so a deliberate error is preserved."""
    pieces = []
    for piece in message.split(SOH):
        tag, equals, value = piece.partition(b"=")
        is_comp_id = equals and tag.isdigit() and int(tag) in COMP_ID_TAGS
        pieces.append(tag + b"=" + names[value] if is_comp_id and value in names else piece)
    renamed = SOH.join(pieces)
    growth = len(renamed) - len(message)
    if not growth:
        return renamed
    return re.sub(
        rb"((?:^|\x01)9=)(\d+)",
        lambda length: length[1] + b"%d" % (int(length[2]) + growth),
        renamed,
        count=1,
    )
