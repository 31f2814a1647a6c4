# The links between nodes: frames are read, split, decrypted, encrypted and sent.
#
# These are the bases of RaftSession, Link, RaftTransport, RankedNode and FrameStamps. Handshakes,
# dialing, closing and buffering for a full socket remain in those classes.

from cpython.bytearray cimport PyByteArray_AS_STRING
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t, uint32_t, uint64_t

from oms.venue.plane.steady_port cimport SteadyPort

from oms.venue.plane.log_constants import FRAME_HEAD

cdef enum:
    # This is the size of a frame's length field, which the length itself does not include.
    LENGTH_BYTES = 4
    RECEIVE_BYTES = 256 << 10
    RECEIVE_TURNS = 8  # One socket is read at most this often before the others are served.

cdef Py_ssize_t handshake_head_bytes = FRAME_HEAD.size


class LinkError(Exception):
    """The peer broke the protocol or failed to authenticate. The link must be closed."""


cdef class RankedBase:
    cdef public str node_id
    cdef public Py_ssize_t rank

    def __eq__(self, other):
        return isinstance(other, RankedBase) and self.node_id == (<RankedBase> other).node_id

    def __hash__(self):
        return self.rank


cdef class StampsBase:
    cdef public uint64_t term
    cdef public uint32_t trading_date
    cdef public dict _dates

    cpdef object heard(self, node_id, uint32_t trading_date):
        self._dates[node_id] = trading_date
        self.trading_date = max(self.trading_date, trading_date)


cdef class SessionBase:
    cdef Cipher sealing, opening
    cdef public uint64_t _cluster_id, _sent, _received
    cdef public Py_ssize_t frame_bytes_max
    cdef public object peer_id

    def _use_keys(self, bytes sealing not None, bytes opening not None):
        self.sealing = Cipher(sealing)
        self.opening = Cipher(opening)

    cpdef bytes seal(self, bytes body, uint64_t term, uint32_t trading_date):
        cdef SealedHead head
        if self.sealing is None:
            raise LinkError("the handshake is not complete")
        self._sent += 1
        head = SealedHead(
            head_bytes - LENGTH_BYTES + len(body) + tag_bytes, self._sent, self._cluster_id, term,
            trading_date,
        )
        return self.sealing.seal(&head, body)

    def open(self, bytes frame not None):
        body = self.open_frame(frame, len(frame))
        return body, (<const SealedHead*> PyBytes_AS_STRING(frame)).trading_date

    cdef bytes open_frame(self, const char* frame, Py_ssize_t size):
        """Decrypt and verify a frame, and return its body.

        The frame's header may be trusted only after this method has returned.
        """
        cdef const SealedHead* head = <const SealedHead*> frame
        if size < head_bytes + tag_bytes:
            raise LinkError("frame shorter than its seal")
        body = None if self.opening is None else self.opening.open(frame, size)
        if body is None:
            raise LinkError("wrong seal")
        if head.number != self._received + 1:
            raise LinkError(f"frame {head.number} after {self._received}")
        if head.cluster_id != self._cluster_id:
            raise LinkError(
                f"frame of cluster {head.cluster_id:016x}, this is {self._cluster_id:016x}"
            )
        self._received = head.number
        return body


cdef class LinkBase:
    cdef readonly object sock
    # The descriptor is -1 if the socket is closed, or is a replacement such as a simulated one.
    cdef int fd
    cdef public SessionBase session
    cdef public bytearray buffer
    cdef public int64_t unsent_bytes
    cdef readonly bint is_closed

    def __cinit__(self, sock, *arguments):
        self.sock = sock
        self.fd = native_fd(sock)

    def _close_socket(self):
        self.is_closed = True
        self.fd = -1
        self.sock.close()


cdef SteadyPort never_steady = SteadyPort()


cdef class TransportBase:
    cdef public dict _links, _peers
    cdef public StampsBase _stamps
    cdef bytearray scratch

    def __cinit__(self):
        self.scratch = bytearray(RECEIVE_BYTES)

    def _read(self, LinkBase link not None):
        self.read(link, never_steady)

    cdef object read(self, LinkBase link, SteadyPort steady):
        """Read and handle a link's messages. Each is first offered to the fast path `steady`."""
        cdef Py_ssize_t count
        cdef bytes data
        for _ in range(RECEIVE_TURNS):
            try:
                count = receive_into(link.sock, link.fd, self.scratch)
            except OSError as error:
                steady.end_steady()
                self._close(link, error.strerror or str(error))
                return
            if count < 0:
                return
            if count == 0:
                steady.end_steady()
                self._close(link, "closed by the other end")
                return
            data = PyByteArray_AS_STRING(self.scratch)[:count]
            try:
                self.take_data(link, data, steady)
            except LinkError as error:
                steady.end_steady()
                self._refuse(link, str(error))
                return
            if count < RECEIVE_BYTES or link.is_closed:
                return

    cdef object take_data(self, LinkBase link, bytes data, SteadyPort steady):
        """Handle every complete frame, and buffer the rest.

        Frames are parsed from immutable bytes, so no callback can move the memory under the parser.
        """
        cdef Py_ssize_t start = 0, size
        if len(link.buffer):
            link.buffer += data
            if not complete_frame_bytes(link, PyByteArray_AS_STRING(link.buffer), len(link.buffer)):
                return
            data = bytes(link.buffer)
            link.buffer.clear()
        while not link.is_closed:
            size = complete_frame_bytes(link, PyBytes_AS_STRING(data) + start, len(data) - start)
            if size == 0:
                if start < len(data):
                    link.buffer += data[start:]
                return
            self.take_frame(link, PyBytes_AS_STRING(data) + start, size, steady)
            start += size

    cdef object take_frame(
        self, LinkBase link, const char* frame, Py_ssize_t size, SteadyPort steady
    ):
        cdef const SealedHead* head = <const SealedHead*> frame
        peer_id = link.session.peer_id
        if peer_id is None:
            if head.number:
                raise LinkError("a sealed frame before the handshake is through")
            steady.end_steady()
            self._shake_hands(link, frame[handshake_head_bytes:size])
            return
        body = link.session.open_frame(frame, size)
        if self._links.get(peer_id) is not link:
            # The frame is dropped, because a newer connection to the peer has replaced this one.
            return
        node = self._peers[peer_id]
        self._stamps.heard(peer_id, head.trading_date)
        if head.trading_date < self._stamps.trading_date or not steady.take_message(node, body):
            steady.end_steady()
            self._on_body(node, body)

    cpdef bint _send_body(self, LinkBase link, bytes body) except -1:
        cdef bytes frame = link.session.seal(body, self._stamps.term, self._stamps.trading_date)
        cdef Py_ssize_t sent = 0
        if not link.unsent_bytes:
            sent = try_send(link.sock, link.fd, frame)
        if sent == len(frame):
            return True
        # `_put` tries again to send the rest, and otherwise buffers it or closes the link.
        self._put(link, frame[sent:])
        return False


cdef Py_ssize_t complete_frame_bytes(
    LinkBase link, const char* data, Py_ssize_t available
) except -1:
    """Return the size of the frame at `data`, or 0 if it is incomplete. Raises: LinkError."""
    cdef Py_ssize_t length
    if available < handshake_head_bytes:
        return 0
    length = (<const SealedHead*> data).length
    if not handshake_head_bytes - LENGTH_BYTES <= length <= link.session.frame_bytes_max:
        raise LinkError(f"frame of {length} bytes")
    return LENGTH_BYTES + length if LENGTH_BYTES + length <= available else 0
