# The log's system calls.
#
# The system's own functions and sockets are called in C. A replacement, such as a simulated disk or
# network or a wrapper that injects a fault, is called through Python.

from cpython.bytearray cimport PyByteArray_AS_STRING
from cpython.exc cimport PyErr_CheckSignals, PyErr_SetFromErrno
from libc.errno cimport EAGAIN, EINTR, errno
from libc.stdint cimport int64_t
from posix.unistd cimport pwrite

from oms.venue.plane.clocks cimport system_monotonic_ns

import os
import posix
import socket
import time

from oms.runtime import system

cdef extern from * nogil:
    """
    #include <unistd.h>
    #ifdef __APPLE__
    #define quorate_fdatasync fsync /* Never called, because Python has no fdatasync there. */
    #else
    #define quorate_fdatasync fdatasync
    #endif
    """
    int fdatasync "quorate_fdatasync"(int fd)

cdef extern from "<sys/socket.h>" nogil:
    ssize_t recv(int fd, void* data, size_t size, int flags)
    ssize_t send(int fd, const void* data, size_t size, int flags)

cdef dict os_names = vars(os)
cdef object system_pwrite = posix.pwrite
cdef object system_fdatasync = getattr(posix, "fdatasync", None)
cdef object system_clock = time.monotonic
cdef object system_socket = socket.socket


cdef inline double seconds_of(clock) except? -1:
    if clock is system_clock:
        return system_monotonic_ns() / 1e9
    return clock()


cdef Py_ssize_t write_at(int fd, const void* data, size_t size, int64_t offset) except -1:
    """Write at an offset, and return the number of bytes written, as `os.pwrite` does."""
    cdef Py_ssize_t written
    call = os_names["pwrite"]
    if call is not system_pwrite:
        return call(fd, (<const char*> data)[:size], offset)
    while True:
        with nogil:
            written = pwrite(fd, data, size, offset)
        if written >= 0:
            return written
        if errno != EINTR:
            PyErr_SetFromErrno(OSError)
        PyErr_CheckSignals()


cpdef bint is_sync_native() except -1:
    call = os_names.get("fdatasync")
    return call is not None and call is system_fdatasync


cdef int sync_data(int fd) except -1:
    """Sync a file's data to disk as `system.sync_data` does, but in C where possible."""
    cdef int result
    if not is_sync_native():
        system.sync_data(fd)
        return 0
    while True:
        with nogil:
            result = fdatasync(fd)
        if result == 0:
            return 0
        if errno != EINTR:
            PyErr_SetFromErrno(OSError)
        PyErr_CheckSignals()


cdef int native_fd(sock) except? -1:
    """Return the descriptor of a real socket, or -1 for a replacement such as a simulated one."""
    return sock.fileno() if type(sock) is system_socket else -1


cdef Py_ssize_t receive_into(sock, int fd, bytearray buffer) except -2:
    """Read from a non-blocking socket. Return -1 if nothing has arrived. Raises: OSError."""
    cdef Py_ssize_t count
    if fd < 0:
        try:
            return sock.recv_into(buffer)
        except BlockingIOError:
            return -1
    count = recv(fd, PyByteArray_AS_STRING(buffer), len(buffer), 0)
    if count < 0 and errno != EAGAIN and errno != EINTR:
        PyErr_SetFromErrno(OSError)
    return count


cdef Py_ssize_t try_send(sock, int fd, bytes data) except -1:
    """Return how many bytes a non-blocking socket took, which is 0 after any error."""
    cdef Py_ssize_t count
    if fd < 0:
        try:
            return sock.send(data)
        except OSError:
            return 0
    # No flag is needed against SIGPIPE, because Python ignores that signal.
    count = send(fd, <const char*> data, len(data), 0)
    return max(count, 0)
