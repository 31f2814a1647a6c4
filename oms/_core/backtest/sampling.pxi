"""Plays a tape without a strategy, and keeps only what is compared with the recorded file.

Included by engine.pyx, and called by oms/lab/backtest/comparison.py. Every entry is applied as in
a backtest, so the comparison checks the engine's own book.
"""

cdef struct Sample:
    int64_t time_ns
    int64_t instrument_id
    int64_t best[2][2]  # The price and the size of each side. Both are 0 if the side is empty.


def sample_tape(
    Engine engine not None, Tape tape not None, bytearray samples not None, size_t taken,
):
    """Play a tape to its `end`, and fill in the samples that it passes. See engine.pyi."""
    cdef size_t count = PyByteArray_GET_SIZE(samples) // sizeof(Sample)
    cdef Sample* rows = <Sample*>PyByteArray_AS_STRING(samples)
    cdef const BatchHeader* header = next_entry(tape)
    tape.log, tape.has_log, tape.events = bytearray(), False, bytearray()
    require_state(&engine.state)
    try:
        while header != NULL:
            while taken < count and rows[taken].time_ns < header.timestamp_ns:
                take_sample(&engine.state, &rows[taken])
                taken += 1
            play_next(&engine.state, tape, header)
            keep_outcomes(tape.events, tape.last_events)
            header = next_entry(tape)
    except MemoryError:
        fail_in_play(&engine.state)
    while taken < count and tape.at >= <uint64_t>tape.data.len:
        take_sample(&engine.state, &rows[taken])
        taken += 1
    return taken, tape.events


cdef int take_sample(const State* state, Sample* sample) except -1:
    cdef uint32_t side, level
    if not 0 < sample.instrument_id <= state.numbers.instrument_count:
        raise ValueError(f"the venue has no instrument {sample.instrument_id}")
    for side in range(2):
        level = state.instruments[sample.instrument_id].book.ladders[side].best
        sample.best[side][0] = state.levels.levels[level].price if level else 0
        sample.best[side][1] = state.levels.levels[level].qty if level else 0
    return 0


cdef int keep_outcomes(bytearray events, size_t start) except -1:
    """Remove the events from that offset on, except executions and rejections of orders."""
    cdef EventRecord* records = <EventRecord*>PyByteArray_AS_STRING(events)
    cdef size_t i, kept = start // EVENT_BYTES
    for i in range(start // EVENT_BYTES, <size_t>PyByteArray_GET_SIZE(events) // EVENT_BYTES):
        if records[i].kind == EVENT_ORDER_EXECUTED or records[i].kind == EVENT_ORDER_REJECTED:
            records[kept] = records[i]
            kept += 1
    PyByteArray_Resize(events, kept * EVENT_BYTES)
    return 0
