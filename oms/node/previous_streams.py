"""Provides the index of the sessions' streams in the previous trading day's file.

A process that has ended that day already has the index. Any other process builds it when the first
client needs it, because the file may be large, or may still have to be fetched from another node.
A large file is indexed on a thread, which releases the interpreter after every chunk.
"""

import contextlib
import threading
from typing import Final

from oms.node.event_file import EventFile, archived
from oms.node.event_log import EventLog
from oms.node.session_streams import FileStreams, index_file
from oms.runtime import affinity

INLINE_RECORDS_MAX: Final = 1 << 15  # The node's loop indexes so many in a few milliseconds.


class StillIndexingError(Exception):
    """The request can be answered later."""


class _Indexing:
    """Indexes one file, which it owns."""

    def __init__(self, file: EventFile) -> None:
        self.streams: FileStreams | None = None
        self.is_done = False
        self._file = file
        if file.event_seq - file.base <= INLINE_RECORDS_MAX:
            self._index()
            return
        try:
            threading.Thread(target=self._run, name="previous day", daemon=True).start()
        except RuntimeError:  # The system has no thread left.
            self._index()

    def _run(self) -> None:
        affinity.unpin()
        self._index()

    def _index(self) -> None:
        try:
            with contextlib.suppress(OSError):  # The day then counts as missing on this node.
                self.streams = index_file(self._file)
        finally:
            self.is_done = True

    def __del__(self) -> None:
        """The thread can outlive the day, so the last user closes the file."""
        self._file.close()


class PreviousStreams:
    """`known` is the index, if this process has built it while that day's events were written."""

    def __init__(self, log: EventLog, known: FileStreams | None = None) -> None:
        self._log = log
        self._known = known
        self._indexing: _Indexing | None = None
        self._tried = (0, 0)  # A damaged file is read again only after it has been replaced.

    def get(self) -> FileStreams | None:
        """Return None if this node lacks the file. Raises: StillIndexingError."""
        if self._known is not None or not self._log.base:
            return self._known
        if self._indexing is None or (self._indexing.is_done and self._indexing.streams is None):
            with contextlib.suppress(OSError):
                self._begin()
        if self._indexing is None:
            return None
        if not self._indexing.is_done:
            raise StillIndexingError
        return self._indexing.streams

    def _begin(self) -> None:
        path = next(archived(self._log.folder), None)
        if path is None:
            return
        status = path.stat()
        if (version := (status.st_ino, status.st_mtime_ns)) == self._tried:
            return
        file = EventFile.open(path)
        if file.event_seq == self._log.base:
            self._indexing, self._tried = _Indexing(file), version
        else:
            file.close()
