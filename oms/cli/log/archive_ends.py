"""Finds the archived event logs that are incomplete, for `oms log verify`.

A replay compares only the events that a node stores, because whole days may have been moved away.
This check adds the rule that a stored day must be complete. A day can have events after DAY_ENDED,
so only the replay shows exactly where a file must end.
"""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from oms.venue.node.events.event_file import EventFile, archived, seq_at
from oms.venue.node.recovery.log_replay import Difference, starts_a_day


class ArchiveEnds:
    """Create this object before the log is read, because a running node archives further days."""

    def __init__(self, node: Path) -> None:
        self._node = node
        self._paths = sorted(archived(node))
        self._entry_ends = range(0)  # This spans the events that a replayed entry follows.
        self._day_ends: set[int] = set()

    def note_events(self, data: bytes) -> None:
        """Take the events of one replayed entry."""
        before = seq_at(data) - 1
        self._entry_ends = range(self._entry_ends.start if self._entry_ends else before, before + 1)
        if starts_a_day(data):
            self._day_ends.add(before)

    def differences(self) -> Iterator[Difference]:
        for path in self._paths:
            if fault := self._fault(path):
                yield Difference("events", str(path.relative_to(self._node)), fault)

    def _fault(self, path: Path) -> str:
        try:
            with closing(EventFile.open(path)) as file:
                if file.event_seq in self._entry_ends and file.event_seq not in self._day_ends:
                    return f"the file ends at event {file.event_seq}, before the end of its day"
                return "" if file.is_whole_day(self._node) else "the file is incomplete or damaged"
        except FileNotFoundError:  # The day has expired meanwhile.
            return ""
        except OSError as error:
            return f"the file cannot be read: {error.strerror or error}"
