"""Determines which log entries and trading days a node's directory, or its copy, lacks.

The result is derived from the files and not from `backup.toml`, so it is also right for the backups
of earlier releases. Entries and events are numbered from 1 without gaps, which makes it exact.
"""

from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path
from typing import NamedTuple

from oms.venue.node.events.event_file import EVENTS, EventFile, archived
from oms.venue.replication import snapshot_file
from oms.venue.replication.stored_log import LocalFiles, StoredLog


class MissingDays(NamedTuple):
    """The events between two stored days, which are given as YYYYMMDD."""

    events: range
    after: str  # It is empty if no earlier day is stored.
    before: str  # It is empty for the current day.


class Missing(NamedTuple):
    """The gaps in a history, oldest first."""

    entries: list[range]
    days: list[MissingDays]

    @property
    def counts(self) -> tuple[int, int]:
        """The numbers of missing entries and events."""
        return sum(map(len, self.entries)), sum(len(one.events) for one in self.days)

    def texts(self) -> list[str]:
        """Name each gap with a noun phrase."""
        texts = [f"log entries {gap[0]:,} to {gap[-1]:,}" for gap in self.entries]
        for events, after, before in self.days:
            since = f"after {after} and " if after else ""
            texts.append(
                f"the event log of the trading days {since}before {before or 'the current day'}"
                f" (events {events[0]:,} to {events[-1]:,})"
            )
        return texts

    def effects(self) -> Iterator[str]:
        """Describe what the gaps mean for a restored venue."""
        if self.entries:
            yield "after a restore, reports lack the trading days of the missing log entries"
        elif self.days:
            yield "reports are not affected, because no log entry is missing"
        if self.days:
            yield "the missing events cannot be replayed to clients, or shown by `oms log events`"


def missing_in(node: Path) -> Missing:
    """Raises: OSError."""
    return Missing(StoredLog(LocalFiles(node)).gaps, list(missing_days(node)))


def stored_events(node: Path) -> Iterator[range]:
    """Yield the events of the current day and of each readable archived day. Raises: OSError."""
    yield _events_of(node / EVENTS)
    for path in archived(node):
        with suppress(OSError):  # A damaged day must not prevent the backup that replaces it.
            yield _events_of(path)


def missing_days(node: Path) -> Iterator[MissingDays]:
    """Raises: OSError."""
    last, last_day = 0, ""
    days = [(path.parent.name, _events_of(path)) for path in archived(node)]
    today = _events_of(node / EVENTS) or _next_event(node)
    for day, events in [*reversed(days), ("", today)]:
        if not events:
            continue
        if events[0] > last + 1:
            yield MissingDays(range(last + 1, events[0]), last_day, day)
        last, last_day = max(last, events[-1]), day


def _next_event(node: Path) -> range:
    """Without any event of the current day, the newest snapshot shows where the history ends."""
    for path in snapshot_file.newest_first(node / "snapshots"):
        with suppress(snapshot_file.SnapshotDamaged):
            event_seq = snapshot_file.read(path).event_seq
            return range(event_seq + 1, event_seq + 2)
    return range(0)


def _events_of(path: Path) -> range:
    with closing(EventFile.open(path)) as file:
        return range(file.base + 1, file.event_seq + 1)
