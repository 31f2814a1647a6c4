# The bases of the OUCH gateway's Session, Translator and SessionStream: packets become commands,
# and events become packets. The session's state table remains in gateways/binary/session.py.

from libc.stdint cimport int64_t, uint8_t

from oms.venue.plane.slices cimport part, rest

from oms.bounds import CLIENT_FRAME_BYTES_MAX
from oms.wire import soupbin
from oms.wire.errors import ProtocolError
from oms.wire.ouch_path import encode_run

cdef int64_t client_frame_bytes_max = CLIENT_FRAME_BYTES_MAX

cdef uint8_t unsequenced = soupbin.UNSEQUENCED


cdef class StreamBase:
    cdef public object client_seq, next_out_seq, _joiner


cdef class TranslatorBase:
    cdef public object _plain
    cdef public PathCounts _paths

    cpdef object command(self, packet, client_seq, not_after_ns):
        request = self._plain.read(packet, client_seq, not_after_ns)
        if request is not None:
            self._paths.count(request, is_compiled=True)
            return request
        request = self.translate(packet, 1, client_seq, not_after_ns)
        if isinstance(request, tuple):  # A tuple is one order of a group of linked orders.
            self._paths.count(request.order, is_compiled=False)
        else:
            self._paths.count(request, is_compiled=False)
            self._plain.learn(packet, request)
        return request


cdef class OuchSessionBase:
    cdef public StreamBase _stream
    cdef public TranslatorBase _translator
    cdef public object session_id, _symbols, _midnight_ns, _heard_ns, _sent_ns, _encode
    # These are the messages of a group of linked orders whose last message has not arrived.
    cdef public list _link_parts
    cdef bytes incomplete  # These are the received bytes of a packet whose end has not arrived.
    cdef int64_t position  # This is the offset of `incomplete` in the connection's byte stream.

    def receive(self, bytes data not None, now_ns, not_after_ns):
        cdef list actions = []
        self._heard_ns = now_ns
        if self.incomplete:
            data = self.incomplete + data
        try:
            self.take_packets(data, actions, not_after_ns)
        except ProtocolError as error:
            self._close(actions, f"malformed input: {error}", is_fault=True)
        return actions

    cdef object take_packets(self, bytes data, list actions, not_after_ns):
        """Split `data` into SoupBinTCP packets, and handle each complete one.

        The splitting must equal that of `soupbin.FrameSplitter`, and a test compares the two.
        """
        cdef Py_ssize_t start = 0, length, end
        cdef bytes packet
        while len(data) - start >= 2:
            length = <uint8_t> data[start] << 8 | <uint8_t> data[start + 1]
            if not 0 < length <= client_frame_bytes_max:
                reason = f"packet of {length} bytes; must be 1 to {CLIENT_FRAME_BYTES_MAX}"
                raise ProtocolError(self.position + start, reason)
            end = start + 2 + length
            if end > len(data):
                break
            packet = part(data, start + 2, end)
            if packet[0] == unsequenced and self._stream is not None:
                OuchSessionBase.submit(self, packet, actions, not_after_ns)
            else:
                self._receive_other(packet, actions, not_after_ns)
                if self.is_closed:
                    return
            start = end
        self.incomplete = rest(data, start)
        self.position += start

    cpdef object submit(self, frame, list actions, not_after_ns):
        client_seq = self._stream.client_seq + 1
        request = TranslatorBase.command(self._translator, frame, client_seq, not_after_ns)
        # Linked orders are collected until their group is complete. Only they arrive as tuples.
        if self._link_parts or isinstance(request, tuple):
            self._collect(request, actions)
            return
        actions.append(request)
        self._stream.client_seq = client_seq

    def deliver_run(self, data, start, end):
        cdef list packets = []
        cdef StreamBase stream = self._stream
        if stream is not None and stream._joiner is None:
            stream.next_out_seq, start = encode_run(
                data, start, end, self.session_id, stream.next_out_seq, self._symbols,
                self._midnight_ns, packets, self._encode,
            )
        return packets, start

    def sent(self, now_ns):
        self._sent_ns = now_ns
