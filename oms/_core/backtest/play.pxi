"""Plays many entries of a recorded log in one call, with a new participant in the market.

Included by engine.pyx; engine.pyi has the contract. Each recorded entry is copied and applied as
`apply` does it. The rule of oms/lab/README.md (no recorded order has more left than it had) is
applied by entries, too, so the result is a log like any other.
"""

cdef enum:
    PLAYED_OWN = 1
    PLAYED_BEST = 2
    PLAYED_EACH = 4
    PLAYED_SESSIONS = SESSIONS_MAX * IDENTITY_FACTOR + 1
    NAME_BYTES = 64
    STEPS_PREFETCHED = 16  # the distance from the next step to the one that is fetched ahead

# The most that an order may have left after the entry of that time (oms/lab/tape.py). The order is
# found by the first of these that it has: client order id, user_ref_num, the place in the tape of
# the request that took its user_ref_num, order_id (other ones once a new participant trades).
cdef struct Mark:
    int64_t time_ns
    uint32_t session_id
    uint32_t user_ref_num
    uint64_t left
    uint64_t client_order_id[8]
    uint64_t taken_at
    uint64_t order_id

cdef struct Cut:
    BatchHeader header
    CutRecord record


@cython.final
cdef class Tape:
    """Entries in a buffer, and how far they are played."""

    cdef Py_buffer data, marks
    cdef uint8_t* is_own  # by session
    cdef dict takers, takens  # order_id of an order that lost its number -> taken_at, and back
    cdef uint64_t mark
    cdef int64_t clock  # the time of the last entry in the recorded log
    cdef bytearray log, events
    cdef bint has_log
    cdef readonly Seat seat  # A strategy that reads the events of each entry, or None.
    cdef readonly object entries, limits
    cdef readonly uint32_t instrument_id
    cdef readonly int64_t bid, ask
    cdef readonly uint64_t gave_way, last_events
    cdef readonly bytearray best
    cdef public object noted  # a bytearray for marks of all that recorded orders lose, or None
    cdef public uint64_t at, end
    cdef public int64_t last_ns  # Later entries are not part of the recording.
    cdef readonly bytes forms  # if there are any, `entries` has steps (steps.pxi)
    cdef StepEntry expanded  # the entry of the step that ends at `expanded_end`
    cdef uint64_t expanded_end
    cdef readonly bytearray other_best
    cdef bytearray other_prices  # the last bid and ask of each instrument

    def __cinit__(
        self, entries, limits=b"", uint32_t instrument_id=0, uint64_t at=0,
        bytes forms not None=b"",
    ):
        self.forms, self.other_best, self.other_prices = forms, bytearray(), bytearray()
        PyObject_GetBuffer(entries, &self.data, PyBUF_SIMPLE)
        PyObject_GetBuffer(limits, &self.marks, PyBUF_SIMPLE)
        self.entries, self.limits, self.instrument_id, self.at = entries, limits, instrument_id, at
        self.best, self.end, self.last_ns = bytearray(), self.data.len, INT64_MAX
        self.takers, self.takens = {}, {}
        self.is_own = <uint8_t*>calloc(PLAYED_SESSIONS, 1)
        if self.is_own == NULL:
            raise _lack_of_memory()

    def __dealloc__(self):
        PyBuffer_Release(&self.data)
        PyBuffer_Release(&self.marks)
        free(self.is_own)

    def copy(self):
        cdef Tape other = Tape(self.entries, self.limits, self.instrument_id, self.at, self.forms)
        other.other_best += self.other_best
        other.other_prices += self.other_prices
        other.mark, other.clock, other.gave_way = self.mark, self.clock, self.gave_way
        other.bid, other.ask = self.bid, self.ask
        other.best += self.best
        other.end, other.last_ns = self.end, self.last_ns
        other.takers, other.takens = dict(self.takers), dict(self.takens)
        memcpy(other.is_own, self.is_own, PLAYED_SESSIONS)
        return other

    def __reduce__(self):
        """Pickle what `copy` copies, for the worker processes of a sweep."""
        entries = self.entries if hasattr(self.entries, "dtype") else bytes(self.entries)
        state = (
            self.mark, self.clock, self.gave_way, self.bid, self.ask, self.end, self.best,
            self.other_best, self.other_prices, self.takers, self.takens,
            self.is_own[:PLAYED_SESSIONS], self.last_ns,
        )
        return Tape, (entries, self.limits, self.instrument_id, self.at, self.forms), state

    def __setstate__(self, state):
        cdef bytes is_own
        (
            self.mark, self.clock, self.gave_way, self.bid, self.ask, self.end, self.best,
            self.other_best, self.other_prices, self.takers, self.takens, is_own, self.last_ns,
        ) = state
        memcpy(self.is_own, PyBytes_AS_STRING(is_own), min(len(is_own), <int>PLAYED_SESSIONS))

    def recorded_times(self, bytes times not None):
        cdef bytearray found = bytearray(times)
        date_by_update(self, <int64_t*>PyByteArray_AS_STRING(found), len(times) // sizeof(int64_t))
        return found

    def take_over(self, uint32_t session_id):
        self.is_own[min(session_id, PLAYED_SESSIONS - 1)] = 1

    def notice_entry(self, Engine engine not None):
        require_state(&engine.state)
        try:
            if self.seat is not None:
                read_events(self.seat)
            look_at_best(&engine.state, self)
        except MemoryError:
            fail_in_play(&engine.state)

    def is_taken_over(self, uint32_t session_id):
        return self.is_own[min(session_id, PLAYED_SESSIONS - 1)] != 0

    @property
    def is_over(self):
        return is_after_recording(self, next_entry(self))

    @property
    def next_ns(self):
        cdef const BatchHeader* header = next_entry(self)
        return INT64_MAX if header == NULL else header.timestamp_ns


cdef inline bint is_after_recording(Tape tape, const BatchHeader* header) noexcept:
    return header == NULL or header.timestamp_ns > tape.last_ns


cdef inline const BatchHeader* next_entry(Tape tape) except? NULL:
    """The next entry; NULL: no more. Raises: ValueError when it is not whole."""
    if tape.expanded_end == tape.at + sizeof(Step) and tape.at < tape.end:
        return &tape.expanded.header
    return read_entry(tape)


cdef const BatchHeader* read_entry(Tape tape) except? NULL:
    cdef uint64_t left = <uint64_t>tape.data.len - min(tape.at, <uint64_t>tape.data.len)
    cdef const BatchHeader* header = <const BatchHeader*>(<const uint8_t*>tape.data.buf + tape.at)
    if left == 0 or tape.at >= tape.end:
        return NULL
    if PyBytes_GET_SIZE(tape.forms):
        if left < sizeof(Step):
            raise ValueError(f"the step at byte {tape.at:,} is incomplete")
        if left > STEPS_PREFETCHED * sizeof(Step):
            prefetch(<const Step*>header + STEPS_PREFETCHED)
        expand_step(<const Step*>header, tape.forms, &tape.expanded)
        tape.expanded_end = tape.at + sizeof(Step)
        return &tape.expanded.header
    if left < BATCH_HEADER_BYTES or header.marker != BATCH_MARKER or left < size_of(header):
        raise ValueError(f"the entry at byte {tape.at:,} is incomplete")
    return header


cdef inline uint64_t size_of(const BatchHeader* header) noexcept nogil:
    return BATCH_HEADER_BYTES + <uint64_t>header.count * COMMAND_BYTES


cdef void date_by_update(Tape tape, int64_t* times_ns, uint64_t count) noexcept:
    """Replace each of the sorted times with the time at which the last update before it began.

    An update is a run of entries that the engine applies one nanosecond apart, because none of them
    is later than its clock.
    """
    cdef bint has_steps = PyBytes_GET_SIZE(tape.forms) != 0
    cdef uint64_t least = sizeof(Step) if has_steps else <uint64_t>BATCH_HEADER_BYTES
    cdef uint64_t at = 0, i
    cdef int64_t clock_ns = 0, began_ns = 0, time_ns
    cdef const BatchHeader* header
    for i in range(count):
        while at + least <= <uint64_t>tape.data.len:
            header = <const BatchHeader*>(<const uint8_t*>tape.data.buf + at)
            time_ns = (<const Step*>header).time_ns if has_steps else header.timestamp_ns
            if time_ns > times_ns[i]:
                break
            if time_ns > clock_ns:
                began_ns = time_ns
            clock_ns = max(clock_ns + 1, time_ns)
            at += least if has_steps else size_of(header)
        if began_ns:
            times_ns[i] = began_ns


cdef int fail_in_play(State* state) except -1:
    """Abandon the state after a MemoryError, because the tape may be behind or ahead of it."""
    abandon(state)
    raise _lack_of_memory() from None


cdef int play_next(State* state, Tape tape, const BatchHeader* header) except -1:
    """Apply the next entry and the marks that are due. Returns what `stop_on` can select."""
    cdef const Mark* marks = <const Mark*>tape.marks.buf
    cdef uint64_t count = <uint64_t>tape.marks.len // sizeof(Mark)
    cdef int found = PLAYED_EACH
    tape.last_events = 0 if tape.events is None else PyByteArray_GET_SIZE(tape.events)
    found |= play_entry(state, tape, header, True)
    if PyBytes_GET_SIZE(tape.forms):
        return found | finish_step(state, tape)
    tape.at += size_of(header)
    tape.clock = max(tape.clock + 1, header.timestamp_ns)
    if tape.noted is not None:
        note_lost(state, tape)
    while tape.mark < count and marks[tape.mark].time_ns <= tape.clock:
        found |= cut_back(state, tape, &marks[tape.mark])
        tape.mark += 1
    return found | look_at_best(state, tape)


cdef int finish_step(State* state, Tape tape) except -1:
    """Move past the step that was just applied, and apply the mark that it contains."""
    cdef const Step* step = <const Step*>(<const uint8_t*>tape.data.buf + tape.at)
    cdef Mark mark
    cdef int found = 0
    tape.at += sizeof(Step)
    tape.expanded_end = 0
    if step.flags & STEP_MARKED:
        memset(&mark, 0, sizeof(Mark))
        mark.session_id = tape.expanded.record.session_id
        mark.user_ref_num, mark.left = step.detail >> 32, <uint32_t>step.detail
        found = cut_back(state, tape, &mark)
    elif UNLIKELY(step.flags & STEP_PHASE):
        finish_phase_change(state, tape, step.flags)
        found = PLAYED_OWN
    return found | look_at_best(state, tape)


cdef int play_entry(State* state, Tape tape, const BatchHeader* header, bint is_recorded) except -1:
    """Apply an entry. Returns PLAYED_OWN if a session taken over has events.

    The entry is changed. It is copied first if it goes to the log or lies in the tape's buffer.
    """
    cdef uint64_t size = size_of(header), i
    cdef Py_ssize_t end = PyByteArray_GET_SIZE(tape.log) if tape.has_log else 0
    cdef BatchHeader* entry = <BatchHeader*>header
    cdef const EventRecord* event
    cdef int found = 0
    cdef list older = None
    if tape.has_log or (is_recorded and header != &tape.expanded.header):
        PyByteArray_Resize(tape.log, end + <Py_ssize_t>size)
        entry = <BatchHeader*>(PyByteArray_AS_STRING(tape.log) + end)
        memcpy(entry, header, size)
    entry.reserved[0] = max(entry.reserved[0], state.numbers.applied_index + 1)
    if is_recorded:
        older = look_at_records(state, tape, entry)
    apply_to(state, entry.reserved[0], <const uint8_t*>entry, size)
    if older is not None:
        note_taken_numbers(state, tape, older)
    for i in range(state.buffer.count):
        event = &state.buffer.events[i]
        if event.kind < EVENT_TRADE and tape.is_own[event.session_id]:
            found = PLAYED_OWN
    if tape.seat is not None:
        read_events(tape.seat)
    if tape.events is not None:
        size = state.buffer.count * EVENT_BYTES
        end = PyByteArray_GET_SIZE(tape.events)
        PyByteArray_Resize(tape.events, end + <Py_ssize_t>size)
        memcpy(PyByteArray_AS_STRING(tape.events) + end, state.buffer.events, size)
    return found


cdef list look_at_records(State* state, Tape tape, BatchHeader* entry):
    """Blank the commands of sessions taken over. Returns orders of an earlier day whose numbers
    these requests may take (numbering.pxd); None: none.
    """
    cdef OrderRecord* records = <OrderRecord*>(<uint8_t*>entry + BATCH_HEADER_BYTES)
    cdef const Session* session
    cdef uint32_t i, slot
    cdef list older = None
    for i in range(entry.count):
        session = session_of(state, records[i].session_id)
        if session == NULL or records[i].kind == COMMAND_ORDER_NAME:
            continue
        if tape.is_own[records[i].session_id]:
            records[i].kind = 0
        elif UNLIKELY(session.gate & GATE_OLDER) and records[i].user_ref_num:
            slot = slot_by_number(state, records[i].session_id, records[i].user_ref_num)
            if slot:
                older = older if older is not None else []
                older.append((slot, state.pool.orders[slot].order_id, tape.at + i + 1))
    return older


cdef int note_taken_numbers(State* state, Tape tape, list older) except -1:
    """Note which request took the number of which older order: marks refer to either."""
    cdef uint32_t slot
    cdef uint64_t order_id, taken_at
    for slot, order_id, taken_at in older:
        if state.pool.orders[slot].order_id == order_id and (
            state.pool.orders[slot].user_ref_num == 0
        ):
            tape.takers[order_id], tape.takens[taken_at] = taken_at, order_id
    return 0


cdef inline uint32_t slot_by_number(
    State* state, uint32_t session_id, uint32_t user_ref_num
) noexcept:
    return index_find(&state.index, state.pool.orders, session_id, user_ref_num)[0]


cdef uint32_t slot_of(State* state, Tape tape, const Mark* mark) except? 0:
    """The live order of a mark; 0: there is none."""
    cdef const Session* session = session_of(state, mark.session_id)
    cdef uint32_t slot, place
    if session == NULL:
        return 0
    if mark.client_order_id[0]:
        place = state.users[session.user_id].names_of
        place = find_name(state, place if place else session.user_id, mark.client_order_id)
        return state.order_names.names[state.order_names.names[place].root].slot if place else 0
    if mark.user_ref_num:
        slot = slot_by_number(state, mark.session_id, mark.user_ref_num)
        return 0 if state.pool.orders[slot].flags & ORDER_NAMED else slot
    return numbered_order(
        state, mark.session_id, 0,
        tape.takens.get(mark.taken_at, 0) if mark.taken_at else mark.order_id,
    )


cdef int note_lost(State* state, Tape tape) except -1:
    """Add marks with what is left of orders that the last entry may have reduced."""
    cdef const EventRecord* event
    cdef const OrderNameEvent* name
    cdef Mark mark
    cdef uint64_t i, j
    for i in range(state.buffer.count):
        event = &state.buffer.events[i]
        if not (
            EVENT_ORDER_REPLACED <= event.kind <= EVENT_CANCEL_REJECTED
            or event.kind == EVENT_ORDER_RESTATED
        ):
            continue
        memset(&mark, 0, sizeof(Mark))
        mark.session_id, mark.time_ns = event.session_id, tape.clock
        mark.user_ref_num = event.user_ref_num
        if event.flags & FLAG_HAS_NAME:
            for j in range(i - event.lead_count, i):
                name = <const OrderNameEvent*>&state.buffer.events[j]
                if name.kind == EVENT_ORDER_NAME and name.role <= NAME_ROLE_MEANT:
                    memcpy(mark.client_order_id, name.client_order_id, NAME_BYTES)
                    note_mark(tape, &mark, slot_of(state, tape, &mark), state)
        elif event.user_ref_num:  # a replace may have failed or not: mark both numbers
            j = slot_of(state, tape, &mark)
            if event.orig_user_ref_num:
                mark.user_ref_num = event.orig_user_ref_num
                j = j if j else slot_of(state, tape, &mark)
                note_mark(tape, &mark, j, state)
                mark.user_ref_num = event.user_ref_num
            note_mark(tape, &mark, j, state)
        elif event.order_id:
            mark.order_id, mark.taken_at = event.order_id, tape.takers.get(event.order_id, 0)
            note_mark(tape, &mark, slot_of(state, tape, &mark), state)
    return 0


cdef int note_mark(Tape tape, Mark* mark, uint64_t slot, const State* state) except -1:
    """Append a mark with what is left of the order in `slot`."""
    mark.left = state.pool.orders[slot].leaves  # slot 0 has none
    tape.noted += (<const char*>mark)[:sizeof(Mark)]
    return 0


cdef int cut_back(State* state, Tape tape, const Mark* mark) except -1:
    """Reduce a recorded order to its mark: none has more left than it had."""
    cdef const Order* order = &state.pool.orders[slot_of(state, tape, mark)]
    if order.leaves <= mark.left or tape.is_own[order.session_id]:
        return 0
    tape.gave_way += order.leaves - mark.left
    return play_cut(state, tape, order, <uint32_t>mark.left, False)


cdef int finish_phase_change(State* state, Tape tape, uint16_t flags) except -1:
    """Complete an auction, and end the new participant's day orders if the step's flags ask."""
    cdef uint32_t slot, instrument_id = (<PhaseRecord*>&tape.expanded.record).instrument_id
    cdef bint is_expiry = flags & STEP_EXPIRES != 0
    cdef const Order* order
    finish_work(state, tape)
    if not flags & (STEP_CANCELS | STEP_EXPIRES):
        return 0
    for slot in range(1, state.pool.highest + 1):
        order = &state.pool.orders[slot]
        if not (order.leaves and tape.is_own[order.session_id]):
            continue
        if order.time_in_force in (TIF_GTC, TIF_GTD, TIF_GTT):
            continue
        if order.instrument_id == instrument_id:
            play_cut(state, tape, order, 0, is_expiry)
            finish_work(state, tape)
    return 0


cdef int play_cut(
    State* state, Tape tape, const Order* order, uint32_t left, bint is_expiry
) except -1:
    cdef Cut cut
    memset(&cut, 0, sizeof(Cut))
    cut.record.kind, cut.record.session_id = COMMAND_CUT_ORDER, order.session_id
    cut.record.order_id, cut.record.user_ref_num = order.order_id, order.user_ref_num
    cut.record.left, cut.record.is_expiry = left, is_expiry
    cut.header.marker, cut.header.version, cut.header.count = BATCH_MARKER, BATCH_VERSION, 1
    cut.header.timestamp_ns = state.numbers.last_timestamp + 1
    return play_entry(state, tape, &cut.header, False)


cdef int look_at_best(State* state, Tape tape) except -1:
    """Note the best prices of others, if they have changed."""
    cdef int64_t now[3]
    cdef Py_ssize_t end = PyByteArray_GET_SIZE(tape.best)
    cdef int found = 0
    if tape.instrument_id == 0 or tape.instrument_id > state.numbers.instrument_count:
        return 0
    if state.numbers.instrument_count > 1 and PyBytes_GET_SIZE(tape.forms):
        found = look_at_other_best(state, tape)
    now[0] = state.numbers.last_timestamp
    now[1] = best_of_others(state, tape, tape.instrument_id, BOOK_BIDS)
    now[2] = best_of_others(state, tape, tape.instrument_id, BOOK_ASKS)
    if now[1] == tape.bid and now[2] == tape.ask:
        return found
    tape.bid, tape.ask = now[1], now[2]
    PyByteArray_Resize(tape.best, end + <Py_ssize_t>sizeof(now))
    memcpy(PyByteArray_AS_STRING(tape.best) + end, now, sizeof(now))
    return PLAYED_BEST


cdef int look_at_other_best(State* state, Tape tape) except -1:
    """Do what `look_at_best` does for all instruments except the tape's own."""
    cdef int64_t now[4]
    cdef int64_t* last
    cdef uint32_t i, count = state.numbers.instrument_count
    cdef Py_ssize_t size = (count + 1) * 2 * sizeof(int64_t)
    cdef int found = 0
    if PyByteArray_GET_SIZE(tape.other_prices) < size:
        tape.other_prices += bytes(size - PyByteArray_GET_SIZE(tape.other_prices))
    for i in range(1, count + 1):
        if i == tape.instrument_id:
            continue
        last = <int64_t*>PyByteArray_AS_STRING(tape.other_prices) + 2 * i
        now[1] = best_of_others(state, tape, i, BOOK_BIDS)
        now[2] = best_of_others(state, tape, i, BOOK_ASKS)
        if now[1] != last[0] or now[2] != last[1]:
            now[0], now[3] = state.numbers.last_timestamp, i
            last[0], last[1] = now[1], now[2]
            tape.other_best += (<const char*>now)[:sizeof(now)]
            found = PLAYED_BEST
    return found


cdef inline int64_t best_of_others(
    const State* state, Tape tape, uint32_t instrument_id, uint32_t side
) noexcept nogil:
    cdef uint32_t level = state.instruments[instrument_id].book.ladders[side].best
    if level == 0:
        return 0
    if not tape.is_own[state.pool.orders[state.levels.levels[level].head].session_id]:
        return state.levels.levels[level].price
    return best_behind_own(state, tape, instrument_id, side)


cdef int64_t best_behind_own(
    const State* state, Tape tape, uint32_t instrument_id, uint32_t side
) noexcept nogil:
    cdef LevelWalk walk
    cdef uint32_t level, slot
    level_start(&walk, &state.levels, &state.instruments[instrument_id].book.ladders[side])
    level = level_next(&walk)
    while level:
        slot = state.levels.levels[level].head
        while slot:
            if not tape.is_own[state.pool.orders[slot].session_id]:
                return state.levels.levels[level].price
            slot = state.pool.orders[slot].next
        level = level_next(&walk)
    return 0
