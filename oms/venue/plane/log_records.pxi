# Packs the journal's records, and its mark, which stores how many records are synced.
# oms/venue/replication/journal_format.py reads both.

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport uint32_t, uint64_t
from libc.string cimport memcpy, memset

from oms.venue.plane.checksums cimport chain_hash, crc32

import zlib

from oms.venue.plane.log_constants import MARK_MAGIC, RECORD_MARKER, SEGMENT_SHIFT


cdef struct RecordHeader:
    uint32_t marker
    uint32_t length
    uint64_t log_index
    uint64_t term
    uint64_t synced_records
    uint32_t crc
    uint32_t kind
    uint64_t chain


cdef struct MarkBody:
    uint64_t cluster_id
    uint64_t synced_records
    uint64_t reserved


cdef struct Mark:
    uint32_t magic
    uint32_t crc
    MarkBody body


cdef uint32_t record_marker = RECORD_MARKER
cdef uint32_t mark_magic = MARK_MAGIC
cdef int segment_shift = SEGMENT_SHIFT
cdef object zlib_crc32 = zlib.crc32


cpdef Py_ssize_t record_bytes(Py_ssize_t length) noexcept:
    return (sizeof(RecordHeader) + length + 7) & ~7


cpdef bytes pack_record(
    uint64_t previous_chain, bytes payload, uint64_t log_index, uint64_t term,
    uint64_t synced_records, uint32_t kind,
):
    cdef Py_ssize_t length = len(payload), size = record_bytes(length)
    cdef bytes record = PyBytes_FromStringAndSize(NULL, size)
    cdef RecordHeader* header = <RecordHeader*> PyBytes_AS_STRING(record)
    # Zero the record's padding, which lies within its last eight bytes.
    memset(<char*> header + size - 8, 0, 8)
    memcpy(header + 1, <const char*> payload, length)
    header[0] = RecordHeader(
        record_marker, length, log_index, term, synced_records,
        crc32(header + 1, length, 0, zlib_crc32), kind, 0,
    )
    header.chain = chain_hash(previous_chain, header, sizeof(RecordHeader) - sizeof(header.chain))
    return record


cdef inline uint64_t chain_of(bytes record) noexcept:
    return (<const RecordHeader*> PyBytes_AS_STRING(record)).chain


cdef inline int fill_mark(Mark* mark, uint64_t cluster_id, uint64_t synced_records) except -1:
    mark.magic = mark_magic
    mark.body = MarkBody(cluster_id, synced_records, 0)
    mark.crc = crc32(&mark.body, sizeof(MarkBody), 0, zlib_crc32)
    return 0


cpdef uint64_t pack_position(uint64_t number, uint64_t offset) noexcept:
    return number << segment_shift | offset
