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
        """Return whether a message can be read. The socket's descriptor signals only new ones."""

    def receive(self) -> bytes | None:
        """Return the next frame, or None if there is none."""

    def receive_and_keep(self) -> bytes | None:
        """Return the next frame or None, and keep its metadata for `kept_property`.

        The metadata is kept until the next call of this method.
        """

    def receive_message_and_keep(self) -> list[bytes] | None:
        """Return the next message's frames or None, and keep the last frame's metadata."""

    def kept_property(self, name: str) -> str | None:
        """Return a connection property from the metadata of the last kept frame, or None."""

    def receive_message(self) -> list[bytes] | None:
        """Return all frames of the next message, or None if there is none."""

    def send(self, frame: bytes, has_more: bool = False) -> bool:
        """Send a frame. Return False if that would block."""
