"""Translates what a bot sends to an exchange into what the venue's HTTP gateway expects.

`front.py` has one `Translator` for each connection. The Host header selects the API, and the bot's
credentials are replaced. Responses need no translation. This module has no IO.
"""

from collections.abc import Iterator
from typing import Final

import httptools

from oms.runtime.addresses import split_address
from oms.testvenue.bots.exchanges import credentials, frames
from oms.testvenue.bots.exchanges.credentials import Headers, Key
from oms.testvenue.bots.exchanges.names import Api, api_of

MESSAGE_BYTES_MAX: Final = 1 << 20
# The gateway rejects a foreign origin, and the drill cannot read compressed messages. A request is
# forwarded only when it is complete.
_REMOVED_HEADERS: Final = (b"origin", b"sec-websocket-extensions", b"transfer-encoding", b"expect")
_CONTINUE: Final = b"HTTP/1.1 100 Continue\r\n\r\n"


class Untranslatable(Exception):
    """The bytes are not HTTP/1.1 or WebSocket frames for an exchange. The text is the reason."""


class Translator:
    """The direction from the bot to the venue of one connection."""

    def __init__(self, key: Key) -> None:
        self._key = key
        self._requests = _Requests(key)
        self._frames: _Frames | None = None
        self._upgraded_api: Api | None = None

    def add(self, data: bytes) -> bytes:
        """Return the translation of the messages that are complete now. Raises: Untranslatable."""
        if self._upgraded_api is not None and data:
            # If the venue has rejected the upgrade, a request follows. No frame begins with A to Z.
            if not data[:1].isupper():
                self._frames = _Frames(self._upgraded_api, self._key)
            self._upgraded_api = None
        if self._frames is not None:
            return b"".join(self._frames.add(data))
        upgrade_at = self._requests.add(data)
        translated = self._requests.take()
        if upgrade_at is None:
            return translated
        self._upgraded_api, self._requests = self._requests.api, _Requests(self._key)
        return translated + self.add(data[upgrade_at:])

    def take_interim_response(self) -> bytes:
        """Return, once, what a bot that has sent `Expect: 100-continue` awaits before its body."""
        is_awaited, self._requests.awaits_continue = self._requests.awaits_continue, False
        return _CONTINUE if is_awaited else b""


class _Requests:
    """Translates HTTP requests. The parser calls the methods whose names begin with `on_`."""

    def __init__(self, key: Key) -> None:
        self.api: Api | None = None  # The API of the latest request.
        self.awaits_continue = False
        self._key = key
        self._parser = httptools.HttpRequestParser(self)
        self._translated = bytearray()
        self._pending_bytes = 0
        self._target, self._body = b"", b""
        self._headers: dict[bytes, bytes] = {}

    def add(self, data: bytes) -> int | None:
        """Return the offset after a request for an upgrade, if there is one."""
        self._pending_bytes += len(data)
        if self._pending_bytes > MESSAGE_BYTES_MAX:
            raise Untranslatable(f"a request exceeds {MESSAGE_BYTES_MAX:,} bytes")
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserUpgrade as upgrade:
            return int(upgrade.args[0])
        except httptools.HttpParserCallbackError as error:
            raise error.__context__ or error from None
        except httptools.HttpParserError as error:
            raise Untranslatable(f"a request is not valid HTTP/1.1 ({error})") from error
        return None

    def take(self) -> bytes:
        translated = bytes(self._translated)
        self._translated.clear()
        return translated

    def on_url(self, part: bytes) -> None:
        self._target += part

    def on_header(self, name: bytes, value: bytes) -> None:
        name = name.lower()
        self._headers[name] = (
            self._headers[name] + b", " + value if name in self._headers else value
        )

    def on_headers_complete(self) -> None:
        expects = self._headers.get(b"expect", b"").strip().lower() == b"100-continue"
        self.awaits_continue = expects and self._parser.get_http_version() == "1.1"

    def on_body(self, part: bytes) -> None:
        self._body += part

    def on_message_complete(self) -> None:
        self.awaits_continue = False
        host = self._headers.get(b"host", b"").decode("latin-1")
        self.api = api_of(split_address(host)[0] or host)  # The port is optional.
        if self.api is None:
            raise Untranslatable(f"the Host header {host!r} does not name an exchange")
        target, headers, body = self._for_venue(self.api)
        version = self._parser.get_http_version().encode()
        lines = [b"%b %b HTTP/%b" % (self._parser.get_method(), target, version)]
        lines += [b"%b: %b" % header for header in headers.items()]
        self._translated += b"\r\n".join([*lines, b"", body])
        self._target, self._headers, self._body, self._pending_bytes = b"", {}, b"", 0

    def _for_venue(self, api: Api) -> tuple[bytes, Headers, bytes]:
        """Return the target, the headers and the body of the present request."""
        path, mark, query = self._target.partition(b"?")
        body = self._body
        if api == "alpaca":
            prefix, headers = b"/alpaca", credentials.alpaca_headers(self._headers, self._key)
        else:
            prefix = b"/binance/stream" if self._parser.should_upgrade() else b"/binance"
            headers = credentials.binance_headers(self._headers, self._key)
            query, body = credentials.binance_parameters(self._key, query=query, body=body)
        kept = {name: value for name, value in headers.items() if name not in _REMOVED_HEADERS}
        kept[b"host"] = b"127.0.0.1"
        if body:
            kept[b"content-length"] = b"%d" % len(body)
        return prefix + path + mark + query, kept, body


class _Frames:
    """Translates the messages of a WebSocket. A fragmented message becomes one frame."""

    def __init__(self, api: Api, key: Key) -> None:
        self._key = key
        is_alpaca = api == "alpaca"
        self._translate = credentials.alpaca_message if is_alpaca else credentials.binance_message
        self._buffer = bytearray()
        self._opcode, self._payload = frames.CONTINUATION, b""  # The unfinished message.

    def add(self, data: bytes) -> Iterator[bytes]:
        self._buffer += data
        try:
            yield from map(frames.encode_frame, self._read())
        except ValueError as error:
            raise Untranslatable(f"a WebSocket frame is invalid ({error})") from error

    def _read(self) -> Iterator[frames.Frame]:
        """Yield each frame for the venue, until more bytes are needed."""
        while frame := frames.take_frame(self._buffer, MESSAGE_BYTES_MAX - len(self._payload)):
            if frame.opcode not in frames.DATA_OPCODES:
                yield frame
                continue
            if (frame.opcode == frames.CONTINUATION) == (self._opcode == frames.CONTINUATION):
                raise ValueError("the fragments of a message are out of order")
            self._opcode = self._opcode or frame.opcode
            self._payload += frame.payload
            if frame.is_final:
                yield frames.Frame(self._opcode, self._translate(self._payload, self._key))
                self._opcode, self._payload = frames.CONTINUATION, b""
