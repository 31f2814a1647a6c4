"""Which snapshot a start begins from, and what becomes of the event log.

Called by the composition root, before anything else runs. Promises: a snapshot is taken only if it
is whole and this cluster's; its outputs are there byte for byte, or this node's own log makes them
again, or (only when that log begins too late for that) they are named as missing and fetched from
other nodes.
"""

from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from oms.errors import StorageError
from oms.runtime.process_log import Log
from oms.venue.node.engine import Engine
from oms.venue.node.events import day_checksum
from oms.venue.node.events.event_file import ARCHIVE, CRC_RECORDS, EVENTS, EventFile, archived
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.rejections import EventsDamaged
from oms.venue.replication import snapshot_file
from oms.venue.replication.packed_file import is_packed
from oms.venue.replication.snapshot_file import Snapshot, SnapshotDamaged

LogBase = Callable[[], int]  # the log index that this node's journal begins behind


@dataclass(frozen=True, slots=True)
class Restored:
    """Where the start begins; all 0: the whole log must be replayed."""

    log_index: int = 0
    event_seq: int = 0
    events_base: int = 0
    day_end_index: int = 0  # of the end-of-day snapshot, 0 when there is none
    events_crc: int = 0  # of the outputs (events_base, event_seq]
    missing_crc: int | None = None  # of the outputs that must be fetched; None: nothing lacks


def restore_newest(
    node: Path, *, engine: Engine, event_log: EventLog, cluster_id: int, log_base: LogBase, say: Log
) -> Restored:
    """Restore the newest snapshot in the node's folder that can be used, and cut the event log to
    it. Raises: SettingsError when the log begins behind every snapshot that is whole.
    """
    # A killed process may have left names that only the kernel knows. The log is cut by what is
    # found here, so a power cut must not take it afterwards.
    for folder in (node / "snapshots", node):
        snapshot_file.sync_folder(folder)
    base: int | None = None
    for path in snapshot_file.newest_first(node / "snapshots"):
        try:
            snapshot = read(path, cluster_id)
            source = _file_of_outputs(node, snapshot, base or 0)
            engine.restore(bytes(snapshot.state))
        except (SnapshotDamaged, OSError, ValueError) as error:
            say.warning("snapshot_passed_over", file=path.name, reason=str(error))
            base = log_base() if base is None else base
            continue
        if snapshot.event_seq == snapshot.events_base:
            _drop_damaged_days(event_log, snapshot.events_base, say)
        _cut_event_log(event_log, source, snapshot)
        say.info("snapshot_restored", log_index=snapshot.log_index, event_seq=snapshot.event_seq)
        return _restored(node, cluster_id, snapshot)
    base = log_base() if base is None else base
    if base == 0:
        event_log.begin_at(0)
        return Restored()
    return _start_without_outputs(node, engine, event_log, cluster_id, base, say)


def read(path: Path, cluster_id: int) -> Snapshot:
    """A snapshot of this cluster. Raises: SnapshotDamaged, OSError."""
    snapshot = snapshot_file.read(path)
    if snapshot.cluster_id != cluster_id:
        raise SnapshotDamaged(
            f"{path.name}: belongs to cluster {snapshot.cluster_id:016x}, not to {cluster_id:016x}"
        )
    return snapshot


def _file_of_outputs(node: Path, snapshot: Snapshot, base_index: int) -> Path:
    """The event file that the snapshot relies on. Raises: SnapshotDamaged, when it cannot be
    started from with everything there.
    """
    if snapshot.log_index < base_index:
        raise SnapshotDamaged(f"{snapshot.log_index}: the log begins after index {base_index}")
    source = _find_outputs(node, snapshot)
    if source is None:
        raise SnapshotDamaged(
            f"{snapshot.log_index}: the events that the snapshot requires are missing or changed"
        )
    return source


