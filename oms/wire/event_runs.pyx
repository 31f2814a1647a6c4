"""Sorts the events of a frame by session, before Python code handles them.

Called by the link between gateways and nodes for every frame.
Promises: public events cost no call, and consecutive events of one session are handed on as one
run. `event_runs.pyi` is the contract.
"""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from libc.stdint cimport uint8_t, uint32_t, uint64_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport (
    EVENT_BYTES, EVENT_COMMAND_EXPIRED, EVENT_GAP, EVENT_LOGON_REJECTED, EVENT_SESSION_LOGGED_IN,
    EVENT_SESSION_LOGGED_OUT, EVENT_TRADE,
)


def event_runs(bytes data not None, Py_ssize_t start, dict sessions=None):
    cdef const char* records = PyBytes_AS_STRING(data)
    cdef const EventRecord* event
    cdef Py_ssize_t size = PyBytes_GET_SIZE(data) - EVENT_BYTES + 1, first = 0, end = 0
    cdef uint32_t session_id = 0, conn_epoch = 0
    cdef uint64_t client_seq = 0
    cdef list runs = []
    while start < size:
        event = <const EventRecord*> (records + start)
        if is_about_login(event.kind) or (
            event.kind < EVENT_TRADE and (
                event.session_id != session_id
                or (event.client_seq and client_seq and event.conn_epoch != conn_epoch)
            )
        ):
            if end and (sessions is None or session_id in sessions):
                runs.append((0, session_id, first, end, client_seq, conn_epoch))
            session_id, first, end, client_seq = event.session_id, start, 0, 0
        if is_about_login(event.kind):
            runs.append((
                event.kind, session_id, start, start + EVENT_BYTES, event.client_seq,
                event.conn_epoch,
            ))
            session_id = 0
            if event.kind == EVENT_SESSION_LOGGED_IN:  # The caller may add this session.
                sessions = None
        elif event.kind < EVENT_TRADE and session_id:
            end = start + EVENT_BYTES
            if event.client_seq:
                client_seq, conn_epoch = max(client_seq, event.client_seq), event.conn_epoch
        start += EVENT_BYTES
    if end and (sessions is None or session_id in sessions):
        runs.append((0, session_id, first, end, client_seq, conn_epoch))
    return runs


cdef inline bint is_about_login(uint8_t kind) noexcept nogil:
    """Whether it is a login, a logout or a request to resend: earlier events are handled first."""
    return (
        kind == EVENT_GAP or kind == EVENT_COMMAND_EXPIRED or kind == EVENT_SESSION_LOGGED_IN
        or kind == EVENT_SESSION_LOGGED_OUT or kind == EVENT_LOGON_REJECTED
    )


def numbered(bytes data not None, Py_ssize_t start, Py_ssize_t end, uint32_t session_id):
    cdef const char* records = PyBytes_AS_STRING(data)
    cdef const EventRecord* event
    cdef list found = []
    end = min(end, PyBytes_GET_SIZE(data) - EVENT_BYTES + 1)
    while start < end:
        event = <const EventRecord*> (records + start)
        if event.session_id == session_id and event.out_seq and event.kind < EVENT_TRADE:
            found.append((start, event.out_seq))
        start += EVENT_BYTES
    return found
