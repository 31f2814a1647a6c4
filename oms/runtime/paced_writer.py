"""Writes a large file in small synced steps, because the journal's syncs wait behind unsynced data.

Snapshots, archives and backups use it. At most STEP_BYTES of a file are unsynced at any time. After
each step, the writer leaves the disk alone for as long as the step has used it. The caller opens
the file, syncs its last bytes and closes it.
"""

import os
import time
from collections.abc import Callable
from typing import Final

from oms.runtime import system

STEP_BYTES: Final = 512 << 10
REST_MAX_S: Final = 0.25  # A longer step shows that the disk or the process has paused.

Rest = Callable[[float], object]  # It waits for at most this number of seconds.


def no_rest(_seconds: float) -> None:
    """Continue immediately, as a node's loop must."""


class PacedWriter:
    """Writes a file from its beginning. `size` is the number of bytes written so far."""

    def __init__(self, fd: int, rest: Rest) -> None:
        self._fd = fd
        self._rest = rest
        self.size = 0

    def write(self, data: bytes | memoryview) -> None:
        """Append all of `data`. Raises: OSError."""
        start = 0
        while start < len(data):
            began_s = time.monotonic()
            end = start + STEP_BYTES - self.size % STEP_BYTES
            written = os.pwrite(self._fd, data[start:end], self.size)
            start += written
            self.size += written
            if self.size % STEP_BYTES == 0:
                system.sync_data(self._fd)
                self._rest(min(time.monotonic() - began_s, REST_MAX_S))
