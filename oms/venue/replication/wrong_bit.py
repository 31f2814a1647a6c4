"""Is a record that is not whole a torn write, or has one of its bits changed since?

Called by journal_recovery.py and journal_reader.py of the first record behind the last whole one,
where no later sync proves that it was on disk: it may have been promised to the leader all the
same. Promises: a record that was whole, but for one bit, is found; what a power cut has torn is
taken for that once in four thousand times at most, and then it is refused, not lost. Pure.
"""

import zlib
from typing import Final

from oms.venue.plane.log import record_bytes
from oms.venue.plane.log_constants import RECORD_HEADER_BYTES
from oms.venue.replication import journal_format as fmt

SECTOR_BYTES: Final = 512  # a disk writes them whole or not at all
_POLYNOMIAL: Final = 0xEDB8_8320  # of zlib's crc32, the lowest bit first


def has_wrong_bit(data: bytes, offset: int, previous_chain: int) -> bool:
    """Whether the record at `offset` would be whole if one bit of it were another.

    Behind the log everything is zero. So a sector that is zero but for the wrong byte was never
    written: then the write is missing, not a bit.
    """
    at = _wrong_byte(data, offset, previous_chain)
    if at < 0:
        return False
    sector = at - at % SECTOR_BYTES
    return any(data[max(sector, offset) : sector + SECTOR_BYTES])


def _wrong_byte(data: bytes, offset: int, previous_chain: int) -> int:
    """The place of the one wrong bit; -1: there are more, or the record is whole."""
    body = offset + RECORD_HEADER_BYTES
    header = data[offset:body]
    if len(header) < RECORD_HEADER_BYTES:
        return -1
    if fmt.is_chained(header, previous_chain):
        return _wrong_byte_behind(data, body, header)
    bits = int.from_bytes(header, "little")
    for bit in range(8 * RECORD_HEADER_BYTES):
        other = (bits ^ 1 << bit).to_bytes(RECORD_HEADER_BYTES, "little")
        if fmt.is_chained(other, previous_chain):
            record = other + data[body : offset + record_bytes(fmt.payload_length(other))]
            is_whole = fmt.read_record(memoryview(record), 0, previous_chain) is not None
            return offset + bit // 8 if is_whole else -1
    return -1


def _wrong_byte_behind(data: bytes, body: int, header: bytes) -> int:
    """The same in payload and padding; the header is whole."""
    end = body + fmt.payload_length(header)
    padded = body - RECORD_HEADER_BYTES + record_bytes(end - body)
    if padded > len(data):
        return -1
    wanted = zlib.crc32(data[body:end]) ^ fmt.payload_crc(header)
    padding = int.from_bytes(data[end:padded], "little")
    if not wanted:
        return end + (padding.bit_length() - 1) // 8 if padding.bit_count() == 1 else -1
    if padding:
        return -1
    # A checksum is linear: what one bit changes in it depends on the bit's place alone.
    change = _POLYNOMIAL
    for bit in range(8 * (end - body)):
        if change == wanted:
            return end - 1 - bit // 8
        change = change >> 1 ^ (_POLYNOMIAL if change & 1 else 0)
    return -1
