"""A client's side of HTTP/1.1 (docs/protocols/http.md): writes, signs and reads; no IO."""

import base64
from collections.abc import Iterable
from typing import Final

import httptools
import msgspec
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

HOST: Final = "127.0.0.1"  # every gateway accepts it as its name
Headers = Iterable[tuple[str, str]]


class Answer(msgspec.Struct, frozen=True):
    """An answer's status and body."""

    status: int
    body: bytes


class AnswerReader:
    """Cuts the bytes of one connection into answers."""

    def __init__(self) -> None:
        self._parser = httptools.HttpResponseParser(self)
        self._parts: list[bytes] = []
        self._whole: list[Answer] = []

    def receive(self, data: bytes) -> list[Answer]:
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError as error:
            raise ConnectionError(f"invalid HTTP response: {error}") from error
        whole, self._whole = self._whole, []
        return whole

    def on_body(self, data: bytes) -> None:
        self._parts.append(data)

    def on_message_complete(self) -> None:
        self._whole.append(Answer(self._parser.get_status_code(), b"".join(self._parts)))
        self._parts.clear()


def write_request(method: str, target: str, body: bytes = b"", headers: Headers = ()) -> bytes:
    every = [("host", HOST), ("content-length", str(len(body))), *headers]
    lines = "".join(f"{name}: {value}\r\n" for name, value in every)
    return f"{method} {target} HTTP/1.1\r\n{lines}\r\n".encode() + body


def bearer(token: str) -> tuple[str, str]:
    return "authorization", f"Bearer {token}"


def sign(
    key: Ed25519PrivateKey, user: str, venue_id: str, request: tuple[str, str, bytes], now_ms: int
) -> list[tuple[str, str]]:
    """The headers that sign a request (method, target and body)."""
    method, target, body = request
    text = f"{venue_id}\n{now_ms}\n{method}\n{target}\n".encode() + body
    signature = base64.b64encode(key.sign(text)).decode()
    return [
        ("quorate-user", user),
        ("quorate-timestamp", str(now_ms)),
        ("quorate-signature", signature),
    ]
