"""Applies a fault to a response among the bytes for a client.

`queue.py` passes in whole messages. Heartbeats and other session messages are not responses.
Neither is a pending report, so that a second fault affects the final report that follows it.
"""

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from oms.testvenue.faults.kinds import FAULTS, FaultRequest
from oms.wire import soupbin
from oms.wire.fix import SOH, Field, Framer, encode, parse

_SESSION_MESSAGES: Final = frozenset((b"0", b"1", b"2", b"4", b"5", b"A"))  # FIX 35
_PENDING: Final = frozenset((b"A", b"E", b"6"))  # FIX 150
_OF_NO_ORDER: Final = b"SQ"  # OUCH: system events, next user_ref_num


class Passed(NamedTuple):
    """How to send bytes to a client, in the order of the fields."""

    now: bytes = b""
    wait_ms: int = 0  # Nothing is sent for this time.
    then: bytes = b""
    ends: bool = False  # The connection closes.
    rest: bytes = b""  # These are later messages, which the next fault may affect.
    logs_out: bool = False  # A Logout follows all of these messages.


def pass_on(
    take_fault: Callable[[], FaultRequest | None], protocol: str, data: bytes
) -> Passed | None:
    """Apply a fault to whole messages. Returns None if none of them had a fault.

    `take_fault` is called for each response, until it returns a fault.
    """
    at = 0
    for message, is_response in _MESSAGES[protocol](data):
        end = at + len(message)
        request = take_fault() if is_response else None
        if request is None:
            at = end
        elif request.ms:
            return Passed(data[:at], request.ms, message, rest=data[end:])
        elif request.fault == "logout":
            return Passed(data[:end], rest=data[end:], logs_out=True)
        else:
            sent, ends = data[:at] + _CHANGES[request.fault](message), FAULTS[request.fault].ends
            return Passed(sent, ends=ends, rest=b"" if ends else data[end:])
    return None


def _soup_messages(data: bytes) -> Iterator[tuple[bytes, bool]]:
    """Each message, and whether it is about an order."""
    for frame in soupbin.FrameSplitter(soupbin.FRAME_BYTES_MAX).feed(data):
        is_of_orders = frame[0] == soupbin.SEQUENCED and frame[1] not in _OF_NO_ORDER
        yield len(frame).to_bytes(2, "big") + frame, is_of_orders


def _fix_messages(data: bytes) -> Iterator[tuple[bytes, bool]]:
    """Each message, and whether it is an application message other than a pending report."""
    for message in Framer(len(data)).receive(data):
        is_of_session = _value_of(message, b"35") in _SESSION_MESSAGES
        yield message, not is_of_session and _value_of(message, b"150") not in _PENDING


def _http_messages(data: bytes) -> Iterator[tuple[bytes, bool]]:
    """Each write is one response, except for interim responses and the data of a stream."""
    yield data, data.startswith(b"HTTP/1.1 ") and not data.startswith(b"HTTP/1.1 1")


def _value_of(message: bytes, tag: bytes) -> bytes:
    return message.partition(SOH + tag + b"=")[2].partition(SOH)[0]


def _half(message: bytes) -> bytes:
    """Some HTTP clients accept truncated headers, so the cut is in the body or the status line."""
    if not message.startswith(b"HTTP/"):
        return message[: len(message) // 2]
    head, end_of_head, body = message.partition(b"\r\n\r\n")
    return head + end_of_head + body[: len(body) // 2] if body else b"HTTP/"


def _again(message: bytes) -> bytes:
    """The message twice, the second time marked as a repeat."""
    begin, _length, *fields, _checksum = parse(message) or []
    known = dict(fields)
    marks = {b"43": b"Y", b"122": known.get(b"122", known[b"52"])}
    repeat: list[Field] = []
    for tag, value in fields:
        if tag not in marks:
            repeat.append((tag, value))
        if tag == b"56":
            repeat += marks.items()
    return message + encode(begin[1], repeat)


def _garbled(message: bytes) -> bytes:
    """The message with a wrong checksum."""
    return b"%b%03d\x01" % (message[:-4], (int(message[-4:-1]) + 1) % 256)


_MESSAGES: Final = {"binary": _soup_messages, "fix": _fix_messages, "http": _http_messages}
_CHANGES: Final[dict[str, Callable[[bytes], bytes]]] = {
    "lost": lambda _message: b"",
    "cut": lambda _message: b"",
    "half": _half,
    "gap": lambda _message: b"",
    "twice": lambda message: message + message,
    "again": _again,
    "garbled": _garbled,
}
