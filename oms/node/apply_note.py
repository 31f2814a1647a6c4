"""The file `applying`: which entry a node is applying, and how far the node has ever come.

The node maps the file, so its content outlives the process. It is not synced, and can be older
after a power failure. `oms log skip` reads it. Words are only appended, and an earlier release
leaves the words that it lacks unchanged, or zero in a new file.
"""

import contextlib
import mmap
import os
import struct
from pathlib import Path
from typing import Final, NamedTuple

from oms.messages.event_records import pick
from oms.node.event_file import EVENTS, EventFile
from oms.plane.node import ApplyNoteBase
from oms.runtime import system

FILE_NAME: Final = "applying"
_FILE_BYTES: Final = 4_096
_MAGIC: Final = 0x31_45_54_4F_4E_51_4F_51  # the file's first word; the version is in it
_KIND, _NOTED, _SUSPECT, _DEATHS, _APPLIED, _EVENT_NS, _CONFIRMED = range(7)  # words of the file
_WORDS: Final = struct.Struct("=7Q")
_COUNT_LIMIT: Final = 1 << 48  # No log index or number of deaths reaches this.
_TIME_LIMIT_NS: Final = 1 << 63
_TIMESTAMP: Final = pick("timestamp_ns")


class ApplyNote(ApplyNoteBase):
    """Which entry is being applied, and which one killed how many processes before.

    Words are 8 bytes, aligned and in the machine's order: a process that dies leaves each of them
    old or new. After the death of the machine the file may be older; then one death too many or
    too few is counted, and the count begins anew with the entry that is applied.
    """

    def __init__(self, path: Path) -> None:
        """Open or make the file, and count the death it tells of. Raises: OSError."""
        # Where the file system lacks fallocate(2), glibc's substitute rejects O_APPEND.
        with os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT, 0o666), "r+b") as file:
            # On a full disk a write to a hole in a mapped file kills the process.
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
        self.suspect = words[_SUSPECT]  # 0: none
        self.applied_index = words[_APPLIED]

    @property
    def deaths(self) -> int:
        """Processes that died while they applied the suspect, one after the other."""
        return self._words[_DEATHS]

    def clear(self) -> None:
        """Suspect no entry any more."""
        self._words[_SUSPECT] = self._words[_DEATHS] = self.suspect = 0

    def confirm(self) -> None:
        """Record that the suspect has also crashed a trial."""
        self._words[_CONFIRMED] = self.suspect

    def keep_event_time(self, event_ns: int) -> None:
        """Record the end of the event log, which a start is about to truncate."""
        self._words[_EVENT_NS] = max(self._words[_EVENT_NS], event_ns)

    def close(self) -> None:
        self._applied.release()
        self._noted.release()
        self._words.release()
        self._map.close()


class Progress(NamedTuple):
    """What a stopped node's files prove. The node may have come further."""

    applied_index: int
    event_ns: int  # The time of the latest event that the node has written.
    unverified_index: int  # An entry that only a release without `applied_index` has blamed.
    is_damaged: bool = False  # The node creates the file again when it starts.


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
    """The file has no checksum, because a process can die between any two of its writes."""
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
