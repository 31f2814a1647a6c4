"""Records which disks have synced each log entry, from the system calls alone."""

from collections import defaultdict

from oms.venue.plane.log_constants import KIND_ENTRY, RECORD_HEAD, RECORD_MARKER


class SyncedEntries:
    """`holders` has the nodes that have ever synced an entry, by its index and term."""

    def __init__(self):
        self.holders = defaultdict(set)
        self._unsynced = defaultdict(set)

    def note_write(self, path, data):
        if path.name.startswith("segment-") and len(data) >= RECORD_HEAD.size:
            marker, _, log_index, term, _, _, kind = RECORD_HEAD.unpack_from(data)
            if (marker, kind) == (RECORD_MARKER, KIND_ENTRY):
                self._unsynced[path].add((log_index, term))

    def unsynced(self, path):
        return set(self._unsynced.get(path, ()))

    def note_sync(self, path, owner, entries):
        for entry in entries:
            self._unsynced[path].discard(entry)
            self.holders[entry].add(owner)
