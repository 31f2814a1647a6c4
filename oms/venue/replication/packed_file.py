"""A file of a day that is over, packed: some fifteen times smaller, and read like the plain one.

Made by the node when the next day is over, too; read by whoever reads a node's archive. Records of
one width are packed column by column: what is alike stands together. Promises: the plain file goes
once the packed one is on the disk; a piece that is damaged reads as if it were not there.

Pieces of PIECE_BYTES, each deflated by itself; where each of them ends (u64); then, little endian:
0 u64 bytes of the plain file   8 u32 width of a record   12 u32 crc32 of the ends   16 8 B magic.
"""

import os
import struct
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.runtime.paced_writer import PacedWriter, Rest, no_rest
from oms.venue.replication.segment_maker import sync_folder

PACKED: Final = ".packed"  # behind the plain file's name
PIECE_BYTES: Final = 1 << 17
_MAKING: Final = ".making"
_LEVEL: Final = 6
_MAGIC: Final = b"QPACKED1"
_TAIL: Final = struct.Struct("<QII8s")


def is_packed(path: Path) -> bool:
    return path.suffix == PACKED


def pack_in_steps(path: Path, *, width: int, rest: Rest = no_rest) -> Iterator[None]:
    """Replace a plain file with a compressed one, and yield after each operation on the disk.

    The caller may pause or stop at any step. Raises: OSError, and then the plain file still exists.
    """
    packed = path.with_name(path.name + PACKED)
    making = packed.with_name(packed.name + _MAKING)
    with path.open("rb") as plain:
        fd = os.open(making, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o666)
        try:
            yield
            ends: list[int] = []
            writer = PacedWriter(fd, rest)
            while data := plain.read(PIECE_BYTES):
                writer.write(zlib.compress(_columns(data, width), _LEVEL))
                ends.append(writer.size)
                yield
            places = struct.pack(f"<{len(ends)}Q", *ends)
            writer.write(places + _TAIL.pack(plain.tell(), width, zlib.crc32(places), _MAGIC))
            yield
            os.fsync(fd)
        finally:
            os.close(fd)
    yield
    making.rename(packed)
    yield
    sync_folder(packed.parent)
    yield
    path.unlink()
    yield


def _columns(data: bytes, width: int) -> bytes:
    whole = len(data) // width * width
    return b"".join(data[column:whole:width] for column in range(width)) + data[whole:]


def _rows(data: bytes, width: int) -> bytes:
    height = len(data) // width
    rows = bytearray(data)
    for column in range(width):
        rows[column : height * width : width] = data[column * height : (column + 1) * height]
    return bytes(rows)


class PackedFile:
    """Reads a packed file; keeps the piece that was read last."""

    def __init__(self, fd: int) -> None:
        """`fd` stays the caller's. Raises: OSError."""
        self._fd = fd
        self._number, self._piece = -1, b""
        tail_at = max(0, os.fstat(fd).st_size - _TAIL.size)
        tail = os.pread(fd, _TAIL.size, tail_at)
        self.size, self._width, crc, magic = _TAIL.unpack(tail.rjust(_TAIL.size, b"\0"))
        count = -(-self.size // PIECE_BYTES) if magic == _MAGIC else 0
        places = os.pread(fd, 8 * count, max(0, tail_at - 8 * count))
        if magic != _MAGIC or zlib.crc32(places) != crc:
            raise OSError("the end of the compressed file is damaged")
        self._ends = (0, *struct.unpack(f"<{count}Q", places))

    def read(self, count: int, offset: int) -> bytes:
        """Read as `os.pread` reads the plain file."""
        found = bytearray()
        end = min(offset + count, self.size)
        while offset + len(found) < end:
            number, at = divmod(offset + len(found), PIECE_BYTES)
            part = self._read_piece(number)[at : at + end - offset - len(found)]
            if not part:
                break
            found += part
        return bytes(found)

    def first_bytes(self, number: int) -> bytes:
        """The first byte of each record from that number on, to the end of a piece. They stand
        together at its beginning, so little is read and unpacked; too little to see whether the
        piece is damaged.
        """
        piece, at = divmod(number * self._width, PIECE_BYTES)
        count = min(PIECE_BYTES, self.size - piece * PIECE_BYTES) // self._width
        if count <= 0:
            return b""
        begin, end = self._ends[piece : piece + 2]
        # A byte takes at most 15 bits, and the table of them some hundred bytes.
        data = os.pread(self._fd, min(end - begin, 2 * count + 1024), begin)
        try:
            return zlib.decompressobj().decompress(data, count)[at // self._width :]
        except zlib.error:
            return b""

    def _read_piece(self, number: int) -> bytes:
        if number != self._number:
            begin, end = self._ends[number : number + 2]
            try:
                piece = _rows(zlib.decompress(os.pread(self._fd, end - begin, begin)), self._width)
            except zlib.error:
                piece = b""
            self._number, self._piece = number, piece
        return self._piece


def read_file(path: Path) -> bytes:
    """All of a file, packed or not. Raises: OSError."""
    if not is_packed(path):
        return path.read_bytes()
    with path.open("rb") as file:
        packed = PackedFile(file.fileno())
        return packed.read(packed.size, 0)
