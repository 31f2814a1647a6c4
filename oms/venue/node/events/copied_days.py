"""Protects the archived days that a node has not ended itself, and the copies of its own days.

A fetch and a restore record the checksum of each uncompressed day that they put into the archive.
A fetch and a backup compare their copy with the checksum that its source has saved, because the
source's file can have damage that nothing has noticed yet.
"""

import contextlib
from collections.abc import Iterable
from pathlib import Path

from oms.venue.node.events import day_checksum
from oms.venue.node.events.event_file import EVENTS, EventFile, archived
from oms.venue.node.rejections import EventsDamaged
from oms.venue.replication.packed_file import PACKED
from oms.venue.replication.stored_log import Files


def record_all(node: Path) -> None:
    """Save the missing checksums of an archive that has just been verified. Raises: OSError."""
    for path in archived(node):
        if path.name == EVENTS:
            with contextlib.closing(EventFile.open(path)) as file:
                _record(file, node)


def accept(file: EventFile, node: Path, source: Files) -> bool:
    """Return whether a fetched day is intact, and if so, save its checksum. Raises: OSError."""
    is_intact = file.is_whole_day(node) and _is_unchanged(file, source)
    if is_intact and file.path is not None and file.path.name == EVENTS:
        _record(file, node)
    return is_intact


def first_changed(paths: Iterable[Path], source: Files) -> Path | None:
    """Return the first copied event file that its source did not write so. Raises: OSError."""
    for path in paths:
        if path.name.removesuffix(PACKED) == EVENTS:
            with contextlib.closing(EventFile.open(path)) as file:
                if not _is_unchanged(file, source):
                    return path
    return None


def _is_unchanged(file: EventFile, source: Files) -> bool:
    """Whether a copy matches each checksum that its source has for those days. Raises: OSError."""
    if day_checksum.FILE_NAME not in source.names("."):
        return True
    saved = day_checksum.unpack(source.read(day_checksum.FILE_NAME))
    try:
        for _ in day_checksum.compare_in_steps(file, saved):
            pass
    except EventsDamaged:
        return False
    return True


def _record(file: EventFile, node: Path) -> None:
    """A checksum that the node has already is never replaced by that of a copy."""
    if file.event_seq > file.base and day_checksum.load(node, event_seq=file.event_seq) is None:
        crc = file.crc(file.base, file.event_seq)
        if crc is not None:
            day_checksum.save(node, base=file.base, event_seq=file.event_seq, crc=crc)
