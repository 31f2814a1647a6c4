# Appending to the journal: a record is packed, written and synced, and its entry is cached.
#
# These are the bases of JournalWriter, LogMap, EntryCache and DiskJournal. Starting a segment,
# truncating and reading back remain in those classes.

from cpython cimport array
from libc.stdint cimport int64_t, uint32_t, uint64_t

from oms.venue.plane.checksums cimport crc32
from oms.venue.plane.histogram cimport Histogram

from oms.venue.plane.log_constants import (
    ENTRY_OVERHEAD_BYTES, KIND_BASE, KIND_ENTRY, MARGIN_BYTES, PAUSE_SHARE_NS, SLOW_SYNC_NS,
    SLOW_SYNCS, SYNC_PAUSE_NS,
)

cdef Histogram syncs = Histogram()
SYNCS = syncs
cdef int64_t longest_sync_ns = 0
cdef int entry_kind = KIND_ENTRY
cdef int64_t slow_sync_ns = SLOW_SYNC_NS
cdef int64_t slow_syncs = SLOW_SYNCS
cdef int64_t sync_pause_ns = SYNC_PAUSE_NS
cdef int64_t pause_share_ns = PAUSE_SHARE_NS
cdef int64_t margin_bytes = MARGIN_BYTES
cdef int64_t entry_overhead_bytes = ENTRY_OVERHEAD_BYTES


cdef class MakerBase:
    """The fields of SegmentMaker, which prepares journal segments, that each append checks.

    SegmentMaker's thread sets them.
    """

    cdef public object fault, broken


cdef class WriterBase:
    cdef public int fd, _mark_fd
    cdef public uint64_t _cluster_id, number, chain
    cdef public uint32_t _crc
    cdef public MakerBase _maker
    cdef public object _on_fatal
    cdef public int64_t offset, capacity, records, _synced_records
    cdef public int64_t _hurry_at
    # A write beyond this offset notifies the thread that prepares the next segment.
    cdef public int64_t _notify_at
    cdef public bint is_dirty
    cdef public object _thread, _clock
    cdef int64_t consecutive_slow_syncs
    cdef public int64_t _thread_syncs  # A leader leaves this many more syncs to its sync thread.
    # This is the record count that the sync thread's running sync covers, or 0 if none runs.
    cdef public int64_t _syncing_records

    cpdef int64_t write(self, bytes payload, uint64_t log_index, uint64_t term, int kind) except -1:
        cdef int64_t offset, size = record_bytes(len(payload)), written = 0
        if self.offset + size > self.capacity:
            self._next_segment()
        cdef bytes record = pack_record(
            self.chain, payload, log_index, term, self._synced_records, kind
        )
        self.chain = chain_of(record)
        offset = self.offset
        try:
            written = write_at(self.fd, <const char*> record, size, offset)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))
        if written != size:
            self._on_fatal("journal_io_error", f"short write of {written} bytes")
        self._crc = crc32(<const char*> record, size, self._crc, zlib_crc32)
        self.records += 1
        self.offset += size
        self.is_dirty = True
        if kind != entry_kind:
            self.span.note_end(log_index, term if kind == KIND_BASE else None)
        if self.offset > self._notify_at:
            is_urgent = self.offset > self._hurry_at
            self._notify_at = self.capacity if is_urgent else self._hurry_at
            self._is_next_ready(hurry=is_urgent)
        return offset

    cpdef object sync(self):
        # Wait for the sync thread first, because the kernel may report an error to only one of two
        # concurrent syncs.
        if self._syncing_records:
            self._collect_sync(wait=True)
        if self._synced_records < self.records:
            self.sync_on_loop()
        self.is_dirty = False

    cdef object sync_on_loop(self):
        cdef double began_s = seconds_of(self._clock)
        try:
            sync_data(self.fd)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))
        self._note_synced(self.records, <int64_t> ((seconds_of(self._clock) - began_s) * 1e9))

    cpdef object start_sync(self):
        if not self.is_dirty:
            return
        if self._syncing_records:
            # A sync is already running, and `finish_sync` will start the next one.
            self.is_dirty = False
        elif self._thread_syncs and self._thread is not None:
            self.is_dirty = False
            self._request_sync()
        else:
            self.sync()

    cpdef object _note_synced(self, int64_t records, int64_t took_ns):
        global longest_sync_ns
        cdef int64_t thread_syncs = max(0, took_ns - sync_pause_ns) // pause_share_ns
        if took_ns > slow_sync_ns:
            self.consecutive_slow_syncs += 1
        else:
            self.consecutive_slow_syncs = 0
        if self.consecutive_slow_syncs >= slow_syncs:
            thread_syncs = max(thread_syncs, slow_syncs)
        self._thread_syncs = max(self._thread_syncs - 1, thread_syncs)
        syncs.note(took_ns)
        longest_sync_ns = max(longest_sync_ns, took_ns)
        self._synced_records = records
        self._write_mark()

    cpdef object _write_mark(self):
        cdef Mark mark
        fill_mark(&mark, self._cluster_id, self._synced_records)
        try:
            write_at(self._mark_fd, &mark, sizeof(mark), 0)
        except OSError as error:
            self._on_fatal("journal_io_error", str(error))

    cdef bint is_healthy(self) except -1:
        """Return whether the thread that prepares segments has reported no full disk or error."""
        return self._maker.fault is None and self._maker.broken is None

    cdef bint fits(self, int64_t size) except -1:
        """Whether records of this total size fit into the open segment. If so, `has_room` is true
        for each of them.
        """
        return self.offset + size + margin_bytes <= self.capacity and self.is_healthy()


