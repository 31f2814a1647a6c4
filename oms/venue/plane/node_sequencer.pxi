# The base of Sequencer: takes a batch from the leader's queue, stamps it, packs it and proposes it.

from libc.stdint cimport int64_t

from oms.bounds import BATCH_COMMANDS_MAX, PIPELINE_ENTRIES_MAX, PIPELINE_WAIT_NS

cdef int64_t pipeline_entries_max = PIPELINE_ENTRIES_MAX
cdef int64_t pipeline_wait_ns = PIPELINE_WAIT_NS
cdef int64_t until_commit_ns = 1 << 62

# A commit within PIPELINE_WAIT_NS shows that the disks and the network are fast. Slower commits are
# then due to busy cores, which more entries in flight would load further. Each of the next
# PATIENT_ENTRIES entries therefore waits up to PATIENT_WAIT_NS for earlier entries to commit.
cdef enum:
    PATIENT_ENTRIES = 1_000
    PATIENT_WAIT_NS = 10_000_000


cdef class SequencerBase:
    cdef public object _engine, _queue, _tokens, _flying, _proof_token
    cdef public int64_t _queue_start, _last_timestamp_ns
    cdef public bint is_squeezed
    # If this is true, the next entry waits until all earlier ones are committed.
    cdef public bint _must_drain
    cdef int64_t proposed_ns, patient_entries

    cpdef object _note_commit(self, int64_t took_ns):
        if 0 < took_ns <= pipeline_wait_ns:
            self.patient_entries = PATIENT_ENTRIES
        elif self.patient_entries:
            self.patient_entries -= 1

    cpdef int64_t _wait_ns(self, int64_t pending, int64_t now_ns) except -1:
        if not pending:
            return 0
        if self._must_drain or pending >= pipeline_entries_max:
            return until_commit_ns
        if now_ns < self.proposed_ns:  # The clock was set back.
            return 0
        cdef int64_t wait_ns = PATIENT_WAIT_NS if self.patient_entries else pipeline_wait_ns
        return max(0, self.proposed_ns + wait_ns - now_ns)

    cpdef bint _propose_batch(self, log, int64_t now_ns) except -1:
        cdef list commands = self.take_batch()
        cdef list packed = self._refused(commands) if self.is_squeezed else commands
        # An entry's timestamp is the clock's time, but is always later than that of every entry
        # proposed or applied before.
        cdef int64_t applied_ns = self._engine.last_timestamp_ns
        self._last_timestamp_ns = max(self._last_timestamp_ns + 1, applied_ns + 1, now_ns)
        cdef bytes entry = pack_entry(self._last_timestamp_ns, packed)
        # An entry that starts a day waits for all entries in flight. The day's start must follow
        # the engine's pending work, and an entry in flight may add such work.
        self._must_drain = may_start_day(entry) and log.pending() > 0
        if self._must_drain or not log.propose(entry):
            self._queue.extendleft(reversed(commands))
            return False
        self.proposed_ns = now_ns
        self._queue_start += len(commands)
        if self._tokens or self._proof_token:
            self._note_tokens(self._last_timestamp_ns)
        return True

    cdef list take_batch(self):
        """Remove and return as many queued commands as fit into one log entry."""
        cdef Py_ssize_t records_left = BATCH_COMMANDS_MAX
        cdef list commands = []
        take = self._queue.popleft
        for _ in range(len(self._queue)):
            command = take()
            records_left -= records_of(command)
            if records_left < 0:
                self._queue.appendleft(command)
                break
            commands.append(command)
        return commands
