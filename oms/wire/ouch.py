"""The OUCH 5.0 codec: encodes and decodes every message of both directions, byte for byte.

Called by the binary gateway (`decode_inbound`, `encode`) and by `oms.client` (`decode_outbound`,
`encode`). Pure. Decoders raise only ProtocolError. They check lengths, not values: an invalid side
or price is refused by the engine, with its code. `encode` raises ValueError.

`ouch_messages.py` has the messages with their layouts. `outbound.py` encodes the venue's events
directly from their records, and `ouch_path.pyx` reads plain orders.
"""

import struct
from collections.abc import Callable
from typing import Final, cast, get_args

from msgspec.structs import astuple

from oms.wire import ouch_messages as m
from oms.wire.errors import ProtocolError

_LENGTH: Final = struct.Struct(">H")

_Decoder = Callable[[bytes, int], m.Message]
_Encoder = Callable[[m.Message], bytes]


def decode_inbound(data: bytes, offset: int = 0) -> m.Inbound:
    """A client's message, from `offset` to the end of `data`. Raises: ProtocolError."""
    return cast("m.Inbound", _decode(_INBOUND, data, offset))


def decode_outbound(data: bytes, offset: int = 0) -> m.Outbound:
    """The venue's message, from `offset` to the end of `data`. Raises: ProtocolError."""
    return cast("m.Outbound", _decode(_OUTBOUND, data, offset))


def encode(message: m.Inbound | m.Outbound) -> bytes:
    """The bytes of a message. Raises: ValueError for values that do not fit."""
    return _ENCODERS[type(message)](message)


def _decode(table: dict[int, _Decoder], data: bytes, offset: int) -> m.Message:
    if offset >= len(data):
        raise ProtocolError(offset, "empty message")
    decoder = table.get(data[offset])
    if decoder is None:
        raise ProtocolError(offset, f"unknown message type {data[offset : offset + 1]!r}")
    return decoder(data, offset)


def _decoder(kind: type[m.Message]) -> _Decoder:
    layout = struct.Struct(">x" + kind.FORMAT)
    unpack = layout.unpack_from
    fixed = layout.size
    texts = tuple(index for index, _ in _text_sizes(kind))
    has_appendage = "appendage" in kind.__struct_fields__
    may_lack_it = not has_appendage or kind.__struct_defaults__[-1] is None

    def decode(data: bytes, offset: int) -> m.Message:
        left = len(data) - offset - fixed
        if left < 0:
            reason = f"{kind.__name__} of {len(data) - offset} bytes is too short"
            raise ProtocolError(offset, reason)
        values = [*unpack(data, offset)]
        for index in texts:
            values[index] = values[index].rstrip(b" ")
        if left == 0 and may_lack_it:
            return kind(*values)
        if not has_appendage:
            raise ProtocolError(offset + fixed, f"{left} extra bytes after {kind.__name__}")
        end = offset + fixed
        if left < 2 or left - 2 != (data[end] << 8) | data[end + 1]:
            raise _wrong_appendage(data, offset, end)
        values.append(data[end + 2 :])
        return kind(*values)

    return decode


def _wrong_appendage(data: bytes, offset: int, end: int) -> ProtocolError:
    name = data[offset : offset + 1]
    if len(data) < end + 2:
        return ProtocolError(end, f"message {name!r} ends inside its appendage's length")
    (size,) = _LENGTH.unpack_from(data, end)
    reason = f"message {name!r} has {len(data) - end - 2} appendage bytes, expected {size}"
    return ProtocolError(end, reason)


def _encoder(kind: type[m.Message]) -> _Encoder:
    layout = struct.Struct(">B" + kind.FORMAT)
    sizes = _text_sizes(kind)
    has_appendage = "appendage" in kind.__struct_fields__
    type_code = kind.TYPE

    def encode_one(message: m.Message) -> bytes:
        values = [*astuple(message)]
        appendage: bytes | None = values.pop() if has_appendage else None
        for index, size in sizes:
            text = values[index]
            if len(text) > size:
                raise ValueError(f"{text!r} does not fit {size} bytes")
            values[index] = text.ljust(size)
        try:
            data = layout.pack(type_code, *values)
        except struct.error as error:
            raise ValueError(f"{message!r} does not fit its layout: {error}") from error
        if appendage is None:
            return data
        if len(appendage) > 0xFFFF:
            raise ValueError(f"appendage of {len(appendage)} bytes does not fit")
        return data + _LENGTH.pack(len(appendage)) + appendage

    return encode_one


def _text_sizes(kind: type[m.Message]) -> tuple[tuple[int, int], ...]:
    """Index and size of the text fields in the fixed part."""
    blank = struct.Struct(">" + kind.FORMAT)
    values = blank.unpack(bytes(blank.size))
    return tuple((i, len(v)) for i, v in enumerate(values) if isinstance(v, bytes))


_INBOUND_KINDS: Final[tuple[type[m.Message], ...]] = get_args(m.Inbound)
_OUTBOUND_KINDS: Final[tuple[type[m.Message], ...]] = get_args(m.Outbound)

_INBOUND: Final = {kind.TYPE: _decoder(kind) for kind in _INBOUND_KINDS}
_OUTBOUND: Final = {kind.TYPE: _decoder(kind) for kind in _OUTBOUND_KINDS}
_ENCODERS: Final = {kind: _encoder(kind) for kind in _INBOUND_KINDS + _OUTBOUND_KINDS}
