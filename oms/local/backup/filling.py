"""Adds the entries and days that a node's directory lacks, from another node or an earlier backup.

Each file is checked and synced before it gets its name, and no file is ever replaced. An
interrupted call can therefore be repeated, also with another source.
"""

import contextlib
import errno
import shutil
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from oms.bounds import JOURNAL_SEGMENT_BYTES
from oms.local.backup.remote_files import RemoteFiles, skips_of
from oms.runtime import system
from oms.runtime.paced_writer import STEP_BYTES, PacedWriter
from oms.venue.node.events import copied_days
from oms.venue.node.events.event_file import ARCHIVE, EVENTS, EventFile
from oms.venue.node.events.stored_files import SNAPSHOT
from oms.venue.node.recovery import skip_orders
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_archive import make_folder
from oms.venue.replication.packed_file import PACKED, pack_in_steps
from oms.venue.replication.segment_maker import sync_folder
from oms.venue.replication.stored_log import (
    FIRST_COMMANDS,
    Files,
    LocalFiles,
    Position,
    StoredLog,
    days_of,
)

FREE_BYTES_MIN: Final = 8 * JOURNAL_SEGMENT_BYTES  # This space is left for the node's journal.
_STAGING: Final = "fetching/incomplete"  # Readers of the archive look only one level deep.


def fill_entries(node: Path, source: Files, from_day: str = "") -> list[Path]:
    """Store the missing entries that `source` has, and return the new files. Raises: OSError.

    The log is not extended backward into days before `from_day`.
    """
    written: list[Path] = []
    # New entries can reveal that the entries before them were never committed, which opens a gap.
    while added := _fill_gaps(node, source, from_day):
        written += added
    return written


def _fill_gaps(node: Path, source: Files, from_day: str) -> list[Path]:
    own = StoredLog(LocalFiles(node))
    gaps = own.gaps
    if not gaps:
        return []
    base_term = next(one.term_before for one in own.extents if one.first > own.base_index)
    log, written = StoredLog(source, gaps[0][0], Position(own.base_index, base_term)), []
    newest_day = max([*days_of(source), *days_of(LocalFiles(node))], default="0" * 8)
    for order in skips_of(source).values():
        if any(order.log_index in gap for gap in gaps):
            skip_orders.add(node, order)
    for gap in reversed(gaps):
        for extent in reversed(log.extents):
            day = Path(extent.name).parent.name if extent.name.startswith(ARCHIVE) else newest_day
            overlaps = max(gap[0], extent.first) <= min(gap[-1], extent.last)
            if not overlaps or (gap[0] <= FIRST_COMMANDS and day < from_day):
                continue
            part = log.clipped(extent, gap[0], gap[-1])
            target = node / ARCHIVE / day / part.excerpt_name
            if not target.exists():
                _store_excerpt(node, target, log.excerpt(part))
                written.append(target)
    return written


def fill_events(node: Path, source: RemoteFiles, day: str, events_base: int) -> None:
    """Store a day's events if they are missing. Raises: OSError.

    The node itself archives the events after `events_base`.
    """
    directory, forms = f"{ARCHIVE}/{day}", {EVENTS, EVENTS + PACKED}
    if forms.intersection(LocalFiles(node).names(directory)):
        return
    name = max(forms.intersection(source.names(directory)), default=None)
    if name is None:
        return
    with _staging(node) as staging:
        _write(staging / name, source.pieces(f"{directory}/{name}"))
        with contextlib.closing(EventFile.open(staging / name)) as file:
            if file.event_seq > events_base:
                return
            if not copied_days.accept(file, node, source):
                raise IncompleteDay(f"{source}/{directory}/{name} is incomplete or damaged")
        _publish(staging / name, node / directory / name)


def fill_snapshots(node: Path, source: RemoteFiles, day: str) -> None:
    """Store the snapshots of a day that the node has archived. Raises: OSError."""
    directory = f"{ARCHIVE}/{day}"
    for name in filter(SNAPSHOT.fullmatch, source.names(directory)):
        if (node / directory).is_dir() and not (node / directory / name).exists():
            with _staging(node) as staging:
                if not _link_snapshot(node, staging / name):
                    _write(staging / name, source.pieces(f"{directory}/{name}"))
                try:
                    snapshot_file.check(staging / name)
                except snapshot_file.SnapshotDamaged as error:
                    raise IncompleteDay(f"{source}/{directory}: {error}") from error
                _publish(staging / name, node / directory / name)


def _link_snapshot(node: Path, target: Path) -> bool:
    """Reuse an intact archived snapshot of the same name. One day's end is the next day's start."""
    target.unlink(missing_ok=True)  # A write to an interrupted run's link would change the archive.
    for twin in node.glob(f"{ARCHIVE}/*/{target.name}"):
        with contextlib.suppress(OSError, snapshot_file.SnapshotDamaged):
            snapshot_file.check(twin)
            target.hardlink_to(twin)
            return True
    return False


class IncompleteDay(OSError):
    """The source's event log or snapshot of a day is torn or damaged."""


def _store_excerpt(node: Path, target: Path, data: bytes) -> None:
    with _staging(node) as staging:
        plain = staging / target.stem
        _write(plain, (data[at : at + STEP_BYTES] for at in range(0, len(data), STEP_BYTES)))
        for _ in pack_in_steps(plain, width=1, rest=time.sleep):
            pass
        _publish(staging / target.name, target)


@contextlib.contextmanager
def _staging(node: Path) -> Iterator[Path]:
    staging = node / ARCHIVE / _STAGING
    make_folder(staging)
    try:
        yield staging
    finally:
        shutil.rmtree(staging)
        staging.parent.rmdir()


def _write(path: Path, pieces: Iterable[bytes]) -> None:
    with path.open("wb") as file:
        writer = PacedWriter(file.fileno(), time.sleep)
        for piece in pieces:
            if shutil.disk_usage(path).free < FREE_BYTES_MIN:
                reason = f"Less than {FREE_BYTES_MIN >> 20} MiB are free"
                raise OSError(errno.ENOSPC, reason, str(path))
            writer.write(piece)
        system.sync_data(file.fileno())


def _publish(staged: Path, target: Path) -> None:
    make_folder(target.parent)
    staged.chmod(0o600)
    staged.rename(target)
    sync_folder(target.parent)
