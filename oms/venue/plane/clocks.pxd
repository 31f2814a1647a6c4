"""The C interface of clocks.pyx."""

cimport cython
from libc.stdint cimport int64_t
from posix.time cimport CLOCK_REALTIME, clock_gettime, clockid_t, timespec

# Times read in C are compared with those of `time.monotonic`, so both must use the same clock. On
# macOS, Python's clock stops while the computer sleeps, and CLOCK_MONOTONIC does not.
cdef extern from "<time.h>" nogil:
    """
    #ifdef __APPLE__
    #define QUORATE_MONOTONIC_CLOCK CLOCK_UPTIME_RAW
    #else
    #define QUORATE_MONOTONIC_CLOCK CLOCK_MONOTONIC
    #endif
    """
    const clockid_t MONOTONIC_CLOCK "QUORATE_MONOTONIC_CLOCK"


cdef inline int64_t read_clock(clockid_t clock) noexcept nogil:
    cdef timespec now
    clock_gettime(clock, &now)
    return now.tv_sec * <int64_t> 1_000_000_000 + now.tv_nsec


cdef inline int64_t system_monotonic_ns() noexcept nogil:
    return read_clock(MONOTONIC_CLOCK)


@cython.final
cdef class Clocks:
    # Each is a Python function that returns ns, or None for the system's clock.
    cdef object monotonic, wall
    cdef int64_t correction_ns  # This correction is added to every reading of the wall clock.

    cdef inline int64_t monotonic_ns(self) except? -1:
        if self.monotonic is None:
            return system_monotonic_ns()
        return self.monotonic()

    cdef inline int64_t wall_ns(self) except? -1:
        if self.wall is None:
            return read_clock(CLOCK_REALTIME) + self.correction_ns
        return <int64_t> self.wall() + self.correction_ns
