"""Reads the orders, cancels and queries of Binance's WebSocket API, and their responses.

`conversation.py` calls this module, which has no IO. A request has the kind of the REST endpoint
that the venue runs for it, so the faults and the rules need not tell the two APIs apart.
"""

import math
from typing import Final

import msgspec

from oms.drill.verdict.record import Kind, Message
from oms.drill.wire import http_messages
from oms.gateways.dialects.binance.trading_methods import endpoint_of

_UNSUPPORTED: Final = b"is not supported by this venue"
_RequestId = int | str | None


class _Request(msgspec.Struct):
    method: str
    id: _RequestId = None
    params: object = None


class _Response(msgspec.Struct):
    id: _RequestId
    status: int
    result: object = None
    error: object = None


class WebSocketApi:
    """The trading requests of one connection that wait for their responses."""

    def __init__(self) -> None:
        self.unanswered: list[tuple[_RequestId, Message]] = []  # A client may reuse an ID.

    def read_request(self, payload: bytes) -> Message | None:
        """Return None unless the payload is a request for a trading method."""
        request = _decode(payload, _Request)
        if request is None or not (endpoint := endpoint_of(request.method)):
            return None
        fields = request.params if isinstance(request.params, dict) else {}
        kind = http_messages.kind_of(endpoint)
        message = http_messages.request_message("binance", kind, request.method, fields)
        self.unanswered.append((request.id, message))
        return message

    def read_response(self, payload: bytes) -> Message | None:
        """Return None unless the payload answers such a request, or rejects an unknown method."""
        is_unsupported = _UNSUPPORTED in payload
        response = _decode(payload, _Response) if self.unanswered or is_unsupported else None
        if response is None:
            return None
        for place, (request_id, request) in enumerate(self.unanswered):
            if request_id == response.id:
                del self.unanswered[place]
                body, wait = response.error or response.result, _retry_after(response.error)
                return http_messages.response_message(request, response.status, body, wait)
        if is_unsupported:
            unread = Message("binance", Kind.OTHER, "a request on a WebSocket")
            return http_messages.response_message(unread, response.status, response.error, "")
        return None


def _retry_after(error: object) -> str:
    """Return the seconds that an error tells the client to wait, as HTTP would state them."""
    match error:
        case {"data": {"serverTime": int(now_ms), "retryAfter": int(until_ms)}}:
            return str(math.ceil((until_ms - now_ms) / 1_000))
    return ""


def _decode[T](payload: bytes, kind: type[T]) -> T | None:
    try:
        return msgspec.json.decode(payload, type=kind)
    except ValueError, RecursionError:
        return None
