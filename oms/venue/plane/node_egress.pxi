# The bases of EventLog and Egress: an entry's events are stored and published.

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport int64_t, uint8_t, uint32_t
from libc.string cimport memcpy

from oms._core.layout.event_records cimport EventRecord
from oms.venue.plane.checksums cimport crc32
from oms.wire.frame_header cimport FrameHeader
from oms.venue.plane.slices cimport part
from oms.venue.plane.zmq_socket cimport ZmqSocket

import zlib

from oms.bounds import ENGINE_FRAME_BYTES_MAX
from oms.messages.event_records import whole_end
from oms.wire.transport import topics
from oms.wire import frames

cdef object zlib_crc32 = zlib.crc32
cdef bytes engine_topic = topics.ENGINE
cdef uint8_t frame_version = frames.VERSION
cdef uint8_t engine_frame = frames.FrameKind.ENGINE


cdef inline const EventRecord* first_event(bytes data) except NULL:
    if <size_t> len(data) < sizeof(EventRecord):
        raise ValueError(f"{len(data)} bytes are too few for an event")
    return <const EventRecord*> PyBytes_AS_STRING(data)


cdef class EventLogBase:
    cdef public list _buffer
    cdef public int64_t event_seq, _buffered_bytes, _flush_bytes
    cdef public uint32_t day_crc
    cdef public bint _is_flushed
    cdef public TopicWatch watch

    cpdef object append(self, bytes data):
        cdef int64_t first_seq = first_event(data).event_seq
        if first_seq != self.event_seq + 1:
            raise ValueError(f"event {first_seq} does not follow event {self.event_seq}")
        self._buffer.append(data)
        self._buffered_bytes += len(data)
        self.event_seq += len(data) // sizeof(EventRecord)
        self.day_crc = crc32(<const char*> data, len(data), self.day_crc, zlib_crc32)
        if self.watch is not None and self.watch.awaited:
            self.watch.note(data)
        # After a failed flush, `_is_flushed` is false, and only the loop's periodic work tries
        # again.
        if self._buffered_bytes >= self._flush_bytes and self._is_flushed:
            self.flush()


cdef class EgressBase:
    cdef public ZmqSocket _publisher
    cdef public FeedBase _feed
    cdef public list _pending
    cdef public dict held
    cdef public Py_ssize_t _pending_bytes
    cdef public uint32_t term
    cdef public bint is_leading

    cpdef object add(self, bytes data, int64_t timestamp_ns):
        if not self.is_leading:
            return
        if self._pending and self._pending_bytes + len(data) > <Py_ssize_t> ENGINE_FRAME_BYTES_MAX:
            self.publish_events(timestamp_ns)
        self._pending.append(data)
        self._pending_bytes += len(data)

    cpdef object publish_events(self, int64_t timestamp_ns):
        cdef HeldEvents held
        if not self._pending:
            return
        cdef bytes data = self._pending[0] if len(self._pending) == 1 else b"".join(self._pending)
        del self._pending[:]
        self._pending_bytes = 0
        self.send_frames(engine_topic, data, timestamp_ns)
        for held in self.held.values():
            if held.add(data):
                self.publish_held(held, timestamp_ns)
        if self._feed.has_readers:
            self._feed.publish(data)

    cpdef object publish_held(self, HeldEvents held, int64_t timestamp_ns):
        self.send_frames(held.topic, held.take(), timestamp_ns)

    cdef object send_frames(self, bytes topic, bytes data, int64_t timestamp_ns):
        cdef Py_ssize_t start = 0, end
        while start < len(data):
            end = start + <Py_ssize_t> ENGINE_FRAME_BYTES_MAX
            end = len(data) if end >= len(data) else whole_end(data, end)
            self.send_frame(topic, part(data, start, end), timestamp_ns)
            start = end

    cdef object send_frame(self, bytes topic, bytes events, int64_t timestamp_ns):
        cdef bytes frame = PyBytes_FromStringAndSize(NULL, sizeof(FrameHeader) + len(events))
        cdef FrameHeader* header = <FrameHeader*> PyBytes_AS_STRING(frame)
        header[0] = FrameHeader(
            frame_version, engine_frame, 0, self.term, first_event(events).event_seq, timestamp_ns
        )
        memcpy(header + 1, <const char*> events, len(events))
        # A PUB socket never blocks: it drops frames for a subscriber that is too slow.
        self._publisher.send(topic, True)
        self._publisher.send(frame, False)
