"""Packs a session-level Reject (35=3) for the log, which has room for a tag and 64 bytes of text.

Called by the FIX session and by `reports.py`, which writes the message. Pure. A client that routes
messages for others needs the Reject to take the same way back. So the text begins with the route,
an SOH after each field; the explanation follows if it fits, and is otherwise found by the reason.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.fix.dictionary import TEXTS, Fault
from oms.gateways.fix.translate import TEXT_BYTES_MAX
from oms.wire.fix import SOH, Field

NO_TAG: Final = 0  # 371 is left out

_ZERO: Final = 0x8000_0000  # stands for the tag 0
_NEGATIVE: Final = 1 << 32
_TAG_MAX: Final = _ZERO - 1
_TURNED: Final = (
    (b"115", b"128"), (b"116", b"129"), (b"144", b"145"),
    (b"128", b"115"), (b"129", b"116"), (b"145", b"144"),
)  # fmt: skip


def pack_reject(fault: Fault, message: Mapping[bytes, bytes]) -> tuple[int, bytes]:
    """`ref_tag` and `text` of the SESSION_MESSAGE that refuses a message."""
    route = b"".join(b"%b=%b\x01" % (to, message[tag]) for tag, to in _TURNED if message.get(tag))
    if len(route) > TEXT_BYTES_MAX:
        route = b""
    text = fault.text.encode()
    if len(route) + len(text) > TEXT_BYTES_MAX:
        text = b""
    return _pack_tag(fault.tag), route + text


def _pack_tag(tag: bytes) -> int:
    digits = tag[1:] if tag[:1] == b"-" else tag
    if not digits.isdigit() or len(digits) > 10 or int(digits) > _TAG_MAX:
        return NO_TAG  # no number, or too large for the log
    return int(tag) % _NEGATIVE or _ZERO


def read_tag(ref_tag: int) -> int:
    """FIX 371, for a `ref_tag` other than NO_TAG."""
    if ref_tag == _ZERO:
        return 0
    return ref_tag if ref_tag < _ZERO else ref_tag - _NEGATIVE


def unpack_text(text: bytes, reason: int) -> tuple[list[Field], bytes]:
    """The route back as fields of the header, and FIX 58."""
    *route, explanation = text.split(SOH)
    fields = [(tag, value) for tag, _, value in (field.partition(b"=") for field in route)]
    return fields, explanation or TEXTS.get(reason, "").encode()
