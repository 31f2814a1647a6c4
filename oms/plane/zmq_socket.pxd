"""The C interface of zmq_socket.pyx."""


cdef class ZmqSocket:
    cdef readonly object socket
    cdef readonly bint is_native
    cdef bint has_more  # The frame that `receive` returned last is not the end of its message.

    cdef void* handle(self) except? NULL
    cpdef bint has_message(self) except -1
    cpdef bytes receive(self)
    cpdef list receive_message(self)
    cpdef bint send(self, bytes frame, bint has_more=*) except -1
