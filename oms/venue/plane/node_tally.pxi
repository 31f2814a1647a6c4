# Counts orders, executions and rejections for a node's metrics.

cimport cython
from libc.stdint cimport int64_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport (
    EVENT_ACCOUNT_TRIPPED, EVENT_ORDER_ACCEPTED, EVENT_ORDER_EXECUTED, EVENT_ORDER_REJECTED,
)
from oms.venue.plane.histogram cimport Histogram

from oms.messages.reasons import earlier


@cython.final
cdef class Tally:
    cdef int64_t began_ns
    cdef readonly int64_t orders, executions
    cdef readonly list rejects
    cdef readonly Histogram commits
    # This callback, unless it is None, receives each ACCOUNT_TRIPPED record.
    cdef public object on_trip

    def __cinit__(self, int64_t now_ns):
        self.began_ns = now_ns
        self.rejects = [0] * 256
        self.commits = Histogram()

    cpdef object note(self, bytes data, int64_t now_ns, bint is_leading):
        cdef const EventRecord* events = first_event(data)
        cdef size_t place
        if events.timestamp_ns < self.began_ns:
            return
        if is_leading:
            self.commits.note(now_ns - events.timestamp_ns)
        for place in range(len(data) // sizeof(EventRecord)):
            self.orders += events[place].kind == EVENT_ORDER_ACCEPTED
            self.executions += events[place].kind == EVENT_ORDER_EXECUTED
            if events[place].kind == EVENT_ORDER_REJECTED:
                self.rejects[earlier(events[place].reason)] += 1
            elif events[place].kind == EVENT_ACCOUNT_TRIPPED and self.on_trip is not None:
                self.on_trip(data[place * sizeof(EventRecord) : (place + 1) * sizeof(EventRecord)])
