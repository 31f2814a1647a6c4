"""Cuts a FIX byte stream into messages for a log, and masks the secrets in them.

Called by the wire log. Pure. Unlike `Framer`, the splitter skips nothing: its pieces, joined, are
the stream. Promises: masking keeps a piece's length; in a garbled message, anything that may be a
secret is masked, even if that hides other fields too.
"""

import re
from collections.abc import Iterator
from typing import Final

from oms.wire.fix import DATA_FIELDS, SOH, parse

# These tags are Signature, SecureData, RawData, Password, NewPassword, EncryptedPassword and
# EncryptedNewPassword.
SECRET_TAGS: Final = frozenset((b"89", b"91", b"96", b"554", b"925", b"1402", b"1404"))
HELD_BYTES_MAX: Final = 1 << 16  # At most this many bytes of an incomplete message are buffered.

_LENGTH_TAGS: Final = {data: length for length, data in DATA_FIELDS.items()}
_BEGIN: Final = b"8=FIX"
_HEAD: Final = re.compile(rb"8=[^\x01]{0,16}\x019=([0-9]{1,7})\x01")
_TRAILER: Final = re.compile(rb"\x0110=([^\x01]{0,8})\x01")
_TRAILER_BYTES: Final = len(b"\x0110=000\x01")
_END: Final = re.compile(rb"\x0110=[^\x01]{0,8}\x01|\x01(?=8=FIX)")
_END_BEFORE_NEXT: Final = re.compile(rb"\x01(?=8=FIX)")
_SECRET: Final = re.compile(rb"(%b) *=" % b"|".join(sorted(SECRET_TAGS)))
_OTHER_TAG: Final = re.compile(rb"[\x01|][1-9][0-9]*\Z")
_NEXT_FIELD: Final = re.compile(rb"\x01(?=[0-9]+=|\Z)")
_TAG_DIGITS_MAX: Final = 10
# The message types Logon and UserRequest can contain passwords.
_WITH_PASSWORDS: Final = (b"A", b"BE")


class Splitter:
    """Cuts one direction of a connection into messages and the bytes between them."""

    def __init__(self) -> None:
        self._held = b""

    def add(self, data: bytes) -> list[bytes]:
        """Add received or sent bytes, and return the pieces of the stream that are now complete."""
        data, at, pieces = self._held + data, 0, []
        while end := _end_of_piece(data, at):
            pieces.append(data[at:end])
            at = end
        self._held = data[at:]
        return pieces + self.rest() if len(self._held) > HELD_BYTES_MAX else pieces

    def rest(self) -> list[bytes]:
        """Return the incomplete piece at the end of the stream, if there is one."""
        held, self._held = self._held, b""
        return [held] if held else []


def _end_of_piece(data: bytes, at: int) -> int:
    """Return the end of the piece that begins at `at`, or 0 if more bytes are needed."""
    if not data.startswith(b"8=", at):
        return max(data.find(_BEGIN, at), 0)
    ends = _END
    if head := _HEAD.match(data, at):
        trailer_at = head.end() + int(head[1]) - 1
        if trailer := _TRAILER.match(data, trailer_at):
            return trailer.end()
        # The message is not complete yet, so what looks like a trailer may be part of a data field.
        # Only the start of the next message can end it.
        if len(data) < trailer_at + _TRAILER_BYTES:
            ends = _END_BEFORE_NEXT
    found = ends.search(data, at)
    return 0 if found is None else found.end()


def is_intact(piece: bytes) -> bool:
    """Whether a piece is a message with the right BodyLength and CheckSum, made of fields."""
    head = _HEAD.match(piece)
    if head is None:
        return False
    trailer_at = head.end() + int(head[1])
    trailer = b"\x0110=%03d\x01" % (sum(piece[:trailer_at]) & 0xFF)
    return piece[trailer_at - 1 :] == trailer and parse(piece) is not None


def masked(piece: bytes) -> bytes:
    """Replace each byte of a secret by `*`, and also the CheckSum, which depends on the secret."""
    if _SECRET.search(piece) is None:
        return piece
    fields = parse(piece) if is_intact(piece) else None
    is_exact = fields is not None and dict(fields).get(b"35") not in _WITH_PASSWORDS
    spans = [*_secret_fields(fields or []), *(() if is_exact else _possible_secrets(piece))]
    if spans:
        spans += [trailer.span(1) for trailer in _TRAILER.finditer(piece)]
    result = bytearray(piece)
    for begin, end in spans:
        result[begin:end] = b"*" * (end - begin)
    return bytes(result)


def _secret_fields(fields: list[tuple[bytes, bytes]]) -> Iterator[tuple[int, int]]:
    at = 0
    for tag, value in fields:
        at += len(tag) + 1
        if tag.strip().lstrip(b"0") in SECRET_TAGS:
            yield at, at + len(value)
        at += len(value) + len(SOH)


def _possible_secrets(piece: bytes) -> Iterator[tuple[int, int]]:
    """Find secrets without relying on separators, any of which may be wrong, missing or extra."""
    for found in _SECRET.finditer(piece):
        if _OTHER_TAG.search(piece, max(found.start() - _TAG_DIGITS_MAX, 0), found.start()):
            continue  # The digits are the end of a longer tag, such as 789.
        begin = found.end()
        following = _NEXT_FIELD.search(piece, begin + _stated_length(piece, found[1], begin))
        yield begin, len(piece) if following is None else following.start()


def _stated_length(piece: bytes, tag: bytes, before: int) -> int:
    """Return the length that the message gives for a data field, or 0."""
    if tag not in _LENGTH_TAGS:
        return 0
    lengths = re.findall(rb"\x01%b=([0-9]{1,7})" % _LENGTH_TAGS[tag], piece[:before])
    return int(lengths[-1]) if lengths else 0
