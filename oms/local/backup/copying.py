"""Makes a backup of a venue from one node's directory.

A backup counts only if its log, replayed, gives the state that the venue had after the same entry.
The previous backup stays valid until the new one is complete, checked and synced.
"""

import re
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Final, NamedTuple

from oms.config import SettingsError
from oms.datadir.folder import DataFolder, is_of_several, venue_of_several
from oms.errors import StorageError
from oms.local.backup import checking
from oms.local.backup.archive_check import ArchiveDamaged, check_archive
from oms.local.backup.destination import Destination, claimed
from oms.local.backup.filling import fill_entries
from oms.local.backup.followed import read_end, time_of_batch
from oms.local.backup.generation import Generation
from oms.local.backup.kept import (
    FORMAT_VERSION,
    GENERATIONS,
    NODE,
    READ,
    Backup,
    damaged,
    files_below,
)
from oms.local.backup.missing import missing_days, stored_events
from oms.local.backup.rebuilding import EventsMissing
from oms.local.backup.salvage import Salvage
from oms.venue.node.events import copied_days
from oms.venue.node.events.event_file import ARCHIVE
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import OnProgress
from oms.venue.replication.stored_log import SEGMENT, LocalFiles, SegmentDamaged, StoredLog

ATTEMPTS: Final = 3  # A day may end while the files are copied.
_OTHER_NODE: Final = (
    "wait until `oms cluster health` reports that the node has fetched its archive, or back up"
    " another node; otherwise give a new directory, and keep the earlier backup"
)
_DAMAGE: Final = (ArchiveDamaged, EventsMissing, checking.CopyDiffers, SegmentDamaged)


class Agreed(NamedTuple):
    """A committed entry, the state after it, and when the venue had that state."""

    log_index: int
    digest: str  # 16 hexadecimal digits.
    timestamp_ns: int


def copy_venue(
    folder: DataFolder,
    node: NodeFolder,
    end: Agreed | None,
    out: Path,
    on_progress: OnProgress,
    on_change: Callable[[str], None] = lambda _text: None,
) -> Backup:
    """Copy a node's directory up to `end`, which it has already applied.

    Without `end`, the node must be stopped, and all of its journal is used. `on_change` then gets a
    text for each file that is rebuilt or omitted. Raises: SettingsError.
    """
    try:
        with claimed(out, data=folder.path, node=node.path) as destination:
            made = _write_generation(folder, node, end, destination, on_progress, on_change)
            destination.switch_to(made)
    except (OSError, *_DAMAGE) as error:
        copy = re.escape(f"{out}/{GENERATIONS}/") + rf"\d+/{NODE}"
        why = str(error)
        if isinstance(error, _DAMAGE):  # The damage is in the original.
            why = re.sub(copy, lambda _: str(node.path), why)
        raise _not_made(
            out,
            why,
            "check the destination's free space and permissions; `oms log verify` checks the"
            " node's own files, and --node selects another node",
        ) from error
    return made


def _write_generation(
    folder: DataFolder,
    node: NodeFolder,
    agreed: Agreed | None,
    destination: Destination,
    on_progress: OnProgress,
    on_change: Callable[[str], None],
) -> Backup:
    previous = destination.current
    if previous is not None and agreed is None:
        raise _not_continued(destination.path, "an offline backup must not replace another backup")
    if previous is not None and int(previous.cluster_id, 16) != node.cluster_id:
        raise _not_continued(
            destination.path, f"the backup there is of another venue ({previous.cluster_id})"
        )
    if agreed is None:
        generation, end = _copy_stopped_node(node, destination, on_progress, on_change)
    else:
        generation, end = _copy_node(node, agreed, destination, on_progress), agreed
    copy = _copy_of(node, destination)
    log, earlier = _log_of(copy), None
    if previous is not None:
        _refuse_unless_continued(destination.path, previous, copy, log, end.log_index)
        if log.gaps:
            generation.copied_archive += _keep_earlier_entries(destination.path, previous, copy)
            log = _log_of(copy)
        earlier = previous.node(destination.path) if previous.generation else None
    if agreed is not None:  # The salvage of an offline backup has checked its archive.
        unchecked = generation.copied_archive if earlier else files_below(copy.path / ARCHIVE)
        check_archive(copy, unchecked, earlier, on_progress)
        if changed := copied_days.first_changed(unchecked, LocalFiles(node.path)):
            raise ArchiveDamaged(f"{changed} differs from the checksum that the node has saved")
    if previous is not None:
        _refuse_lost_events(destination.path, previous, copy, on_progress)
    generation.copy_settings_and_venue(folder)
    has_several_hosts = is_of_several(folder.path)
    venue = venue_of_several(folder.path) if has_several_hosts else folder.venue
    last = log.last_batch(end.log_index)
    return Backup(
        format_version=FORMAT_VERSION,
        cluster_id=venue.cluster_id,
        node_id=node.node_id,
        log_index=end.log_index,
        digest=end.digest,
        timestamp_ns=end.timestamp_ns,
        nodes=[one.node_id for one in venue.nodes],
        gateways=venue.gateways,
        time_zone=venue.time_zone,
        generation=destination.next_number,
        last_entry_ns=0 if last is None else time_of_batch(last.batch),
        has_several_hosts=has_several_hosts,
        is_offline=agreed is None,
        first_log_index=log.base_index + 1,
        files=generation.sync_and_list(),
    ).with_checksum()


