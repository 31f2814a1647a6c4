"""Changes the content of a complete message, and frames it again.

`rewriters.py` and `fix_rewriters.py` call this module, which has no IO.
"""

import re
from collections.abc import Callable, Mapping
from typing import Final

import msgspec

from oms.drill.wire.framing import Frame, Framer, text_frame, unmasked_body
from oms.wire import fix

JsonObject = dict[str, object]
_LENGTH_HEADER: Final = re.compile(rb"(?i)\r\n(content-length|transfer-encoding):[^\r]*")
_WEBSOCKET_DATA: Final = (b"\x81", b"\x82")


def http_frame(raw: bytes) -> Frame:
    """Read an HTTP message. The result has no start line if the bytes are something else."""
    framer = Framer(is_websocket=lambda: False, lacks_body=lambda: False)
    return next(framer.add(raw), Frame(raw))


def with_body(raw: bytes, body: bytes) -> bytes:
    """Return an HTTP message with another body."""
    head = _LENGTH_HEADER.sub(b"", raw.partition(b"\r\n\r\n")[0])
    return b"%b\r\nContent-Length: %d\r\n\r\n%b" % (head, len(body), body)


def with_objects_changed(raw: bytes, change: Callable[[JsonObject], None]) -> bytes:
    """Change each object in a response, a WebSocket frame or a server-sent event of the venue."""
    if raw.startswith(b"HTTP/"):
        return with_body(raw, _changed(http_frame(raw).body, change))
    if raw.startswith(_WEBSOCKET_DATA):
        return raw[:1] + text_frame(_changed(unmasked_body(raw), change))[1:]
    before, _, data = raw.partition(b"\r\n")[2].partition(b"data:")
    event = b"%bdata: %b\n\n" % (before, _changed(data.strip(), change))
    return b"%x\r\n%b\r\n" % (len(event), event)


def fix_tags(raw: bytes) -> dict[bytes, bytes]:
    return dict(fix.parse(raw) or ())


def with_tags(raw: bytes, changes: Mapping[bytes, bytes | None]) -> bytes:
    """Return a FIX message in which tags are changed, added, or removed by the value None."""
    parsed = fix.parse(raw)
    assert parsed is not None, "the tap has already read this message"
    (_, begin_string), _length, *fields, _checksum = parsed
    present = dict(fields)
    changed = [(tag, changes.get(tag, value)) for tag, value in fields]
    changed += [(tag, value) for tag, value in changes.items() if tag not in present]
    return fix.encode(begin_string, [(tag, value) for tag, value in changed if value is not None])


def _changed(payload: bytes, change: Callable[[JsonObject], None]) -> bytes:
    is_json = payload.startswith((b"{", b"["))
    body = msgspec.json.decode(payload) if is_json else msgspec.msgpack.decode(payload)
    values = [body]
    for value in values:  # The list grows by the nested values.
        if isinstance(value, list):
            values.extend(value)
        elif isinstance(value, dict):
            change(value)
            values.extend(value.values())
    return msgspec.json.encode(body) if is_json else msgspec.msgpack.encode(body)
