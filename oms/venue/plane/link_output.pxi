# The connections that have output to write.
#
# Output caused by events is written directly after the frame with those events. Any other output is
# written at the end of the event loop's iteration. Either way a connection writes its messages
# together.

cimport cython

from oms.venue.plane.clocks cimport Clocks


@cython.final
cdef class OutputQueue:
    cdef object call_soon
    cdef Clocks clocks
    cdef list connections
    cdef bint is_flush_due

    def __init__(self, call_soon, Clocks clocks not None):
        self.call_soon = call_soon
        self.clocks = clocks
        self.connections = []

    cdef object add(self, connection):
        self.connections.append(connection)
        if not self.is_flush_due:
            self.is_flush_due = True
            self.call_soon(self.flush)

    cdef void hold(self) noexcept:
        """Stop `add` from scheduling a flush, because the caller will call `flush` itself."""
        self.is_flush_due = True

    cpdef object flush(self):
        cdef list connections = self.connections
        self.is_flush_due = False
        if connections:
            self.connections = []
            now_ns = self.clocks.monotonic_ns()
            for connection in connections:
                connection.write(now_ns)
