"""Non-blocking calls on a pyzmq socket, made directly through libzmq's C functions."""

from typing import Final, final

import zmq

HAS_LIBZMQ: Final[bool]

@final
class ZmqSocket:
    """Wraps a socket without owning it. Errors are raised as `zmq.ZMQError`."""

    def __init__(self, socket: zmq.Socket[bytes]) -> None: ...
    @property
    def socket(self) -> zmq.Socket[bytes]: ...
    @property
    def is_native(self) -> bool:
        """Whether libzmq is called directly, rather than through the socket's methods."""

    def has_message(self) -> bool:
        """Whether a message can be read. The descriptor signals only later messages."""

    def receive(self) -> bytes | None:
        """Return the next frame, or None if there is none."""

    def receive_and_keep(self) -> bytes | None:
        """Like `receive`, but keep the frame's metadata until the next call of this method."""

    def receive_message_and_keep(self) -> list[bytes] | None:
        """Like `receive_message`, but keep the last frame's metadata."""

    def kept_property(self, name: str) -> str | None:
        """Return a property of the kept frame's connection, or None if there is none."""

    def receive_message(self) -> list[bytes] | None:
        """Return all frames of the next message, or None if there is none."""

    def send(self, frame: bytes, has_more: bool = False) -> bool:
        """Send a frame. Return False if that would block."""