cdef class MapBase:
    cdef public int64_t base_index
    # This array of type code Q has each entry's position in the journal.
    cdef public array.array _positions
    cdef public list _run_starts, _run_terms

    @property
    def last_term(self):
        return self.get_last_term()

    cdef uint64_t get_last_term(self) except? 0:
        return self._run_terms[len(self._run_terms) - 1]

    cpdef object append(self, uint64_t position, uint64_t term):
        cdef Py_ssize_t count = len(self._positions)
        if term != self.get_last_term():
            self._run_starts.append(self.base_index + count + 1)
            self._run_terms.append(term)
        array.resize_smart(self._positions, count + 1)
        self._positions.data.as_ulonglongs[count] = position


cdef class CacheBase:
    # The cache is a ring buffer, because a dictionary would pause the node whenever it is resized.
    cdef public list _ring
    cdef public int64_t _bytes, _count, _low, _memory_bytes_max

    cpdef object put(self, tuple entry):
        self._bytes += len(<bytes?> entry[0]) + entry_overhead_bytes
        while self._bytes > self._memory_bytes_max and self._count:
            self._drop_from_memory(self._low)
            self._low += 1
        self._ring[<int64_t> entry[1] % len(self._ring)] = entry
        self._count += 1

    cpdef tuple _cached(self, int64_t log_index):
        if not self._low <= log_index < self._low + self._count:
            raise KeyError(log_index)
        return self._ring[log_index % len(self._ring)]

    cpdef object _drop_from_memory(self, int64_t log_index):
        cdef Py_ssize_t slot = log_index % len(self._ring)
        self._bytes -= len(self._ring[slot][0]) + entry_overhead_bytes
        self._ring[slot] = None
        self._count -= 1


cdef class JournalBase:
    cdef public int64_t last_index, base_index
    cdef public WriterBase _writer
    cdef public MapBase _map
    cdef public CacheBase _cache
    cdef public object _last, _on_fatal

    cpdef int64_t synced_index(self) except? -1:
        return self.last_index - (self._writer.records - self._writer._synced_records)

    cpdef object add(self, bytes command, int64_t idx, uint64_t term):
        if idx != self.last_index + 1:
            self._on_fatal("journal_misuse", f"entry {idx} after {self.last_index}")
        offset = self._writer.write(command, idx, term, entry_kind)
        self._map.append(pack_position(self._writer.number, offset), term)
        self.last_index = idx
        self._last = entry = (command, idx, term)
        self._cache.put(entry)


def take_longest_sync_ns():
    global longest_sync_ns
    took_ns, longest_sync_ns = longest_sync_ns, 0
    return took_ns
