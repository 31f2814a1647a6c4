"""The C interface of zmq_socket.pyx."""

from libc.stdint cimport uint64_t


cdef struct Message:  # zmq_msg_t is 64 opaque bytes with the alignment of a pointer.
    uint64_t opaque[8]


cdef class ZmqSocket:
    cdef readonly object socket
    cdef readonly bint is_native
    # This is true if the frame that `receive` returned last is not the end of its message.
    cdef bint has_more
    cdef bint is_kept  # This is true if `kept` is initialized, and must be closed.
    cdef Message kept  # The frame that `receive_and_keep` returned last.
    # This replaces `kept` if `receive_and_keep` had to receive the frame through pyzmq.
    cdef object kept_frame

    cdef void* handle(self) except? NULL
    cpdef bint has_message(self) except -1
    cpdef bytes receive(self)
    cpdef bytes receive_and_keep(self)
    cdef void release(self) noexcept
    cpdef list receive_message(self)
    cpdef bint send(self, bytes frame, bint has_more=*) except -1
