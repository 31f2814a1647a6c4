"""A snapshot on disk: written aside, synced, renamed, the folder synced; verified when read.

Called by the node (a helper thread writes, the start reads). Promises: a file that has its final
name is whole, whenever the machine stopped; a flipped bit anywhere is found on reading; what
cannot be trusted is an error, never an empty state.

Layout, little endian: 0 8s magic  8 u32 version  12 u32 crc32 of bytes 16..80  16 u64 cluster_id
24 u64 log_index  32 u64 event_seq  40 u64 digest  48 u64 state length  56 u32 crc32 of the state
60 u32 crc32 of the outputs (events_base, event_seq]  64 u64 events_base  72 8 bytes 0  80 state.
The name is `<log_index, 16 hex digits>.snapshot`. In version 3, which only archived snapshots have,
the state is one Zstandard frame. The length and the checksum are those of the uncompressed state.
"""

import os
import struct
import zlib
from collections.abc import Iterator
from compression import zstd
from dataclasses import dataclass, replace
from pathlib import Path
from typing import BinaryIO, Final

from oms.runtime.paced_writer import PacedWriter, Rest, no_rest
from oms.venue.replication.segment_maker import sync_folder

__all__ = ["Snapshot", "SnapshotDamaged", "sync_folder"]

MAGIC: Final = b"QRSNAP\r\n"
VERSION: Final = 2
COMPRESSED_VERSION: Final = 3
MAKING: Final = ".making"  # Follows the name of an archived snapshot's unfinished replacement.
SUFFIX: Final = ".snapshot"
_STEM: Final = "[0-9a-f]" * 16  # A glob pattern for the log index in a name.
_HEAD: Final = struct.Struct("<8sII")
_BODY: Final = struct.Struct("<QQQQQIIQ8x")
HEADER_BYTES: Final = _HEAD.size + _BODY.size
_PIECE_BYTES: Final = 1 << 20


class SnapshotDamaged(Exception):
    """A snapshot file that does not say what it was written with."""


@dataclass(frozen=True, slots=True)
class Snapshot:
    """Engine state after `log_index`, and where the node's other numbers stood."""

    cluster_id: int
    log_index: int
    event_seq: int
    digest: int
    state: bytes | memoryview  # what is to be written need not be copied once more
    events_crc: int = 0  # crc32 of the node's outputs (events_base, event_seq]
    events_base: int = 0  # the trading day's outputs begin behind this event


def path_of(folder: Path, log_index: int) -> Path:
    return folder / f"{log_index:016x}{SUFFIX}"


def write(folder: Path, snapshot: Snapshot, rest: Rest = no_rest) -> Path:
    """Make the snapshot durable; returns its path. Raises: OSError, and then nothing changed."""
    body = _BODY.pack(
        snapshot.cluster_id,
        snapshot.log_index,
        snapshot.event_seq,
        snapshot.digest,
        len(snapshot.state),
        zlib.crc32(snapshot.state),
        snapshot.events_crc,
        snapshot.events_base,
    )
    path = path_of(folder, snapshot.log_index)
    aside = path.with_suffix(".aside")
    try:
        with aside.open("wb") as file:
            writer = PacedWriter(file.fileno(), rest)
            writer.write(_HEAD.pack(MAGIC, VERSION, zlib.crc32(body)) + body)
            writer.write(snapshot.state)
            os.fsync(file.fileno())
    except OSError:
        aside.unlink(missing_ok=True)  # on a full disk its blocks are the log's
        raise
    aside.rename(path)
    sync_folder(folder)
    return path


def compress_in_steps(path: Path) -> Iterator[None]:
    """Replace a snapshot with its compressed form, and yield after each operation on the disk.

    The caller may pause or stop at any step. Raises: SnapshotDamaged or OSError, and then the file
    is unchanged.
    """
    making = path.with_name(path.name + MAKING)
    making.unlink(missing_ok=True)  # An interrupted run may have left a link to another file.
    try:
        with path.open("rb") as plain, making.open("wb") as file:
            header = _read_header(path, plain)
            writer, compressor = PacedWriter(file.fileno(), no_rest), zstd.ZstdCompressor()
            writer.write(
                _HEAD.pack(MAGIC, COMPRESSED_VERSION, zlib.crc32(header.body)) + header.body
            )
            for piece in _state_pieces(path, plain, header):
                writer.write(compressor.compress(piece))
                yield
            writer.write(compressor.flush())
            os.fsync(file.fileno())
    except SnapshotDamaged, OSError:
        making.unlink(missing_ok=True)
        raise
    yield
    making.rename(path)
    yield
    sync_folder(path.parent)
    yield


