"""Checks the archived files that a backup copies for the first time.

Reports are rebuilt from the archive after a restore, so damage there must not enter a backup. A
file that the previous generation has, compressed or not, must have the same content. For all others
every record is checked. The new days are then replayed and compared with their event logs, if the
log reaches back to its first entry or to a snapshot of the previous generation.
"""

import hashlib
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from oms.bounds import EVENT_BYTES
from oms.local.backup.segments import check_segments, header_of, segments_of
from oms.messages.enums import EventKind
from oms.venue.node.engine import make_engine
from oms.venue.node.events.event_file import CRC_RECORDS, EVENTS, AllEvents, EventFile, seq_at
from oms.venue.node.events.stored_files import SNAPSHOT
from oms.venue.node.recovery import skip_orders, snapshot_shelf
from oms.venue.node.recovery.log_replay import LogReplay
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_reader import OnProgress
from oms.venue.replication.packed_file import PACKED, PIECE_BYTES, PackedFile, is_packed
from oms.venue.replication.stored_log import (
    EXCERPT,
    FIRST_COMMANDS,
    LocalFiles,
    SegmentDamaged,
    StoredLog,
)


class ArchiveDamaged(Exception):
    """An archived file is damaged. The text names the file."""


def check_archive(
    copy: NodeFolder, copied: Sequence[Path], previous: NodeFolder | None, on_progress: OnProgress
) -> None:
    """Check the files `copied`, which are in the archive of `copy`.

    `previous` is the node in the previous generation. Raises: ArchiveDamaged, OSError.
    """
    new = [path for path in copied if not _equals_earlier_copy(path, copy, previous)]
    if not new:
        return
    for path in new:
        if path.name.removesuffix(PACKED) == EVENTS:
            _check_events(path, copy)
    try:
        paths = segments_of(copy.path)
        start = next(at for at, path in enumerate(paths) if path in new or _in_journal(path))
        log, first_indexes = StoredLog(LocalFiles(copy.path)), []
        if not _in_journal(paths[start]):  # Otherwise the check of the journal replays these days.
            check_segments(paths[start:])
            first_indexes.append(header_of(paths[start]).first_index)
        for extent in log.extents:
            if EXCERPT.search(extent.name) and copy.path / extent.name in new:
                log.excerpt(extent)
                first_indexes.append(extent.first)
        for path in new:
            if SNAPSHOT.fullmatch(path.name):
                snapshot_file.check(path)
        if first_indexes:
            if min(first_indexes) > FIRST_COMMANDS:  # The earlier entries have been checked before.
                log.base_index = max(log.base_index, min(first_indexes) - 1)
            _replay(copy, log, previous, on_progress)
    except (SegmentDamaged, snapshot_file.SnapshotDamaged) as error:
        raise ArchiveDamaged(str(error)) from error


def _in_journal(path: Path) -> bool:
    return path.parent.name == "journal"


def _equals_earlier_copy(path: Path, copy: NodeFolder, previous: NodeFolder | None) -> bool:
    """False if the previous generation has no such file, or another content that needs a check."""
    if previous is None:
        return False
    plain = previous.path / str(path.relative_to(copy.path)).removesuffix(PACKED)
    earlier = [one for one in (plain, plain.with_name(plain.name + PACKED)) if one.exists()]
    return any(_content_hash(one) == _content_hash(path) for one in earlier)


def _content_hash(path: Path) -> bytes:
    """The hash of a file's uncompressed content, or of its path if that cannot be read."""
    with path.open("rb") as file:
        if not is_packed(path):
            return hashlib.file_digest(file, "sha256").digest()
        try:
            packed = PackedFile(file.fileno())
        except OSError:
            return bytes(path)
        content = hashlib.sha256()
        for offset in range(0, packed.size, PIECE_BYTES):
            content.update(packed.read(PIECE_BYTES, offset))
        return content.digest()


def _check_events(path: Path, copy: NodeFolder) -> None:
    """The events must be numbered without gaps, and must reach the end of the day."""
    try:
        file = EventFile.open(path)
    except OSError as error:
        raise ArchiveDamaged(f"{path}: {error}") from error
    with closing(file):
        has_day_end = False
        for first in range(file.base + 1, file.event_seq + 1, CRC_RECORDS):
            data = file.read(first, CRC_RECORDS)
            numbers = [seq_at(data, at) for at in range(0, len(data), EVENT_BYTES)]
            if numbers != list(range(first, min(first + CRC_RECORDS, file.event_seq + 1))):
                raise ArchiveDamaged(f"{path} is damaged after event {first - 1:,}")
            has_day_end = has_day_end or EventKind.DAY_ENDED in data[::EVENT_BYTES]
        if file.odd_bytes or not (has_day_end or file.is_continued(copy.path)):
            raise ArchiveDamaged(f"{path} is incomplete")


def _replay(
    copy: NodeFolder, series: StoredLog, previous: NodeFolder | None, on_progress: OnProgress
) -> None:
    """Replay up to the snapshot with which the check of the journal begins, or a later one."""
    own = snapshot_shelf.load_all(copy)[1]
    day_ends = [one.log_index for one in own if one.event_seq == one.events_base]
    until = max(day_ends, default=min((one.log_index for one in own), default=0))
    earlier = [] if previous is None else snapshot_shelf.load_all(previous)[1]
    snapshots = [one for one in (*earlier, *own) if one.log_index <= until]
    if until <= series.base_index:
        return
    with closing(AllEvents(copy.events)) as events:
        replay = LogReplay(
            make_engine(copy.engine),
            snapshots=snapshots,
            events=events,
            skips=skip_orders.load(copy.path),
        )
        report = replay.run(series, until=until, on_progress=on_progress)
    if report.differences:
        first = report.differences[0]
        raise ArchiveDamaged(f"{first.part}, {first.place}: {first.text}")
