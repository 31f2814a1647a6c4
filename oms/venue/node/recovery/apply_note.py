"""Maintains the file `applying`, which records the log entry that a node is applying.

The file also has the highest log index that the node has ever applied.

The node maps the file, so its content outlives the process. The file is not synced, and can be
older after a power failure. `oms log skip` reads it. The file consists of 64-bit words, and a new
release may only append words. An earlier release leaves the words that it does not know unchanged,
or zero in a new file.
"""

import contextlib
import mmap
import os
import struct
from pathlib import Path
from typing import Final, NamedTuple

from oms.messages.event_records import pick
from oms.runtime import system
from oms.venue.node.events.event_file import EVENTS, EventFile
from oms.venue.plane.node import ApplyNoteBase

FILE_NAME: Final = "applying"
_FILE_BYTES: Final = 4_096
# This is the file's first word, which includes the format's version.
_MAGIC: Final = 0x31_45_54_4F_4E_51_4F_51
# These are the positions of the file's 64-bit words.
_KIND, _NOTED, _SUSPECT, _DEATHS, _APPLIED, _EVENT_NS, _CONFIRMED = range(7)
_WORDS: Final = struct.Struct("=7Q")
# No log index or crash count reaches this limit, so a larger value shows a damaged file.
_COUNT_LIMIT: Final = 1 << 48
_TIME_LIMIT_NS: Final = 1 << 63
_TIMESTAMP: Final = pick("timestamp_ns")


class ApplyNote(ApplyNoteBase):
    """Records which log entry is being applied, and how often an entry has crashed the node.

    The file's words have 8 bytes, and are aligned and in native byte order, so a crash leaves each
    word either old or new. After a failure of the host, the file may be outdated. One crash too
    many or too few is then counted, and the count restarts with the entry that is applied.
    """

    def __init__(self, path: Path) -> None:
        """Open or create the file, and count a crash if an entry was being applied.

        Raises: OSError.
        """
        # The file is opened without O_APPEND, which glibc's substitute for fallocate(2) rejects on
        # file systems that lack that call.
        with os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT, 0o666), "r+b") as file:
            # The space is allocated first, because on a full disk, a write to a hole in a mapped
            # file kills the process.
            system.allocate(file.fileno(), _FILE_BYTES)
            self._map = mmap.mmap(file.fileno(), _FILE_BYTES)
        words = self._words = memoryview(self._map).cast("Q")
        self._noted = words[_NOTED : _NOTED + 1]
        self._applied = words[_APPLIED : _APPLIED + 1]
        if _intact_words(self._map[:]) is None:
            self._map[:] = bytes(_FILE_BYTES)
            words[_KIND] = _MAGIC
        noted = words[_NOTED]
        if noted:
            words[_DEATHS] = words[_DEATHS] + 1 if noted == words[_SUSPECT] else 1
            words[_SUSPECT] = noted
            words[_NOTED] = 0
        # This is the index of the entry that was being applied at the last crash, or 0.
        self.suspect = words[_SUSPECT]
        self.applied_index = words[_APPLIED]

    @property
    def deaths(self) -> int:
        """The number of consecutive processes that crashed while applying the entry `suspect`."""
        return self._words[_DEATHS]

    def clear(self) -> None:
        """Forget the log entry that was suspected of crashing the node, and its crash count."""
        self._words[_SUSPECT] = self._words[_DEATHS] = self.suspect = 0

    def confirm(self) -> None:
        """Record that the suspected log entry has also crashed a trial in a child process."""
        self._words[_CONFIRMED] = self.suspect

    def keep_event_time(self, event_ns: int) -> None:
        """Record the time of the event log's last event, before a start truncates that log."""
        self._words[_EVENT_NS] = max(self._words[_EVENT_NS], event_ns)

    def close(self) -> None:
        self._applied.release()
        self._noted.release()
        self._words.release()
        self._map.close()


class Progress(NamedTuple):
    """How far a stopped node's files prove that it has applied the log. It may be further."""

    applied_index: int
    event_ns: int  # The time of the latest event that the node has written.
    # This is the index of an entry that is suspected of a crash, if only a release that records no
    # `applied_index` has suspected it. Otherwise it is 0.
    unverified_index: int
    # If the file `applying` is damaged, the node creates it again when it starts.
    is_damaged: bool = False


def read_progress(data: Path) -> Progress:
    """Read a node's progress without changing any file. Raises: OSError."""
    event_ns = last_event_ns(data)
    try:
        words = _intact_words((data / FILE_NAME).read_bytes())
    except FileNotFoundError:
        return Progress(applied_index=0, event_ns=event_ns, unverified_index=0)
    if words is None:
        return Progress(applied_index=0, event_ns=event_ns, unverified_index=0, is_damaged=True)
    is_verified = words[_APPLIED] or words[_CONFIRMED] == words[_SUSPECT]
    return Progress(
        applied_index=words[_APPLIED],
        event_ns=max(event_ns, words[_EVENT_NS]),
        unverified_index=0 if is_verified else words[_SUSPECT],
    )


def _intact_words(content: bytes) -> tuple[int, ...] | None:
    """Return the file's words, or None if their values are implausible.

    The file has no checksum, because a process can die between any two of its writes.
    """
    if len(content) < _WORDS.size:
        return None
    words = _WORDS.unpack_from(content)
    counts = (words[place] for place in (_NOTED, _SUSPECT, _DEATHS, _APPLIED, _CONFIRMED))
    is_plausible = max(counts) < _COUNT_LIMIT and words[_EVENT_NS] < _TIME_LIMIT_NS
    return words if words[_KIND] == _MAGIC and is_plausible else None


def last_event_ns(data: Path) -> int:
    """Return the time of the last event in a node's event log, or 0. Raises: OSError."""
    if not (data / EVENTS).exists():
        return 0
    with contextlib.closing(EventFile.open(data / EVENTS)) as file:
        record = file.read(file.last_in_place(), 1)
    return int(_TIMESTAMP.unpack(record)[0]) if record else 0
