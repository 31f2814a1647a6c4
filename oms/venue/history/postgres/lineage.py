"""Decides whether a reporting database continues the log that has been exported so far.

A restored venue keeps its cluster ID and uses log indexes again. PostgreSQL therefore stores the
lineage of the reporting database from which its last rows came. A restore within a gap is visible
only in the history number at the gap's end. Called by `copying.py`. Pure.
"""

from typing import NamedTuple

import msgspec


class Restore(msgspec.Struct, frozen=True):
    """The log entry with which a restored venue began a new history."""

    log_index: int
    time_ns: int
    history: int


class Gap(msgspec.Struct, frozen=True):
    """A range of log entries, both included, of which a reporting database has no rows."""

    first_index: int
    last_index: int
    history: int  # At the end of the gap.
    from_date: int
    to_date: int


class Lineage(msgspec.Struct, frozen=True):
    """The venue, the last entry, the restores and the gaps of a reporting database."""

    cluster_id: str
    log_index: int
    time_ns: int
    restores: tuple[Restore, ...]
    gaps: tuple[Gap, ...]

    def is_in_gap(self, log_index: int) -> bool:
        return any(gap.first_index <= log_index <= gap.last_index for gap in self.gaps)

    def has_rows_of(self, log_index: int) -> bool:
        return log_index <= self.log_index and not self.is_in_gap(log_index)

    def history_at(self, log_index: int) -> int | None:
        """The history number after an entry, or None if a gap hides it."""
        if any(gap.first_index <= log_index < gap.last_index for gap in self.gaps):
            return None
        marks = [(restore.log_index, restore.history) for restore in self.restores]
        marks += [(gap.last_index, gap.history) for gap in self.gaps]
        return max((mark for mark in marks if mark[0] <= log_index), default=(0, 0))[1]


class Fork(NamedTuple):
    """The first entry in which two logs differ. Unless `is_exact`, they may agree for longer."""

    log_index: int
    is_exact: bool


def find_fork(*, exported: Lineage, source: Lineage) -> Fork | None:
    """Return where a restore separates the two logs. A source that only lags has no fork."""
    restored_at = [
        restore.log_index
        for restore in source.restores
        if restore not in exported.restores
        and (restore.time_ns > exported.time_ns or not exported.is_in_gap(restore.log_index))
    ]
    restored_at += [
        restore.log_index
        for restore in exported.restores
        if restore not in source.restores and source.has_rows_of(restore.log_index)
    ]
    shared_end = min(restored_at, default=source.log_index + 1) - 1
    forks = [Fork(log_index, is_exact=True) for log_index in restored_at]
    for one, other in ((exported, source), (source, exported)):
        forks += [
            Fork(gap.first_index, is_exact=False)
            for gap in one.gaps
            if gap.last_index <= shared_end
            and other.history_at(gap.last_index) not in {None, gap.history}
        ]
    return min(forks, default=None)
