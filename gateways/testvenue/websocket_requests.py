"""Pairs the responses of Binance's WebSocket API with the kinds of their requests.

`connection_faults.py` puts it around the ASGI function `receive`, and `stream_faults.py` asks it
about each message for the client. A connection answers a request before it reads the next one.
"""

from collections import deque

import msgspec
from starlette.types import Message, Receive

from oms.gateways.dialects.binance.trading_methods import endpoint_of
from oms.gateways.testvenue.api_faults import request_kind


class _Envelope(msgspec.Struct):
    """The fields that identify a request or a response."""

    id: int | str | None = None
    method: str = ""
    status: int = 0


_decode = msgspec.json.Decoder(_Envelope).decode


class WebSocketRequests:
    """The trading requests of one connection whose responses have not been sent."""

    def __init__(self, receive: Receive) -> None:
        self._receive = receive
        self._unanswered: deque[tuple[int | str | None, str]] = deque()  # The IDs and kinds.

    @property
    def has_unanswered(self) -> bool:
        return bool(self._unanswered)

    async def receive(self) -> Message:
        message = await self._receive()
        request = _read(message)
        if endpoint := endpoint_of(request.method):
            method, path = endpoint.split()
            self._unanswered.append((request.id, request_kind(method, path)))
        return message

    def answered_by(self, message: Message) -> str | None:
        """The kind of the request that a message answers, or None if it answers none."""
        if not self._unanswered:
            return None
        response = _read(message)
        if not response.status or all(one != response.id for one, _ in self._unanswered):
            return None
        while self._unanswered[0][0] != response.id:  # The gateway could not read this request.
            self._unanswered.popleft()
        return self._unanswered.popleft()[1]


def _read(message: Message) -> _Envelope:
    try:
        return _decode(message.get("text") or message.get("bytes") or b"")
    except msgspec.DecodeError, UnicodeError, RecursionError:
        return _Envelope()
