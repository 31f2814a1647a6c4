"""Numbered requests to a node's ROUTER: the one way in which all processes ask nodes."""

import itertools
from typing import Final, NamedTuple

import msgspec
import zmq

from oms.messages.link import Request
from oms.wire.transport.sockets import NOW, Socket

_REPLY_FRAMES: Final = 3
_ID_BYTES: Final = 8


class Reply(NamedTuple):
    """Shape: the request's number; ANSWER or another code of oms/messages/link.py; MessagePack."""

    request_id: bytes
    code: bytes
    body: bytes


class Requests:
    """Numbers the requests of one process part, whichever node they go to."""

    def __init__(self) -> None:
        self._numbers = itertools.count(1)
        self._encode = msgspec.msgpack.Encoder().encode

    def frames(self, request: Request) -> tuple[bytes, bytes]:
        """The request's number, by which its reply is known, and its body."""
        return next(self._numbers).to_bytes(_ID_BYTES, "little"), self._encode(request)


def send(socket: Socket, frames: tuple[bytes, bytes]) -> bool:
    """False: it would block."""
    try:
        socket.send_multipart(frames, NOW)
    except zmq.Again:
        return False
    return True


def parse(frames: list[bytes]) -> Reply | None:
    """A message from a node's ROUTER; None: it is no reply."""
    return Reply(*frames) if len(frames) == _REPLY_FRAMES else None
