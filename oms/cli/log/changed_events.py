"""Finds out whether a node's event file has changed since the node wrote it.

The newest snapshot has a checksum of the current day's events up to that snapshot, and
`previous_day.crc` has one of each earlier day. A compressed day is checked while it is read.
"""

import contextlib
from pathlib import Path
from typing import NamedTuple

from oms.venue.node.events import day_checksum
from oms.venue.node.events.event_file import CRC_RECORDS, EventFile
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.node.rejections import EventsDamaged
from oms.venue.replication import snapshot_file


class _Checksum(NamedTuple):
    """`crc` covers the events after `base`, up to and including `end_seq`."""

    base: int
    end_seq: int
    crc: int


def has_changed(folder: NodeFolder, path: Path) -> bool:
    """Whether all records are in place, but differ from a stored checksum.

    The commands report missing records and unreadable files themselves.
    """
    with (
        contextlib.suppress(OSError, EventsDamaged),
        contextlib.closing(EventFile.open(path)) as file,
    ):
        stored = _stored_checksum(folder, file)
        if stored is None or file.crc(stored.base, stored.end_seq) in {stored.crc, None}:
            return False
        for at in range(stored.base, stored.end_seq, CRC_RECORDS):
            file.read_checked(at + 1, min(CRC_RECORDS, stored.end_seq - at))
        return True
    return False


def _stored_checksum(folder: NodeFolder, file: EventFile) -> _Checksum | None:
    if saved := day_checksum.load(folder.path, event_seq=file.event_seq):
        return _Checksum(saved.base, file.event_seq, saved.crc)
    for path in snapshot_file.newest_first(folder.snapshots):
        try:
            snapshot = snapshot_file.check(path)
        except snapshot_file.SnapshotDamaged, OSError:
            continue
        if snapshot.cluster_id == folder.cluster_id and snapshot.event_seq <= file.event_seq:
            return _Checksum(snapshot.events_base, snapshot.event_seq, snapshot.events_crc)
    return None
