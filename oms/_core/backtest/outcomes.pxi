"""Keeps the few events of a run that its report needs, so that the report needs no log.

Included by engine.pyx, and called for the seat (seat.pxi). oms/lab/backtest/outcomes.py reads the
result. A trade takes 24 bytes here, where the log has about 300 bytes for every message.
"""

cdef struct Execution:  # Two of them are a trade of `trades_of` in oms/lab/tape.py.
    uint32_t session_id
    uint32_t user_ref_num
    uint32_t qty


cdef int note_outcome(Seat seat, const EventRecord* event) except -1:
    """Keep every execution and trip, the own rejections, and own executions in other accounts."""
    cdef Execution* execution
    cdef bint is_kept = event.kind == EVENT_ACCOUNT_TRIPPED
    if event.kind == EVENT_ORDER_EXECUTED:
        execution = <Execution*>add_row(&seat.executions, sizeof(Execution))
        execution[0] = Execution(event.session_id, event.user_ref_num, event.qty)
        if seat.tape.is_own[event.session_id] and event.account_id != seat.last_account_id:
            seat.last_account_id, is_kept = event.account_id, True
    elif event.kind == EVENT_ORDER_REJECTED:
        is_kept = seat.tape.is_own[event.session_id]
    if is_kept:
        memcpy(add_row(&seat.own_events, EVENT_BYTES), event, EVENT_BYTES)
    return 0


cdef inline bint is_outcome(uint8_t kind) noexcept:
    return (
        kind == EVENT_ORDER_EXECUTED or kind == EVENT_ORDER_REJECTED
        or kind == EVENT_ACCOUNT_TRIPPED
    )


cdef int note_earlier_outcomes(Seat seat, bytearray events) except -1:
    cdef const EventRecord* records = <const EventRecord*>PyByteArray_AS_STRING(events)
    cdef size_t i
    for i in range(<size_t>PyByteArray_GET_SIZE(events) // EVENT_BYTES):
        if is_outcome(records[i].kind):
            note_outcome(seat, &records[i])
    return 0
