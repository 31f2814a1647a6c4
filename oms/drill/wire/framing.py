"""Cuts one direction of an HTTP connection into messages, event chunks and WebSocket frames.

The gateways' parsers do not report where a message ends, which the tap needs in order to hold or
drop exactly its bytes. The raw bytes of the frames, joined, are the stream. After bytes that are
not understood, or a message above the size limit, the rest of the stream passes through unread.
"""

import re
from collections.abc import Callable, Generator, Iterator, Mapping
from itertools import cycle
from typing import Final, NamedTuple, TypeVar

MESSAGE_BYTES_MAX: Final = 16 << 20
_LINE_BYTES_MAX: Final = 1 << 16
_START_LINE: Final = re.compile(rb"([A-Z]+ [!-~]+ HTTP/1\.[01]|HTTP/1\.[01] \d{3}( .*)?)\r\n")
_PARTIAL_START: Final = re.compile(rb"[A-Z][ -~]*\r?")
_EXTENDED_LENGTH_BYTES: Final = {126: 2, 127: 8}
_WHOLE_DATA_FRAMES: Final = (0x81, 0x82)
_T = TypeVar("_T")


class Frame(NamedTuple):
    """Bytes that belong together. Only an HTTP message has a start line."""

    raw: bytes
    body: bytes = b""
    start_line: str = ""
    headers: Mapping[str, str] = {}


def text_frame(body: bytes) -> bytes:
    """Return a WebSocket frame as a server sends it. The body is shorter than 64 KiB."""
    if len(body) < min(_EXTENDED_LENGTH_BYTES):
        return bytes([0x81, len(body)]) + body
    return bytes([0x81, 126]) + len(body).to_bytes(2) + body


def unmasked_body(frame: bytes) -> bytes:
    """Return the body of a WebSocket frame that a server has sent."""
    return frame[2 + _EXTENDED_LENGTH_BYTES.get(frame[1], 0) :]


_Reading = Generator[Frame | None, None, _T]  # It yields None while it needs more bytes.


class Framer:
    """`is_websocket` and `lacks_body` tell what only the other direction can know."""

    def __init__(self, *, is_websocket: Callable[[], bool], lacks_body: Callable[[], bool]) -> None:
        self._is_websocket, self._lacks_body = is_websocket, lacks_body
        self._buffer = bytearray()
        self._at = 0
        self._frames = self._read()

    def add(self, data: bytes) -> Iterator[Frame]:
        """Yield the frames that are complete now."""
        self._buffer += data
        while (frame := next(self._frames)) is not None:
            yield frame

    def rest(self) -> bytes:
        """Remove and return the bytes that belong to no complete frame."""
        self._at = len(self._buffer)
        return self._cut()

    def _read(self) -> _Reading[None]:
        try:
            while True:
                if not self._buffer:
                    yield None
                elif self._is_websocket():
                    yield from self._websocket_frame()
                else:
                    yield from self._http_message()
        except ValueError:
            while True:
                yield Frame(self.rest()) if self._buffer else None

    def _http_message(self) -> _Reading[None]:
        while len(self._buffer) < _LINE_BYTES_MAX and _PARTIAL_START.fullmatch(self._buffer):
            yield None
        if not _START_LINE.match(self._buffer):
            raise ValueError("the bytes are not HTTP")
        start_line = yield from self._line()
        headers = {}
        while line := (yield from self._line()):
            name, _, value = line.lower().partition(":")
            headers[name] = value.strip()
        if headers.get("expect") == "100-continue":  # The body waits for the venue's response.
            yield Frame(self._cut())
        body = bytearray()
        if self._lacks_body():
            pass
        elif "chunked" not in headers.get("transfer-encoding", ""):
            body += yield from self._take(int(headers.get("content-length", 0)))
        elif headers.get("content-type", "").startswith("text/event-stream"):
            yield Frame(self._cut(), b"", start_line, headers)
            while chunk := (yield from self._chunk()):
                yield Frame(self._cut(), chunk)
            start_line = ""
        else:
            while chunk := (yield from self._chunk()):
                body += chunk
        yield Frame(self._cut(), bytes(body), start_line, headers)

    def _chunk(self) -> _Reading[bytes]:
        size = yield from self._line()
        chunk = yield from self._take(int(size.partition(";")[0], 16))
        while (yield from self._line()):  # Trailers can follow the last chunk.
            pass
        return chunk

    def _websocket_frame(self) -> _Reading[None]:
        first, second = yield from self._take(2)
        length = second & 0x7F
        if length in _EXTENDED_LENGTH_BYTES:
            length = int.from_bytes((yield from self._take(_EXTENDED_LENGTH_BYTES[length])))
        mask = yield from self._take(4 if second & 0x80 else 0)
        body = yield from self._take(length)
        if mask:
            body = bytes(byte ^ key for byte, key in zip(body, cycle(mask)))
        yield Frame(self._cut(), body if first in _WHOLE_DATA_FRAMES else b"")

    def _line(self) -> _Reading[str]:
        while (end := self._buffer.find(b"\n", self._at)) < 0:
            if len(self._buffer) - self._at > _LINE_BYTES_MAX:
                raise ValueError("the line is too long")
            yield None
        line = yield from self._take(end + 1 - self._at)
        return line.decode("latin-1").strip()

    def _take(self, count: int) -> _Reading[bytes]:
        end = self._at + count
        if count < 0 or end > MESSAGE_BYTES_MAX:
            raise ValueError("the length is invalid")
        while len(self._buffer) < end:
            yield None
        taken, self._at = bytes(self._buffer[self._at : end]), end
        return taken

    def _cut(self) -> bytes:
        raw = bytes(self._buffer[: self._at])
        del self._buffer[: self._at]
        self._at = 0
        return raw
