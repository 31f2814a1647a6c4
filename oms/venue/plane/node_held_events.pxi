# The events that the leader holds back for one gateway on standby (oms/venue/link/standby.py).

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t, uint8_t, uint32_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport (
    EVENT_ADMIN_APPLIED, EVENT_ADMIN_REJECTED, EVENT_DIRECTORY_CHANGED, EVENT_ORDER_NAME,
    EVENT_ORDER_TERMS, EVENT_SESSION_LOGGED_IN, EVENT_SESSION_LOGGED_OUT,
)

from oms.bounds import HELD_BYTES_MAX

cdef Py_ssize_t held_bytes_max = HELD_BYTES_MAX

cdef enum:
    # Watched IDs are kept in a table with this many slots, indexed modulo its size. A collision
    # only causes held events to be published earlier than necessary.
    WATCH_SLOTS = 16_384
    WATCHED_SESSION = 1
    WATCHED_ACCOUNT = 2
    WATCHED_INSTRUMENT = 4


@cython.final
cdef class HeldEvents:
    cdef readonly bytes topic
    cdef public int64_t ends_ns
    cdef list pieces
    cdef Py_ssize_t size
    cdef uint8_t watched[WATCH_SLOTS]

    def __init__(self, bytes topic not None, interests):
        cdef uint32_t number
        self.topic = topic
        self.pieces = []
        for number in interests.session_ids:
            self.watched[number % WATCH_SLOTS] |= WATCHED_SESSION
        for number in interests.account_ids:
            self.watched[number % WATCH_SLOTS] |= WATCHED_ACCOUNT
        for number in interests.instrument_ids:
            self.watched[number % WATCH_SLOTS] |= WATCHED_INSTRUMENT

    cdef bint add(self, bytes data) except -1:
        """Hold these events back for the gateway. Return whether all must be published now."""
        cdef const EventRecord* events = <const EventRecord*> PyBytes_AS_STRING(data)
        cdef size_t place
        self.pieces.append(data)
        self.size += len(data)
        if self.ends_ns or self.size >= held_bytes_max:
            return True
        for place in range(<size_t> len(data) // sizeof(EventRecord)):
            if self.is_urgent(events + place):
                return True
        return False

    cdef bint is_urgent(self, const EventRecord* event) noexcept:
        # The event kinds from DIRECTORY_CHANGED on concern the whole venue.
        if event.kind >= EVENT_DIRECTORY_CHANGED:
            return True
        # These two kinds of record have a different layout, so the IDs checked below do not apply.
        if event.kind in (EVENT_ORDER_NAME, EVENT_ORDER_TERMS):
            return False
        return (
            event.kind in (EVENT_ADMIN_APPLIED, EVENT_ADMIN_REJECTED)
            or event.kind in (EVENT_SESSION_LOGGED_IN, EVENT_SESSION_LOGGED_OUT)
            or self.watched[event.session_id % WATCH_SLOTS] & WATCHED_SESSION
            or self.watched[event.account_id % WATCH_SLOTS] & WATCHED_ACCOUNT
            or self.watched[event.instrument_id % WATCH_SLOTS] & WATCHED_INSTRUMENT
        )

    cdef bytes take(self):
        cdef bytes data = b"".join(self.pieces)
        del self.pieces[:]
        self.size = 0
        return data
