"""Follows both directions of one connection, and pairs its bytes with their meaning.

The tap calls this module, which has no IO. Bytes without a meaning for the drill, such as market
data, become pieces without a message.
"""

from collections import deque
from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from oms.drill.verdict.record import Api, Kind, Message
from oms.drill.wire import http_messages, stand_ins
from oms.drill.wire.fix_messages import as_possible_duplicate, read_fix
from oms.drill.wire.framing import Frame, Framer
from oms.drill.wire.websocket_api import WebSocketApi
from oms.wire.fix_masking import Splitter

_CLOSE_FRAME: Final = b"\x88"  # The first byte of the frame that closes a WebSocket.


class Piece(NamedTuple):
    """Bytes that the tap forwards, holds or drops together."""

    raw: bytes
    message: Message | None = None

    def repeated(self) -> Piece:
        """Return the second copy of an event."""
        assert self.message is not None
        if self.message.api != "fix":
            return Piece(self.raw, replace(self.message))
        raw = as_possible_duplicate(self.raw)
        return Piece(raw, read_fix(raw, is_from_venue=True))


class FixConversation:
    """A connection to the FIX gateway."""

    def __init__(self) -> None:
        self._requests, self._responses = Splitter(), Splitter()

    def from_program(self, data: bytes) -> Iterator[Piece]:
        """Yield the pieces that are complete now. Empty data means the end of the stream."""
        for raw in self._requests.add(data) if data else self._requests.rest():
            yield Piece(raw, read_fix(raw, is_from_venue=False))

    def from_venue(self, data: bytes) -> Iterator[Piece]:
        for raw in self._responses.add(data):
            yield Piece(raw, read_fix(raw, is_from_venue=True))
        if not data:
            closed = Message("fix", Kind.CLOSE | Kind.SUBSCRIPTION, "the connection closes")
            yield Piece(b"".join(self._responses.rest()), closed)


class HttpConversation:
    """A connection to the HTTP gateway, which can turn into a WebSocket or an event stream."""

    def __init__(self) -> None:
        self.is_closing = False  # The program has begun to close its WebSocket.
        self._api: Api = "rest"
        self._unanswered: deque[Message] = deque()
        self._is_websocket = False
        self._is_order_stream = False
        self._has_traded = False  # The WebSocket has carried a trading request.
        self._trading = WebSocketApi()
        self._requests = Framer(is_websocket=lambda: self._is_websocket, lacks_body=lambda: False)
        self._responses = Framer(is_websocket=lambda: self._is_websocket, lacks_body=self._is_head)

    def from_program(self, data: bytes) -> Iterator[Piece]:
        """Yield the pieces that are complete now. Empty data means the end of the stream."""
        for frame in self._requests.add(data):
            message: Message | None
            if frame.start_line and not frame.start_line.startswith("HTTP/"):
                message = http_messages.read_request(frame)
                self._api = message.api
                self._unanswered.append(message)
            elif self._api == "binance" and (message := self._trading.read_request(frame.body)):
                self._has_traded = True
            else:
                message = http_messages.read_stream_request(self._api, frame.body)
            self.is_closing |= self._is_websocket and frame.raw.startswith(_CLOSE_FRAME)
            if message and message.kind & Kind.SUBSCRIPTION:
                self._is_order_stream = True
            yield Piece(frame.raw, message)
        if not data:
            yield Piece(self._requests.rest())

    def from_venue(self, data: bytes) -> Iterator[Piece]:
        for frame in self._responses.add(data):
            if frame.start_line:
                yield Piece(frame.raw, self._response(frame))
            elif response := self._trading.read_response(frame.body):
                yield Piece(frame.raw, response)
            elif rejection := (
                http_messages.read_unknown_symbol(self._api, frame.body)
                or http_messages.read_unsupported_stream(self._api, frame.body)
            ):
                yield Piece(frame.raw, rejection)
            elif not self._is_order_stream:
                yield Piece(frame.raw)
            elif self._is_websocket:
                yield Piece(frame.raw, http_messages.read_event(self._api, frame.body))
            else:
                yield from self._server_sent_events(frame)
        if not data:
            yield Piece(self._responses.rest(), self._closed())

    @property
    def is_stream(self) -> bool:
        """Whether the connection has become a stream. A WebSocket that only trades is none."""
        return self._is_order_stream or (self._is_websocket and not self._has_traded)

    def during_outage(self, request: Message) -> Piece:
        """Return the last piece of a connection whose request cannot reach the venue."""
        if self._is_websocket:  # A WebSocket cannot carry a page, so only its next handshake does.
            return Piece(b"", Message(self._api, Kind.CLOSE, "the WebSocket closes"))
        page = stand_ins.outage_page()
        return Piece(page.raw, http_messages.read_response(page, request))

    def denying(self, response: Piece, query: Message) -> Piece:
        """Return a replacement for the response to a query, in which the order does not exist."""
        denial = stand_ins.no_such_order(query.api)
        message = http_messages.read_response(denial, query)
        if self._is_websocket:
            return Piece(stand_ins.no_such_order_on_websocket(response.raw), message)
        return Piece(denial.raw, message)

    def _is_head(self) -> bool:
        return bool(self._unanswered) and self._unanswered[0].text.startswith("HEAD ")

    def _response(self, frame: Frame) -> Message | None:
        status = frame.start_line.split(" ")[1]
        if status == "100" or not self._unanswered:
            return None
        self._is_websocket = status == "101"
        return http_messages.read_response(frame, self._unanswered.popleft())

    def _server_sent_events(self, frame: Frame) -> Iterator[Piece]:
        """Give each event a chunk of its own, so that the tap can drop or repeat it alone."""
        if not frame.body.endswith(b"\n\n"):
            yield Piece(frame.raw)
            return
        for event in frame.body.removesuffix(b"\n\n").split(b"\n\n"):
            chunk = b"%x\r\n%b\n\n\r\n" % (len(event) + 2, event)
            yield Piece(chunk, http_messages.read_event(self._api, event.partition(b"data:")[2]))

    def _closed(self) -> Message | None:
        if self._is_order_stream:
            return Message(self._api, Kind.CLOSE | Kind.SUBSCRIPTION, "the order stream closes")
        if self._unanswered or self._trading.unanswered:
            return Message(self._api, Kind.CLOSE, "the connection closes without a response")
        return None
