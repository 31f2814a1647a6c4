"""Verifies the event files of archived days, and remembers the damaged ones until they change.

old_days.py verifies a file before its compression, because the compressed file gets new checksums.
A damaged file stays as it is, so every later process finds the damage again. The loop's thread and
the helper thread both call this module.
"""

import contextlib
import zlib
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.node import day_checksum
from oms.node.event_file import EventFile, Version, version_of
from oms.node.rejections import EventsDamaged
from oms.replication.errors import SCARCE

STEP_RECORDS: Final = 1_024


class _Damage(NamedTuple):
    version: Version
    event_seq: int  # The day's first event, or 1 if that is unknown.


class DamagedDays:
    """The archived event files in which this process has found damage."""

    def __init__(self) -> None:
        self._found: dict[Path, _Damage] = {}

    def __contains__(self, path: object) -> bool:
        return path in self._found

    @property
    def event_seq(self) -> int:
        """The first event of the oldest damaged day, or 0."""
        return min((one.event_seq for one in self._found.copy().values()), default=0)

    def note(self, path: Path, event_seq: int = 1) -> None:
        with contextlib.suppress(OSError):  # The file has been removed.
            self._found[path] = _Damage(version_of(path.stat()), event_seq)

    def changed(self) -> list[Path]:
        """Return the damaged files that have been replaced or removed, and must be verified."""
        found = self._found.copy()
        return [path for path in found if _version_at(path) != found[path].version]

    def verify(self, path: Path, node: Path) -> Iterator[None]:
        """Read a file in steps, unless it is known to be damaged. Raises: OSError, to try later."""
        version, known = _version_at(path), self._found.get(path)
        if known is not None and known.version == version:
            return
        is_intact, event_seq = False, 1
        if version is not None:
            try:
                with contextlib.closing(EventFile.open(path)) as file:
                    event_seq = file.base + 1
                    is_intact = yield from _is_as_written(file, node)
            except EventsDamaged:
                pass
            except OSError as error:
                if error.errno in SCARCE:
                    raise
        if version is None or is_intact:
            self._found.pop(path, None)
        else:
            self._found[path] = _Damage(version, event_seq)


def _is_as_written(file: EventFile, node: Path) -> Generator[None, None, bool]:
    """A file has several days if one of them was not archived. Raises: EventsDamaged, OSError."""
    saved = day_checksum.load_all(node)
    days = {end: day for end, day in saved.items() if file.base <= day.base < file.event_seq}
    for end_seq, day in days.items():
        crc = 0
        for at in range(day.base, end_seq, STEP_RECORDS):
            count = min(STEP_RECORDS, end_seq - at)
            data = file.read_checked(at + 1, count)
            if len(data) < count * EVENT_BYTES:
                return False
            crc = zlib.crc32(data, crc)
            yield
        if crc != day.crc:
            return False
    covered = sum(end_seq - day.base for end_seq, day in days.items())
    return 0 < covered == file.event_seq - file.base or file.is_whole_day(node)


def _version_at(path: Path) -> Version | None:
    try:
        return version_of(path.stat())
    except OSError:
        return None
