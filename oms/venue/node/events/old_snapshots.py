"""Compresses the snapshots of archived days, as steps of the helper thread in old_days.py.

One day's last snapshot is the next day's first, and the two stay one file with two links. The
newest snapshot is left as it is, because the node's own `snapshots` directory shares that file.
A snapshot keeps its name and its checksums, so damage cannot be hidden.
"""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from oms.runtime.process_log import Log
from oms.venue.node.events.stored_files import SNAPSHOT
from oms.venue.replication import snapshot_file
from oms.venue.replication.segment_maker import sync_folder


def compress_snapshots(days: Sequence[Path], say: Log) -> Iterator[None]:
    """Yield after each operation on the disk. `days` is oldest first. Raises: OSError."""
    paths = [
        path for day in days for path in sorted(day.iterdir()) if SNAPSHOT.fullmatch(path.name)
    ]
    newest = max((path.name for path in paths), default="")
    compressed: dict[tuple[str, int], Path] = {}  # By name and disk, as a link needs the same disk.
    for path in paths:
        if path.name == newest:
            continue
        key = path.name, path.stat().st_dev
        try:
            if not snapshot_file.is_compressed(path):
                if key in compressed:
                    yield from _replace_by_link(path, compressed[key])
                else:
                    yield from snapshot_file.compress_in_steps(path)
        except snapshot_file.SnapshotDamaged as error:
            say.warning("archive_not_tidied", reason=f"{path.parent}: {error}")
        else:
            compressed[key] = path


def _replace_by_link(path: Path, twin: Path) -> Iterator[None]:
    """An intact file is not given up for a damaged twin."""
    try:
        snapshot_file.check(twin)
    except snapshot_file.SnapshotDamaged:
        yield from snapshot_file.compress_in_steps(path)
        return
    yield
    making = path.with_name(path.name + snapshot_file.MAKING)
    making.unlink(missing_ok=True)
    os.link(twin, making)
    making.rename(path)
    yield
    sync_folder(path.parent)
    yield
