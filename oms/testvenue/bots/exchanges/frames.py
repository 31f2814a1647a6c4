"""Reads and writes the WebSocket frames that a client sends (RFC 6455, section 5).

`translation.py` forwards single frames, for which the library websockets has no public interface.
No extension is negotiated, so the reserved bits must be zero. This module has no IO.
"""

import os
from typing import Final, NamedTuple

CONTINUATION: Final = 0
DATA_OPCODES: Final = (CONTINUATION, 1, 2)
_CONTROL_OPCODES: Final = (8, 9, 10)
_FINAL: Final = 0x80
_RESERVED: Final = 0x70
_MASKED: Final = 0x80
_MASK_BYTES: Final = 4
_SHORT_BYTES_MAX: Final = 125
_EXTENDED_LENGTH_BYTES: Final = {126: 2, 127: 8}


class Frame(NamedTuple):
    """A frame, with its payload unmasked."""

    opcode: int
    payload: bytes
    is_final: bool = True


def take_frame(buffer: bytearray, payload_bytes_max: int) -> Frame | None:
    """Remove the first frame from the buffer, if it is complete. Raises: ValueError."""
    if len(buffer) < 2:
        return None
    opcode, is_final, length = buffer[0] & 0x0F, bool(buffer[0] & _FINAL), buffer[1] & 0x7F
    if buffer[0] & _RESERVED:
        raise ValueError("a reserved bit is set")
    if not buffer[1] & _MASKED:
        raise ValueError("the payload is not masked")
    if opcode not in DATA_OPCODES + _CONTROL_OPCODES:
        raise ValueError(f"the opcode {opcode} is unknown")
    if opcode in _CONTROL_OPCODES and (length > _SHORT_BYTES_MAX or not is_final):
        raise ValueError("a control frame is too long or fragmented")
    mask_at = 2 + _EXTENDED_LENGTH_BYTES.get(length, 0)
    if len(buffer) < mask_at:
        return None
    if length in _EXTENDED_LENGTH_BYTES:
        length = int.from_bytes(buffer[2:mask_at])
    if length > payload_bytes_max:
        raise ValueError(f"the payload exceeds {payload_bytes_max:,} bytes")
    payload_at = mask_at + _MASK_BYTES
    end = payload_at + length
    if len(buffer) < end:
        return None
    payload = _masked(bytes(buffer[payload_at:end]), mask=bytes(buffer[mask_at:payload_at]))
    del buffer[:end]
    return Frame(opcode, payload, is_final)


def encode_frame(frame: Frame) -> bytes:
    length = len(frame.payload)
    if length <= _SHORT_BYTES_MAX:
        code, extended = length, b""
    else:
        code = 126 if length < 1 << 16 else 127
        extended = length.to_bytes(_EXTENDED_LENGTH_BYTES[code])
    head = bytes([frame.opcode | (_FINAL if frame.is_final else 0), _MASKED | code])
    mask = os.urandom(_MASK_BYTES)
    return head + extended + mask + _masked(frame.payload, mask=mask)


def _masked(payload: bytes, *, mask: bytes) -> bytes:
    repeated = (mask * (len(payload) // _MASK_BYTES + 1))[: len(payload)]
    return (int.from_bytes(payload) ^ int.from_bytes(repeated)).to_bytes(len(payload))
