# Waits for ZeroMQ sockets and plain descriptors with fewer system calls than `zmq.Poller`.
#
# A ZeroMQ socket's descriptor becomes readable once for each change, and any call on the socket may
# reset it. A socket is therefore checked when its descriptor is readable, when it had a message at
# the last poll, and after something was sent on it. Callers report what they sent on and what they
# read to the end. The poller never sleeps while a message is waiting, and finds each message within
# SENDERS_EVERY polls.
#
# The cost of poll(2) grows with every descriptor. Where epoll exists, the sockets that carry no
# orders are therefore represented by one epoll descriptor, and are polled only if that is readable.

cimport cython
from cpython.exc cimport PyErr_CheckSignals, PyErr_SetFromErrno
from cpython.mem cimport PyMem_Free, PyMem_Realloc
from libc.errno cimport EINTR, errno

from oms.venue.plane.zmq_socket cimport ZmqSocket

import select

import zmq

from oms.wire.transport import sockets

cdef extern from "<poll.h>" nogil:
    cdef struct pollfd:
        int fd
        short events
        short revents
    short POLLIN, POLLOUT
    int poll(pollfd* fds, unsigned long count, int timeout_ms)

SENDERS_EVERY = 16
cdef unsigned long senders_every = SENDERS_EVERY
cdef frozenset SENDERS = frozenset({int(zmq.ROUTER), int(zmq.DEALER), int(zmq.XPUB)})
cdef int READABLE = sockets.READABLE
cdef int WRITABLE = sockets.WRITABLE
cdef int BROKEN = sockets.READABLE_OR_BROKEN & ~sockets.READABLE


@cython.final
cdef class Watch:
    """A socket or descriptor that is polled."""

    cdef object source
    cdef int fd
    cdef short events, found
    cdef ZmqSocket socket  # This is None for a plain descriptor.
    cdef bint is_sender
    # If this is true, the socket's descriptor is in the poller's epoll object, `group`.
    cdef bint is_grouped
    # If this is true, the socket must be checked even if its descriptor is not readable.
    cdef bint is_doubtful


@cython.final
cdef class Poller:
    cdef dict by_source
    # The polled sockets and descriptors are listed in the order of their registration.
    cdef list watches
    # This array is filled for each poll. It has room for every watch and for the epoll descriptor.
    cdef pollfd* fds
    # This epoll object watches every ZeroMQ socket except the PULL socket, on which orders arrive.
    # Plain descriptors are polled directly. The object is None on a system without epoll.
    cdef object group
    cdef int group_fd
    cdef unsigned long polls
    cdef bint has_sent

    def __cinit__(self):
        self.fds = <pollfd*> PyMem_Realloc(NULL, sizeof(pollfd))
        if self.fds == NULL:
            raise MemoryError
        self.by_source = {}
        self.watches = []
        self.group = select.epoll() if hasattr(select, "epoll") else None
        self.group_fd = -1 if self.group is None else self.group.fileno()

    def __dealloc__(self):
        PyMem_Free(self.fds)

    def __contains__(self, source):
        return source in self.by_source

    cpdef object register(self, source, int flags):
        cdef Watch watch = self.by_source.get(source)
        if watch is None:
            watch = self.add(source)
        if watch.socket is not None:
            flags = READABLE
        watch.events = (POLLIN if flags & READABLE else 0) | (POLLOUT if flags & WRITABLE else 0)

    cdef object add(self, source):
        cdef Watch watch = Watch()
        cdef void* larger = PyMem_Realloc(self.fds, (len(self.watches) + 2) * sizeof(pollfd))
        if larger == NULL:
            raise MemoryError
        self.fds = <pollfd*> larger
        watch.source = source
        if isinstance(source, int):
            watch.fd = source
        else:
            watch.fd = source.getsockopt(zmq.FD)
            watch.socket = ZmqSocket(source)
            kind = int(source.getsockopt(zmq.TYPE))
            watch.is_sender = kind in SENDERS
            watch.is_grouped = self.group is not None and kind != zmq.PULL
            if watch.is_grouped:
                self.group.register(watch.fd, select.EPOLLIN)
            watch.is_doubtful = True
        self.by_source[source] = watch
        self.watches.append(watch)
        return watch

    def unregister(self, source):
        cdef Watch watch = self.by_source.pop(source)
        self.watches.remove(watch)
        if watch.is_grouped and not source.closed:
            self.group.unregister(watch.fd)

    def sent(self):
        self.has_sent = True

    cpdef object drained(self, socket):
        cdef Watch watch = self.by_source.get(socket)
        if watch is not None:
            watch.is_doubtful = False

    cpdef list poll(self, int timeout_ms):
        cdef Watch watch
        cdef list ready = []
        self.polls += 1
        cdef bint checks_senders = self.has_sent or self.polls % senders_every == 0
        self.has_sent = False
        for watch in self.watches:
            if watch.is_doubtful or (checks_senders and watch.is_sender):
                watch.is_doubtful = watch.socket.has_message()
                if watch.is_doubtful:
                    timeout_ms = 0
        if self.poll_descriptors(timeout_ms, is_group_one=True):
            self.poll_descriptors(0, is_group_one=False)
        for watch in self.watches:
            if watch.found and watch.socket is None:
                ready.append((watch.source, flags_of(watch.found)))
        for watch in self.watches:
            if watch.found and watch.socket is not None and not watch.is_doubtful:
                watch.is_doubtful = watch.socket.has_message()
            # The socket stays marked for the next poll, because its reader may leave messages
            # unread.
            if watch.is_doubtful:
                ready.append((watch.source, READABLE))
        return ready

    cdef bint poll_descriptors(self, int timeout_ms, bint is_group_one) except -1:
        """Call poll(2), and store each source's result in its `found`.

        With `is_group_one`, one epoll descriptor stands for all grouped sockets, and the result is
        whether that descriptor is ready.
        """
        cdef Watch watch
        cdef Py_ssize_t count = 1
        cdef int result
        # poll(2) ignores a descriptor of -1.
        self.fds[0] = pollfd(self.group_fd if is_group_one else -1, POLLIN, 0)
        for watch in self.watches:
            if not (is_group_one and watch.is_grouped):
                self.fds[count] = pollfd(watch.fd, watch.events, 0)
                count += 1
        with nogil:
            result = poll(self.fds, count, timeout_ms)
        if result < 0 and errno != EINTR:
            PyErr_SetFromErrno(OSError)
        count = 1
        for watch in self.watches:
            watch.found = 0
            if not (is_group_one and watch.is_grouped):
                watch.found = self.fds[count].revents
                count += 1
        if result < 0:
            PyErr_CheckSignals()
        return self.fds[0].revents != 0


cdef inline int flags_of(short events) noexcept:
    return (
        (READABLE if events & POLLIN else 0) | (WRITABLE if events & POLLOUT else 0)
        | (BROKEN if events & ~(POLLIN | POLLOUT) else 0)
    )
