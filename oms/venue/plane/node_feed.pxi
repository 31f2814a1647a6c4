# The base of Feed: it publishes a frame for each event whose topic has a subscriber.
#
# The frames of one call are built first and then sent together, because each send to an idle
# connection wakes libzmq's thread.

from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport EVENT_BYTES, EVENT_TRADE
from oms.venue.plane.zmq_socket cimport ZmqSocket

from oms.wire.topic_frames import ordinary_frame

cdef enum:
    # In the sending budget, a frame that Python builds counts as this many compiled frames.
    GENERAL_FRAME_COST = 8


cdef class FeedBase:
    cdef public ZmqSocket _publisher
    cdef public object _topic_of, _symbols, _general_frame
    cdef public int64_t sent_count
    cdef public bint has_readers

    def send_run(self, bytes data not None, size_t offset, Py_ssize_t budget):
        cdef const EventRecord* event
        cdef int64_t owner
        cdef dict symbols = self._symbols.known
        cdef list parts = []  # In this list, topics and their frames alternate.
        cdef Py_ssize_t at
        while offset + EVENT_BYTES <= <size_t> len(data) and budget > 0:
            event = <const EventRecord*> (PyBytes_AS_STRING(data) + offset)
            if event.topic_seq:
                owner = event.account_id
                if event.kind >= EVENT_TRADE:
                    owner = -<int64_t> event.instrument_id
                topic = self._topic_of[owner]
                if topic is not None:
                    symbol = symbols.get(event.instrument_id)
                    if symbol is None:
                        symbol = self._symbols.symbol(event.instrument_id)
                    frame = ordinary_frame(data, offset, symbol)
                    budget -= GENERAL_FRAME_COST if frame is None else 1
                    parts.append(topic)
                    parts.append(frame or self._general_frame(data, offset, symbol))
            offset += EVENT_BYTES
        for at in range(0, len(parts), 2):
            FeedBase.send(self, parts[at], parts[at + 1])
        return offset, budget

    cpdef object send(self, bytes topic, bytes frame):
        self.sent_count += 1
        self._publisher.send(topic, True)
        self._publisher.send(frame, False)
