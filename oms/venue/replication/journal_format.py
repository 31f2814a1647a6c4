"""Byte layouts of the journal's files, and the walk over one segment that recovery makes.

Called by journal.py and vote_file.py alone. Pure: bytes in, values out, no IO. Promises that every
single changed bit of a record or header is seen, and that a hole which was once synced is never
taken for the end. Records and the mark are written by oms/venue/plane/log_journal.pxi.

Segment header, 128 bytes at offset 0, all little endian (an all-zero header: prepared, unused):

    0 8s magic   8 u32 version   12 u32 durability (1 = disk)   16 u64 cluster_id   24 16s node_id
    40 u64 segment_number (from 1)   48 u64 first_index   56 u64 records_before   64 u64 chain
    72 u64 term_before   80 44x reserved
    124 u32 crc32 of bytes 0..123

Record, 48 bytes then `length` bytes, padded with zeros to a multiple of 8:

    0 u32 marker   4 u32 length   8 u64 log_index   16 u64 term   24 u64 synced_records
    32 u32 crc32 of the payload   36 u32 kind (1 entry, 2 truncation, 3 base)   40 u64 chain

`chain` is blake2b-64 over the previous record's chain and this header's first 40 bytes, so each
record covers all before it. A truncation means "the log ends at log_index now", a base "the log
begins behind log_index, which has this term, and is empty now" (a snapshot holds what is before):
the journal itself only ever grows. `term_before` is the term of the entry before first_index, so
that a journal whose oldest segments were archived still opens. `synced_records` counts the
journal's records (of all segments) known to be on disk when this one was written: a broken record
whose number is not above it was once whole.

Mark, 32 bytes, rewritten after every sync and not itself synced (it survives the process's death,
and mostly the machine's): 0 u32 magic   4 u32 crc32 of the rest   8 u64 cluster_id
16 u64 synced_records   24 u64 reserved
"""

import struct
import zlib
from dataclasses import dataclass
from hashlib import blake2b
from typing import Final, NamedTuple

from oms.venue.plane.log import record_bytes
from oms.venue.plane.log_constants import (
    CHAIN,
    KIND_BASE,
    KIND_ENTRY,
    KIND_TRUNCATION,
    MARK_BODY,
    MARK_HEAD,
    MARK_MAGIC,
    RECORD_HEAD,
    RECORD_HEADER_BYTES,
    RECORD_MARKER,
)

SEGMENT_MAGIC: Final = b"QUORJRNL"
SEGMENT_VERSION: Final = 2
DURABILITY_DISK: Final = 1
SEGMENT_HEADER: Final = struct.Struct("<8sIIQ16sQQQQQ44x")
SEGMENT_HEADER_BYTES: Final = 128
_CRC: Final = struct.Struct("<I")
assert SEGMENT_HEADER.size + _CRC.size == SEGMENT_HEADER_BYTES

MARKER_BYTES: Final = RECORD_MARKER.to_bytes(4, "little")
_KINDS: Final = frozenset({KIND_ENTRY, KIND_TRUNCATION, KIND_BASE})
_RECORDS_MAX: Final = 1 << 48  # more records than any disk holds
NODE_ID_BYTES_MAX: Final = 16


@dataclass(frozen=True, slots=True)
class SegmentHeader:
    """The header of a used segment."""

    version: int
    durability: int
    cluster_id: int
    node_id: str
    number: int
    first_index: int
    records_before: int
    chain: int
    term_before: int = 0


class Record(NamedTuple):
    """One checked record; `offset` is that of its header in the segment."""

    offset: int
    log_index: int
    term: int
    kind: int
    length: int
    synced_records: int
    chain: int


def pack_segment_header(header: SegmentHeader) -> bytes:
    """The 128 bytes at a segment's start."""
    body = SEGMENT_HEADER.pack(
        SEGMENT_MAGIC, header.version, header.durability, header.cluster_id,
        header.node_id.encode(), header.number, header.first_index, header.records_before,
        header.chain, header.term_before,
    )  # fmt: skip
    return body + _CRC.pack(zlib.crc32(body))