def is_compressed(path: Path) -> bool:
    """Only the header is verified. Raises: SnapshotDamaged, OSError."""
    with path.open("rb") as file:
        return _read_header(path, file).is_compressed


def read(path: Path) -> Snapshot:
    """Read and verify. Raises: SnapshotDamaged, OSError."""
    with path.open("rb") as file:  # Another kind of file is rejected before it is loaded.
        header = _read_header(path, file)
        # The state is read as one piece, which `join` does not copy.
        state = b"".join(_state_pieces(path, file, header, piece_bytes=header.state_bytes + 1))
    return replace(header.snapshot, state=state)


def check(path: Path) -> Snapshot:
    """Verify a file as `read` does, a piece at a time. Raises: SnapshotDamaged, OSError."""
    with path.open("rb") as file:
        header = _read_header(path, file)
        for _ in _state_pieces(path, file, header):
            pass
    return header.snapshot


@dataclass(frozen=True, slots=True)
class _Header:
    snapshot: Snapshot  # The engine's state is left out.
    body: bytes
    state_bytes: int
    state_crc: int
    is_compressed: bool


def _state_pieces(
    path: Path, file: BinaryIO, header: _Header, *, piece_bytes: int = _PIECE_BYTES
) -> Iterator[bytes]:
    """Yield the uncompressed state. Raises: SnapshotDamaged, at the latest after the last piece."""
    source = zstd.ZstdFile(file) if header.is_compressed else file
    length = crc = 0
    try:
        while piece := source.read(min(piece_bytes, header.state_bytes + 1 - length)):
            length, crc = length + len(piece), zlib.crc32(piece, crc)
            yield piece
    except (zstd.ZstdError, EOFError) as error:
        raise SnapshotDamaged(f"{path.name}: the compressed state is damaged: {error}") from error
    if (length, crc) != (header.state_bytes, header.state_crc):
        raise SnapshotDamaged(f"{path.name}: the state's checksum is wrong")


def _read_header(path: Path, file: BinaryIO) -> _Header:
    """Raises: SnapshotDamaged."""
    data, file_bytes = file.read(HEADER_BYTES), os.fstat(file.fileno()).st_size
    if file_bytes < HEADER_BYTES:
        raise SnapshotDamaged(
            f"{path.name}: the file has {file_bytes} bytes, which is less than a header"
        )
    magic, version, header_crc = _HEAD.unpack_from(data)
    if magic != MAGIC or version not in {VERSION, COMPRESSED_VERSION}:
        raise SnapshotDamaged(
            f"{path.name}: not a snapshot of version {VERSION} or {COMPRESSED_VERSION}"
        )
    body = data[_HEAD.size : HEADER_BYTES]
    if zlib.crc32(body) != header_crc:
        raise SnapshotDamaged(f"{path.name}: the header's checksum is wrong")
    cluster_id, log_index, event_seq, digest, length, state_crc, events_crc, events_base = (
        _BODY.unpack(body)
    )
    state_bytes = file_bytes - HEADER_BYTES
    if version == VERSION and state_bytes != length:
        raise SnapshotDamaged(f"{path.name}: {state_bytes} bytes of state, {length} expected")
    if path.name != path_of(path.parent, log_index).name:
        raise SnapshotDamaged(f"{path.name}: the header specifies log index {log_index}")
    snapshot = Snapshot(cluster_id, log_index, event_seq, digest, b"", events_crc, events_base)
    return _Header(snapshot, body, length, state_crc, version == COMPRESSED_VERSION)


def newest_first(folder: Path) -> list[Path]:
    """Snapshot files, the one with the highest log index first."""
    return sorted(folder.glob(f"{_STEM}{SUFFIX}"), reverse=True)


def prune(folder: Path, kept: int, spared: int = 0) -> None:
    """Remove all but the newest `kept` snapshots and the one at log index `spared`, and what
    unfinished writes left. A file with any other name is neither counted nor removed.
    """
    for path in sorted(folder.glob(f"{_STEM}{SUFFIX}"), reverse=True)[kept:]:
        if path != path_of(folder, spared):
            path.unlink()
    for path in folder.glob(f"{_STEM}.aside"):
        path.unlink()
