# The bases of Readable, ZmqWires and OrderTimer: frames from and to the nodes' ZeroMQ sockets.

cimport cython
from libc.stdint cimport int64_t

from oms.venue.plane.clocks cimport system_monotonic_ns
from oms.venue.plane.zmq_socket cimport ZmqSocket

# After this many messages, or BYTES_PER_TURN bytes, reading a socket yields to the event loop's
# other work, such as heartbeats to the leader.
MESSAGES_PER_TURN = 256
BYTES_PER_TURN = 1 << 18  # Handling this many received bytes takes about 10 ms.

cdef int64_t messages_per_turn = MESSAGES_PER_TURN
cdef int64_t bytes_per_turn = BYTES_PER_TURN


@cython.final
cdef class Guarded:
    cdef object call, on_error

    def __init__(self, call, on_error):
        self.call = call
        self.on_error = on_error

    def __call__(self, *args):
        try:
            self.call(*args)
        except Exception as error:
            self.on_error(error)


cdef class ReadableBase:
    cdef public ZmqSocket _reader
    cdef public object _on_message, _loop
    cdef public bint _is_closed, _is_asked

    cpdef object look(self):
        if not self._is_asked and not self._is_closed and self._reader.has_message():
            self._is_asked = True
            self._loop.call_soon(self._look_now)

    def _look_now(self):
        self._is_asked = False
        self._drain()

    def _drain(self):
        cdef Py_ssize_t taken_bytes = 0
        cdef list message
        for _ in range(messages_per_turn):
            message = None if self._is_closed else self._reader.receive_message()
            if message is None:
                return
            self._on_message(message)
            taken_bytes += len(message[len(message) - 1])
            if taken_bytes >= bytes_per_turn:
                break
        self.look()


cdef class TimerBase:
    cdef public bytes _sought
    cdef public int64_t _next_ns

    cpdef object pushed(self, bytes frame, int64_t now_ns):
        if now_ns >= self._next_ns:
            self._begin(frame, now_ns)

    def before(self, take):
        def seen(list message):
            if self._sought:
                self.heard(message[len(message) - 1], system_monotonic_ns())
            take(message)

        return seen


cdef class WiresBase:
    cdef public dict _pushes
    cdef public TimerBase timer

    def push(self, node_id, bytes frame not None):
        if not (<ZmqSocket?> self._pushes[node_id]).send(frame, False):
            return False
        if self.timer is not None:
            self.timer.pushed(frame, system_monotonic_ns())
        return True
