"""The thread that syncs a leader's journal while the node's loop continues.

It performs one sync at a time. The journal's writer decides when to use it, and what a finished
sync covers (oms/venue/plane/log_journal.pxi).
"""

import errno
import os
import socket
import struct
import threading
from typing import Final

from oms.venue.plane.log import is_sync_native, serve_syncs

# A request has the file's descriptor, and whether C code may sync it directly.
_REQUEST: Final = struct.Struct("qq")
# A result has the error number or 0, and the sync's duration in nanoseconds.
_RESULT: Final = struct.Struct("qq")


class SyncThread:
    """A thread that syncs the journal. `fd` is readable when `finish` has a result.

    Create the thread before the caller is pinned to a CPU, so that it does not inherit the pinning.
    """

    def __init__(self) -> None:
        self._channel, other_end = socket.socketpair()
        self.fd = self._channel.fileno()
        self._thread = threading.Thread(
            target=_serve, args=(other_end,), name="journal-sync", daemon=True
        )
        self._thread.start()

    def start(self, fd: int) -> None:
        """Begin a sync. The file must stay open until the sync has finished. Raises: OSError."""
        self._channel.sendall(_REQUEST.pack(fd, is_sync_native()))

    def finish(self, *, wait: bool) -> int | None:
        """Return the sync's duration in ns, or None if it is still running. Raises: OSError."""
        try:
            result = self._channel.recv(_RESULT.size, 0 if wait else socket.MSG_DONTWAIT)
        except BlockingIOError:
            return None
        if len(result) != _RESULT.size:
            raise OSError(errno.EIO, "the thread that syncs the journal has ended")
        error, took_ns = _RESULT.unpack(result)
        if error:
            raise OSError(error, os.strerror(error))
        return int(took_ns)

    def close(self) -> None:
        """Wait for a running sync, and end the thread."""
        # Closing the socket would not end the thread, because a forked child may also have the
        # descriptor.
        self._channel.shutdown(socket.SHUT_WR)
        self._thread.join()
        self._channel.close()


def _serve(channel: socket.socket) -> None:
    with channel:
        serve_syncs(channel.fileno())
