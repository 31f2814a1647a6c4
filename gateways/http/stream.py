"""Carries streams of `gateways/api/stream.py` over WebSockets, at /v1/stream and in dialects.

Called by the server for each connection.
"""

import asyncio
from contextlib import closing
from http import HTTPStatus
from typing import Final

import msgspec
from starlette.types import Receive, Scope, Send

from oms.gateways.api.calls import Shared
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream import End, Stream, Streams
from oms.gateways.api.stream_messages import StreamError
from oms.gateways.dialects.connection import DialectConnection
from oms.gateways.dialects.endpoint import ANYBODY, DialectEndpoint
from oms.gateways.http.endpoint import JSON, asked_of, login_of, respond
from oms.gateways.revocation import REVOKED

SUBPROTOCOL: Final = "quorate"  # of browsers, which cannot set headers: the token is the next one
SECRETS_PERIOD_S: Final = 1.0  # how often the secrets of a stream's API keys are checked
_UNKNOWN: Final = 4001
_CODES: Final = {End.GONE: 1001, End.TOO_SLOW: 4008, End.FAULT: 1011, End.REVOKED: _UNKNOWN}
_HOW: Final = "`Authorization: Bearer TOKEN`, a signature, or the subprotocols `quorate, TOKEN`"
_encode = msgspec.json.Encoder().encode


class StreamRoute:
    """Serves the WebSockets at /v1/stream."""

    def __init__(self, shared: Shared, streams: Streams) -> None:
        self._shared = shared
        self._streams = streams

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        await receive()  # websocket.connect
        offered = scope.get("subprotocols", [])
        accepted = SUBPROTOCOL if offered and offered[0] == SUBPROTOCOL else None
        if accepted and len(offered) > 1:
            scope["headers"].append((b"authorization", b"Bearer " + offered[1].encode()))
        # A page cannot read why a handshake has failed, and gets nothing unless the answer has a
        # subprotocol that it has offered. So the socket is opened for every client, and an error
        # follows on it.
        await send({"type": "websocket.accept", "subprotocol": accepted})
        try:
            who = login_of(self._shared, scope, _HOW)
        except Refusal as refusal:
            error = _encode(StreamError(refusal.code, refusal.detail)).decode()
            await send({"type": "websocket.send", "text": error})
            await send({"type": "websocket.close", "code": _UNKNOWN, "reason": "unknown"})
            return
        with self._streams.open(who) as stream:
            stream.peer = tuple(scope.get("client") or ())
            await _talk(stream, stream, receive, send)


class DialectStreamRoute:
    """Serves the WebSockets below a dialect's prefix."""

    def __init__(
        self, spoken: DialectEndpoint, streams: Streams, connection: type[DialectConnection]
    ) -> None:
        self._spoken = spoken
        self._talk = connection
        self._streams = streams

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        await receive()  # websocket.connect
        with self._streams.open(ANYBODY) as stream:
            stream.peer = tuple(scope.get("client") or ())
            connection = self._talk(self._spoken, stream, asked_of(scope))
            with closing(connection):
                await self._serve(connection, receive, send)

    async def _serve(self, connection: DialectConnection, receive: Receive, send: Send) -> None:
        try:
            await connection.begin()
        except Refusal as refusal:
            error = self._spoken.dialect.refuse(refusal, "", {}).body
            await respond(send, HTTPStatus.FORBIDDEN, _encode(error), [JSON])
            return
        await send({"type": "websocket.accept"})
        checking = asyncio.ensure_future(_recheck_secrets(connection))
        try:
            await _talk(connection.stream, connection, receive, send)
        finally:
            checking.cancel()


async def _recheck_secrets(connection: DialectConnection) -> None:
    while True:
        await asyncio.sleep(SECRETS_PERIOD_S)
        connection.recheck_secrets()


async def _talk(
    stream: Stream, connection: Stream | DialectConnection, receive: Receive, send: Send
) -> None:
    """Send messages until the stream is over; `talk` makes them, and takes those of the client."""
    reading = asyncio.ensure_future(_read_messages(stream, connection, receive))
    is_packed = isinstance(connection, DialectConnection) and connection.is_packed
    try:
        async for text in connection.messages():
            body = {"bytes": text} if is_packed else {"text": text.decode()}
            await send({"type": "websocket.send"} | body)
        reason = stream.last_numbers() if stream.why is End.TOO_SLOW else ""
        if stream.why is End.REVOKED:
            reason = REVOKED
            if connection is stream:  # the other APIs have no message for it
                error = _encode(StreamError("UNKNOWN_CREDENTIALS", REVOKED))
                await send({"type": "websocket.send", "text": error.decode()})
        await send({"type": "websocket.close", "code": _CODES[stream.why], "reason": reason})
    finally:
        reading.cancel()


async def _read_messages(
    stream: Stream, connection: Stream | DialectConnection, receive: Receive
) -> None:
    while (message := await receive())["type"] != "websocket.disconnect":
        await connection.obey((message.get("text") or "").encode() or message.get("bytes") or b"")
    stream.end(End.GONE)
