"""Finds the last entries of a full segment by reading it backward.

A payload can contain bytes that look like records. Records are therefore accepted only if their
hash chain ends at the value in the next segment's header.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from oms.venue.plane.log import record_bytes
from oms.venue.plane.log_constants import CHAIN, KIND_ENTRY, RECORD_HEAD, RECORD_HEADER_BYTES
from oms.venue.replication import journal_format as fmt
from oms.venue.replication.stored_log import records


def find_tail(backward: Iterable[bytes], since: int, after: fmt.SegmentHeader) -> bytes | None:
    """Return a shorter segment that has the entries from `since` on, or None if that fails.

    `backward` yields the pieces of the segment before `after`, the last piece first.
    """
    data = b""
    for piece in backward:
        data = piece + data
        for offset in _markers(piece):
            _, length, log_index, *_ = RECORD_HEAD.unpack_from(data, offset)
            if log_index + 1 >= since:
                break
            (chain,) = CHAIN.unpack_from(data, offset + RECORD_HEAD.size)
            previous = fmt.read_record(memoryview(data), offset + record_bytes(length), chain)
            if previous and previous.kind == KIND_ENTRY and previous.log_index < since:
                return _segment_after(previous, data, after)
    return None


def _markers(piece: bytes) -> Iterator[int]:
    offset = piece.find(fmt.MARKER_BYTES)
    while 0 <= offset <= len(piece) - RECORD_HEADER_BYTES:
        yield offset
        offset = piece.find(fmt.MARKER_BYTES, offset + 1)


def _segment_after(previous: fmt.Record, data: bytes, after: fmt.SegmentHeader) -> bytes | None:
    body = data[previous.offset + record_bytes(previous.length) :]
    header = replace(
        after,
        number=after.number - 1,
        first_index=previous.log_index + 1,
        term_before=previous.term,
        chain=previous.chain,
    )
    chains = [record.chain for record in records(fmt.pack_segment_header(header) + body, header)]
    if chains[-1:] != [after.chain]:
        return None
    header = replace(header, records_before=after.records_before - len(chains))
    return fmt.pack_segment_header(header) + body
