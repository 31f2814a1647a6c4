"""Chooses the snapshot from which reports continue after a gap in the nodes' logs.

Called by `log_source.py`. A damaged log is an error and never a gap, because it can be repaired.
"""

from collections.abc import Sequence

from oms._core.engine import Engine
from oms.errors import StorageError
from oms.venue.history.gaps import READ
from oms.venue.node.events.event_file import ARCHIVE
from oms.venue.node.events.old_days import archived_days
from oms.venue.node.recovery import restoring
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import JournalReader
from oms.venue.replication.snapshot_file import SnapshotDamaged, newest_first, path_of


def oldest_snapshot(
    folders: Sequence[NodeFolder], logs: Sequence[JournalReader], missing_index: int
) -> bytes:
    """The engine state of the oldest intact snapshot after the gap. Raises: SettingsError."""
    for folder, log in zip(folders, logs, strict=True):
        if log.damage is not None and log.first_index <= missing_index:
            raise _no_log(missing_index, f"the log of {folder.node_id} is damaged: {log.damage}")
    bases = (log.base_index for log in logs if log.base_index >= missing_index)
    base_index = min(bases, default=missing_index)
    paths = [
        path
        for folder in folders
        for directory in (folder.snapshots, *archived_days(folder.path / ARCHIVE))
        for path in newest_first(directory)
        if path >= path_of(directory, base_index)
    ]
    why = "each node's log starts later, and no node has a usable snapshot"
    for path in sorted(paths, key=lambda path: path.name):
        try:
            snapshot = restoring.read(path, folders[0].cluster_id)
            Engine().restore(bytes(snapshot.state), is_short_lived=True)
        except (SnapshotDamaged, OSError, ValueError) as error:
            why = f"each node's log starts later, and {path} cannot be used: {error}"
            continue
        if snapshot.log_index >= base_index:
            return bytes(snapshot.state)
    raise _no_log(missing_index, why)


def _no_log(from_index: int, why: str) -> StorageError:
    return StorageError(
        what=f"no node's directory contains the log from index {from_index:,}",
        why=why,
        do="check the nodes with `oms log verify`, and move any missing archived days back",
        read=READ,
    )
