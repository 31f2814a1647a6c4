"""Makes one call of gRPC's standard health check on an open connection.

Called by `certificates.py`. The gRPC library is an optional extra and cannot connect to a server
without trusting its certificate, so the few HTTP/2 frames of this call (RFC 9113) are written here.
"""

import socket
from typing import Final

_PREFACE: Final = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
_DATA, _HEADERS, _RST_STREAM, _SETTINGS = 0, 1, 3, 4  # frame types
_END_STREAM, _END_HEADERS = 1, 4  # flags
_STREAM: Final = 1
_FRAME_HEAD_BYTES: Final = 9
_FRAMES_MAX: Final = 16  # that are read; the response is among the first few
_FIELDS: Final = {
    b":method": b"POST",
    b":scheme": b"https",
    b":path": b"/grpc.health.v1.Health/Check",
    b":authority": b"localhost",
    b"content-type": b"application/grpc",
    b"te": b"trailers",
}


def is_serving(connection: socket.socket, service: str) -> bool:
    """Whether the status of the service is SERVING. Raises: OSError."""
    fields = b"".join(b"\0" + _sized(name) + _sized(value) for name, value in _FIELDS.items())
    request = _message(b"\x0a" + _sized(service.encode()))  # field 1: the service
    connection.sendall(
        _PREFACE
        + _frame(_SETTINGS, 0, 0, b"")
        + _frame(_HEADERS, _END_HEADERS, _STREAM, fields)
        + _frame(_DATA, _END_STREAM, _STREAM, request)
    )
    with connection.makefile("rb") as received:
        for _ in range(_FRAMES_MAX):
            head = received.read(_FRAME_HEAD_BYTES)
            if len(head) < _FRAME_HEAD_BYTES:
                break
            kind, flags, payload = head[3], head[4], received.read(int.from_bytes(head[:3]))
            if kind == _DATA:
                return payload == _message(b"\x08\x01")  # field 1: the status SERVING
            if kind == _RST_STREAM or (kind == _HEADERS and flags & _END_STREAM):
                break  # the server does not know the service
    return False


def _frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3) + bytes((kind, flags)) + stream.to_bytes(4) + payload


def _message(encoded: bytes) -> bytes:
    """An uncompressed gRPC message."""
    return b"\0" + len(encoded).to_bytes(4) + encoded


def _sized(text: bytes) -> bytes:
    """A string of less than 127 bytes, as both HPACK and Protocol Buffers encode it."""
    return bytes((len(text),)) + text
