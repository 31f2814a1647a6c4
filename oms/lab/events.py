"""A node's event log in memory, which the node's own index and queries read like a file."""

from collections.abc import Callable

import numpy as np
import numpy.typing as npt

from oms.bounds import EVENT_BYTES
from oms.messages.event_dtype import EVENT_DTYPE
from oms.venue.node.events.event_log import EventLog


class Events(EventLog):
    """All events since the venue's first entry. Nothing is written to disk."""

    def __init__(  # there is no file to open
        self, earlier: Callable[[], bytearray] = bytearray, event_seq: int = 0
    ) -> None:
        """`earlier` makes the events up to `event_seq` when they are first needed."""
        self._earlier: Callable[[], bytearray] | None = earlier
        self._data = bytearray()
        self.base = self.missing_to = 0
        self.event_seq = event_seq

    def copy(self) -> "Events":
        """A copy to which another venue can add events."""
        return Events(self._earlier or self.open().copy().copy, self.event_seq)

    def append(self, data: bytes) -> None:
        data_here = self.open()
        data_here += data
        self.event_seq += len(data) // EVENT_BYTES

    def open(self) -> bytearray:
        """All records, as the array to which new ones are added."""
        if self._earlier is not None:
            self._data, self._earlier = self._earlier(), None
        try:
            self._data.append(0)
            self._data.pop()
        except BufferError:  # a view of it is in use, and keeps the old array
            self._data = self._data.copy()
        return self._data

    @property
    def readable_seq(self) -> int:
        return self.event_seq

    def read(self, from_event_seq: int, count: int) -> bytes:
        start = (from_event_seq - 1) * EVENT_BYTES
        return bytes(self.open()[start : start + count * EVENT_BYTES])

    def records(self) -> npt.NDArray[np.void]:
        return np.frombuffer(self.open(), EVENT_DTYPE)
