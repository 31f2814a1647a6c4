# Notices the events that subscribers with a feed key wait for
# (oms/venue/node/serving/waiting_topics.py).
#
# The events of all other topics do not interrupt the node's fast loop, `SteadyLoop`.

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport EVENT_ADMIN_APPLIED, EVENT_DAY_STARTED, EVENT_TRADE


@cython.final
cdef class TopicWatch:
    cdef readonly dict awaited
    cdef readonly set news
    cdef public bint has_admin_news

    def __init__(self, dict awaited not None):
        self.awaited = awaited
        self.news = set()

    cdef object note(self, bytes data):
        cdef const EventRecord* event
        cdef size_t place
        cdef int64_t owner
        for place in range(<size_t> len(data) // sizeof(EventRecord)):
            event = <const EventRecord*> PyBytes_AS_STRING(data) + place
            if event.topic_seq:
                owner = event.account_id
                if event.kind >= EVENT_TRADE:
                    owner = -<int64_t> event.instrument_id
                if owner in self.awaited:
                    self.news.add(owner)
            elif event.kind in (EVENT_ADMIN_APPLIED, EVENT_DAY_STARTED):
                self.has_admin_news = True

    cpdef bint has_news(self) except -1:
        return self.has_admin_news or len(self.news) > 0
