"""Sorts the positions of event records into the tables of oms/venue/node/events/event_index.py."""

from cpython cimport array
from libc.stdint cimport int64_t

from oms._core.layout.event_records cimport EventRecord
from oms._core.layout.types cimport (
    EVENT_BYTES, EVENT_CARRIED, EVENT_COPIES, EVENT_DAY_STARTED, EVENT_DIRECTORY_CHANGED,
    EVENT_SEQUENCE_RESET, EVENT_SESSION_LOGGED_IN, EVENT_TRADE,
)

import array


def add_positions(
    bytes data not None, int64_t base, dict accounts, dict instruments, dict sessions, dict logins,
    dict ended,
):
    """Add each event's position to the tables of its account, instrument and session.

    `base` is the first record's position. `sessions` has each session's current stream, and `ended`
    a list of its earlier ones. Return the offsets in `data` of the DAY_STARTED, DIRECTORY_CHANGED
    and CARRIED events.
    """
    cdef const EventRecord* event
    cdef Py_ssize_t place
    cdef bint ends_stream
    cdef list changes = []
    for place in range(len(data) // EVENT_BYTES):
        event = <const EventRecord*> <const char*> data + place
        if event.topic_seq and event.kind < EVENT_TRADE:
            append(accounts, event.account_id, base + place)
        elif event.topic_seq:
            append(instruments, event.instrument_id, base + place)
        ends_stream = event.kind == EVENT_SEQUENCE_RESET
        if event.kind == EVENT_SESSION_LOGGED_IN:
            logins[event.session_id] = base + place
            # A login with `order_id` 0 begins with an empty stream, so the session's earlier stream
            # ends.
            ends_stream = event.order_id == 0
        elif event.kind in (EVENT_DAY_STARTED, EVENT_DIRECTORY_CHANGED, EVENT_CARRIED):
            changes.append(place * EVENT_BYTES)
        if event.out_seq:
            ends_stream = event.out_seq == (event.qty if event.kind == EVENT_COPIES else 1)
        if ends_stream and event.session_id in sessions:
            ended.setdefault(event.session_id, []).append(sessions.pop(event.session_id))
        if event.out_seq:
            append(sessions, event.session_id, base + place)
    return changes


cdef int append(dict table, key, int64_t position) except -1:
    cdef array.array positions = table.get(key)
    if positions is None:
        positions = table[key] = array.array("q")
    return array.extend_buffer(positions, <char*> &position, 1)
