"""Parses the head of one HTTP request, which is its request line and its headers.

`protocol.py` calls it, and it is pure. Each head gets a new parser, so the result depends only on
the head's bytes. The parser never receives a body, because httptools skips the body of a request
that offers an upgrade, and would parse that body as the next request.
"""

from typing import Final, NamedTuple

import httptools

from oms.gateways.api.auth.limits import Header
from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.http.proxies import joined_headers

CHUNKED: Final = -1  # This length stands for a body in the chunked transfer coding.


class Head(NamedTuple):
    """A parsed head. `request` has no body and no peer, and `fields` keeps repeated headers."""

    request: HttpRequest
    url: bytes
    path: bytes
    version: str
    fields: list[Header]
    body_bytes: int
    keep_alive: bool
    expects_continue: bool
    is_websocket: bool


def parse_head(text: bytes) -> Head:
    """Parse a head that ends with its first empty line. Raises: Refusal."""
    parts = _Parts()
    parser = parts.parser = httptools.HttpRequestParser(parts)
    try:
        feed(parser, text)
        url = httptools.parse_url(parts.url)
    except httptools.HttpParserError:
        raise malformed() from None
    finally:
        del parts.parser  # It is a reference cycle.
    has_bare_line_feed = text.count(b"\n") != text.count(b"\r\n")  # Older parsers accept one.
    if parts.head_count != 1 or has_bare_line_feed or not (url.path and url.path.isascii()):
        raise malformed()
    method, version = parser.get_method().decode(), parser.get_http_version()
    headers, query = joined_headers(parts.fields), url.query or b""
    target = (b"%s?%s" % (url.path, query) if query else url.path).decode("latin-1")
    body_bytes = _body_bytes(parts.fields, headers, version)
    keep_alive = version == "1.1" and parts.keep_alive
    expects_continue = version == "1.1" and headers.get(b"expect", b"").lower() == b"100-continue"
    may_upgrade = parser.should_upgrade() and method == "GET" and not body_bytes
    is_websocket = may_upgrade and headers.get(b"upgrade", b"").lower() == b"websocket"
    return Head(
        HttpRequest(method, target, query, headers, b"", {}, ""), parts.url, url.path, version,
        parts.fields, body_bytes, keep_alive, expects_continue, is_websocket,
    )  # fmt: skip


def feed(parser: httptools.HttpRequestParser, text: bytes) -> None:
    """Give a parser a head or its next part. Raises: Refusal."""
    try:
        parser.feed_data(text)
    except httptools.HttpParserUpgrade:
        pass  # The head is valid, and the caller decides about the upgrade.
    except httptools.HttpParserError:
        raise malformed() from None


def malformed() -> Refusal:
    return Refusal("MALFORMED", "the request is not valid HTTP/1.1")


def _body_bytes(fields: list[Header], headers: dict[bytes, bytes], version: str) -> int:
    """Return the body's length. Any framing that a proxy could read differently is rejected."""
    if b"transfer-encoding" in headers:
        codings = [value.lower() for name, value in fields if name == b"transfer-encoding"]
        if codings != [b"chunked"] or b"content-length" in headers or version != "1.1":
            raise malformed()
        return CHUNKED
    length = headers.get(b"content-length", b"0")
    if not length.isdigit():
        raise malformed()
    # The parser has rejected a repeated length, and one that exceeds 64 bits.
    return int(length.lstrip(b"0") or b"0")


class _Parts:
    """Receives the parser's callbacks."""

    parser: httptools.HttpRequestParser

    def __init__(self) -> None:
        self.url = b""
        self.fields: list[Header] = []
        self.keep_alive = False
        self.head_count = 0

    def on_url(self, url: bytes) -> None:
        self.url += url

    def on_header(self, name: bytes, value: bytes) -> None:
        self.fields.append((name.lower(), value.rstrip(b" \t")))

    def on_headers_complete(self) -> None:
        self.keep_alive = self.parser.should_keep_alive()
        self.head_count += 1
