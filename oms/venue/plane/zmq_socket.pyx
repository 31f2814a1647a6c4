"""Non-blocking calls on a pyzmq socket, made directly through libzmq's C functions.

pyzmq's methods convert options to enums and raise an exception when nothing can be read, which
costs more than the call itself. The C functions come from the library that pyzmq has loaded, so the
build needs no header and the process has no second copy. The socket's own methods are used for any
error other than EAGAIN, for a simulated socket, and if pyzmq does not export the functions.
"""

cimport cython
from cpython.bytes cimport PyBytes_FromStringAndSize
from cpython.object cimport Py_TYPE
from libc.errno cimport EAGAIN, errno

from oms.venue.plane.pyzmq_symbols cimport find, open_pyzmq

import zmq

ctypedef int (*SendFunction)(void*, const void*, size_t, int) noexcept nogil
ctypedef int (*OptionFunction)(void*, int, void*, size_t*) noexcept nogil
ctypedef int (*ReceiveFunction)(Message*, void*, int) noexcept nogil
ctypedef int (*MessageFunction)(Message*) noexcept nogil
ctypedef char* (*DataFunction)(Message*) noexcept nogil
ctypedef size_t (*SizeFunction)(Message*) noexcept nogil
ctypedef const char* (*PropertyFunction)(Message*, const char*) noexcept nogil

cdef void* library = open_pyzmq()
cdef SendFunction zmq_send = <SendFunction> find(library, b"zmq_send")
cdef OptionFunction zmq_getsockopt = <OptionFunction> find(library, b"zmq_getsockopt")
cdef ReceiveFunction zmq_msg_recv = <ReceiveFunction> find(library, b"zmq_msg_recv")
cdef MessageFunction zmq_msg_init = <MessageFunction> find(library, b"zmq_msg_init")
cdef MessageFunction zmq_msg_close = <MessageFunction> find(library, b"zmq_msg_close")
cdef MessageFunction zmq_msg_more = <MessageFunction> find(library, b"zmq_msg_more")
cdef DataFunction zmq_msg_data = <DataFunction> find(library, b"zmq_msg_data")
cdef SizeFunction zmq_msg_size = <SizeFunction> find(library, b"zmq_msg_size")
cdef PropertyFunction zmq_msg_gets = <PropertyFunction> find(library, b"zmq_msg_gets")

HAS_LIBZMQ = (
    zmq_send != NULL and zmq_getsockopt != NULL and zmq_msg_recv != NULL and zmq_msg_init != NULL
    and zmq_msg_close != NULL and zmq_msg_more != NULL and zmq_msg_data != NULL
    and zmq_msg_size != NULL and zmq_msg_gets != NULL
)

cdef int DONTWAIT = zmq.DONTWAIT
cdef int SNDMORE = zmq.SNDMORE
cdef int EVENTS = zmq.EVENTS
cdef int POLLIN = zmq.POLLIN
# The property is called directly, because a socket's `__getattr__` makes every lookup slow.
cdef object underlying = zmq.Socket.underlying


@cython.final
cdef class ZmqSocket:
    def __init__(self, socket):
        self.socket = socket
        self.is_native = HAS_LIBZMQ and type(socket) is zmq.Socket

    def __dealloc__(self):
        if self.is_kept:
            zmq_msg_close(&self.kept)

    cdef void* handle(self) except? NULL:
        """Return libzmq's socket, or NULL if the Python object must be used.

        The handle is not cached, because it becomes invalid when the socket is closed.
        """
        if not self.is_native:
            return NULL
        return <void*> <size_t> Py_TYPE(underlying).tp_descr_get(underlying, self.socket, None)

    cpdef bint has_message(self) except -1:
        cdef void* handle = self.handle()
        cdef int events = 0
        cdef size_t size = sizeof(events)
        if handle == NULL or zmq_getsockopt(handle, EVENTS, &events, &size) != 0:
            events = self.socket.get(zmq.EVENTS)
        return events & POLLIN != 0

    cpdef bytes receive(self):
        cdef void* handle = self.handle()
        cdef Message message
        if handle != NULL:
            zmq_msg_init(&message)
            try:
                if zmq_msg_recv(&message, handle, DONTWAIT) >= 0:
                    self.has_more = zmq_msg_more(&message)
                    return PyBytes_FromStringAndSize(zmq_msg_data(&message), zmq_msg_size(&message))
                if errno == EAGAIN:
                    return None
            finally:
                zmq_msg_close(&message)
        try:
            frame = self.socket.recv(DONTWAIT)
        except zmq.Again:
            return None
        self.has_more = handle != NULL and self.socket.get(zmq.RCVMORE)
        return frame

    cpdef bytes receive_and_keep(self):
        cdef void* handle = self.handle()
        self.release()
        if handle != NULL:
            zmq_msg_init(&self.kept)
            if zmq_msg_recv(&self.kept, handle, DONTWAIT) >= 0:
                self.is_kept = True
                return PyBytes_FromStringAndSize(zmq_msg_data(&self.kept), zmq_msg_size(&self.kept))
            if errno == EAGAIN:  # Nothing was received, so `kept` is empty and need not be closed.
                return None
        try:
            self.kept_frame = self.socket.recv(DONTWAIT, copy=False)
        except zmq.Again:
            return None
        return self.kept_frame.bytes

    def receive_message_and_keep(self):
        cdef list frames = []
        if not self.is_native:
            try:
                frames = self.socket.recv_multipart(DONTWAIT, copy=False)
            except zmq.Again:
                return None
            self.kept_frame = frames[len(frames) - 1]
            return [frame.bytes for frame in frames]
        while (data := self.receive_and_keep()) is not None:
            frames.append(data)
            if not (zmq_msg_more(&self.kept) if self.is_kept else self.kept_frame.more):
                return frames
        return None

    cdef void release(self) noexcept:
        self.kept_frame = None
        if self.is_kept:
            self.is_kept = False
            zmq_msg_close(&self.kept)

    def kept_property(self, str name not None):
        cdef const char* value
        if self.is_kept:
            value = zmq_msg_gets(&self.kept, name.encode())
            return None if value == NULL else value.decode()
        try:
            return None if self.kept_frame is None else self.kept_frame.get(name)
        except zmq.ZMQError:
            return None

    cpdef list receive_message(self):
        cdef list frames
        if not self.is_native:
            return self.socket.recv_multipart(DONTWAIT) if self.has_message() else None
        frame = self.receive()
        if frame is None:
            return None
        frames = [frame]
        while self.has_more:  # ZeroMQ delivers all frames of a message or none.
            frames.append(self.receive())
        return frames

    cpdef bint send(self, bytes frame, bint has_more=False) except -1:
        cdef void* handle = self.handle()
        cdef int flags = DONTWAIT | SNDMORE if has_more else DONTWAIT
        if handle != NULL:
            if zmq_send(handle, <const char*> frame, len(frame), flags) >= 0:
                return True
            if errno == EAGAIN:
                return False
        try:
            self.socket.send(frame, flags)
        except zmq.Again:
            return False
        return True
