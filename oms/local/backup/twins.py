"""Keeps the hard links of a node's archive when its files are copied.

One day's last snapshot is also the next day's first, so it has a link in the directories of both.
A backup and a restore store such a file once. Only files that are never modified are shared.
"""

import os
from pathlib import Path

from oms.venue.node.events.event_file import ARCHIVE
from oms.venue.node.events.stored_files import SNAPSHOT
from oms.venue.replication.stored_log import EXCERPT


class Twins:
    """Remembers where each archived snapshot or excerpt has been copied to."""

    def __init__(self) -> None:
        self._copies: dict[tuple[str, int, int, int], Path] = {}

    def add(self, source: os.stat_result, copy: Path) -> None:
        if _may_be_shared(copy):
            self._copies[_identity(source, copy)] = copy

    def link(self, source: os.stat_result, target: Path) -> Path | None:
        """Link `target` to an earlier copy of the same file, and return that copy, or None."""
        twin = self._copies.get(_identity(source, target))
        if twin is None or not _may_be_shared(target):
            return None
        target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        try:
            os.link(twin, target)
        except OSError:  # Some file systems have no hard links.
            return None
        return twin


def _may_be_shared(path: Path) -> bool:
    is_immutable = SNAPSHOT.fullmatch(path.name) or EXCERPT.fullmatch(path.name)
    return bool(is_immutable) and path.parent.parent.name == ARCHIVE


def _identity(source: os.stat_result, copy: Path) -> tuple[str, int, int, int]:
    return copy.name, source.st_dev, source.st_ino, source.st_mtime_ns