def _log_of(node: NodeFolder) -> StoredLog:
    return StoredLog(LocalFiles(node.path))


def _keep_earlier_entries(out: Path, old: Backup, copy: NodeFolder) -> list[Path]:
    """Take over the entries that only the earlier backup has, and return the new files."""
    for file in old.files:
        if not (old.content(out) / file.path).exists() and SEGMENT.search(file.path):
            raise damaged(out, f"{file.path} is missing")
    try:
        added = fill_entries(copy.path, LocalFiles(old.node(out).path))
        had = [(one.first, min(one.last, old.log_index)) for one in _log_of(old.node(out)).extents]
    except SegmentDamaged as error:
        raise damaged(out, str(error)) from error
    had.append((old.log_index + 1, read_end(out, old).log_index))
    for gap in _log_of(copy).gaps:
        for first, last in had:
            if lost := range(max(first, gap.start), min(last + 1, gap.stop)):
                why = f"that backup has log index {lost[0]:,}, which {copy.node_id} lacks"
                raise _not_made(out, why, _OTHER_NODE)
    return added


def _refuse_lost_events(out: Path, old: Backup, copy: NodeFolder, on_progress: OnProgress) -> None:
    """A day's events can expire on a node while its journal still has that day's entries."""
    gaps = [days.events for days in missing_days(copy.path)]
    if not gaps:
        return
    had = list(stored_events(old.node(out).path))
    copied_end = max(events.stop for events in had)
    if old.is_followed and gaps[-1].stop > copied_end:  # A restore generates the later events.
        had.append(range(copied_end, checking.verify(out, on_progress).engine.event_seq + 1))
    for gap in gaps:
        for events in had:
            if lost := range(max(events.start, gap.start), min(events.stop, gap.stop)):
                raise _not_made(
                    out,
                    f"that backup has events {lost[0]:,} to {lost[-1]:,}, which {copy.node_id}"
                    " lacks",
                    "if their trading day has expired on every node, give a new directory, and"
                    " keep the earlier backup; otherwise back up a node that has that day",
                )


def _copy_of(node: NodeFolder, destination: Destination) -> NodeFolder:
    return NodeFolder(destination.next_content / NODE, node.node_id, node.cluster_id, node.engine)


def _copy_node(
    node: NodeFolder, end: Agreed, destination: Destination, on_progress: OnProgress
) -> Generation:
    """Raises: CopyDiffers or FileNotFoundError, if the last attempt fails too."""
    previous = destination.current
    is_same_node = previous is not None and previous.node_id == node.node_id
    attempt = 1
    while True:
        destination.next_content.mkdir(mode=0o700)
        generation = Generation(destination.next_content, destination.path, previous)
        try:
            generation.copy_node(node.path, may_link=is_same_node and attempt == 1)
            generation.keep_earlier_days(has_same_segments=is_same_node)
            checking.complete(_copy_of(node, destination), end.log_index, end.digest, on_progress)
        except (FileNotFoundError, checking.CopyDiffers):
            if attempt == ATTEMPTS:
                raise
            shutil.rmtree(destination.next_content)
            attempt += 1
        else:
            return generation


def _copy_stopped_node(
    node: NodeFolder,
    destination: Destination,
    on_progress: OnProgress,
    on_change: Callable[[str], None],
) -> tuple[Generation, Agreed]:
    with checking.open_journal(node) as journal:  # Only the original shows what had been synced.
        if journal.damage is not None:
            raise checking.CopyDiffers(f"{node.journal}: {journal.damage}")
        destination.next_content.mkdir(mode=0o700)
        generation = Generation(destination.next_content, destination.path, None)
        copy = _copy_of(node, destination)
        salvage = Salvage(copy, journal, generation.copy_stopped_node(node.path))
        engine = salvage.run(on_progress)
        if not engine.has_genesis:
            raise checking.CopyDiffers(f"{node.journal} is empty")
    end = Agreed(engine.applied_index, f"{engine.digest():016x}", engine.last_timestamp_ns)
    checking.complete(copy, end.log_index, end.digest, on_progress)
    for text in salvage.changes():
        on_change(text)
    return generation, end


def _refuse_unless_continued(
    out: Path, old: Backup, new: NodeFolder, log: StoredLog, log_index: int
) -> None:
    """The new copy must continue the history of the old backup.

    Each batch has a timestamp in nanoseconds, so two histories never have the same one.
    """
    end = read_end(out, old)
    if log_index < end.log_index:
        why = (
            f"the backup there (log index {end.log_index:,}) is newer than the venue"
            f" ({log_index:,})"
        )
        raise _not_continued(out, why)
    old_last_ns = end.last_entry_ns
    if not old.generation and (old_last := _log_of(old.node(out)).last_batch(end.log_index)):
        old_last_ns = time_of_batch(old_last.batch)
    same = log.last_batch(end.log_index)
    if same is None:
        why = f"{new.node_id} no longer has log index {end.log_index:,}, where that backup ends"
        raise _not_made(out, why, _OTHER_NODE)
    if time_of_batch(same.batch) != old_last_ns:
        raise _not_continued(
            out, "the venue has another history than that backup, as after a restore"
        )


def _not_continued(out: Path, why: str) -> SettingsError:
    return _not_made(out, why, "give a new directory, so that the earlier backup is kept")


def _not_made(out: Path, why: str, do: str) -> SettingsError:
    what = f"no backup was made in {out}; any earlier backup there is unchanged"
    return StorageError(what=what, why=why, do=do, read=READ)
