"""FIX's tag=value form: splits bytes into messages and fields, and encodes fields.

Called by the FIX gateway, its tests, and all that read a session's messages. Tags are bytes as on
the wire (`b"35"`), so that a refusal can name an invalid one. Promises: invalid bytes are skipped
and counted, and the next valid message is found after them, or after what a wrong length covers; a
data field may hold any byte, since its length gives its end. Raises: ProtocolError for a message
that is too long.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from oms.wire.errors import ProtocolError

SOH: Final = b"\x01"
Field = tuple[bytes, bytes]  # tag and value
Take = Callable[[bytes, int], int]  # takes messages from an offset on; returns where it stopped

# The tag of a length, and the tag of the data field that must follow it.
DATA_FIELDS: Final = {
    b"90": b"91", b"93": b"89", b"95": b"96", b"212": b"213", b"348": b"349", b"350": b"351",
    b"352": b"353", b"354": b"355", b"356": b"357", b"358": b"359", b"360": b"361",
    b"362": b"363", b"364": b"365", b"445": b"446", b"618": b"619", b"621": b"622",
    b"1184": b"1185", b"1277": b"1278", b"1280": b"1281", b"1282": b"1283", b"1397": b"1398",
    b"1401": b"1402", b"1403": b"1404", b"1468": b"1469",
}  # fmt: skip

_BEGIN_BYTES_MAX: Final = 16  # of `8=...`
_LENGTH_DIGITS_MAX: Final = 7
_TRAILER: Final = b"\x0110="
_TRAILER_BYTES: Final = 7  # 10=ddd and its end


class Framer:
    """Cuts a connection's bytes into whole messages with correct length and checksum. Bounds: a
    message of more than `bytes_max` raises ProtocolError, which ends the connection.
    """

    def __init__(self, bytes_max: int) -> None:
        self.garbled = 0  # messages, or stretches of bytes, that were skipped
        self._bytes_max = bytes_max
        self._held = b""

    def receive(self, data: bytes, take: Take | None = None) -> Iterator[bytes]:
        """The messages that are complete now, without those that `take` has processed."""
        data = self._held + data if self._held else data
        at = 0
        try:
            while at < len(data):
                if take is not None:
                    at = take(data, at)
                begin, end = self._next_message(data, at)
                if not end:
                    at = begin
                    return
                at = end
                if begin >= 0:
                    yield data[begin:end]
        finally:
            self._held = data[at:]

    def _next_message(self, data: bytes, at: int) -> tuple[int, int]:
        """(begin, end) of a message; (-1, end): invalid bytes; (begin, 0): not complete yet."""
        if data[at : at + 2] != b"8=":
            return self._look_for_begin(data, at)
        length_at = data.find(SOH, at, at + _BEGIN_BYTES_MAX) + 1
        if length_at == 0:
            is_short = len(data) - at < _BEGIN_BYTES_MAX
            return (at, 0) if is_short else self._skip_invalid(data, at)
        body_at = data.find(SOH, length_at, length_at + _LENGTH_DIGITS_MAX + 3) + 1
        if body_at == 0:
            is_short = len(data) - length_at < _LENGTH_DIGITS_MAX + 3
            return (at, 0) if is_short else self._skip_invalid(data, at)
        digits = data[length_at + 2 : body_at - 1]
        if data[length_at : length_at + 2] != b"9=" or not digits.isdigit():
            return self._skip_invalid(data, at)
        trailer_at = body_at + int(digits)
        end = trailer_at + _TRAILER_BYTES
        if end - at > self._bytes_max:
            raise ProtocolError(at, f"message size {end - at} exceeds {self._bytes_max} bytes")
        if end > len(data):
            return self._wait_for_rest(data, at, body_at)
        if data[trailer_at - 1 : trailer_at + 3] != _TRAILER:
            self.garbled += 1  # its length is wrong: all that it covers is skipped
            return -1, end
        checksum = data[trailer_at + 3 : end - 1]
        if data[end - 1] != 1 or not checksum.isdigit():
            return self._skip_invalid(data, at)
        if sum(data[at:trailer_at]) & 0xFF != int(checksum):
            self.garbled += 1
            return -1, end
        return at, end

    def _look_for_begin(self, data: bytes, at: int) -> tuple[int, int]:
        """Skip bytes between messages, up to the next `8=`."""
        found = data.find(b"8=FIX", at)
        if found < 0:
            found = max(at, len(data) - 4)  # it may be received only in part
        if found == at:
            return at, 0
        self.garbled += 1
        return -1, found

    def _wait_for_rest(self, data: bytes, at: int, body_at: int) -> tuple[int, int]:
        """Wait for more bytes, unless the length is wrong and the next message has begun."""
        end = _trailer_end(data, body_at - 1)
        if end and data.startswith(b"8=FIX", end):
            self.garbled += 1
            return -1, end
        return at, 0

    def _skip_invalid(self, data: bytes, at: int) -> tuple[int, int]:
        """Skip an invalid message, up to its own trailer or the start of another message."""
        end = _trailer_end(data, at)
        begin = data.find(b"8=FIX", at + 1, end or len(data))
        if begin < 0 and not end:
            if len(data) - at > self._bytes_max:
                raise ProtocolError(at, f"no complete message within {self._bytes_max} bytes")
            return at, 0
        self.garbled += 1
        return -1, end if begin < 0 else begin


def _trailer_end(data: bytes, at: int) -> int:
    """The end of the first bytes that look like a trailer; 0: there are none yet."""
    found = data.find(_TRAILER, at)
    return 0 if found < 0 else data.find(SOH, found + 1) + 1


def parse(message: bytes) -> list[Field] | None:
    """All fields of a whole message, in order; None when a part is not a field."""
    fields = []
    for part in message[:-1].split(SOH):
        tag, equals, value = part.partition(b"=")
        if not equals or tag in DATA_FIELDS:
            return _parse_with_data(message)
        fields.append((tag, value))
    return fields


def _parse_with_data(message: bytes) -> list[Field] | None:
    """The same field by field, since data may contain the separator."""
    fields: list[Field] = []
    at, length, data_tag = 0, 0, b""
    while at < len(message):
        equals = message.find(b"=", at)
        if equals < 0:
            return None
        tag = message[at:equals]
        if tag == data_tag:
            end = equals + 1 + length
            if message[end : end + 1] != SOH:
                return None
        else:
            end = message.find(SOH, equals)
        if SOH in tag or end < 0:
            return None
        value = message[equals + 1 : end]
        is_length = value.isdigit() and len(value) <= _LENGTH_DIGITS_MAX
        data_tag = DATA_FIELDS.get(tag, b"") if is_length else b""
        length = int(value) if data_tag else 0
        fields.append((tag, value))
        at = end + 1
    return fields


def encode(begin_string: bytes, fields: Iterable[Field]) -> bytes:
    """A whole message of these fields, with `35` first; adds length and checksum."""
    body = b"".join([b"%b=%b\x01" % field for field in fields])
    message = b"8=%b\x019=%d\x01%b" % (begin_string, len(body), body)
    return b"%b10=%03d\x01" % (message, sum(message) & 0xFF)
