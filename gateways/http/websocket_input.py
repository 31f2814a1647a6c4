"""Limits the work that a client's frames cause, before and after its login.

uvicorn parses all bytes that have arrived, which can be tens of thousands of frames, before any
other connection is served. This class parses a slice at a time, and continues only when the stream
has taken the messages. Frames that complete no message have their own limits.
"""

from functools import cached_property
from typing import Final

from uvicorn._types import ASGIReceiveEvent
from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from websockets.frames import CloseCode, Frame
from websockets.protocol import State

SLICE_BYTES: Final = 2_048
MESSAGE_FRAMES_MAX: Final = 256
PINGS_PER_S_MAX: Final = 100  # Pongs count too.
DISCARDED_MAX: Final = 1_000


class BudgetedWebSocket(WebSocketsSansIOProtocol):
    """A WebSocket that is closed with the code 1008 when its client exceeds a limit."""

    _second = 0
    _spare_frames = 0  # The number of pings and pongs that have arrived in `_second`.
    _discarded = 0

    @cached_property
    def _unparsed(self) -> bytearray:
        return bytearray()

    def data_received(self, data: bytes) -> None:
        self._unparsed.extend(data)
        self._parse()

    async def receive(self) -> ASGIReceiveEvent:
        message = await super().receive()
        self._parse()
        return message

    def _parse(self) -> None:
        """Parse until a message is waiting, for which uvicorn stops reading the socket."""
        while self._unparsed and not self.read_paused and not self.transport.is_closing():
            super().data_received(self._unparsed.take_bytes(min(SLICE_BYTES, len(self._unparsed))))

    def handle_cont(self, event: Frame) -> None:
        if len(self.frames) < MESSAGE_FRAMES_MAX:
            super().handle_cont(event)
        else:
            self._close(f"a message has more than {MESSAGE_FRAMES_MAX} frames")

    def handle_ping(self) -> None:
        if self._admit_spare_frame():
            super().handle_ping()

    def handle_pong(self, event: Frame) -> None:
        if self._admit_spare_frame():
            super().handle_pong(event)

    def send_receive_event_to_app(self) -> None:
        """Limit the messages that uvicorn discards while it waits for the reply to its close."""
        super().send_receive_event_to_app()
        self._discarded += self.close_sent
        if self._discarded > DISCARDED_MAX and not self.read_paused:
            self.read_paused = True
            self.transport.pause_reading()  # uvicorn's timer closes the connection.

    def _admit_spare_frame(self) -> bool:
        if (second := int(self.loop.time())) != self._second:
            self._second, self._spare_frames = second, 0
        self._spare_frames += 1
        if self._spare_frames > PINGS_PER_S_MAX:
            self._close(f"more than {PINGS_PER_S_MAX} pings and pongs in a second")
        return not self.transport.is_closing()

    def _close(self, reason: str) -> None:
        if self.conn.state is State.OPEN:
            self.conn.fail(CloseCode.POLICY_VIOLATION, reason)
            self.handle_parser_exception()
        else:
            self.transport.close()
