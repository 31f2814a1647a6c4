"""Keeps a trading day's packets in a temporary file without a name.

`days.py` calls this module. Bytes that cannot be written stay in memory until the disk has space
again, so a full disk changes nothing that a subscriber receives.
"""

import os
import tempfile
import weakref
from typing import Final

from oms.runtime.process_log import Log

CATCH_UP_BYTES: Final = 1 << 18  # One call writes at most this much of a backlog.


class PacketFile:
    """A sequence of bytes that only grows. The first write creates the file."""

    def __init__(self, log: Log | None = None) -> None:
        self._log = log
        self._fd: int | None = None
        self._written_bytes = 0
        self._unwritten = bytearray()
        self._has_warned = False

    def append(self, packets: bytes) -> None:
        """Add the packets, if there are any, and continue to write the backlog."""
        self._unwritten += packets
        if not self._unwritten:
            return
        try:
            count = os.write(self._open(), self._unwritten[: len(packets) + CATCH_UP_BYTES])
        except OSError as error:
            if self._log is not None and not self._has_warned:
                self._log.warning("temporary_file_failed", reason=str(error))
            self._has_warned = True
        else:
            self._written_bytes += count
            del self._unwritten[:count]

    def read(self, *, start: int, end: int) -> bytes:
        written = self._written_bytes
        stored = os.pread(self._open(), end - start, start) if start < written else b""
        if end <= written:
            return stored
        return stored + self._unwritten[max(0, start - written) : end - written]

    def _open(self) -> int:
        if self._fd is None:
            with tempfile.TemporaryFile() as file:
                self._fd = os.dup(file.fileno())
            weakref.finalize(self, os.close, self._fd)
        return self._fd
