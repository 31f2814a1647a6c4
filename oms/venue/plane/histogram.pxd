"""The C interface of histogram.pyx."""

from libc.stdint cimport int64_t

cdef enum:
    BUCKETS = 16  # There is a bucket for each entry of BOUNDS_NS, and one for longer durations.


cdef class Histogram:
    cdef int64_t buckets[BUCKETS]
    cdef readonly int64_t sum_ns

    cpdef object note(self, int64_t took_ns)
