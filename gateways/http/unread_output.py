"""Ends an HTTP connection whose client has stopped reading its responses.

`protocol.py` creates a watch for each connection. Closing would not be enough, because a closed
transport stays connected until the client has read all of its output.
"""

import asyncio
from typing import Final

CHECK_EVERY_S: Final = 75.0


class OutputWatch:
    """Aborts a transport that has the same amount of unsent output at two consecutive checks."""

    def __init__(self, transport: asyncio.Transport, loop: asyncio.AbstractEventLoop) -> None:
        self._transport = transport
        self._loop = loop
        self._unsent_bytes = 0
        self._schedule()

    def note_progress(self) -> None:
        """The client has read output, so an equal amount at the next check is a coincidence."""
        self._unsent_bytes = 0

    def cancel(self) -> None:
        self._timer.cancel()

    def _schedule(self) -> None:
        self._timer = self._loop.call_at(self._loop.time() + CHECK_EVERY_S, self._check)

    def _check(self) -> None:
        before, self._unsent_bytes = self._unsent_bytes, self._transport.get_write_buffer_size()
        if before and before == self._unsent_bytes:
            self._transport.abort()
        else:
            self._schedule()
