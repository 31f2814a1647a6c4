# The bases of Replica, DigestWatch and ApplyNote: a committed entry is applied to the engine.

from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t, uint8_t, uint64_t

from oms._core.layout.types cimport BATCH_HEADER_BYTES, COMMAND_BYTES, COMMAND_START_DAY
from oms.venue.plane.clocks cimport Clocks

from oms.bounds import SCRUB_EVERY_ENTRIES, SLOW_REQUEST_NS

cdef int64_t slow_request_ns = SLOW_REQUEST_NS


cpdef bint may_start_day(bytes entry) except -1:
    cdef Py_ssize_t offset = BATCH_HEADER_BYTES
    # This is a `while` loop, because Cython would use a slow Python `range` for this step size.
    while offset < len(entry):
        if <uint8_t> PyBytes_AS_STRING(entry)[offset] == COMMAND_START_DAY:
            return True
        offset += COMMAND_BYTES
    return False


cdef class DigestsBase:
    cdef public list _indexes, _digests

    cpdef object note(self, log_index, digest):
        cdef Py_ssize_t slot = <uint64_t> log_index % len(self._indexes)
        self._indexes[slot] = log_index
        self._digests[slot] = digest


cdef class ApplyNoteBase:
    # This view of the mapped file has the index of the entry that is being applied, or 0.
    cdef public object _noted
    cdef public object _applied  # This view of the mapped file stores `applied_index`.
    cdef public uint64_t suspect
    # This is the highest log index that any process of this node has applied.
    cdef public uint64_t applied_index

    cpdef object begin(self, uint64_t log_index):
        self._noted[0] = log_index

    cpdef object end(self, uint64_t log_index):
        if log_index > self.applied_index:
            self.applied_index = log_index
            self._applied[0] = log_index
        self._noted[0] = 0
        if log_index == self.suspect:
            self.clear()


cdef class ReplicaBase:
    cdef public object engine, guard, days, scrub, clock, say, on_submits_applied, on_slow_entry
    cdef public EventLogBase event_log
    cdef public EgressBase egress
    cdef public SequencerBase sequencer
    cdef public DigestsBase digests
    cdef public Tally tally
    cdef public int64_t entries_applied
    cdef Clocks clocks
    cdef ApplyNoteBase note
    cdef object engine_apply, engine_events, engine_digest
    cdef bint has_skip_orders
    # An entry sets this flag if it has effects that the fast loop, `SteadyLoop`, cannot handle.
    cdef bint needs_general_turn

    def _prepare(self):
        self.clocks = Clocks(self.clock.monotonic_ns, self.clock.now_ns)
        self.tally = Tally(self.clocks.wall_ns())
        self.note = self.guard.note
        self.has_skip_orders = self.guard.order_count
        self.engine_apply = self.engine.apply
        self.engine_events = self.engine.events
        self.engine_digest = self.engine.digest

    def correct_clock(self, int64_t correction_ns):
        self.clocks.correction_ns = correction_ns
        # The tally ignores entries from before its start time, so that time is lowered in case the
        # process started with a clock that was ahead.
        self.tally.began_ns = min(self.tally.began_ns, self.clocks.wall_ns())

    def on_commit(self, log_index, term, bytes entry not None):
        cdef bytes data = b""
        cdef int64_t now_ns, took_ns, began_ns = self.clocks.monotonic_ns()
        applied = self.engine.applied_index
        if <int64_t> log_index <= <int64_t> applied:
            self.say.error("entry_refused", log_index=log_index, term=term, applied=applied)
            return
        if self.has_skip_orders and self.guard.must_skip(log_index, entry):
            self.engine.skip_to(log_index)
        elif may_start_day(entry):
            self.needs_general_turn = True
            day_end = self.days.day_end()
            data = self.apply(log_index, entry)
            self.days.after(day_end, data)
        else:
            data = self.apply(log_index, entry)
        if data:
            self.event_log.append(data)
            now_ns = self.clocks.wall_ns()
            self.egress.add(data, now_ns)
            self.tally.note(data, now_ns, self.egress.is_leading)
            if self.egress.is_leading:
                self.sequencer._note_commit(now_ns - <int64_t> self.engine.last_timestamp_ns)
        self.entries_applied += 1
        self._note_digests(log_index)
        if self.sequencer._flying:
            self.needs_general_turn = True
            tokens = self.sequencer.on_applied(entry)
            if tokens:
                self.on_submits_applied(tokens, data)
        took_ns = self.clocks.monotonic_ns() - began_ns
        if took_ns > slow_request_ns:
            self.on_slow_entry(log_index, entry, took_ns)

    cdef bytes apply(self, log_index, bytes entry):
        """Apply an entry to the engine, and return its events.

        The entry's index is on file meanwhile, so that the next start knows if the entry crashed.
        """
        self.note.begin(log_index)
        data = self.engine_events() if self.engine_apply(log_index, entry) else b""
        self.note.end(log_index)
        return data

    cpdef object _note_digests(self, log_index):
        self.digests.note(log_index, self.engine_digest())
        if <int64_t> log_index % <int64_t> SCRUB_EVERY_ENTRIES == 0:
            self.scrub.run(log_index)
