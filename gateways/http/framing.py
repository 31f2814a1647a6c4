"""Divides the bytes of an HTTP connection into heads and bodies, and enforces their size limits.

`protocol.py` calls it, and it does no IO. Only this module decides where a request ends. Its
results, including its errors, do not depend on how the bytes were divided when they arrived.
"""

import re
from typing import Final

import httptools

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.http.request_head import CHUNKED, feed, malformed

BODY_BYTES_MAX: Final = 64 << 10
# This includes empty lines before the request, the request line, chunks' size lines and trailers.
HEADER_BYTES_MAX: Final = 16 << 10
_LINE_END: Final = b"\r\n"
_HEAD_END: Final = b"\r\n\r\n"
# RFC 9112, section 7.1, has the grammar. A quoted string must end on its own line.
_TOKEN: Final = rb"[-!#$%&'*+.^_`|~0-9A-Za-z]+"
_QUOTED: Final = rb'"(?:[\t !#-\[\]-~\x80-\xff]|\\[\t -~\x80-\xff])*"'
_SIZE_LINE: Final = re.compile(
    rb"([0-9A-Fa-f]+)(?:;%s(?:=(?:%s|%s))?)*\r\n" % (_TOKEN, _TOKEN, _QUOTED)
)
_TRAILER: Final = re.compile(rb"%s:[\t -~\x80-\xff]*\r\n" % _TOKEN)


class Framer:
    """The caller appends to `unread`, and takes a head and a body in turn.

    Both methods return None if more bytes are needed. After a Refusal, the framer must not be used.
    """

    def __init__(self) -> None:
        self.unread = b""
        self._allowance = HEADER_BYTES_MAX  # The current request may still use this many bytes.
        self._checker: httptools.HttpRequestParser | None = None  # It reads an incomplete head.
        self._checked_bytes = 0
        self._chunks: _Chunks | None = None

    def take_head(self) -> bytes | None:
        """Return the next head with its final empty line. Raises: Refusal."""
        unread = self.unread.lstrip(_LINE_END)
        self._allowance -= len(self.unread) - len(unread)
        end = unread.find(_HEAD_END) + len(_HEAD_END)
        if not len(_HEAD_END) <= end <= self._allowance:
            self.unread = unread
            self._check_incomplete_head()
            return None
        self._allowance -= end
        self._checker = None
        self.unread = unread[end:]
        return unread[:end]

    def _check_incomplete_head(self) -> None:
        """Reject another protocol at once, because its client would never complete a head."""
        if self._checker is None:
            self._checker, self._checked_bytes = httptools.HttpRequestParser(None), 0
        feed(self._checker, self.unread[self._checked_bytes : max(self._allowance, 0)])
        self._checked_bytes = len(self.unread)
        if len(self.unread) >= self._allowance:
            raise _headers_too_large("the request line and headers")

    def take_body(self, length: int) -> bytes | None:
        """Return the body of the latest head. `length` can be CHUNKED. Raises: Refusal."""
        if length == CHUNKED:
            chunks = self._chunks = self._chunks or _Chunks(self._allowance)
            self.unread = self.unread[chunks.read(self.unread) :]
            if not chunks.is_complete:
                return None
            body, self._chunks = bytes(chunks.body), None
        elif length > BODY_BYTES_MAX:
            raise _body_too_large()
        elif len(self.unread) < length:
            return None
        else:
            body, self.unread = self.unread[:length], self.unread[length:]
        self._allowance = HEADER_BYTES_MAX
        return body


class _Chunks:
    """Decodes one chunked body. Trailers are discarded, so they can never act as headers."""

    def __init__(self, allowance: int) -> None:
        self.body = bytearray()
        self.is_complete = False
        self._allowance = allowance
        self._size: int | None = None  # It is None before a size line, and 0 in the trailers.

    def read(self, data: bytes) -> int:
        """Read all complete lines and chunks, and return their length. Raises: Refusal."""
        at = 0
        while not self.is_complete:
            used = (
                self._read_chunk(data, at, self._size) if self._size else self._read_line(data, at)
            )
            if not used:
                break
            at += used
        return at

    def _read_chunk(self, data: bytes, at: int, size: int) -> int:
        if len(data) < at + size + len(_LINE_END):
            return 0
        if not data.startswith(_LINE_END, at + size):
            raise malformed()
        self.body += data[at : at + size]
        self._size = None
        return size + len(_LINE_END)

    def _read_line(self, data: bytes, at: int) -> int:
        end = data.find(b"\n", at, at + self._allowance)
        if end < 0:
            if len(data) - at >= self._allowance:
                raise _headers_too_large("the headers, the chunks' size lines and the trailers")
            return 0
        line = data[at : end + 1]
        self._allowance -= len(line)
        if self._size is None:
            found = _SIZE_LINE.fullmatch(line)
            if found is None:
                raise malformed()
            self._size = int(found[1], 16)
            if len(self.body) + self._size > BODY_BYTES_MAX:
                raise _body_too_large()
        elif line == _LINE_END:
            self.is_complete = True
        elif not _TRAILER.fullmatch(line):
            raise malformed()
        return len(line)


def _body_too_large() -> Refusal:
    return Refusal("TOO_LARGE", f"the body must not exceed {BODY_BYTES_MAX:,} bytes")


def _headers_too_large(what: str) -> Refusal:
    return Refusal("HEADERS_TOO_LARGE", f"{what} must not exceed {HEADER_BYTES_MAX:,} bytes")
