"""The C interface of clocks.pyx."""

cimport cython
from libc.stdint cimport int64_t
from posix.time cimport CLOCK_MONOTONIC, CLOCK_REALTIME, clock_gettime, clockid_t, timespec


cdef inline int64_t read_clock(clockid_t clock) noexcept nogil:
    cdef timespec now
    clock_gettime(clock, &now)
    return now.tv_sec * <int64_t> 1_000_000_000 + now.tv_nsec


cdef inline int64_t system_monotonic_ns() noexcept nogil:
    return read_clock(CLOCK_MONOTONIC)


@cython.final
cdef class Clocks:
    cdef object monotonic, wall  # None stands for the system's clock.

    cdef inline int64_t monotonic_ns(self) except? -1:
        if self.monotonic is None:
            return system_monotonic_ns()
        return self.monotonic()

    cdef inline int64_t wall_ns(self) except? -1:
        if self.wall is None:
            return read_clock(CLOCK_REALTIME)
        return self.wall()
