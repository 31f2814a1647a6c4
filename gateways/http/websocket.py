"""Extends uvicorn's WebSocket with an ASGI message that carries a batch of messages.

`stream.py` sends the batches, and each batch becomes one write. The frames are built here, which is
valid because a server's frames have no mask, and the gateway negotiates no extension.
"""

import struct
from collections.abc import Iterator
from functools import lru_cache, partial
from itertools import chain
from typing import Final

from starlette.types import Message
from uvicorn.protocols.utils import ClientDisconnected
from websockets.protocol import State

from oms.gateways.http.websocket_input import BudgetedWebSocket

BATCH: Final = "websocket.send_batch"  # The message has the keys `payloads` and `is_binary`.
WRITE_NOW: Final = "quorate.write_now"  # The scope's `state` has `write_now` under this key.
PING_EVERY_S: Final = 20.0
PONG_WITHIN_S: Final = 20.0
BINANCE_PONG_WITHIN_S: Final = 60.0


class BatchingWebSocket(BudgetedWebSocket):
    """A WebSocket that also accepts messages of the type BATCH."""

    async def run_asgi(self) -> None:
        self.scope["state"][WRITE_NOW] = self.write_now
        try:
            await super().run_asgi()
        finally:
            self.scope["state"].pop(WRITE_NOW, None)  # It is a reference cycle.

    def start_keepalive(self) -> None:
        if self.scope["path"].startswith("/binance/"):
            self.ping_timeout = BINANCE_PONG_WITHIN_S
        super().start_keepalive()

    def keepalive_timeout(self) -> None:
        """End a silent connection. uvicorn would wait for the client to read all pending data."""
        super().keepalive_timeout()
        # An injected stall holds back the ping, and defers the closing until the stall has ended.
        if self.transport.is_closing() or self.transport.get_write_buffer_size():
            self.transport.abort()

    def write_now(self, payloads: list[bytes], *, is_binary: bool = False) -> bool:
        """Write a batch. Return False if the client is behind or has disconnected."""
        if self.disconnected or self.conn.state is not State.OPEN or not self.writable.is_set():
            return False
        if payloads:
            self.transport.write(frames(tuple(payloads), is_binary=is_binary))
        return True

    async def send(self, message: Message) -> None:  # type: ignore[override]
        if message["type"] != BATCH:
            await super().send(message)  # type: ignore[arg-type]
            return
        while not self.writable.is_set():
            await self.writable.wait()
        if not self.write_now(message["payloads"], is_binary=message["is_binary"]):
            raise ClientDisconnected


def split_batch(batch: Message) -> Iterator[Message]:
    """Yield the standard ASGI messages that have the same effect."""
    for payload in batch["payloads"]:
        body = {"bytes": payload} if batch["is_binary"] else {"text": payload.decode()}
        yield {"type": "websocket.send"} | body


@lru_cache(maxsize=4)  # Streams whose turns follow each other mostly have equal batches.
def frames(payloads: tuple[bytes, ...], *, is_binary: bool) -> bytes:
    headers = map(_binary_header if is_binary else _text_header, map(len, payloads))
    return b"".join(chain.from_iterable(zip(headers, payloads, strict=True)))


def _header(first_byte: int, length: int) -> bytes:
    """RFC 6455, section 5.2, has the layout."""
    if length < 126:
        return struct.pack("!BB", first_byte, length)
    if length < 1 << 16:
        return struct.pack("!BBH", first_byte, 126, length)
    return struct.pack("!BBQ", first_byte, 127, length)


_text_header: Final = lru_cache(maxsize=4_096)(partial(_header, 0x81))
_binary_header: Final = lru_cache(maxsize=4_096)(partial(_header, 0x82))