def _find_outputs(node: Path, snapshot: Snapshot) -> Path | None:
    """The file that holds the snapshot's outputs just as they were: the current one, or, after a
    crash at a change of day, the one that was put into the archive too early. Clients get their
    past from these bytes, so a changed one would reach them.
    """
    base, event_seq = snapshot.events_base, snapshot.event_seq
    if event_seq == base:
        return node / EVENTS  # it needs none
    for path in (node / EVENTS, *archived(node)):
        if is_packed(path):
            continue  # A compressed file cannot become the current event log again.
        try:
            file = EventFile.open(path)
        except FileNotFoundError:
            continue
        try:
            is_there = file.base <= base and file.has(event_seq)
            is_there = is_there and _has_intact_days(file, node, base)
            if is_there and file.crc(base, event_seq) == snapshot.events_crc:
                return path
        finally:
            file.close()
    return None


def _has_intact_days(file: EventFile, node: Path, end_seq: int) -> bool:
    """Check the events up to `end_seq`, which a file has only if their day was not archived."""
    try:
        for at in range(file.base, end_seq, CRC_RECORDS):
            file.read_checked(at + 1, min(CRC_RECORDS, end_seq - at))
        saved = day_checksum.load(node, event_seq=end_seq)
        return saved is None or saved.base < file.base or file.crc(saved.base, end_seq) == saved.crc
    except (EventsDamaged, OSError):
        return False


def _drop_damaged_days(event_log: EventLog, end_seq: int, say: Log) -> None:
    """Empty the event log if the days before a day-end snapshot are in it, and are damaged."""
    if not event_log.base < end_seq <= event_log.event_seq:
        return
    with closing(event_log.file()) as file:
        is_intact = _has_intact_days(file, event_log.folder, end_seq)
    if not is_intact:
        say.error("events_dropped", from_event_seq=event_log.base + 1, to_event_seq=end_seq)
        event_log.begin_at(end_seq)


def _cut_event_log(event_log: EventLog, source: Path, snapshot: Snapshot) -> None:
    base, event_seq = snapshot.events_base, snapshot.event_seq
    if source.parent.parent.name == ARCHIVE:
        event_log.replace_by(source)
    if event_log.base <= base and event_log.event_seq >= event_seq > event_log.base:
        event_log.truncate(event_seq)
    else:
        event_log.begin_at(base)


def _restored(node: Path, cluster_id: int, snapshot: Snapshot, crc: int | None = None) -> Restored:
    return Restored(
        log_index=snapshot.log_index,
        event_seq=snapshot.event_seq,
        events_base=snapshot.events_base,
        events_crc=snapshot.events_crc,
        day_end_index=_day_end_index(node, cluster_id, snapshot.events_base),
        missing_crc=crc,
    )


def _day_end_index(node: Path, cluster_id: int, events_base: int) -> int:
    """Log index of the end-of-day snapshot: it has none of the new day's outputs."""
    if not events_base:
        return 0  # the first day ever
    for path in reversed(snapshot_file.newest_first(node / "snapshots")):
        try:
            snapshot = read(path, cluster_id)
        except (SnapshotDamaged, OSError):
            continue
        if snapshot.event_seq == snapshot.events_base == events_base:
            return snapshot.log_index
    return 0


def _start_without_outputs(
    node: Path, engine: Engine, event_log: EventLog, cluster_id: int, base: int, say: Log
) -> Restored:
    """Start from a snapshot whose outputs are lost here: the other nodes have them."""
    for path in snapshot_file.newest_first(node / "snapshots"):
        try:
            snapshot = read(path, cluster_id)
            if snapshot.log_index < base:
                continue
            engine.restore(bytes(snapshot.state))
        except (SnapshotDamaged, OSError, ValueError):
            continue  # a warning is logged above
        event_log.begin_at(snapshot.events_base, missing_to=snapshot.event_seq)
        say.warning(
            "outputs_missing",
            log_index=snapshot.log_index,
            from_event_seq=snapshot.events_base + 1,
            to_event_seq=snapshot.event_seq,
        )
        return _restored(node, cluster_id, snapshot, snapshot.events_crc)
    raise StorageError(
        what=f"there is no snapshot to start from, and the log begins after index {base}",
        why="earlier entries are archived, and no snapshot at or after that index is intact",
        do="run `oms snapshot restore` with another node's snapshot, or replace the node "
        "with `oms cluster replace`",
        read="docs/trouble.md, Start a node from another node's snapshot",
    )
