"""The fast-path (steady) methods of oms/venue/replication/port.py, for calls from compiled code.

This class is a log that never uses the fast path. SteadyLog in log_steady.pxi overrides every
method.
"""


cdef class SteadyPort:
    cdef bint take_message(self, node, bytes body) except -1:
        """Handle a peer's message and return True, or change nothing and return False."""
        return False

    cpdef object end_steady(self):
        pass

    cpdef int64_t pending(self) except -1:
        return 0

    cpdef bint read_steady(self, fd) except -1:
        return False

    cpdef object tick_steady(self):
        pass

    cpdef double steady_deadline_s(self) except? -1:
        return 0

    cpdef bint awaits_messages(self) except -1:
        return True
