# Window and the base of Courier, the class that sends a gateway's commands to the leader. A command
# stays in its session's window until its outcome is known.
#
# Logins, logouts and resends remain in Courier.

cimport cython
from libc.stdint cimport int64_t

from collections import deque


@cython.final
cdef class Window:
    cdef public object session_id, conn_epoch, nonce, listener, in_flight, waiting, episode
    cdef public int64_t progress_ns, acknowledged, logout_ns, logout_count
    cdef public object farewell
    cdef public bint is_full

    def __init__(self, session_id, conn_epoch, nonce, listener, progress_ns):
        self.session_id = session_id
        self.conn_epoch = conn_epoch
        self.nonce = nonce
        self.listener = listener
        self.progress_ns = progress_ns
        self.in_flight = deque()
        self.waiting = deque()
        self.episode = 0


cdef class CourierBase:
    cdef public dict windows
    cdef public object outbox
    cdef public Py_ssize_t share
    cdef public int64_t _progress_ns
    cdef public bint is_led

    cpdef object submit(self, Window window, commands, int64_t now_ns):
        cdef Py_ssize_t room = 0 if window.waiting else max(0, self.share - len(window.in_flight))
        if not window.in_flight:
            window.progress_ns = now_ns
        pushed = commands if len(commands) <= room else commands[:room]
        window.in_flight.extend(pushed)
        if self.is_led:
            self.outbox.extend(pushed)
        if len(commands) > room:
            window.waiting.extend(commands[room:])
            if not window.is_full and window.listener is not None:
                window.is_full = True
                window.listener.window_full(is_full=True)

    cpdef bint acknowledge(
        self, Window window, int64_t client_seq, int64_t now_ns, not_after_ns
    ) except -1:
        cdef int64_t count = client_seq - window.acknowledged
        if count > len(window.in_flight):
            return False
        for _ in range(count):
            window.in_flight.popleft()
        window.acknowledged = client_seq
        window.progress_ns = self._progress_ns = now_ns
        if window.waiting:
            self._send_waiting(window, not_after_ns)
        if window.is_full and not window.waiting and len(window.in_flight) <= self.share // 2:
            window.is_full = False
            if window.listener is not None:
                window.listener.window_full(is_full=False)
        if window.listener is None:
            self._log_out_when_done(window, now_ns)
        return True

    cpdef list take(self, Py_ssize_t count):
        take = self.outbox.popleft
        return [take() for _ in range(min(count, len(self.outbox)))]
