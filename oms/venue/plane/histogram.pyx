"""A histogram of durations, cheap enough to update for every log entry."""

cimport cython

BOUNDS_NS = tuple([  # The buckets' upper bounds range from 0.1 ms to 5 s.
    digits * 10**power for power in (0, 1, 2, 3, 4) for digits in (100_000, 250_000, 500_000)
])
cdef int64_t bounds_ns[BUCKETS - 1]
bounds_ns[:] = BOUNDS_NS  # This raises an exception if the lengths differ.


@cython.final
cdef class Histogram:
    @property
    def counts(self):
        return [self.buckets[bucket] for bucket in range(BUCKETS)]

    cpdef object note(self, int64_t took_ns):
        cdef Py_ssize_t bucket = 0
        while bucket < BUCKETS - 1 and bounds_ns[bucket] < took_ns:
            bucket += 1
        self.buckets[bucket] += 1
        self.sum_ns += took_ns
