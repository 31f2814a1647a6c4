"""Carries the HTTP requests of a dialect: ordinary responses, and those with a streamed body."""

import asyncio
import contextlib
import logging
from collections.abc import AsyncIterator, Iterable

import msgspec
from starlette.types import Receive, Scope, Send

from oms.gateways.api.auth.limits import Header
from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.nodes.followed_topic import UsedTopics
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream, Streams
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.endpoint import DialectEndpoint, OpenedResponse
from oms.gateways.dialects.key_secrets import KeySecrets
from oms.gateways.dialects.table import Response
from oms.gateways.http.endpoint import (
    JSON,
    NO_CONTENT,
    NOT_KEPT,
    Reply,
    read_request,
    reply_problem,
    respond,
)

_encode = msgspec.json.Encoder().encode


async def reply_in_dialect(
    endpoint: DialectEndpoint, path: dict[str, str], request: HttpRequest
) -> Reply:
    """Answer a request that has not passed the router. Its operation must not be streamed."""
    return _reply(await endpoint.answer(request._replace(path=path)))


def reply_to_unread(target: str, refusal: Refusal) -> Reply:
    """Reject a request whose body cannot be read, in the format of the API that it was sent to."""
    for dialect in (BINANCE, ALPACA):
        if target.startswith(f"{dialect.prefix}/"):
            return _reply(dialect.refuse(refusal, "", {}))
    return reply_problem(refusal)


def _reply(response: Response) -> Reply:
    if response.status == NO_CONTENT:
        return Reply(NO_CONTENT, b"", [*response.headers])
    return Reply(response.status, _encode(response.body), [JSON, *response.headers])


class DialectRoute:
    """Answers the requests to all paths of a dialect."""

    def __init__(self, endpoint: DialectEndpoint, streams: Streams) -> None:
        self._endpoint = endpoint
        self._streams = streams

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        used = UsedTopics()
        try:
            response = await self._endpoint.answer(await read_request(scope, receive))
            if isinstance(response.body, OpenedResponse):
                used.release()
                await self._stream(response.body, response.headers, scope, receive, send)
                return
        except Refusal as refusal:
            response = self._endpoint.dialect.refuse(refusal, "", {})
        await respond(send, *_reply(response))

    async def _stream(
        self,
        opened: OpenedResponse,
        headers: Iterable[Header],
        scope: Scope,
        receive: Receive,
        send: Send,
    ) -> None:
        """Send a streamed body until its stream ends. Raises: Refusal, before anything is sent."""
        with self._streams.open(opened.who) as stream:
            KeySecrets(self._endpoint, stream).add(opened.who)
            stream.recheck_rights()  # The operation may have waited since the login.
            stream.peer = tuple(scope.get("client") or ())
            pieces = await opened.response.start(stream)
            head = [(b"content-type", opened.response.content_type), NOT_KEPT, *headers]
            await send({"type": "http.response.start", "status": 200, "headers": head})
            await stream.serve(
                _end_at_disconnect(stream, receive), _send_pieces(stream, pieces, send)
            )


def is_worth_logging(record: logging.LogRecord) -> bool:
    """False for uvicorn's complaints about streams that end without their last write.

    `_send_pieces` leaves a body unfinished, and a stop cancels the write to a slow reader.
    """
    if record.exc_info and record.exc_info[0] is asyncio.CancelledError:
        return False
    return record.msg != "ASGI callable returned without completing response."


async def _end_at_disconnect(stream: Stream, receive: Receive) -> None:
    while (await receive())["type"] != "http.disconnect":
        pass
    stream.end(End.GONE)


async def _send_pieces(stream: Stream, pieces: AsyncIterator[bytes], send: Send) -> None:
    """Send the body. It is left unfinished if it was interrupted, so that clients reconnect."""
    with contextlib.suppress(Refusal):
        async for piece in pieces:
            await send({"type": "http.response.body", "body": piece, "more_body": True})
        if not stream.over.is_set():
            await send({"type": "http.response.body", "body": b""})
