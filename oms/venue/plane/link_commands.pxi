# The base of VenueLink: commands are pushed to the leader, and events go to their sessions.

from libc.stdint cimport int64_t, uint64_t
from libc.stdlib cimport llabs

from oms._core.layout.types cimport (
    EVENT_BYTES, EVENT_LOGON_REJECTED, EVENT_ORDER_NAME, EVENT_ORDER_TERMS, EVENT_SESSION_LOGGED_IN,
    EVENT_SESSION_LOGGED_OUT,
)
from oms.venue.plane.clocks cimport Clocks
from oms.venue.plane.slices cimport rest

from oms.bounds import COMMAND_TTL_NS, PUSH_AT_ONCE_AFTER_NS, PUSH_COMMANDS_MAX
from oms.messages.link import Push
from oms.wire.event_runs import event_runs, numbered

cdef int64_t command_ttl_ns = COMMAND_TTL_NS
cdef int64_t push_at_once_after_ns = PUSH_AT_ONCE_AFTER_NS


cdef class RunListener:
    def deliver_run(self, data, start, end):
        return start


cdef class VenueLinkBase:
    cdef public EventsBase events
    cdef public OutputQueue output
    cdef public Clocks _clocks
    cdef public CourierBase _courier
    cdef public object _wires, _gateway_id, _call_soon, _read, _encoder, _unsent
    cdef public int64_t _pushed_ns
    cdef public bytes _lead
    cdef public bint is_blocked, _is_flush_due

    cpdef object not_after_ns(self):
        # This host's clock is more precise than the log's time from a node's status, but it is used
        # only while the two roughly agree.
        cdef int64_t now_ns = self._clocks.wall_ns()
        cdef int64_t reported_ns = self._clocks.monotonic_ns() + self.events.log_offset_ns
        if self.events.log_offset_ns and llabs(now_ns - reported_ns) > command_ttl_ns // 2:
            now_ns = reported_ns
        return max(now_ns, self.events.log_time_ns) + command_ttl_ns

    cpdef object submit(self, Window window, commands):
        cdef int64_t now_ns = self._clocks.monotonic_ns()
        CourierBase.submit(self._courier, window, commands, now_ns)
        if self._is_flush_due:
            return
        if now_ns - self._pushed_ns >= push_at_once_after_ns:
            self.flush()
        else:
            self._flush_soon()

    cpdef object _flush_soon(self):
        if not self._is_flush_due:
            self._is_flush_due = True
            self._call_soon(self.flush)

    cpdef object flush(self):
        self._is_flush_due = False
        leader_id = self.events.leader.leader_id
        if leader_id is None:
            return
        while self._unsent is not None or self._courier.outbox:
            if self._unsent is None:
                commands = CourierBase.take(self._courier, PUSH_COMMANDS_MAX)
                self._unsent = self._encoder.encode(Push(self._gateway_id, commands))
            if not self._wires.push(leader_id, self._unsent):
                self._tell_blocked(is_blocked=True)
                return
            self._unsent = None
            self._pushed_ns = self._clocks.monotonic_ns()
        if self.is_blocked:
            self._tell_blocked(is_blocked=False)

    def take_events(self, bytes data not None):
        cdef Py_ssize_t start = len(self._lead)
        if self._read is not None:
            self._read(data)
        if start:  # The previous frame ended with records that belong to this frame's first event.
            data = self._lead + data
        self.output.hold()
        try:
            runs = <list?> event_runs(data, start, self._courier.windows)
            for kind, session_id, first, end, client_seq, conn_epoch in runs:
                if <int> kind == EVENT_SESSION_LOGGED_IN:
                    self._on_logged_in(data, first, session_id)
                    continue
                if <int> kind == EVENT_LOGON_REJECTED:
                    self._on_logon_rejected(data, first, session_id)
                window = self._courier.windows.get(session_id)
                if window is not None:
                    if conn_epoch == window.conn_epoch:
                        self.take_outcome(window, kind, client_seq, data, first)
                    self.deliver(window, data, first, end)
        finally:
            self.output.flush()
        self._lead = lead_at_end(data)
        if self._courier.outbox:
            self._flush_soon()

    cdef object take_outcome(
        self, Window window, int kind, uint64_t client_seq, bytes data, first
    ):
        if kind == EVENT_SESSION_LOGGED_OUT:
            self._void_login(window, "the venue logged the session out")
        elif kind and client_seq:
            self._on_resend_request(window, data, first, kind)
        elif client_seq > <uint64_t> window.acknowledged:
            now_ns = self._clocks.monotonic_ns()
            # The deadline is used only for commands that have waited for room in the window.
            not_after_ns = self.not_after_ns() if window.waiting else 0
            if not CourierBase.acknowledge(self._courier, window, client_seq, now_ns, not_after_ns):
                self._on_unknown_outcome(window, client_seq)

    cdef object deliver(self, Window window, bytes data, start, end):
        """Pass the session's numbered events to its listener. An error ends only this session."""
        try:
            if isinstance(window.listener, RunListener):
                start = window.listener.deliver_run(data, start, end)
            if <Py_ssize_t> start < <Py_ssize_t> end:
                for offset, out_seq in numbered(data, start, end, window.session_id):
                    if offset < start or window.listener is None:
                        continue
                    window.listener.deliver(data, offset, out_seq)
                    # Return to batch delivery, so that one unusual event, such as a rejection, does
                    # not slow the following ones.
                    start = offset + EVENT_BYTES
                    if start < end and isinstance(window.listener, RunListener):
                        start = window.listener.deliver_run(data, start, end)
        except Exception as error:
            self.end_alone(window.session_id, error)


cdef bytes lead_at_end(bytes data):
    """Return the records at the end of `data` that belong to the next frame's first event."""
    cdef Py_ssize_t start = len(data)
    while start >= EVENT_BYTES:
        if data[start - EVENT_BYTES] not in (EVENT_ORDER_NAME, EVENT_ORDER_TERMS):
            break
        start -= EVENT_BYTES
    return rest(data, start)
