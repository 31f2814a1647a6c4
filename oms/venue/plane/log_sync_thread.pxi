# The body of the thread that syncs a leader's journal (oms/venue/replication/sync_thread.py).
#
# It runs without the GIL, so it neither waits for the node's loop nor delays it. The two threads
# share only a pair of sockets.

from libc.errno cimport EINTR, EIO, errno
from libc.stdint cimport int64_t

from oms.venue.plane.clocks cimport system_monotonic_ns


cdef struct SyncRequest:
    int64_t fd, is_native


cdef struct SyncResult:
    int64_t error, took_ns


def serve_syncs(int channel):
    cdef SyncRequest request
    cdef SyncResult result
    cdef int64_t began_ns
    with nogil:
        while receive_request(channel, &request):
            began_ns = system_monotonic_ns()
            if request.is_native:
                result.error = sync_natively(request.fd)
            else:
                result.error = sync_in_python(request.fd)
            result.took_ns = system_monotonic_ns() - began_ns
            if send(channel, &result, sizeof(result), 0) < 0:
                break


cdef bint receive_request(int channel, SyncRequest* request) noexcept nogil:
    """Wait for the next sync request. Return False if the other end has been shut down."""
    cdef Py_ssize_t size
    while True:
        size = recv(channel, request, sizeof(SyncRequest), 0)
        if size >= 0 or errno != EINTR:
            return size == <Py_ssize_t> sizeof(SyncRequest)


cdef int sync_natively(int fd) noexcept nogil:
    """Call fdatasync(2), and return 0 or an error number."""
    while fdatasync(fd):
        if errno != EINTR:
            return errno
    return 0


cdef int sync_in_python(int fd) except -1 with gil:
    try:
        system.sync_data(fd)
    except OSError as error:
        return error.errno or EIO
    return 0
