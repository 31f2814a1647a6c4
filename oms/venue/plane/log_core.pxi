# The Raft state of one replica, the commit rule, and applying committed entries.
#
# CoreBase is the base of RaftCore. PySyncObj and the rules in Python use its fields as attributes.
# The methods here serve both the general rules and the steady state.

cimport cython
from libc.stdint cimport int64_t, uint64_t

from oms.venue.plane.slices cimport rest

from oms.venue.plane.log_constants import (
    APPLY_ENTRIES, APPLY_SLICE_S, COMMIT_NOTICE_S, LEADER, MESSAGE_BYTES, NEVER, RAW, ROOM,
)

cdef int leader_role = LEADER
cdef char raw_marker = RAW[0]
cdef double commit_notice_s = COMMIT_NOTICE_S
cdef double apply_slice_s = APPLY_SLICE_S
cdef double never = NEVER


cdef inline bint is_raw(bytes command) except -1:
    """Return whether a command is an application's entry, and not a no-op or membership change."""
    return len(command) > 0 and command[0] == raw_marker


@cython.final
cdef class Progress:
    cdef public int64_t next_index, probe_entries, told_commit
    cdef public bint is_probing, is_probe_out
    cdef public double sent_at_s
    cdef public int room
    cdef public object may_lead

    def __init__(self, int64_t next_index, *, int room=ROOM):
        self.next_index = next_index
        self.room = room
        self.is_probing = True


cdef class CoreBase:
    cdef public int role
    cdef public uint64_t term
    cdef public int64_t commit_index, applied_index
    cdef public object leader
    cdef public double _timeout_s
    cdef public double _election_at_s, _heartbeat_at_s, _notice_at_s, _heard_leader_s
    cdef public dict _matched, _responded_s
    cdef public JournalBase _journal
    cdef public object _clock, _draw, _on_commit, _on_fatal
    cdef int64_t own_entries_applied  # This counts the applied no-ops and membership changes.

    def __cinit__(self):
        self._notice_at_s = never

    cpdef double _draw_timeout_s(self) except? -1:
        return self._timeout_s + self._timeout_s * <double> self._draw()

    cpdef object _restart_timeout(self):
        self._election_at_s = seconds_of(self._clock) + self._draw_timeout_s()

    cpdef object _note_committed(self, int64_t log_index):
        self.commit_index = max(self.commit_index, log_index)

    cpdef object _hand_out_committed(self):
        if self._journal._writer.is_dirty or self.applied_index == self._journal.last_index:
            return
        if self.role == leader_role:
            self._count()
        self._apply_committed()

    cpdef object _count(self):
        cdef JournalBase journal = self._journal
        cdef int64_t agreed = self.commit_index, index
        cdef uint64_t agreed_term
        if self.is_held_by_majority(journal.last_index):
            agreed = journal.last_index
        else:
            for index in (journal.synced_index(), *self._matched.values()):
                if index > agreed and self.is_held_by_majority(index):
                    agreed = index
        if agreed <= self.commit_index:
            return
        if agreed == journal.last_index:
            agreed_term = journal._map.get_last_term()
        else:
            agreed_term = journal.term_at(agreed)
        if agreed_term == self.term:
            self.commit_index = agreed
            self._notice_at_s = min(self._notice_at_s, seconds_of(self._clock) + commit_notice_s)

    cdef bint is_held_by_majority(self, int64_t log_index) except -1:
        cdef Py_ssize_t holders = self._journal.synced_index() >= log_index
        cdef int64_t matched
        for matched in self._matched.values():
            holders += matched >= log_index
        return 2 * holders > len(self._matched) + 1

    cpdef object _apply_committed(self):
        cdef CacheBase cache = self._journal._cache
        cdef int64_t count
        cdef double stop_s
        if self.applied_index >= self.commit_index:
            return
        stop_s = seconds_of(self._clock) + apply_slice_s
        while True:
            if self.applied_index + 1 >= cache._low:
                entries = (cache._cached(self.applied_index + 1),)
            else:
                count = min(<int64_t> APPLY_ENTRIES, self.commit_index - self.applied_index)
                entries = self._journal.entries(self.applied_index + 1, count, MESSAGE_BYTES)
            for command, log_index, term in entries:
                self.applied_index = log_index
                self.apply_entry(command, log_index, term)
            if self.applied_index >= self.commit_index or seconds_of(self._clock) >= stop_s:
                return

    cdef object apply_entry(self, bytes command, log_index, term):
        """Pass one entry to its callback. An exception ends the process, because neither repeating
        the entry nor continuing without it would be correct.
        """
        try:
            if is_raw(command):
                self._on_commit(log_index, term, rest(command, 1))
            else:
                self.own_entries_applied += 1
                self._apply_own_entry(command, log_index)
        except Exception as error:
            self._on_fatal("apply_failed", f"entry {log_index}: {error!r}")
