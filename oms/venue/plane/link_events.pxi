# The bases of EventOrder and VenueEvents: published events are passed on once and in order.
#
# Gaps, replays, status frames and changes of the directory remain in those classes.

from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t, uint8_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport EVENT_BYTES, EVENT_DAY_STARTED, EVENT_DIRECTORY_CHANGED
from oms.wire.frame_header cimport FrameHeader
from oms.venue.plane.slices cimport part, rest

from oms.bounds import ENGINE_FRAME_BYTES_MAX
from oms.wire import frames

cdef int64_t engine_frame_bytes_max = ENGINE_FRAME_BYTES_MAX

cdef uint8_t frame_version = frames.VERSION
cdef uint8_t engine_frame = frames.FrameKind.ENGINE


cdef class EventOrderBase:
    cdef public int64_t next_seq, _announced
    cdef public dict _waiting

    cpdef list offer(self, int64_t first_seq, bytes data):
        cdef int64_t last_seq = first_seq + len(data) // EVENT_BYTES - 1
        cdef list ready
        self._announced = max(self._announced, last_seq)
        if last_seq < self.next_seq:
            return []
        if first_seq > self.next_seq:
            self._keep(first_seq, data)
            return []
        ready = [self._unseen_part(first_seq, data)]
        if self._waiting:
            self._take_waiting(ready)
        return ready

    cpdef bytes _unseen_part(self, int64_t first_seq, bytes data):
        cdef Py_ssize_t known_bytes = (self.next_seq - first_seq) * EVENT_BYTES
        self.next_seq = first_seq + len(data) // EVENT_BYTES
        return rest(data, known_bytes)


cdef class EventsBase:
    cdef public int64_t log_time_ns, whole_seq, _needed_seq, _directory_seq
    # This is the log's time minus the monotonic time, or 0 if that is unknown.
    cdef public int64_t log_offset_ns
    cdef public EventOrderBase _order
    cdef public object leader, _inbox, _reader, on_delivered

    def on_publication(self, node_id, list message not None):
        cdef bytes frame = message[len(message) - 1]
        cdef Py_ssize_t size = len(frame) - <Py_ssize_t> sizeof(FrameHeader)
        cdef const FrameHeader* header = <const FrameHeader*> PyBytes_AS_STRING(frame)
        cdef int64_t last_seq
        cdef dict event_seqs
        if size < 0 or header.version != frame_version or header.kind != engine_frame:
            self._on_other(node_id, message[0], frame)
            return
        if size % EVENT_BYTES or header.number >> 62:
            self._on_unreadable(node_id, f"{size} bytes of events from number {header.number}")
            return
        if self._order is None:
            return
        last_seq = <int64_t> header.number + size // EVENT_BYTES - 1
        event_seqs = self.leader.event_seqs
        if last_seq > event_seqs.get(node_id, 0):
            event_seqs[node_id] = last_seq
        # Only a short frame certainly ends with the last event of a log entry. A longer frame may
        # hold just a part of an entry's events.
        if size < engine_frame_bytes_max // 2:
            self.whole_seq = max(self.whole_seq, last_seq)
        self._queue_events(self._order.offer(header.number, rest(frame, sizeof(FrameHeader))))
        if self._order._waiting:
            self._ask_for_missing()

    cpdef object _queue_events(self, list ready):
        if ready:
            self._inbox.extend(ready)
            self._hand_on_queue()

    cpdef object _hand_on_queue(self):
        cdef bytes data
        cdef const EventRecord* events
        cdef Py_ssize_t count, last = 0, end
        cdef bint is_change = False
        while self._inbox and self._needed_seq <= self._directory_seq:
            data = self._inbox.popleft()
            count = len(data) // EVENT_BYTES
            events = <const EventRecord*> PyBytes_AS_STRING(data)
            if count == 0:
                raise ValueError(f"{len(data)} bytes are too few for an event")
            for last in range(count):
                is_change = events[last].kind in (EVENT_DIRECTORY_CHANGED, EVENT_DAY_STARTED)
                if is_change:
                    break
            end = (last + 1) * EVENT_BYTES
            if last + 1 < count:
                self._inbox.appendleft(rest(data, end))
            # A leader's clock may have been ahead of all others. Log time never goes back, so
            # commands with deadlines from a correct clock would all be late.
            self.log_time_ns = max(self.log_time_ns, events[last].timestamp_ns)
            self._reader.take_events(part(data, 0, end))
            if is_change:
                self._on_change(data, last * EVENT_BYTES)
        if self.on_delivered is not None:
            self.on_delivered()
