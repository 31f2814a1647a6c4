"""Verifies the event files of archived days, and remembers the damaged ones until they change.

old_days.py verifies a file before its compression, because the compressed file gets new checksums,
and again from time to time. A damaged file stays as it is, and a mark in its directory makes every
later process report it until it passes. The loop's thread and the helper thread both call this
module.
"""

import contextlib
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Final, NamedTuple

from oms.venue.node.events import day_checksum
from oms.venue.node.events.event_file import EVENTS, EventFile, Version, version_of
from oms.venue.node.rejections import EventsDamaged
from oms.venue.replication.errors import SCARCE
from oms.venue.replication.packed_file import PACKED, is_packed

MARK: Final = "damaged"
_UNKNOWN: Final = (0, 0)  # No file has this version, so a marked day is verified after a start.


class _Damage(NamedTuple):
    version: Version
    event_seq: int  # The day's first event, or 1 if that is unknown.


class DamagedDays:
    """The directories of the archived days whose event file is known to be damaged."""

    def __init__(self) -> None:
        self._found: dict[Path, _Damage] = {}

    def load_marks(self, days: list[Path]) -> None:
        """Take over the damage that earlier processes have found."""
        self._found |= {day: _Damage(_UNKNOWN, 1) for day in days if (day / MARK).exists()}

    def __contains__(self, day: object) -> bool:
        return day in self._found

    @property
    def event_seq(self) -> int:
        """The first event of the oldest damaged day, or 0."""
        return min((one.event_seq for one in self._found.copy().values()), default=0)

    def note(self, path: Path, event_seq: int = 1) -> None:
        with contextlib.suppress(OSError):  # The file has been removed.
            self._add(path.parent, _Damage(version_of(path.stat()), event_seq))

    def changed(self) -> list[Path]:
        """Return the damaged days whose file has been replaced or removed, and must be verified."""
        found = self._found.copy()
        return [day for day in found if _version_at(events_of(day)) != found[day].version]

    def verify(self, day: Path) -> Iterator[None]:
        """Read a day in steps, unless it is known to be damaged. Raises: OSError, to try later."""
        path = events_of(day)
        version, known = _version_at(path), self._found.get(day)
        if known is not None and known.version == version:
            return
        is_intact, event_seq = False, 1
        if version is not None:
            try:
                with contextlib.closing(EventFile.open(path)) as file:
                    event_seq = file.base + 1
                    is_intact = yield from _is_as_written(file, day.parent.parent)
            except EventsDamaged:
                pass
            except OSError as error:
                if error.errno in SCARCE:
                    raise
        if version is not None and not is_intact:
            self._add(day, _Damage(version, event_seq))
        elif known is not None:
            with contextlib.suppress(OSError):  # The next start verifies the day again.
                (day / MARK).unlink()
            del self._found[day]

    def _add(self, day: Path, damage: _Damage) -> None:
        self._found[day] = damage
        with contextlib.suppress(OSError):  # This process reports the damage in any case.
            (day / MARK).touch(mode=0o600)


def events_of(day: Path) -> Path:
    """Return the file that readers use, which is the uncompressed one if both exist."""
    return day / (EVENTS if _version_at(day / EVENTS) else EVENTS + PACKED)


def _is_as_written(file: EventFile, node: Path) -> Generator[None, None, bool]:
    """Raises: EventsDamaged, OSError."""
    count = file.event_seq - file.base
    covered = yield from day_checksum.compare_in_steps(file, day_checksum.load_all(node))
    if 0 < covered == count:
        return True
    if file.path is None or not is_packed(file.path):
        return file.is_whole_day(node)
    for at in range(file.base, file.event_seq, day_checksum.STEP_RECORDS):
        file.read_checked(at + 1, day_checksum.STEP_RECORDS)
        yield
    return count > 0


def _version_at(path: Path) -> Version | None:
    try:
        return version_of(path.stat())
    except OSError:
        return None
