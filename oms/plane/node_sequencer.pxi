# The base of Sequencer: takes a batch from the leader's queue, stamps it, packs it and proposes it.

from libc.stdint cimport int64_t

from oms.bounds import BATCH_BYTES_MAX, BATCH_COMMANDS_MAX
from oms.messages.packing import pack_batch, record_count

cdef int64_t batch_bytes_max = BATCH_BYTES_MAX


cdef class SequencerBase:
    cdef public object _engine, _queue, _tokens, _flying, _proof_token
    cdef public int64_t _queue_start, _last_timestamp_ns
    cdef public bint is_squeezed, _has_names

    cpdef bint _propose_batch(self, log, int64_t now_ns) except -1:
        cdef list commands = self.take_batch()
        cdef list packed = self._refused(commands) if self.is_squeezed else commands
        # An entry's time is the clock's, but always later than any that was stamped or applied.
        cdef int64_t applied_ns = self._engine.last_timestamp_ns
        self._last_timestamp_ns = max(self._last_timestamp_ns + 1, applied_ns + 1, now_ns)
        entry = pack_orders(self._last_timestamp_ns, packed)
        if entry is None:
            entry = pack_batch(self._last_timestamp_ns, packed)
        if len(entry) > batch_bytes_max:
            self._has_names = True
            self._queue.extendleft(reversed(commands))
            return self._propose_batch(log, now_ns)
        if not log.propose(entry):
            self._queue.extendleft(reversed(commands))
            return False
        self._queue_start += len(commands)
        if self._tokens or self._proof_token:
            self._note_tokens(self._last_timestamp_ns)
        return True

    cdef list take_batch(self):
        """Remove the next commands whose records fit into one entry."""
        cdef Py_ssize_t records_left = BATCH_COMMANDS_MAX, place
        take = self._queue.popleft
        cdef list commands = [take() for _ in range(min(len(self._queue), records_left))]
        if self._has_names:
            for place in range(len(commands)):
                records_left -= record_count(commands[place])
                if records_left < 0:
                    self._queue.extendleft(reversed(commands[place:]))
                    return commands[:place]
        return commands
