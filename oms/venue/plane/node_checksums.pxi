# A checksum of each record in a day's event log, because the file itself has none.

cimport cython
from cpython cimport array
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t, uint32_t, uint64_t

from oms._core.layout.event_records cimport EventRecord

import array


@cython.final
cdef class EventChecksums:
    cdef int64_t base
    cdef array.array checksums  # Item n belongs to event base + 1 + n.

    def __init__(self, int64_t base):
        self.base = base
        self.checksums = array.array("I")

    def count_intact(self, bytes data not None, int64_t first_seq):
        cdef const EventRecord* events = <const EventRecord*> PyBytes_AS_STRING(data)
        cdef Py_ssize_t place, count = <size_t> len(data) // sizeof(EventRecord)
        cdef uint32_t checksum
        for place in range(count):
            if not self.is_intact(events + place, first_seq + place):
                return place
            if first_seq + place == self.base + 1 + len(self.checksums):
                checksum = record_checksum(events + place)
                array.extend_buffer(self.checksums, <char*> &checksum, 1)
        return count

    def count_intact_at(self, bytes data not None, bytes positions not None):
        cdef const EventRecord* events = <const EventRecord*> PyBytes_AS_STRING(data)
        cdef const int64_t* wanted = <const int64_t*> PyBytes_AS_STRING(positions)
        cdef Py_ssize_t place, count = min(
            <size_t> len(data) // sizeof(EventRecord), <size_t> len(positions) // sizeof(int64_t)
        )
        for place in range(count):
            if not self.is_intact(events + place, self.base + 1 + wanted[place]):
                return place
        return count

    cdef bint is_intact(self, const EventRecord* event, int64_t event_seq) except -1:
        cdef int64_t position = event_seq - self.base - 1
        if <int64_t> event.event_seq != event_seq:
            return False
        if not 0 <= position < len(self.checksums):
            return True
        return record_checksum(event) == self.checksums.data.as_uints[position]


cdef inline uint32_t record_checksum(const EventRecord* event) noexcept:
    """Return a 32-bit XOR checksum of an event record, which is faster than a CRC.

    Flipping any one bit of the record changes exactly one bit of the result.
    """
    cdef const uint64_t* words = <const uint64_t*> event
    cdef uint64_t mixed = 0
    cdef size_t place
    for place in range(sizeof(EventRecord) // sizeof(uint64_t)):
        mixed = (mixed << 5 | mixed >> 59) ^ words[place]
    return <uint32_t> (mixed ^ mixed >> 32)
