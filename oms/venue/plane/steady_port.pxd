"""The C interface of steady_port.pyx."""

from libc.stdint cimport int64_t


cdef class SteadyPort:
    cdef readonly bint is_steady

    cdef bint take_message(self, node, bytes body) except -1
    cpdef object end_steady(self)
    cpdef int64_t pending(self) except -1
    cpdef bint read_steady(self, fd) except -1
    cpdef object tick_steady(self)
    cpdef double steady_deadline_s(self) except? -1
    cpdef bint awaits_messages(self) except -1
