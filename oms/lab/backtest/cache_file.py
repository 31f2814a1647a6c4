"""The format of a cached day: a header, the arrays, and a MessagePack description.

The header has a signature, the entry's key, the offset of the description and a checksum of all
later bytes. Each array starts at a multiple of 64 bytes, so that it can be used in place. The file
contains no pickle, so reading it runs no code. Only the release that wrote a file reads it.
"""

import mmap
import os
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO, Final

import msgspec
import numpy as np

from oms.lab.backtest.fingerprint import BLOCK_BYTES, checksum
from oms.lab.backtest.prepared_day import PreparedDay

SIGNATURE: Final = b"Quorate day 1\n"
MAPPED_BYTES_MIN: Final = 16 << 20  # A mapping is shared between processes, but keeps a descriptor.
_HEADER: Final = struct.Struct("<16s32s32sQ")
_ALIGNMENT: Final = 64


class DamagedFile(Exception):
    """The file differs from the one that was written. The message states how."""


class _Array(msgspec.Struct, array_like=True):
    dtype: str | list[tuple[str, str]]
    shape: tuple[int, ...]
    offset: int


# msgspec analyzes a type at its first use, and can crash if two threads of a sweep do so at once.
# A decoder keeps the analysis in the class, and the import lock allows only one thread here.
msgspec.msgpack.Decoder(PreparedDay)
msgspec.msgpack.Decoder(_Array)


def write(file: BinaryIO, key: str, day: PreparedDay) -> None:
    parts: list[bytes | memoryview] = []
    offset = _HEADER.size

    def place(value: object) -> object:
        nonlocal offset
        if isinstance(value, np.generic):
            return value.item()
        if not isinstance(value, np.ndarray):
            raise TypeError(f"a cached day cannot contain a {type(value).__name__}")
        padding = bytes(-offset % _ALIGNMENT)
        start = offset + len(padding)
        parts.extend([padding, np.ascontiguousarray(value).reshape(-1).view(np.uint8).data])
        offset = start + value.nbytes
        return value.dtype.descr if value.dtype.names else value.dtype.str, value.shape, start

    description = msgspec.msgpack.encode(day, enc_hook=place)
    parts.append(description)
    file.write(_HEADER.pack(SIGNATURE, key.encode(), _checksum(parts, offset), offset))
    file.writelines(parts)


def read(path: Path, key: str) -> PreparedDay:
    """Verify the whole file, and return a day whose arrays refer to its bytes.

    Raises:
        DamagedFile: The file was changed, truncated or replaced by another entry.
        OSError: The file cannot be read.
    """
    data = _content(path)
    if len(data) < _HEADER.size:
        raise DamagedFile("its header is incomplete")
    signature, stored_key, stored_checksum, offset = _HEADER.unpack_from(data)
    if signature.rstrip(b"\0") != SIGNATURE or stored_key != key.encode():
        raise DamagedFile("its header is not that of this day")
    if stored_checksum != _checksum([data[_HEADER.size :]], offset):
        raise DamagedFile("its checksum is wrong")

    def array(_type: type, value: object) -> object:
        place = msgspec.convert(value, _Array)
        count = int(np.prod(place.shape))
        return np.frombuffer(data, np.dtype(place.dtype), count, place.offset).reshape(place.shape)

    try:
        return msgspec.msgpack.decode(data[offset:], type=PreparedDay, dec_hook=array)
    except msgspec.DecodeError as error:
        raise DamagedFile(f"its description is invalid ({error})") from error


def _content(path: Path) -> memoryview:
    with path.open("rb") as file:
        if os.fstat(file.fileno()).st_size < MAPPED_BYTES_MIN:
            return memoryview(file.read())
        return memoryview(mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ))


def _checksum(parts: list[bytes | memoryview], offset: int) -> bytes:
    return checksum(_blocks([*parts, offset.to_bytes(8, "little")])).encode()


def _blocks(parts: list[bytes | memoryview]) -> Iterator[bytes | memoryview]:
    """Divide the joined parts into blocks of equal size, copying only at their boundaries."""
    pending = b""
    for part in parts:
        rest = memoryview(part)
        while len(rest) >= (missing := BLOCK_BYTES - len(pending)):
            yield pending + rest[:missing] if pending else rest[:missing]
            pending, rest = b"", rest[missing:]
        pending += rest
    yield pending