def unpack_segment_header(data: bytes) -> SegmentHeader | None:
    """Read a segment's header; None when the segment is prepared but unused.

    Raises: ValueError with the reason when it is neither.
    """
    data = data[:SEGMENT_HEADER_BYTES]
    if len(data) < SEGMENT_HEADER_BYTES:
        raise ValueError("the segment is shorter than its header")
    if not any(data):
        return None
    if _CRC.unpack_from(data, SEGMENT_HEADER.size)[0] != zlib.crc32(data[: SEGMENT_HEADER.size]):
        raise ValueError("the segment header's checksum is wrong")
    magic, version, durability, cluster, node, number, first, before, chain, term_before = (
        SEGMENT_HEADER.unpack_from(data)
    )
    if (magic, version, durability) != (SEGMENT_MAGIC, SEGMENT_VERSION, DURABILITY_DISK):
        raise ValueError(f"unknown magic, version {version} or durability {durability}")
    return SegmentHeader(
        version, durability, cluster, node.rstrip(b"\0").decode(), number, first, before, chain,
        term_before,
    )  # fmt: skip


def read_record(data: memoryview, offset: int, previous_chain: int) -> Record | None:
    """The record at `offset` if every one of its bits is as written, else None."""
    body = offset + RECORD_HEADER_BYTES
    if body > len(data):
        return None
    fields = RECORD_HEAD.unpack_from(data, offset)
    marker, length, log_index, term, synced_records, crc, kind = fields
    end = offset + record_bytes(length)
    if marker != RECORD_MARKER or end > len(data):
        return None
    if not is_chained(bytes(data[offset:body]), previous_chain):
        return None
    if zlib.crc32(data[body : body + length]) != crc or any(data[body + length : end]):
        return None
    chain = CHAIN.unpack_from(data, offset + RECORD_HEAD.size)[0]
    return Record(offset, log_index, term, kind, length, synced_records, chain)


def is_chained(header: bytes, previous_chain: int) -> bool:
    """Whether a record's header is as it was written behind the record of that chain."""
    head = CHAIN.pack(previous_chain) + header[: RECORD_HEAD.size]
    return blake2b(head, digest_size=8).digest() == header[RECORD_HEAD.size :]


def payload_crc(header: bytes) -> int:
    """The payload's checksum, from the header."""
    crc: int = RECORD_HEAD.unpack_from(header)[5]
    return crc


def payload_length(header: bytes) -> int:
    """Length of the payload behind a record header read back from a segment."""
    length: int = RECORD_HEAD.unpack_from(header)[1]
    return length


def entry_at(data: bytes, at: int, log_index: int) -> tuple[bytes, int] | None:
    """Payload and term of an entry's record in bytes read back from a segment; None when it is not
    that entry as it was written, or not whole there.
    """
    begin = at + RECORD_HEADER_BYTES
    if at < 0 or begin > len(data):
        return None
    fields = RECORD_HEAD.unpack_from(data, at)
    payload = data[begin : begin + fields[1]]
    is_it = (
        fields[0] == RECORD_MARKER
        and fields[1] == len(payload)
        and fields[2] == log_index
        and fields[5] == zlib.crc32(payload)
    )
    return (payload, fields[3]) if is_it else None


def later_proof_of_sync(data: bytes, offset: int) -> int:
    """Highest synced_records of any whole record behind `offset`, 0 if there is none.

    The chain is broken there, so a record is believed on its payload's checksum alone: at worst
    a journal is refused that could have been cut.
    """
    highest = 0
    view = memoryview(data)
    at = data.find(MARKER_BYTES, offset)
    while at >= 0:
        body = at + RECORD_HEADER_BYTES
        if at % 8 == 0 and body <= len(data):
            _, length, _, _, synced, crc, kind = RECORD_HEAD.unpack_from(data, at)
            is_whole = kind in _KINDS and body + length <= len(data) and synced <= _RECORDS_MAX
            if is_whole and zlib.crc32(view[body : body + length]) == crc:
                highest = max(highest, synced)
        at = data.find(MARKER_BYTES, at + 4)
    return highest


def trailing_bytes(data: bytes, offset: int) -> int:
    """The number of bytes from `offset` up to the last one that is not zero.

    Most of an open segment is unused. Comparing it in blocks is much faster than `rstrip`.
    """
    zeros, end = bytes(1 << 16), len(data)
    while end - len(zeros) >= offset and data.endswith(zeros, 0, end):
        end -= len(zeros)
    return len(data[offset:end].rstrip(b"\0"))


def unpack_mark(data: bytes, cluster_id: int) -> int:
    """The synced_records of a mark; 0 when it proves nothing (torn, absent or another's)."""
    if len(data) < MARK_HEAD.size + MARK_BODY.size:
        return 0
    magic, crc = MARK_HEAD.unpack_from(data)
    body = data[MARK_HEAD.size : MARK_HEAD.size + MARK_BODY.size]
    cluster, synced, _ = MARK_BODY.unpack(body)
    is_whole = magic == MARK_MAGIC and crc == zlib.crc32(body) and cluster == cluster_id
    return int(synced) if is_whole else 0
